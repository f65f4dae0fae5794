package io.tideline.tools.demo;

import io.tideline.client.Message;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.transfer.ChatMapping;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * What must be in each timeline when all messages are written: the memory against which the node is
 * checked.
 *
 * <p>Not thread-safe.
 */
final class Expectations {
  private final List<ChatMessage> messages;
  private final int fanOutMembersMax;
  private final Map<String, List<Integer>> conversations = new LinkedHashMap<>();
  private final Map<String, Set<String>> members = new LinkedHashMap<>();
  private final Map<String, Set<String>> memberships = new LinkedHashMap<>();

  Expectations(List<ChatMessage> messages, int fanOutMembersMax) {
    this.messages = List.copyOf(messages);
    this.fanOutMembersMax = fanOutMembersMax;
    for (int i = 0; i < messages.size(); i++) {
      String conversation = messages.get(i).conversation();
      String sender = messages.get(i).sender();
      conversations.computeIfAbsent(conversation, _ -> new ArrayList<>()).add(i);
      members.computeIfAbsent(conversation, _ -> new LinkedHashSet<>()).add(sender);
      memberships.computeIfAbsent(sender, _ -> new LinkedHashSet<>()).add(conversation);
    }
  }

  List<ChatMessage> messages() {
    return messages;
  }

  int fanOutMembersMax() {
    return fanOutMembersMax;
  }

  /** All who write in a conversation are its members from the start. */
  Set<String> members(String conversation) {
    return Objects.requireNonNull(members.get(conversation), conversation);
  }

  /** Whether inboxes get no copies of it. */
  boolean isLarge(String conversation) {
    return members(conversation).size() > fanOutMembersMax;
  }

  /** Indexes of the messages of each conversation, in order. */
  Map<String, List<Integer>> conversations() {
    return conversations;
  }

  Set<String> users() {
    return memberships.keySet();
  }

  Set<String> conversationsOf(String user) {
    return Objects.requireNonNull(memberships.get(user), user);
  }

  /** Indexes of the messages of one conversation that has some. */
  List<Integer> conversation(String name) {
    return Objects.requireNonNull(conversations.get(name), name);
  }

  /** How many copies the first so many messages put into inboxes. */
  long inboxEntries(int messageCount) {
    return messages.stream()
        .limit(messageCount)
        .map(ChatMessage::conversation)
        .filter(name -> !isLarge(name))
        .mapToLong(name -> members(name).size())
        .sum();
  }

  /** Content of an entry of a conversation. */
  Message inConversation(int index) {
    return ChatMapping.forConversation(messages.get(index));
  }

  /** The contents of a conversation, in order. */
  List<Message> contents(String name) {
    return conversation(name).stream().map(this::inConversation).toList();
  }

  /** The user with the most conversations. */
  String busiestUser() {
    return largest(memberships);
  }

  /** The timeline with most entries. */
  static String largest(Map<String, ? extends Collection<?>> timelines) {
    return timelines.entrySet().stream()
        .max(Comparator.comparingInt(timeline -> timeline.getValue().size()))
        .map(Map.Entry::getKey)
        .orElseThrow();
  }
}
