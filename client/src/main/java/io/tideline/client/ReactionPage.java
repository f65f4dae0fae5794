package io.tideline.client;

import io.tideline.proto.v1.ListReactionsResponse;
import java.util.List;

/** One page of the reactions to a message. Immutable. */
public final class ReactionPage {
  private final ListReactionsResponse wire;

  ReactionPage(ListReactionsResponse wire) {
    this.wire = wire;
  }

  /** By kind and user. */
  public List<Reaction> reactions() {
    return wire.getReactionsList().stream().map(Reaction::new).toList();
  }

  public boolean hasMore() {
    return !wire.getNextPageToken().isEmpty();
  }

  /** For {@link ReactionSpec#withPageToken}; empty after the last page. */
  public byte[] nextPageToken() {
    return wire.getNextPageToken().toByteArray();
  }

  @Override
  public String toString() {
    return "ReactionPage[reactions=" + reactions() + ", hasMore=" + hasMore() + "]";
  }
}
