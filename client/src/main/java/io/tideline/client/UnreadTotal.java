package io.tideline.client;

import io.tideline.proto.v1.TotalUnreadResponse;

/** What a user has not read, over all conversations that they are in. */
public final class UnreadTotal {

  private final long messages;
  private final int conversations;
  private final boolean isCapped;

  UnreadTotal(TotalUnreadResponse wire) {
    this.messages = wire.getMessages();
    this.conversations = wire.getConversations();
    this.isCapped = wire.getCapped();
  }

  public long messages() {
    return messages;
  }

  /** Those with unread messages. */
  public int conversations() {
    return conversations;
  }

  /** Whether there may be more: counting stops at 1,000 in each conversation. */
  public boolean isCapped() {
    return isCapped;
  }

  @Override
  public String toString() {
    return "UnreadTotal[messages="
        + messages
        + ", conversations="
        + conversations
        + ", isCapped="
        + isCapped
        + "]";
  }
}
