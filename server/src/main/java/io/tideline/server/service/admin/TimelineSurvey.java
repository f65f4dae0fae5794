package io.tideline.server.service.admin;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.MessageRows;
import io.tideline.server.service.call.Pace;
import java.io.IOException;

/**
 * Estimates what lower limits would remove from one timeline, in bounded time.
 *
 * <p>It reads a few rows at the top of a range of ids, then halves the rest, newer half first. At
 * the greatest depth those rows stand for the whole range. Each range first shrinks to the rows
 * that it has, so one halving gets rid of a large gap.
 *
 * <p>Threading: confined to one thread.
 */
final class TimelineSurvey {

  private static final int ROWS_PER_RANGE = 16;

  /** So timelines of up to about 500 entries are counted exactly. */
  private static final int DEPTH_MAX = 5;

  private record Row(long sequenceId, long timeMillis) {}

  private final ReadView view;
  private final byte[] timeline;
  private final StoreOptions limits;
  private final long expireBeforeMillis;
  private final Pace pace;
  private Amounts sum = Amounts.NONE;

  private TimelineSurvey(
      ReadView view, byte[] timeline, StoreOptions limits, long nowMillis, Pace pace) {
    this.view = view;
    this.timeline = timeline;
    this.limits = limits;
    this.expireBeforeMillis = limits.getTtlMs() == 0 ? 0 : nowMillis - limits.getTtlMs();
    this.pace = pace;
  }

  static Amounts of(ReadView view, byte[] timeline, StoreOptions limits, long nowMillis, Pace pace)
      throws IOException, InterruptedException {
    TimelineSurvey survey = new TimelineSurvey(view, timeline, limits, nowMillis, pace);
    survey.walk(Long.MIN_VALUE, Long.MAX_VALUE, 0);
    return survey.sum;
  }

  /** Adds the ids {@code [low, high)}. All newer ones are added already. */
  private void walk(long low, long high, int depth) throws IOException, InterruptedException {
    pace.work(Pace.TIMELINE_BYTES);
    long top = 0;
    long bytes = 0;
    Row lowestRead = new Row(high, 0);
    try (RowCursor rows =
        MessageRows.scan(view, timeline, low, high, Direction.BACKWARD).pacedBy(pace::passRow)) {
      for (int read = 0; read < ROWS_PER_RANGE; read++) {
        if (!rows.next()) {
          return;
        }
        top = read == 0 ? rows.sequenceId() : top;
        bytes += rows.valueSize();
        lowestRead = new Row(rows.sequenceId(), rows.timestampMillis());
        pace.work(rows.valueSize());
        add(1, rows.valueSize(), rows.timestampMillis() < expireBeforeMillis ? 0 : 1);
      }
    }
    Row oldest;
    try (RowCursor rows =
        MessageRows.scan(view, timeline, low, lowestRead.sequenceId, Direction.FORWARD)
            .pacedBy(pace::passRow)) {
      if (!rows.next()) {
        return;
      }
      oldest = new Row(rows.sequenceId(), rows.timestampMillis());
    }
    if (depth < DEPTH_MAX) {
      // Shifted first, since ids of MANUAL stores may be as far apart as numbers can be.
      long middle =
          Math.max(oldest.sequenceId, (oldest.sequenceId >> 1) + (lowestRead.sequenceId >> 1));
      walk(middle, lowestRead.sequenceId, depth + 1);
      walk(oldest.sequenceId, middle, depth + 1);
    } else {
      double idsPerRow = distance(lowestRead.sequenceId, top) / (ROWS_PER_RANGE - 1);
      double entries = Math.max(1, distance(oldest.sequenceId, lowestRead.sequenceId) / idsPerRow);
      add(entries, entries * bytes / ROWS_PER_RANGE, unexpiredShare(oldest, lowestRead));
    }
  }

  private static double distance(long low, long high) {
    long difference = high - low;
    return difference >= 0 ? difference : (double) high - low;
  }

  private double unexpiredShare(Row first, Row last) {
    long from = Math.min(first.timeMillis, last.timeMillis);
    long to = Math.max(first.timeMillis, last.timeMillis);
    return Math.clamp((to + 1.0 - expireBeforeMillis) / (to + 1.0 - from), 0, 1);
  }

  /** Adds entries that are older than all so far. */
  private void add(double entries, double bytes, double unexpiredShare) {
    double kept = unexpiredShare;
    if (limits.getRetentionMaxEntries() > 0) {
      kept = Math.min(kept, (limits.getRetentionMaxEntries() - sum.entries()) / entries);
    }
    // The newest entry stays whatever its size.
    if (limits.getRetentionMaxBytes() > 0 && sum.entries() > 0 && bytes > 0) {
      double fitting = entries * (limits.getRetentionMaxBytes() - sum.bytes()) / bytes;
      kept = Math.min(kept, Math.floor(fitting) / entries);
    }
    double removed = 1 - Math.max(0, kept);
    sum = sum.plus(new Amounts(entries, bytes, removed * entries, removed * bytes), 1);
  }
}
