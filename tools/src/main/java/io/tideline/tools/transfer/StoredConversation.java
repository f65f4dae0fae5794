package io.tideline.tools.transfer;

import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.TimelineHead;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.MalformedLineException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What a conversation's timeline held before an import wrote to it.
 *
 * <p>Each entry answers for one message of the log. So if the timeline has "ok" once and the log
 * twice, the second is new.
 *
 * <p>An entry that holds {@link Versions another version} of a message is only <em>lent</em> to it,
 * because a log may use one id twice. If the entry's own message follows, the borrower is displaced
 * and needs another answer. Versions have one time, so loans end when the log's time moves on.
 *
 * <p>An entry that was deleted, recalled, edited or trimmed cannot be compared, but its message
 * must not come back. It leaves a <em>gap</em>, which answers for one message with a time between
 * those of its neighbours. With entries at 9:00 and 9:10 around a deleted one, the first unknown
 * message from 9:00 to 9:10 counts as removed. A gap at the end has no later neighbour, so it
 * counts only once the log has shown the entry before it. A timeline without any message left has
 * no gap, and neither has the part that went with a deletion of the whole timeline.
 *
 * <p>Not thread-safe.
 */
final class StoredConversation {
  /** An epoch from here on is the time of a restore, a recovery or an erasure, not a count. */
  private static final long EPOCH_AS_TIME_MIN = 1_000_000_000_000L;

  private final Fingerprints messages = new Fingerprints();
  private final Versions versions = new Versions();

  /** By the fingerprint of the entries. All are of {@link #loansMillis}. */
  private final Map<Long, List<Loan>> loans = new HashMap<>();

  private long loansMillis;

  /** Those of the messages that were edited, perhaps only in a further field. */
  private final Fingerprints revised = new Fingerprints();

  /** By the time at which they end. */
  private final NavigableMap<Long, Gap> gaps = new TreeMap<>();

  private @Nullable Gap lastGap;
  private long beforeLastGap;
  private long newestMillis = -1;
  private long lastAppendMillis;
  private long epoch;
  private long removedCount;

  /** A line that is taken for another version of an entry; see {@link Versions.Match}. */
  record Loan(ImportPlan.Line line, boolean isChanged) {}

  /** Both times are included. */
  private record Gap(long fromMillis, long toMillis, long count) {
    Gap merge(Gap other) {
      return new Gap(Math.min(fromMillis, other.fromMillis), toMillis, count + other.count);
    }
  }

  /** Of a timeline that does not exist. */
  StoredConversation() {}

  /**
   * Reads the whole timeline.
   *
   * @param restoreEpoch see {@link TimelineSource#restoreEpoch}; asked only if it matters
   */
  StoredConversation(
      TimelineHead head, Iterable<Entry> newestFirst, EntryTimes times, LongSupplier restoreEpoch) {
    epoch = head.epoch();
    String name = ChatMapping.name(head.timeline());
    long nextId = head.lastSequenceId();
    long laterMillis = head.lastAppendTime().toEpochMilli();
    lastAppendMillis = laterMillis;
    long missing = 0;
    MissingMessages deleted = new MissingMessages(head);
    for (Entry entry : newestFirst) {
      missing += deleted.above(entry, nextId) + (entry.recalled() ? 1 : 0);
      nextId = entry.sequenceId() - 1;
      ChatMessage chat = chatOf(name, entry, times);
      if (chat == null) {
        continue;
      }
      long fingerprint = MessageIdentity.of(chat).fingerprint();
      messages.add(fingerprint);
      versions.add(chat, fingerprint);
      Gap gap = new Gap(chat.timeMillis(), laterMillis, missing);
      if (newestMillis < 0) {
        newestMillis = chat.timeMillis();
        lastGap = gap;
        beforeLastGap = fingerprint;
      } else {
        add(gap);
      }
      int edited = Math.min(1, entry.revision());
      add(new Gap(chat.timeMillis(), chat.timeMillis(), edited));
      if (edited > 0) {
        revised.add(fingerprint);
      }
      removedCount += missing + edited;
      laterMillis = chat.timeMillis();
      missing = 0;
    }
    removedCount += missing + GivenIds.among(nextId, head);
    if (newestMillis >= 0) {
      long beginning = GivenIds.among(nextId, head);
      long deletions =
          beginning > 0 && epoch >= EPOCH_AS_TIME_MIN ? epoch - restoreEpoch.getAsLong() : epoch;
      boolean wasDeleted = deletions > 0 && deletions < EPOCH_AS_TIME_MIN;
      add(new Gap(0, laterMillis, missing + (wasDeleted ? 0 : beginning)));
    }
  }

  /** Null for an entry that no log could have. */
  private static @Nullable ChatMessage chatOf(String conversation, Entry entry, EntryTimes times) {
    if (entry.kind() != EntryKind.MESSAGE || entry.recalled()) {
      return null;
    }
    try {
      return ChatMapping.toChat(conversation, entry.message(), times.standIn(entry));
    } catch (MalformedLineException notChat) {
      return null;
    }
  }

  private void add(Gap gap) {
    if (gap.count > 0 && gap.fromMillis <= gap.toMillis) {
      gaps.merge(gap.toMillis, gap, Gap::merge);
    }
  }

  /** Pairs a message of the log with its entry; false if none is left. */
  boolean takeEntry(long fingerprint, long timeMillis) {
    if (timeMillis != loansMillis) {
      loans.clear();
      loansMillis = timeMillis;
    }
    boolean found = messages.take(fingerprint);
    if (found) {
      noteAnswer(fingerprint, timeMillis);
    }
    return found;
  }

  /**
   * Pairs a line for which {@link #takeEntry} has just failed with another version of it.
   *
   * @param mayDiffer whether the sender or the text may be another
   */
  Optional<Loan> borrowEntry(ImportPlan.Line line, long fingerprint, boolean mayDiffer) {
    Versions.Match match =
        versions
            .find(line.message(), fingerprint, entry -> messages.has(entry, loansOf(entry).size()))
            .orElse(null);
    if (match == null || (match.isChanged() && !mayDiffer)) {
      return Optional.empty();
    }
    Loan loan = new Loan(line, match.isChanged());
    loans.computeIfAbsent(match.fingerprint(), first -> new ArrayList<>()).add(loan);
    noteAnswer(match.fingerprint(), loansMillis);
    return Optional.of(loan);
  }

  /** Ends the loan of an entry that {@link #takeEntry} has just given to its own message. */
  Optional<Loan> displace(long fingerprint) {
    List<Loan> lent = loansOf(fingerprint);
    return lent.isEmpty() || messages.has(fingerprint, lent.size() - 1)
        ? Optional.empty()
        : Optional.of(lent.removeLast());
  }

  private List<Loan> loansOf(long fingerprint) {
    return loans.getOrDefault(fingerprint, List.of());
  }

  private void noteAnswer(long fingerprint, long timeMillis) {
    if (revised.take(fingerprint)) {
      // The entry has answered for its message, so its gap answers for no other.
      var _ = takeGap(timeMillis);
    }
    if (lastGap != null && fingerprint == beforeLastGap) {
      add(lastGap);
      lastGap = null;
    }
  }

  /** Pairs a message that has no entry with a gap; false if it is new. */
  boolean takeGap(long timeMillis) {
    Map.Entry<Long, Gap> next = gaps.ceilingEntry(timeMillis);
    if (next == null || next.getValue().fromMillis > timeMillis) {
      return false;
    }
    Gap gap = next.getValue();
    gaps.remove(gap.toMillis);
    add(new Gap(gap.fromMillis, gap.toMillis, gap.count - 1));
    return true;
  }

  /** From now on, every message without an entry is new. */
  void forgetGaps() {
    gaps.clear();
    lastGap = null;
  }

  /** The time of the last message; negative if there is none. */
  long newestMillis() {
    return newestMillis;
  }

  /** Below it no new entry keeps its time. An edit or a reaction raises it too. */
  long lastAppendMillis() {
    return lastAppendMillis;
  }

  /** Rises when the whole timeline is deleted or restored. */
  long epoch() {
    return epoch;
  }

  /** How many entries were deleted, recalled, edited or trimmed. */
  long removedCount() {
    return removedCount;
  }
}
