package io.tideline.server.replica;

import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.command.Command;
import io.tideline.server.command.FieldUpdates;
import io.tideline.server.command.result.AppendResult;
import java.util.ArrayList;
import java.util.List;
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
      // It names no timeline twice.
      case Command.FanOut c -> c.timelines().stream().anyMatch(limit::isOf) ? 1 : 0;
      default -> 0;
    };
  }
}
