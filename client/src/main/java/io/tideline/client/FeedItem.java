package io.tideline.client;

/** A post on a home feed. Immutable. */
public final class FeedItem {
  private final String conversation;
  private final Entry entry;

  FeedItem(io.tideline.proto.v1.FeedItem wire) {
    this.conversation = WireNames.fromWire(wire.getConversation());
    this.entry = WireEntries.fromWire(wire.getEntry());
  }

  /** In a {@link Feed}, the author. */
  public String conversation() {
    return conversation;
  }

  /** With the id that it has among the author's posts. */
  public Entry entry() {
    return entry;
  }

  @Override
  public String toString() {
    return "FeedItem[conversation=" + conversation + ", entry=" + entry() + "]";
  }
}
