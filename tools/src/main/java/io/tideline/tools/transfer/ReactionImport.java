package io.tideline.tools.transfer;

import com.google.common.base.Splitter;
import com.google.common.collect.Lists;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.Sets;
import com.google.common.collect.TreeRangeSet;
import io.tideline.client.ConversationChange;
import io.tideline.client.Entry;
import io.tideline.client.EntryUpdate;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MetaUpdate;
import io.tideline.client.Reaction;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import io.tideline.tools.chat.ChatFormat;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * Adds the reactions of imported messages as records. A conversation's meta notes the ids that are
 * done, so that a later import does not bring back what users have taken back.
 *
 * <p>A stored message may have reactions in sets, from a plain import or an earlier release. Those
 * are newer than the input's, and move into records. Thread-safe.
 */
final class ReactionImport {
  /** Ranges of ids, such as "1-40 97-120". */
  private static final String DONE = "imported_reactions";

  private static final int PAGE_ENTRIES = 1_000;
  private static final int MESSAGES_AT_ONCE = 32;

  /** What one operation can take out of a set. */
  private static final int USERS_PER_UPDATE = 1_000;

  private final TidelineClient client;
  private final Messenger chat;
  private final Outline outline;
  private final AtomicLong written = new AtomicLong();
  private final AtomicLong refused = new AtomicLong();

  private record Reactions(Entry entry, Map<String, List<String>> usersByField) {}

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
    List<Reactions> page = new ArrayList<>();
    long previous = 0;
    for (Entry entry :
        client.scan(ScanSpec.builder(timeline).messagesOnly().pageSize(PAGE_ENTRIES).build())) {
      if (entry.recalled() || reactionsOf(input, entry).isEmpty()) {
        continue;
      }
      // The message of another input ends a range, because that input may still come.
      if (input.has(entry.message())) {
        Map<String, List<String>> reactions =
            done.contains(entry.sequenceId())
                ? MessengerFields.sets(entry.message())
                : reactionsOf(input, entry);
        if (!reactions.isEmpty()) {
          page.add(new Reactions(entry, reactions));
        }
        done.add(Range.openClosed(previous, entry.sequenceId()));
      }
      previous = entry.sequenceId();
      if (page.size() == PAGE_ENTRIES) {
        write(input.name(), page, done);
      }
    }
    write(input.name(), page, done);
  }

  private Map<String, List<String>> reactionsOf(
      InputConversations.Conversation input, Entry entry) {
    Map<String, List<String>> all = new LinkedHashMap<>();
    // In the export of a messenger, the list is as old as the first import, and the sets tell all.
    if (outline.logOf(input.name()).isEmpty()) {
      all.putAll(MessengerFields.listedReactions(entry.message(), outline));
    }
    all.putAll(input.setsOf(entry.message()));
    all.putAll(MessengerFields.sets(entry.message()));
    return all;
  }

  /** Empties the list. */
  private void write(String conversation, List<Reactions> entries, RangeSet<Long> done) {
    if (entries.isEmpty()) {
      return;
    }
    entries.removeAll(tryLoad(conversation, entries));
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

  /**
   * A reaction that is added takes an entry of today, and no later import could then keep its own
   * times. A loaded one takes none, but devices are not told of it. So it loads only while nothing
   * has been written to the conversation since its last imported message.
   *
   * @return those that are done
   */
  private Set<Reactions> tryLoad(String conversation, List<Reactions> entries) {
    Set<Reactions> loaded = Sets.newIdentityHashSet();
    TimelineKey timeline = chat.conversation(conversation);
    boolean hasOwnTimes =
        client
            .get(timeline, client.head(timeline).lastSequenceId())
            .filter(
                last ->
                    Value.of(last.appendTime().toEpochMilli())
                        .equals(last.message().get(ChatFormat.TIME_MILLIS)))
            .isPresent();
    if (!hasOwnTimes) {
      return loaded;
    }
    List<Reaction> records = new ArrayList<>();
    for (Reactions one : entries) {
      if (MessengerFields.sets(one.entry.message()).isEmpty()) {
        loaded.add(one);
        one.usersByField.forEach(
            (field, users) ->
                users.forEach(
                    user ->
                        records.add(
                            new Reaction(
                                one.entry.sequenceId(),
                                field.substring(Messenger.REACTION_PREFIX.length()),
                                Value.of(user),
                                one.entry.appendTime()))));
      }
    }
    try {
      client
          .history()
          .conversations(chat.store())
          .loadReactions(Map.of(), Map.of(timeline.identifier(), records));
      written.addAndGet(records.size());
      return loaded;
    } catch (TidelineException refused) {
      // One by one, only those are refused that are at fault.
      return switch (refused.code()) {
        case PERMISSION_DENIED, TOO_MANY, TOO_LARGE, INVALID_NAME -> Set.of();
        default -> throw refused;
      };
    }
  }

  /** In the export's order, because reads show the latest users. Returns how many it wrote. */
  private long write(String conversation, Reactions reactions) {
    long count = 0;
    long id = reactions.entry.sequenceId();
    for (var set : reactions.usersByField.entrySet()) {
      String kind = set.getKey().substring(Messenger.REACTION_PREFIX.length());
      List<String> added =
          set.getValue().stream().filter(user -> tryAdd(conversation, id, user, kind)).toList();
      count += added.size();
      if (reactions.entry.message().get(set.getKey()) instanceof Value.TextList) {
        for (List<String> some : Lists.partition(added, USERS_PER_UPDATE)) {
          EntryUpdate update = EntryUpdate.builder().removeFromSet(set.getKey(), some).build();
          var _ = client.update(chat.conversation(conversation), id, update);
        }
      }
    }
    return count;
  }

  private boolean tryAdd(String conversation, long sequenceId, String user, String kind) {
    try {
      chat.change(
          conversation,
          ConversationChange.builder().ignoreRules().addReaction(sequenceId, user, kind).build());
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
