package io.tideline.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.tideline.proto.v1.ReadFeedRequest;

/** Which page of a {@link Feed#home home feed} to read. Immutable. */
public final class FeedSpec {
  private final ReadFeedRequest wire;

  private FeedSpec(ReadFeedRequest.Builder wire) {
    this.wire = wire.build();
  }

  /** The newest 100 posts. */
  public static FeedSpec newest() {
    return new FeedSpec(ReadFeedRequest.newBuilder());
  }

  /** At most so many posts, 1 to 1,000. */
  public FeedSpec withLimit(int limit) {
    return new FeedSpec(toWire().setLimit(limit));
  }

  /** Begins at a {@link FeedPage#nextPageToken} of the same user; empty for the newest posts. */
  public FeedSpec withPageToken(byte[] token) {
    return new FeedSpec(toWire().setPageToken(ByteString.copyFrom(token)));
  }

  /** Only posts that match. A page may then be short, and not be the last. */
  public FeedSpec whereMessage(Filter posts) {
    return new FeedSpec(toWire().setFilter(WireValues.toWire(posts)));
  }

  /** Only authors for whom the reader's {@linkplain Messenger#updateMember fields} match. */
  public FeedSpec whereMember(Filter membership) {
    return new FeedSpec(toWire().setMembershipFilter(WireValues.toWire(membership)));
  }

  ReadFeedRequest.Builder toWire() {
    return wire.toBuilder();
  }

  @Override
  public String toString() {
    return "FeedSpec[" + TextFormat.printer().emittingSingleLine(true).printToString(wire) + "]";
  }
}
