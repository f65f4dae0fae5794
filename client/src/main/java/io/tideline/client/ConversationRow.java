package io.tideline.client;

import java.util.Map;

/**
 * A {@link Conversation} of a list, with what that record lacks. Immutable; later versions add
 * methods.
 */
public final class ConversationRow {
  private final Conversation conversation;
  private final Map<String, Integer> counts;

  ConversationRow(Conversation conversation, Map<String, Integer> counts) {
    this.conversation = conversation;
    this.counts = counts;
  }

  public Conversation conversation() {
    return conversation;
  }

  /**
   * As {@link ListOptions#counting} has named it. There may be more if the unread count is capped.
   */
  public int count(String name) {
    return counts.getOrDefault(name, 0);
  }

  @Override
  public String toString() {
    return "ConversationRow[" + conversation + ", counts=" + counts + "]";
  }
}
