package io.tideline.tools.transfer;

import com.google.common.collect.ImmutableRangeSet;
import com.google.common.collect.RangeSet;
import io.tideline.client.Message;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.LogNote;
import io.tideline.tools.formats.ExportFormat;
import io.tideline.tools.formats.Fields;
import io.tideline.tools.formats.MemberEvent;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What a messenger must know of an input before the first write: titles, threads and member events.
 *
 * <p>Memory: about 150 bytes for each of those, and in a format with events or notes for each
 * member of each conversation. Threading: one thread fills it; then any may read.
 */
final class Outline {
  private final ExportFormat format;
  private final Map<String, MemberHistory> members = new HashMap<>();
  private final Map<String, Title> titles = new HashMap<>();
  private final Map<Root, Long> replies = new HashMap<>();
  private final Set<String> namesWithBlanks = new HashSet<>();
  private final Map<String, Tally> unclear = new TreeMap<>();
  private final Map<String, LoggedConversation> logged = new HashMap<>();

  /** The conversations whose lines now come from an older export than earlier ones did. */
  private final Set<String> outdated = new HashSet<>();

  /** The first message of a thread. */
  record Root(String conversation, String sourceId) {}

  private record Title(String text, long timeMillis) {}

  Outline(ExportFormat format) {
    this.format = format;
  }

  void message(ChatMessage message) {
    if (format.hasMemberEvents()) {
      begin(message.conversation()).wrote(message.sender(), message.timeMillis());
    }
    if (message.extra().has(Fields.THREAD) || message.extra().has(MessengerFields.SOURCE_THREAD)) {
      MessengerFields.sourceThread(ChatMapping.forConversation(message))
          .ifPresent(id -> replies.merge(new Root(message.conversation(), id), 1L, Long::sum));
    }
  }

  void listed(String conversation, String user) {
    begin(conversation).listed(user);
  }

  void memberEvent(MemberEvent event) {
    begin(event.conversation()).add(event);
  }

  void logged(LogNote.Conversation head) {
    if (logged.computeIfAbsent(head.name(), _ -> new LoggedConversation()).begin(head)) {
      outdated.remove(head.name());
    } else {
      outdated.add(head.name());
    }
  }

  void logged(LogNote.Member member) {
    if (!outdated.contains(member.conversation())) {
      logged.computeIfAbsent(member.conversation(), _ -> new LoggedConversation()).add(member);
    }
  }

  /** Empty unless the input is the export of a messenger. */
  Optional<LoggedConversation> logOf(String conversation) {
    return Optional.ofNullable(logged.get(conversation));
  }

  Stream<String> loggedConversations() {
    return logged.keySet().stream();
  }

  private MemberHistory begin(String conversation) {
    return members.computeIfAbsent(conversation, _ -> new MemberHistory());
  }

  void unclearEvent(String reason, String place) {
    unclear.computeIfAbsent(reason, _ -> new Tally()).add(place);
  }

  void title(String conversation, String text, long timeMillis) {
    if (!text.isBlank()) {
      titles.merge(
          conversation,
          new Title(text, timeMillis),
          (held, next) -> held.timeMillis > next.timeMillis ? held : next);
    }
  }

  void reactingUser(String name) {
    if (name.contains(" ")) {
      namesWithBlanks.add(name);
    }
  }

  boolean isNameWithBlanks(String words) {
    return namesWithBlanks.contains(words);
  }

  Stream<String> conversationsWithExits() {
    return members.keySet().stream()
        .filter(name -> !membersOf(name).newExits(Message.empty()).isEmpty());
  }

  MemberHistory membersOf(String conversation) {
    return members.getOrDefault(conversation, new MemberHistory());
  }

  /** Closed ranges of times, whose messages the export's program has not shown to this user. */
  RangeSet<Long> unreadableMillis(String conversation, String user) {
    return format.mayHideHistory()
        ? membersOf(conversation).absences(user)
        : ImmutableRangeSet.of();
  }

  Optional<String> titleOf(String conversation) {
    return Optional.ofNullable(titles.get(conversation)).map(Title::text);
  }

  long repliesTo(Root root) {
    return replies.getOrDefault(root, 0L);
  }

  List<String> warnings() {
    return unclear.entrySet().stream()
        .map(
            kind ->
                "warning: check the members. The export has "
                    + kind.getKey()
                    + ": "
                    + kind.getValue()
                    + ".")
        .toList();
  }
}
