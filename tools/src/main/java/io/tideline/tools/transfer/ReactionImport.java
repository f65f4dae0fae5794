package io.tideline.tools.transfer;

import com.google.common.base.Splitter;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.tideline.client.ConversationChange;
import io.tideline.client.Entry;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MetaUpdate;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * Adds the reactions of imported messages as records. A conversation's meta notes the ids that are
 * done, so that a later import does not bring back what users have taken back. Thread-safe.
 */
final class ReactionImport {
  /** Ranges of ids, such as "1-40 97-120". */
  private static final String DONE = "imported_reactions";

  private static final int PAGE_ENTRIES = 1_000;
  private static final int MESSAGES_AT_ONCE = 32;

  private final TidelineClient client;
  private final Messenger chat;
  private final Outline outline;
  private final AtomicLong written = new AtomicLong();
  private final AtomicLong refused = new AtomicLong();

  ReactionImport(TidelineClient client, Messenger chat, Outline outline) {
    this.client = client;
    this.chat = chat;
    this.outline = outline;
  }

  long written() {
    return written.get();
  }

  long refused() {
    return refused.get();
  }

  /** Whether a conversation with this meta has got records, and so must get no sets beside them. */
  static boolean areIn(Message noted) {
    return noted.get(DONE) != null;
  }

  /**
   * @param noted the conversation's meta
   */
  void add(InputConversations.Conversation input, Message noted) {
    TimelineKey timeline = chat.conversation(input.name());
    RangeSet<Long> done = TreeRangeSet.create();
    for (String range :
        Splitter.on(' ').omitEmptyStrings().split(noted.getString(DONE).orElse(""))) {
      List<String> ends = Splitter.on('-').splitToList(range);
      done.add(
          Range.openClosed(Long.parseLong(ends.getFirst()) - 1, Long.parseLong(ends.getLast())));
    }
    List<Entry> page = new ArrayList<>();
    long previous = 0;
    for (Entry entry :
        client.scan(ScanSpec.builder(timeline).messagesOnly().pageSize(PAGE_ENTRIES).build())) {
      if (entry.recalled()
          || MessengerFields.missingReactions(entry.message(), outline).isEmpty()) {
        continue;
      }
      // The message of another input ends a range, because that input may still come.
      if (!done.contains(entry.sequenceId()) && input.has(entry.message())) {
        page.add(entry);
        done.add(Range.openClosed(previous, entry.sequenceId()));
      }
      previous = entry.sequenceId();
      if (page.size() == PAGE_ENTRIES) {
        write(input.name(), page, done);
      }
    }
    write(input.name(), page, done);
  }

  /** Empties the list. */
  private void write(String conversation, List<Entry> entries, RangeSet<Long> done) {
    if (entries.isEmpty()) {
      return;
    }
    entries.stream()
        .gather(Gatherers.mapConcurrent(MESSAGES_AT_ONCE, entry -> write(conversation, entry)))
        .forEach(written::addAndGet);
    entries.clear();
    String ranges =
        done.asRanges().stream()
            .map(range -> (range.lowerEndpoint() + 1) + "-" + range.upperEndpoint())
            .collect(Collectors.joining(" "));
    client
        .meta()
        .update(
            chat.conversation(conversation),
            MetaUpdate.builder().createIfAbsent().set(DONE, ranges).build());
  }

  /** In the export's order, because reads show the latest users. Returns how many it wrote. */
  private long write(String conversation, Entry entry) {
    long count = 0;
    for (var set : MessengerFields.missingReactions(entry.message(), outline).entrySet()) {
      String kind = set.getKey().substring(Messenger.REACTION_PREFIX.length());
      for (String user : set.getValue()) {
        count += tryAdd(conversation, entry.sequenceId(), user, kind) ? 1 : 0;
      }
    }
    return count;
  }

  private boolean tryAdd(String conversation, long sequenceId, String user, String kind) {
    try {
      chat.change(
          conversation, ConversationChange.builder().addReaction(sequenceId, user, kind).build());
      return true;
    } catch (TidelineException e) {
      switch (e.code()) {
        case CONDITION_FAILED,
            ENTRY_NOT_FOUND,
            TOO_MANY,
            TOO_LARGE,
            INVALID_NAME,
            CONVERSATION_CLOSED ->
            refused.incrementAndGet();
        default -> throw e;
      }
      return false;
    }
  }
}
