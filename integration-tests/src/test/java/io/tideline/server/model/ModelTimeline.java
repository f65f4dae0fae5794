package io.tideline.server.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.Unread;
import io.tideline.server.model.Node.Answer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What one timeline has by the contract, and whether what is read of it tells so. */
final class ModelTimeline {

  /** What a message key has led to. */
  record First(long id, long previous, long time, Message message) {}

  /**
   * What is remembered of an entry that was deleted or recalled.
   *
   * @param change the CHANGE that told of it, 0 for none
   */
  record Edited(long change, long time, int revision) {}

  /** An edit that was carried out, and what it was answered. */
  record Answered(List<?> content, long time, List<?> outcome) {}

  /** A reader's cursor. */
  record Consumed(long id, long time) {}

  private static final long[] MANUAL_IDS = {
    0, 1, -1, 2, -2, 3, 7, -100, 100, Long.MAX_VALUE - 1, Long.MIN_VALUE + 1
  };

  /** For people. */
  final String name;

  final TimelineId id;
  final SequenceMode mode;
  final TreeMap<Long, Entry> entries = new TreeMap<>();

  /** Ids whose entries have expired or were trimmed: what a reader must be told of. */
  final TreeSet<Long> lost = new TreeSet<>();

  /** Entries that were deleted one by one. */
  final Map<Long, Edited> deleted = new HashMap<>();

  /** Entries whose recall was announced. */
  final Map<Long, Edited> recalled = new HashMap<>();

  /** Every id that an entry ever had. */
  final TreeSet<Long> given = new TreeSet<>();

  /** Every id that a message ever had, in the order of the writes. */
  final List<Long> messageIds = new ArrayList<>();

  final ModelChanges changes = new ModelChanges();

  /** Edits whose requests had ids, by the ids of entry and request. */
  final Map<Map.Entry<Long, String>, Answered> answered = new HashMap<>();

  /** Each makes an earlier edit again, through any node, and checks the answer. */
  final List<Consumer<Node>> edits = new ArrayList<>();

  final Map<String, First> keys = new HashMap<>();
  final Map<String, Consumed> cursors = new HashMap<>();

  @Nullable Meta meta;

  /** The highest revision that its metas have had. */
  long metaRevision;

  boolean exists;
  long last;
  long trimmedThrough = Long.MIN_VALUE;
  long appended;
  long epoch;
  long lastTime;

  /** Whether entries may expire, or might have once. */
  boolean mayExpire;

  /** Whether a cap on entries or bytes has trimmed it last, which notes no time. */
  boolean wasCapped;

  /** The time of the newest entry that has expired or was trimmed, 0 if none. */
  private long lostTime;

  /** Entries before this time have expired, if there were any. */
  private long expiredBefore;

  ModelTimeline(String name, TimelineId id, SequenceMode mode) {
    this.name = name;
    this.id = id;
    this.mode = mode;
  }

  long firstRetained() {
    return entries.isEmpty() ? last + 1 : entries.firstKey();
  }

  /** The entries without the CHANGE entries. */
  NavigableMap<Long, Entry> messages() {
    NavigableMap<Long, Entry> messages = new TreeMap<>(entries);
    messages.values().removeIf(entry -> entry.getKind() == EntryKind.ENTRY_KIND_CHANGE);
    return messages;
  }

  NavigableMap<Long, Entry> shown(boolean messagesOnly) {
    return messagesOnly ? messages() : entries;
  }

  void add(Entry entry) {
    long at = entry.getSequenceId();
    if (entries.put(at, entry) == null) {
      appended++;
    }
    lost.remove(at);
    deleted.remove(at);
    last = exists ? Math.max(last, at) : at;
    exists = true;
    lastTime = Math.max(lastTime, entry.getAppendTimeMs());
    given.add(at);
    if (entry.getKind() == EntryKind.ENTRY_KIND_CHANGE) {
      changes.add(entry);
    } else {
      messageIds.add(at);
    }
  }

  void trim(long through) {
    var gone = entries.headMap(through, true);
    gone.values().forEach(this::lose);
    gone.clear();
    trimmedThrough = Math.max(trimmedThrough, through);
  }

  private void lose(Entry entry) {
    lost.add(entry.getSequenceId());
    lostTime = Math.max(lostTime, entry.getAppendTimeMs());
  }

  void expire(long before) {
    expiredBefore = Math.max(expiredBefore, before);
    entries
        .values()
        .removeIf(
            entry -> {
              boolean old = entry.getAppendTimeMs() < before;
              if (old) {
                lose(entry);
              }
              return old;
            });
  }

  /** An id that is there, was there, or is beside one. */
  long anId(Random random) {
    if (mode == SequenceMode.SEQUENCE_MODE_MANUAL) {
      return MANUAL_IDS[random.nextInt(MANUAL_IDS.length - (random.nextInt(10) == 0 ? 0 : 2))];
    }
    if (!given.isEmpty() && random.nextInt(5) > 0) {
      List<Long> ids = random.nextBoolean() ? messageIds : List.copyOf(given);
      return ids.get(random.nextInt(ids.size()));
    }
    return 1 + random.nextInt(20);
  }

  /** The times at which the answer to a scan by time changes. */
  List<Long> times() {
    long first = entries.isEmpty() ? 0 : entries.firstEntry().getValue().getAppendTimeMs();
    return Stream.of(lostTime, first, lastTime)
        .flatMap(time -> Stream.of(time, time + 1))
        .distinct()
        .toList();
  }

  // --- Reads ---

  Unread unread(String reader) {
    NavigableMap<Long, Entry> shown = messages();
    Consumed cursor = cursors.get(reader);
    List<Entry> left =
        (cursor == null ? shown : shown.tailMap(cursor.id(), false))
            .values().stream().filter(entry -> !entry.getRecalled()).toList();
    Unread.Builder unread =
        Unread.newBuilder()
            .setCount(left.size())
            .setLastSequenceId(last)
            .setCursorSequenceId(cursor == null ? 0 : cursor.id());
    if (!left.isEmpty()) {
      unread.setFirstUnreadSequenceId(left.getFirst().getSequenceId());
    }
    return unread.build();
  }

  /** A page of one entry, from a time on. */
  void checkFromTime(long time, List<Entry> page, Coverage coverage) {
    checkHead(coverage);
    List<Entry> due = entries.values().stream().filter(e -> e.getAppendTimeMs() >= time).toList();
    assertThat(page).isEqualTo(due.stream().limit(1).toList());
    // A deleted entry before the first one looks expired, and unused ids look trimmed.
    boolean unsure =
        (mayExpire && deleted.keySet().stream().anyMatch(at -> at < firstRetained()))
            || (lost.isEmpty() && trimmedThrough > 0);
    boolean mayTell =
        (wasCapped || unsure || time < expiredBefore)
            && time <= lastTime
            && due.size() == entries.size();
    checkStatus(coverage, !lost.isEmpty() && time <= lostTime, mayTell, due.size() > 1);
  }

  /**
   * A page of ids from {@code from} to {@code to}, exclusive.
   *
   * @param shown the entries of the kinds that the reader asks for
   * @param from null if the reader asks for what there is
   * @return where the reader goes on, null if it is through
   */
  @Nullable Long checkForward(
      NavigableMap<Long, Entry> shown,
      @Nullable Long from,
      long to,
      List<Entry> page,
      Coverage coverage,
      int limit) {
    checkHead(coverage);
    long low = from == null ? Long.MIN_VALUE : from;
    List<Entry> due = low >= to ? List.of() : List.copyOf(shown.subMap(low, to).values());
    assertThat(page.size()).as("entries in a page").isLessThanOrEqualTo(limit);
    assertThat(page).isEqualTo(due.subList(0, Math.min(page.size(), due.size())));
    boolean more = page.size() < due.size();
    long next = coverage.getNextSequenceId();
    if (page.isEmpty() && !more && coverage.getHasMore()) {
      // It was not looked at: there may be more.
      assertThat(next).as("next_sequence_id").isBetween(low, last);
      more = true;
    }
    assertThat(coverage.getHasMore()).as("has_more of\n%s", coverage).isEqualTo(more);
    if (page.size() < due.size()) {
      long covered = page.isEmpty() ? low : page.getLast().getSequenceId() + 1;
      assertThat(next)
          .as("next_sequence_id")
          .isBetween(covered, due.get(page.size()).getSequenceId());
    } else if (!more && exists && low <= last && to > last) {
      assertThat(next).as("next_sequence_id at the end").isEqualTo(last + 1);
    }
    long through = more ? Math.min(next, to) : to;
    boolean missing = from != null && low < through && !lost.subSet(low, through).isEmpty();
    checkStatus(coverage, missing, mayTell(low, to), more);
    return more ? next : null;
  }

  /** Likewise, from the end of the range. */
  @Nullable Long checkBackward(
      NavigableMap<Long, Entry> shown,
      @Nullable Long from,
      long to,
      List<Entry> page,
      Coverage coverage,
      int limit) {
    checkHead(coverage);
    long low = from == null ? Long.MIN_VALUE : from;
    List<Entry> due =
        low >= to
            ? List.of()
            : new ArrayList<>(shown.subMap(low, true, to, false).descendingMap().values());
    assertThat(page.size()).as("entries in a page").isLessThanOrEqualTo(limit);
    assertThat(page).isEqualTo(due.subList(0, Math.min(page.size(), due.size())));
    boolean more = page.size() < due.size();
    assertThat(coverage.getHasMore()).as("has_more of\n%s", coverage).isEqualTo(more);
    if (more) {
      assertThat(coverage.getNextSequenceId())
          .as("next_sequence_id")
          .isGreaterThanOrEqualTo(due.get(page.size()).getSequenceId());
    }
    boolean missing = !more && from != null && low < to && !lost.subSet(low, to).isEmpty();
    checkStatus(coverage, missing, mayTell(low, to), more);
    return more ? coverage.getNextSequenceId() : null;
  }

  void checkHead(Coverage coverage) {
    assertThat(coverage.getTimelineExists()).as("timeline_exists").isEqualTo(exists);
    if (exists) {
      assertThat(coverage.getLastSequenceId()).as("last_sequence_id").isEqualTo(last);
      assertThat(coverage.getFirstRetainedSequenceId())
          .as("first_retained_sequence_id")
          .isEqualTo(firstRetained());
      assertThat(coverage.getEpoch()).as("epoch").isEqualTo(epoch);
    }
  }

  /** Whether a read may be told TRIMMED though nothing it asked for is known to be gone. */
  private boolean mayTell(long from, long to) {
    boolean beganBelow = exists && from < firstRetained() && from <= last && from < to;
    return (beganBelow && (mayExpire || trimmedThrough >= from))
        || (mode == SequenceMode.SEQUENCE_MODE_MANUAL && mayExpire && exists && from <= last);
  }

  private void checkStatus(Coverage coverage, boolean missing, boolean mayTell, boolean more) {
    CoverageStatus status = coverage.getStatus();
    CoverageStatus otherwise =
        more ? CoverageStatus.COVERAGE_STATUS_MORE : CoverageStatus.COVERAGE_STATUS_COMPLETE;
    if (missing) {
      assertThat(status)
          .as("status, as entries %s are gone\n%s", lost, coverage)
          .isEqualTo(CoverageStatus.COVERAGE_STATUS_TRIMMED);
    } else if (mayTell) {
      assertThat(status).isIn(otherwise, CoverageStatus.COVERAGE_STATUS_TRIMMED);
    } else {
      assertThat(status).as("status, as nothing is gone\n%s", coverage).isEqualTo(otherwise);
    }
  }

  /** The refusal of whatever is about an entry that is not there. */
  void missing(Answer<?> answer, long at) {
    if (lost.contains(at)) {
      answer.refused(ErrorReason.ERROR_REASON_NOT_RETAINED);
    } else if (exists && at <= last && (mayExpire || trimmedThrough >= at)) {
      // It was never there or is gone.
      answer.refused(
          ErrorReason.ERROR_REASON_ENTRY_NOT_FOUND, ErrorReason.ERROR_REASON_NOT_RETAINED);
    } else {
      answer.refused(ErrorReason.ERROR_REASON_ENTRY_NOT_FOUND);
    }
  }

  @Override
  public String toString() {
    return "%s: last %d, trimmed %d, entries %s, lost %s"
        .formatted(name, last, trimmedThrough, entries.keySet(), lost);
  }
}
