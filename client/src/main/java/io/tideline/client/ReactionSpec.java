package io.tideline.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.tideline.proto.v1.ListReactionsRequest;

/** Which page of {@link Messenger#reactions} to read. Immutable. */
public final class ReactionSpec {
  private final ListReactionsRequest wire;

  private ReactionSpec(ListReactionsRequest.Builder wire) {
    this.wire = wire.build();
  }

  /** The first 100 reactions to a message. */
  public static ReactionSpec to(long sequenceId) {
    if (sequenceId < 1) {
      throw new IllegalArgumentException(
          "sequenceId is " + sequenceId + ", but a message has at least 1");
    }
    return new ReactionSpec(ListReactionsRequest.newBuilder().setSequenceId(sequenceId));
  }

  public ReactionSpec withKind(String kind) {
    return new ReactionSpec(toWire().setKind(Utf8.requireWellFormed(kind)));
  }

  /** Fails unless this user may see the message, as in their history. */
  public ReactionSpec seenBy(String user) {
    return new ReactionSpec(toWire().setUser(WireNames.toWire(user)));
  }

  /** At most so many, 1 to 1,000. */
  public ReactionSpec withLimit(int limit) {
    return new ReactionSpec(toWire().setLimit(limit));
  }

  /** Begins at a {@link ReactionPage#nextPageToken} of the same message and kind. */
  public ReactionSpec withPageToken(byte[] token) {
    return new ReactionSpec(toWire().setPageToken(ByteString.copyFrom(token)));
  }

  ListReactionsRequest.Builder toWire() {
    return wire.toBuilder();
  }

  @Override
  public String toString() {
    return "ReactionSpec["
        + TextFormat.printer().emittingSingleLine(true).printToString(wire)
        + "]";
  }
}
