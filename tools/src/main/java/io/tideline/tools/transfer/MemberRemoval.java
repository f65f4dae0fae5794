package io.tideline.tools.transfer;

import com.google.common.collect.Streams;
import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.Filter;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.Meta;
import io.tideline.client.Projection;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.formats.MemberEvent;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Removes the present members whom an export shows as removed. It runs before the messages are
 * written, because a member keeps all that the conversation has when they leave.
 *
 * <p>Threading: one thread runs it, and it gives each conversation a virtual thread.
 */
final class MemberRemoval {
  private static final int CONVERSATIONS_AT_ONCE = 32;
  private static final int IDS_PER_CALL = 1_000;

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
    Stream.concat(outline.conversationsWithExits(), outline.loggedConversations())
        .gather(
            Gatherers.mapConcurrent(CONVERSATIONS_AT_ONCE, name -> removeIfAllowed(name, outline)))
        .flatMap(List::stream)
        .forEach(warnings);
  }

  /** Returns the warnings. */
  private List<String> removeIfAllowed(String conversation, Outline outline) {
    try {
      remove(conversation, outline);
      return List.of();
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.PERMISSION_DENIED) {
        throw refused;
      }
      return List.of(
          "warning: the export shows users as removed from %s. Any who are members there stay, and get its messages: %s"
              .formatted(conversation, refused.getMessage()));
    }
  }

  private void remove(String conversation, Outline outline) {
    Message noted =
        client
            .meta()
            .get(chat.conversation(conversation))
            .map(Meta::fields)
            .orElse(Message.empty());
    Set<String> present = new HashSet<>();
    chat.members(conversation).forEach(present::add);
    outline
        .logOf(conversation)
        .filter(log -> log.headIfNew(noted).isPresent())
        .ifPresent(
            log -> {
              remove(conversation, log, present);
              // It would end the messages at once. AccessImport sets the export's own afterwards.
              if (chat.describe(conversation).timer().isPresent()) {
                chat.setTimer(conversation, Duration.ZERO);
              }
            });
    List<MemberEvent> exits =
        outline.membersOf(conversation).newExits(noted).stream()
            .filter(exit -> present.contains(exit.user()))
            .toList();
    if (exits.isEmpty()) {
      return;
    }
    // First, because a repeated import no longer finds one who has left.
    exits.forEach(this::hideLater);
    count.addAndGet(
        chat.leave(conversation, exits.stream().map(MemberEvent::user).toList()).changedCount());
  }

  /**
   * A packed log from a pipe tells of them only after its messages, so {@link MemberImport} asks
   * too.
   */
  void remove(String conversation, LoggedConversation log, Set<String> present) {
    List<String> leaving = log.outsiders().stream().filter(present::contains).toList();
    if (!leaving.isEmpty()) {
      count.addAndGet(chat.leave(conversation, leaving).changedCount());
    }
  }

  /** An earlier import has lacked the exit, and given the user messages from after it. */
  private void hideLater(MemberEvent exit) {
    ScanSpec later =
        ScanSpec.builder(chat.conversation(exit.conversation()))
            .messagesOnly()
            .where(Filter.exists(ChatFormat.TIME_MILLIS))
            .projection(Projection.of(ChatFormat.TIME_MILLIS))
            .pageSize(IDS_PER_CALL)
            .build();
    Streams.stream(client.scan(later))
        .filter(one -> one.message().getLong(ChatFormat.TIME_MILLIS).orElse(0) > exit.timeMillis())
        .map(Entry::sequenceId)
        .gather(Gatherers.windowFixed(IDS_PER_CALL))
        .forEach(ids -> chat.hide(exit.conversation(), exit.user(), ids));
  }

  /** A user counts once for each conversation. */
  long count() {
    return count.get();
  }
}
