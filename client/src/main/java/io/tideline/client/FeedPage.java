package io.tideline.client;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.ReadFeedResponse;
import java.util.List;

/** One page of a home feed. Immutable. */
public final class FeedPage {
  private final List<FeedItem> items;
  private final ByteString nextPageToken;

  FeedPage(ReadFeedResponse wire) {
    this.items = wire.getItemsList().stream().map(FeedItem::new).toList();
    this.nextPageToken = wire.getNextPageToken();
  }

  /** Newest first. */
  public List<FeedItem> items() {
    return items;
  }

  public boolean hasMore() {
    return !nextPageToken.isEmpty();
  }

  /** For {@link FeedSpec#withPageToken}; empty after the last page. */
  public byte[] nextPageToken() {
    return nextPageToken.toByteArray();
  }

  @Override
  public String toString() {
    return "FeedPage[items=" + items + ", hasMore=" + hasMore() + "]";
  }
}
