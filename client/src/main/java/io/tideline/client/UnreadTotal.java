package io.tideline.client;

import io.tideline.proto.v1.TotalUnreadResponse;
import java.util.List;
import java.util.Map;

/** What a user has not read, over all conversations that they are in. */
public final class UnreadTotal {

  private final long messages;
  private final int conversations;
  private final boolean isCapped;
  private final Map<String, Long> counts;

  UnreadTotal(TotalUnreadResponse wire) {
    this.messages = wire.getMessages();
    this.conversations = wire.getConversations();
    this.isCapped = wire.getCapped();
    this.counts = wire.getCountsMap();
  }

  UnreadTotal(List<Conversation> rows) {
    this.messages = rows.stream().mapToLong(Conversation::unreadCount).sum();
    this.conversations = (int) rows.stream().filter(row -> row.unreadCount() > 0).count();
    this.isCapped = rows.stream().anyMatch(Conversation::unreadCapped);
    this.counts = Map.of();
  }

  public long messages() {
    return messages;
  }

  /** Those with unread messages. */
  public int conversations() {
    return conversations;
  }

  /** As {@link ListOptions#counting} has named it. */
  public long count(String name) {
    return counts.getOrDefault(name, 0L);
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
        + (counts.isEmpty() ? "" : ", counts=" + counts)
        + "]";
  }
}
