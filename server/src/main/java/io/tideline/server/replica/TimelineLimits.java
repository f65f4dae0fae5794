package io.tideline.server.replica;

import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.command.Command;
import io.tideline.server.command.FieldUpdates;
import io.tideline.server.command.result.AppendResult;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one timeline from taking all that its node can do: a partition can be split and moved, a
 * timeline cannot. Which ones get too many entries is seen in samples, once a second. So a write
 * costs nothing more where there is none.
 *
 * <p>Threading: safe for many threads; {@link #look} by one at a time.
 */
final class TimelineLimits {

  private static final Logger LOG = LoggerFactory.getLogger(TimelineLimits.class);

  private final long partitionId;
  private final LongSupplier entriesMax;
  private final MonotonicClock monotonic;

  /** Those that are held to the limit, hardly ever any. */
  private volatile List<TimelineLimit> held = List.of();

  /**
   * @param entriesMax entries a second that one timeline may get; 0 for any number
   */
  TimelineLimits(long partitionId, LongSupplier entriesMax, MonotonicClock monotonic) {
    this.partitionId = partitionId;
    this.entriesMax = entriesMax;
    this.monotonic = monotonic;
  }

  /** Whether a partition with so much load may have a timeline with too many entries. */
  boolean mayApply(long writesPerSecond) {
    long perSecondMax = entriesMax.getAsLong();
    return perSecondMax > 0 && writesPerSecond > perSecondMax;
  }

  /**
   * Finds the timelines to hold, and lets others go. Called every second or so.
   *
   * @param millis since the last call
   * @param writesPerSecond the load of the partition's writes
   * @param samples of them
   */
  void look(long millis, long writesPerSecond, List<LoadSampler.Sample> samples) {
    long perSecondMax = entriesMax.getAsLong();
    List<TimelineLimit> now = new ArrayList<>();
    for (TimelineLimit limit : held) {
      boolean wasRefusing = limit.refusedPerSecond() > 0;
      if (limit.endSecond(millis) && limit.perSecondMax() == perSecondMax) {
        now.add(limit);
      }
      if (!wasRefusing && limit.refusedPerSecond() > 0) {
        // Without its identifier, which no erasure could take out of the log.
        LOG.info(
            "partition {}: a timeline gets {} entries a second; more than {} are refused until"
                + " callers send less (partition.timeline_entries_max). `tideline top --timelines` names it",
            partitionId,
            limit.askedPerSecond(),
            perSecondMax);
      }
    }
    if (perSecondMax > 0 && writesPerSecond > perSecondMax) {
      for (HotTimeline hot :
          HotTimeline.of(samples, writesPerSecond, List.of(), 0, Integer.MAX_VALUE)) {
        if (hot.writes() > perSecondMax && limitOf(now, hot.timeline()) == null) {
          now.add(new TimelineLimit(hot.timeline(), perSecondMax, monotonic));
        }
      }
    }
    if (!now.isEmpty() || !held.isEmpty()) {
      held = List.copyOf(now);
    }
  }

  private static @Nullable TimelineLimit limitOf(List<TimelineLimit> limits, byte[] timeline) {
    for (TimelineLimit limit : limits) {
      if (limit.isOf(timeline)) {
        return limit;
      }
    }
    return null;
  }

  /** Whether some timeline is held to the limit. */
  boolean holdsAny() {
    return !held.isEmpty();
  }

  /** Entries of a timeline that were refused in the last second. */
  long refusedPerSecond(byte[] timeline) {
    TimelineLimit limit = limitOf(held, timeline);
    return limit == null ? 0 : limit.refusedPerSecond();
  }

  /**
   * Counts what a caller wants to write.
   *
   * @return null if all of it is taken, as nearly always
   */
  @Nullable PartialWrite take(List<Command> commands) {
    List<TimelineLimit> limits = held;
    return limits.isEmpty() ? null : take(commands, limits);
  }

  private static @Nullable PartialWrite take(List<Command> commands, List<TimelineLimit> limits) {
    PartialWrite part = null;
    for (TimelineLimit limit : limits) {
      int entries = commands.stream().mapToInt(command -> entries(command, limit)).sum();
      AppendResult.TooManyEntries refusal = entries == 0 ? null : limit.take(entries);
      if (refusal != null) {
        part = part == null ? new PartialWrite(commands) : part;
        part.refuse(limit.timeline(), refusal);
      }
    }
    return part;
  }

  /** Changes of what is there already are few beside it. */
  private static int entries(Command command, TimelineLimit limit) {
    return switch (command) {
      case Command.Append c -> limit.isOf(c.timeline()) ? 1 : 0;
      case Command.Put c -> limit.isOf(c.timeline()) ? 1 : 0;
      case Command.UpdateFields c ->
          limit.isOf(c.timeline()) && FieldUpdates.mayCreateEntry(c) ? 1 : 0;
      case Command.WriteConversation c ->
          !c.write().getStep().getEntry().isEmpty() && limit.isOf(c.timeline()) ? 1 : 0;
      // It names no timeline twice.
      case Command.FanOut c -> c.timelines().stream().anyMatch(limit::isOf) ? 1 : 0;
      default -> 0;
    };
  }

  /**
   * Holds one timeline to a number of entries a second. What comes beyond that is refused, and told
   * when its turn would be: so callers come back one after the other, and not all at once.
   *
   * <p>Threading: safe for many threads.
   */
  private static final class TimelineLimit {

    /** What may come early, so that callers who wait a little too long do not lower the rate. */
    private static final long EARLY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * The longest wait that is asked for. A call mostly has ten seconds, and may be refused twice.
     */
    private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    /** After so many seconds in which the timeline would have kept to its limit it is let go. */
    private static final int CALM_SECONDS = 10;

    private final byte[] timeline;
    private final long perSecondMax;
    private final MonotonicClock monotonic;

    // Guarded by this. Times are nanoseconds of the clock above.

    /** When all entries that were taken have had their time. */
    private long takenUntil;

    /** When all those that were refused would have had it too, if each came in its turn. */
    private long turnsUntil;

    private long asked;
    private long refused;
    private long askedPerSecond;
    private long refusedPerSecond;
    private int calmSeconds;

    TimelineLimit(byte[] timeline, long perSecondMax, MonotonicClock monotonic) {
      this.timeline = timeline;
      this.perSecondMax = perSecondMax;
      this.monotonic = monotonic;
    }

    byte[] timeline() {
      return timeline;
    }

    boolean isOf(byte[] other) {
      return Arrays.equals(timeline, other);
    }

    /**
     * Takes entries, all or none: their order would be lost otherwise. A batch may be larger than
     * what is left of the limit, and the next one waits longer for it.
     *
     * @param entries at least 1
     * @return null if they are taken, else why not
     */
    synchronized AppendResult.@Nullable TooManyEntries take(int entries) {
      long now = TimeUnit.MILLISECONDS.toNanos(monotonic.millis());
      long nanos = Math.min(WAIT_NANOS_MAX, entries * TimeUnit.SECONDS.toNanos(1) / perSecondMax);
      asked += entries;
      if (takenUntil <= now + EARLY_NANOS) {
        takenUntil = Math.max(takenUntil, now) + nanos;
        return null;
      }
      refused += entries;
      long turn = Math.max(takenUntil, turnsUntil);
      turnsUntil = Math.min(turn + nanos, now + WAIT_NANOS_MAX);
      return new AppendResult.TooManyEntries(
          Math.max(askedPerSecond, perSecondMax + 1),
          perSecondMax,
          Math.max(1, TimeUnit.NANOSECONDS.toMillis(turn - now - EARLY_NANOS)));
    }

    /**
     * Ends a second or so.
     *
     * @param millis how long it was
     * @return whether the timeline still has to be held
     */
    synchronized boolean endSecond(long millis) {
      askedPerSecond = asked * TimeUnit.SECONDS.toMillis(1) / millis;
      refusedPerSecond = refused * TimeUnit.SECONDS.toMillis(1) / millis;
      calmSeconds = askedPerSecond > perSecondMax ? 0 : calmSeconds + 1;
      asked = 0;
      refused = 0;
      return calmSeconds < CALM_SECONDS;
    }

    /** Entries that came in the last second, those that were refused and came again included. */
    synchronized long askedPerSecond() {
      return askedPerSecond;
    }

    synchronized long refusedPerSecond() {
      return refusedPerSecond;
    }

    long perSecondMax() {
      return perSecondMax;
    }
  }
}
