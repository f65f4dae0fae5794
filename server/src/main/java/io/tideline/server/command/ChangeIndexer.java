package io.tideline.server.command;

import io.tideline.lsm.Direction;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.ClusterVersion;
import io.tideline.server.command.format.ByteKey;
import io.tideline.server.command.format.VacantIds;
import io.tideline.server.failpoint.SmallLimit;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Keeps each {@link ChangeIndex} up to date with one entry of the log. It follows the engine batch,
 * so commands need not know of it.
 *
 * <p>CHANGE entries from before cluster version 0.5 are searched for once: at the timeline's next
 * announcement, or at its next write under a cap of DENSE ids. A long timeline takes several
 * writes. MANUAL stores have no index, because a message may be put anywhere.
 *
 * <p>Threading: confined to the apply thread. Lifetime: from the entry's last command to its end.
 */
final class ChangeIndexer {

  /** What one entry may read of older rows, beside twice what it writes: some milliseconds. */
  private static final long SEARCHED_BYTES = 4L << 20;

  /** What a row costs besides its key and value. */
  private static final int ROW_BYTES = 64;

  /** A loaded entry may be so far ahead of the partition's time. */
  private static final long AHEAD_MILLIS_MAX = Duration.ofDays(1).toMillis();

  /** Fewer rows without a message are stepped over. Part of the format. */
  private static final int VACANT_ROWS_MIN = 64;

  private final ApplyContext context;
  private final ChangeIndexing indexing;
  private final boolean isActive;

  /** In the order of their first use, to be repeatable. */
  private final Map<ByteKey, ChangeIndex> indexes = new LinkedHashMap<>();

  private long searchBytesLeft;

  ChangeIndexer(ApplyContext context) {
    this.context = context;
    this.indexing = context.state().changeIndexing();
    this.isActive = context.isActive(ClusterVersion.V0_5) && !Edits.isManual(context);
    this.searchBytesLeft =
        SEARCHED_BYTES + 2 * (context.out.payloadBytes() + (long) ROW_BYTES * context.out.size());
  }

  /** Takes note of what the commands have written. */
  void follow() throws IOException {
    if (!isActive) {
      return;
    }
    WriteBatch out = context.out;
    int end = out.size();
    for (int i = 0; i < end; i++) {
      WriteBatch.Type type = out.type(i);
      if (type == WriteBatch.Type.APPEND && MessageRows.isChange(out.tag(i))) {
        var _ = open(out.key(i), true);
      } else if (type == WriteBatch.Type.TRIM
          || type == WriteBatch.Type.DELETE_TIMELINE
          || isPlaceholder(i)) {
        var _ = open(out.key(i), false);
      }
    }
    if (!indexes.isEmpty()) {
      addAppends(end);
    }
    if (context.expiredCount > 0) {
      addVacantIds(end);
    }
  }

  private void addVacantIds(int end) throws IOException {
    WriteBatch out = context.out;
    Map<ByteKey, NavigableSet<Long>> deleted = new LinkedHashMap<>();
    for (int i = 0; i < end; i++) {
      // The view lacks the rows that this entry appends.
      if (out.type(i) == WriteBatch.Type.DELETE
          && indexes.containsKey(new ByteKey(out.key(i)))
          && out.sequenceId(i) <= context.timeline(out.key(i)).before.lastSequenceId()) {
        deleted
            .computeIfAbsent(new ByteKey(out.key(i)), _ -> new TreeSet<>())
            .add(out.sequenceId(i));
      }
    }
    for (Map.Entry<ByteKey, NavigableSet<Long>> one : deleted.entrySet()) {
      addVacantIds(Objects.requireNonNull(indexes.get(one.getKey())), one.getValue());
    }
  }

  /** From the last deleted id down to the first message that stays. */
  private void addVacantIds(ChangeIndex index, NavigableSet<Long> deleted) throws IOException {
    long through = deleted.last();
    try (MessageRows rows =
        MessageRows.scan(context.view, index.timeline, 1, through + 1, Direction.BACKWARD)) {
      long passed = 0;
      long after = 0;
      while (after == 0 && rows.next()) {
        if (deleted.contains(rows.sequenceId())) {
          passed++;
        } else {
          after = rows.sequenceId();
        }
      }
      VacantIds.Range range = new VacantIds.Range(after, through);
      if (passed + rows.passedChanges() >= SmallLimit.VACANT_ROWS.or(VACANT_ROWS_MIN)
          || index.vacant.touches(range)) {
        index.vacant = index.vacant.with(range);
      }
    }
  }

  private void addAppends(int end) throws IOException {
    WriteBatch out = context.out;
    Map<ByteKey, Long> lastIds = new HashMap<>();
    for (int i = 0; i < end; i++) {
      if (out.type(i) != WriteBatch.Type.APPEND) {
        continue;
      }
      ByteKey key = new ByteKey(out.key(i));
      ChangeIndex index = indexes.get(key);
      if (index != null && index.searchedThrough == ChangeIndex.COMPLETE) {
        Long known = lastIds.put(key, out.sequenceId(i));
        long previous =
            known != null ? known : context.timeline(out.key(i)).before.lastSequenceId();
        if (MessageRows.isChange(out.tag(i)) || (isPlaceholder(i) && previous == index.through())) {
          index.add(context, previous, out.sequenceId(i), out.timestampMillis(i));
        }
      }
    }
  }

  /** Whether a load stands in for a last entry that is gone: it may have been superseded. */
  private boolean isPlaceholder(int change) {
    return context.out.type(change) == WriteBatch.Type.APPEND
        && context.out.value(change).length == 0;
  }

  /** The index of a timeline under a cap of DENSE ids; null if all its ids count. */
  @Nullable ChangeIndex ofCapped(byte[] timeline) throws IOException {
    if (!isActive || (indexes.isEmpty() && indexing.equals(ChangeIndexing.NONE))) {
      return null;
    }
    ApplyContext.Head before = context.timeline(timeline).before;
    return open(timeline, before.exists() && indexing.mayBeUnindexed(before.lastMillis()));
  }

  private @Nullable ChangeIndex open(byte[] timeline, boolean creates) throws IOException {
    ChangeIndex index = indexes.isEmpty() ? null : indexes.get(new ByteKey(timeline));
    if (index != null || !(creates || indexing.isUsed())) {
      return index;
    }
    index = ChangeIndex.read(context.view, timeline);
    if (!index.isStored() && !creates) {
      return null;
    }
    if (index.searchedThrough != ChangeIndex.COMPLETE) {
      index.searchedThrough =
          indexing.olderUntilMillis() == 0 ? ChangeIndex.COMPLETE : search(index);
    }
    indexes.put(new ByteKey(timeline), index);
    return index;
  }

  /** Adds the CHANGE entries of earlier log entries, and returns how far it has come. */
  private long search(ChangeIndex index) throws IOException {
    byte[] timeline = index.timeline;
    long previous = Math.max(index.searchedThrough, context.head(timeline).trimmedThrough());
    if (searchBytesLeft <= 0) {
      return previous;
    }
    try (RowCursor rows =
        context.view.scan(timeline, previous + 1, Long.MAX_VALUE, Direction.FORWARD)) {
      // A newer CHANGE entry would have made an index.
      while (rows.next()
          && (index.isStored()
              || indexing.mayBeUnindexed(rows.timestampMillis() - AHEAD_MILLIS_MAX))) {
        if (searchBytesLeft <= 0) {
          return previous;
        }
        searchBytesLeft -= (long) ROW_BYTES + timeline.length + rows.valueSize();
        if (MessageRows.isChange(rows.kind())) {
          index.add(context, previous, rows.sequenceId(), rows.timestampMillis());
        }
        previous = rows.sequenceId();
      }
    }
    return ChangeIndex.COMPLETE;
  }

  /** Removes superseded entries and writes the indexes, after the caps have trimmed. */
  void finish() throws IOException {
    if (indexes.isEmpty()) {
      return;
    }
    SupersededChanges superseded = new SupersededChanges(context);
    boolean isUsed = indexing.isUsed();
    for (Map.Entry<ByteKey, ChangeIndex> one : indexes.entrySet()) {
      ChangeIndex index = one.getValue();
      // A loaded timeline keeps what its source kept.
      if (!context.isLoaded(one.getKey())) {
        superseded.sweep(index);
      }
      isUsed |=
          index.save(context, indexing.mayBeUnindexed(context.head(index.timeline).lastMillis()));
    }
    if (isUsed != indexing.isUsed()) {
      context.setState(context.state().with(new ChangeIndexing(indexing.olderUntilMillis(), true)));
    }
  }
}
