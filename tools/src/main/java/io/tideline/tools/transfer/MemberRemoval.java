package io.tideline.tools.transfer;

import io.tideline.client.ErrorCode;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.Meta;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.formats.MemberEvent;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Gatherers;

/**
 * Removes the present members whom an export shows as removed. It runs before the messages are
 * written, because a member keeps all that the conversation has when they leave.
 *
 * <p>Threading: one thread runs it, and it gives each conversation a virtual thread.
 */
final class MemberRemoval {
  private static final int CONVERSATIONS_AT_ONCE = 32;

  private final TidelineClient client;
  private final Messenger chat;
  private final Consumer<String> warnings;
  private final AtomicLong count = new AtomicLong();

  MemberRemoval(TidelineClient client, String conversations, Consumer<String> warnings) {
    this.client = client;
    this.chat = client.messengerOn(conversations);
    this.warnings = warnings;
  }

  void run(Outline outline) {
    outline
        .conversationsWithExits()
        .gather(
            Gatherers.mapConcurrent(
                CONVERSATIONS_AT_ONCE, name -> removeIfAllowed(name, outline.membersOf(name))))
        .flatMap(List::stream)
        .forEach(warnings);
  }

  /** Returns the warnings. */
  private List<String> removeIfAllowed(String conversation, MemberHistory history) {
    try {
      return remove(conversation, history);
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.PERMISSION_DENIED) {
        throw refused;
      }
      return List.of(
          "warning: the export shows users as removed from %s. Any who are members there stay, and get its messages: %s"
              .formatted(conversation, refused.getMessage()));
    }
  }

  private List<String> remove(String conversation, MemberHistory history) {
    Message noted =
        client
            .meta()
            .get(chat.conversation(conversation))
            .map(Meta::fields)
            .orElse(Message.empty());
    Set<String> present = new HashSet<>();
    chat.members(conversation).forEach(present::add);
    List<MemberEvent> exits =
        history.newExits(noted).stream().filter(exit -> present.contains(exit.user())).toList();
    if (exits.isEmpty()) {
      return List.of();
    }
    count.addAndGet(
        chat.leave(conversation, exits.stream().map(MemberEvent::user).toList()).changedCount());
    return exits.stream()
        .filter(this::readsBeyond)
        .map(
            exit ->
                "warning: %s was removed from %s at %s, but was a member here until now, and can still read the later messages that were stored. Only 'tideline messenger erase-user' ends that."
                    .formatted(exit.user(), conversation, Humans.time(exit.timeMillis())))
        .toList();
  }

  private boolean readsBeyond(MemberEvent exit) {
    return chat.history(exit.user(), exit.conversation()).entries().stream()
        .anyMatch(
            entry ->
                entry
                        .message()
                        .getLong(ChatFormat.TIME_MILLIS)
                        .orElse(entry.appendTime().toEpochMilli())
                    > exit.timeMillis());
  }

  /** A user counts once for each conversation. */
  long count() {
    return count.get();
  }
}
