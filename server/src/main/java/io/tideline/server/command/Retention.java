package io.tideline.server.command;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RetentionRule;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.command.format.ByteKey;
import io.tideline.server.command.format.ChangePage;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.RetentionRecord;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the newest entries or bytes of each timeline, if the store asks for it: trims, in the same
 * step, the timelines an entry of the log has written to.
 *
 * <p>Entries of DENSE stores are counted by their ids, so the mark moves with every append and the
 * number is exact; one that was deleted counts until it falls out. All else has to be counted by
 * reading what stays. That is done when an eighth of the limit was written since it was last done,
 * see {@link RetentionRule}; in between, up to an eighth more shows. Never less: what a limit
 * allows is never trimmed.
 *
 * <p>From cluster version 0.5 on only messages count. CHANGE entries go with the message after
 * them. From 0.8 on, the cap of a conversation also has the copies in inboxes withdrawn.
 *
 * <p>A limit that was lowered has effect on a timeline at the next write to it, or soon after if
 * that entry had much else to count. One that was raised brings nothing back.
 */
final class Retention {

  /**
   * What one entry of the log may read to count, unless a single timeline needs more: some tens of
   * milliseconds, in which the partition applies nothing else. After a limit was altered every
   * timeline is due, and inboxes that get the same messages always are together. Those that are
   * left are counted with a later write to them.
   */
  private static final long COUNTED_BYTES_MAX = 16L << 20;

  /** An entry that writes much may read more: counting takes some nine times what is written. */
  private static final int COUNTED_PER_WRITTEN = 16;

  /** What a row costs besides its value, read or written. */
  private static final int ROW_BYTES = 64;

  private Retention() {}

  /** Called once per entry of the log, after its last command, if timelines do not keep all. */
  static void enforce(ApplyContext context, PartitionState state, ChangeIndexer changes)
      throws IOException {
    if (!context.out.hasRows()) {
      return;
    }
    boolean capsIds =
        state.options().sequenceMode() == SequenceMode.SEQUENCE_MODE_DENSE
            && state.options().store().getRetentionMaxEntries() > 0;
    boolean countsChanges = !context.isActive(ClusterVersion.V0_5);
    for (Map.Entry<ByteKey, Written> one : written(context.out, countsChanges).entrySet()) {
      // Also after a load, whose times would hide that the timeline was not searched yet.
      ChangeIndex index = capsIds ? changes.ofCapped(one.getKey().bytes()) : null;
      // Deletions alone make room, and a loaded timeline keeps what its source kept.
      if (one.getValue().rows > 0 && !context.isLoaded(one.getKey())) {
        enforce(context, state, one.getKey().bytes(), one.getValue(), index);
      }
    }
  }

  private static void enforce(
      ApplyContext context,
      PartitionState state,
      byte[] timeline,
      Written written,
      @Nullable ChangeIndex index)
      throws IOException {
    PartitionOptions options = state.options();
    ApplyContext.Head head = context.head(timeline);
    long through = TimelineHead.NOTHING_TRIMMED;
    boolean countsIds = options.sequenceMode() == SequenceMode.SEQUENCE_MODE_DENSE;
    if (countsIds && options.store().getRetentionMaxEntries() > 0) {
      through = markByIds(context, timeline, head, index);
    }
    RetentionRule rule =
        new RetentionRule(
            countsIds ? RetentionRule.UNLIMITED : limit(options.store().getRetentionMaxEntries()),
            limit(options.store().getRetentionMaxBytes()));
    if (rule.isLimited()) {
      through = Math.max(through, look(context, state, rule, timeline, written));
    }
    through = Math.min(through, context.conversations().removableThrough(timeline));
    // Ids of DENSE stores begin at 1, so nothing is trimmed below.
    if (through > head.trimmedThrough() && !(countsIds && through < 1)) {
      if (context.isActive(ClusterVersion.V0_8) && context.conversations().isTracked(timeline)) {
        TimelineStateMachine.trim(context, timeline, through);
      } else {
        context.out.trim(timeline, head.trimmedThrough(), through);
        context.setHead(timeline, head.withTrim(through));
        context.conversations().noteCapped(timeline, head.trimmedThrough(), through);
      }
    }
  }

  private static long markByIds(
      ApplyContext context, byte[] timeline, ApplyContext.Head head, @Nullable ChangeIndex index)
      throws IOException {
    long kept = context.state().options().store().getRetentionMaxEntries();
    long last = head.lastSequenceId();
    if (index == null) {
      return SkippedIds.mayReach(last - kept + 1, last, context.floor())
          ? context.skipped(timeline).below(last, kept)
          : last - kept;
    }
    if (index.searchedThrough != ChangeIndex.COMPLETE) {
      return TimelineHead.NOTHING_TRIMMED;
    }
    boolean mayHaveSkipped = SkippedIds.mayReach(head.trimmedThrough() + 1, last, context.floor());
    return index.markKeeping(
        kept, head, mayHaveSkipped ? context.skipped(timeline) : SkippedIds.NONE);
  }

  private static long limit(long option) {
    return option == 0 ? RetentionRule.UNLIMITED : option;
  }

  /** The id to trim through by what is there, {@link TimelineHead#NOTHING_TRIMMED} if not yet. */
  private static long look(
      ApplyContext context,
      PartitionState state,
      RetentionRule rule,
      byte[] timeline,
      Written written)
      throws IOException {
    Optional<byte[]> stored = context.view.record(RecordTables.RETENTION, timeline);
    RetentionRecord last = stored.isPresent() ? RetentionRecord.decode(stored.get()) : null;
    if (last != null && last.since() == state.retentionSince()) {
      long rows = last.rows() + written.rows;
      long bytes = last.valueBytes() + written.valueBytes;
      if (!rule.isDue(rows, bytes) || !mayCount(context)) {
        put(context, timeline, new RetentionRecord(state.retentionSince(), rows, bytes));
        return TimelineHead.NOTHING_TRIMMED;
      }
    } else if (!mayCount(context)) {
      return TimelineHead.NOTHING_TRIMMED;
    }
    RetentionRule.Pending pending =
        new RetentionRule.Pending(
            written.bytesById,
            context.head(timeline).trimmedThrough(),
            state.expireBeforeMillis(context.now));
    RetentionRule.Look look;
    long changes = 0;
    if (context.isActive(ClusterVersion.V0_5)) {
      try (MessageRows rows =
          MessageRows.scan(
              context.view, timeline, Long.MIN_VALUE, Long.MAX_VALUE, Direction.BACKWARD)) {
        look = rule.look(rows, pending);
        changes = rows.passedChanges();
      }
    } else {
      look = rule.look(context.view, timeline, pending);
    }
    context.countedBytes += (1 + look.rows() + changes) * ROW_BYTES + look.valueBytes();
    // One row alone may be larger than the limit; it goes with the next.
    long excess = Math.max(0, look.valueBytes() - rule.valueBytes());
    long through = look.trimThrough().orElse(TimelineHead.NOTHING_TRIMMED);
    if (look.trimThrough().isEmpty()
        && changes > 2 * SupersededChanges.KEPT
        && !Edits.isManual(context)) {
      through = markBelowMessages(context.view, timeline);
    }
    long delay = through == TimelineHead.NOTHING_TRIMMED ? delayRows(look.rows(), changes) : 0;
    put(
        context,
        timeline,
        new RetentionRecord(state.retentionSince(), -delay, excess - delay * ROW_BYTES));
    return through;
  }

  /**
   * How many more rows must be written before the next look. No cap bounds the announcements of
   * deleted messages, so writes pay for reading those.
   */
  private static long delayRows(long messages, long changes) {
    long usual = 2 * SupersededChanges.KEPT + (messages + 1) * ChangePage.Stretch.LONG_ENTRIES;
    return Math.max(0, changes - usual) / COUNTED_PER_WRITTEN;
  }

  /**
   * The trim mark that leaves few CHANGE entries before the oldest message. A queue with announced
   * deletions never reaches its cap, and would keep them all.
   */
  private static long markBelowMessages(ReadView view, byte[] timeline) throws IOException {
    long oldest;
    try (RowCursor rows =
        MessageRows.scan(view, timeline, Long.MIN_VALUE, Long.MAX_VALUE, Direction.FORWARD)) {
      oldest = rows.next() ? rows.sequenceId() : Long.MAX_VALUE;
    }
    try (RowCursor rows = view.scan(timeline, Long.MIN_VALUE, oldest, Direction.BACKWARD)) {
      for (int kept = 0; rows.next(); kept++) {
        if (kept == SupersededChanges.KEPT) {
          return rows.sequenceId();
        }
      }
    }
    return TimelineHead.NOTHING_TRIMMED;
  }

  private static boolean mayCount(ApplyContext context) {
    long written = context.out.payloadBytes() + (long) ROW_BYTES * context.out.size();
    return context.countedBytes < Math.max(COUNTED_BYTES_MAX, COUNTED_PER_WRITTEN * written);
  }

  private static void put(ApplyContext context, byte[] timeline, RetentionRecord record) {
    context.out.putRecord(RecordTables.RETENTION, timeline, record.encode(), WriteBatch.NEVER);
  }

  /** Removes what is counted of a timeline that is being deleted. */
  static void forget(ApplyContext context, byte[] timeline) throws IOException {
    if (context.view.record(RecordTables.RETENTION, timeline).isPresent()) {
      context.out.deleteRecord(RecordTables.RETENTION, timeline);
    }
  }

  /** What one entry of the log does to a timeline. */
  private static final class Written {
    final TreeMap<Long, Integer> bytesById = new TreeMap<>();
    long rows;
    long valueBytes;
  }

  /** What was done to the rows of timelines; in the order of the first change, to be repeatable. */
  private static Map<ByteKey, Written> written(WriteBatch out, boolean countsChanges) {
    Map<ByteKey, Written> all = new LinkedHashMap<>();
    for (int i = 0; i < out.size(); i++) {
      switch (out.type(i)) {
        case APPEND, PUT -> {
          Written written = all.computeIfAbsent(new ByteKey(out.key(i)), key -> new Written());
          if (countsChanges || !MessageRows.isChange(out.tag(i))) {
            int bytes = out.value(i).length;
            written.bytesById.put(out.sequenceId(i), bytes);
            written.rows++;
            written.valueBytes += bytes;
          }
        }
        case DELETE ->
            all.computeIfAbsent(new ByteKey(out.key(i)), key -> new Written())
                .bytesById
                .put(out.sequenceId(i), RetentionRule.Pending.DELETED);
        case TRIM, DELETE_TIMELINE, RAISE_EPOCH, PUT_RECORD, DELETE_RECORD, ERASE -> {}
      }
    }
    return all;
  }
}
