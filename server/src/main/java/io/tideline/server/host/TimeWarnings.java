package io.tideline.server.host;

import io.tideline.server.cluster.ClusterClock;
import io.tideline.server.replica.PartitionReplica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** What an operator should know of a node's clock and of the time of its partitions. */
final class TimeWarnings {

  /** Leaders' clocks differ by seconds at most; what is beyond was a wrong one. */
  private static final long AHEAD_MILLIS_MIN = 60_000;

  /** Less may be left when a clock was set right. */
  private static final long OFF_MILLIS_MIN = 1_000;

  private TimeWarnings() {}

  /**
   * @param replicas of this node
   */
  static List<String> of(ClusterClock clock, List<PartitionReplica> replicas) {
    List<String> warnings = new ArrayList<>();
    long off = clock.aheadMillis();
    if (Math.abs(off) >= OFF_MILLIS_MIN) {
      warnings.add(
          "the clock of its machine is "
              + seconds(Math.abs(off))
              + (off > 0 ? " ahead" : " behind")
              + " and is ignored; correct it, and run a time daemon");
    }
    long lag = clock.lagMillis();
    if (lag >= OFF_MILLIS_MIN) {
      warnings.add(
          "the clock of its machine is "
              + seconds(lag)
              + " ahead of the measured time. If it is wrong, correct it now: entries expire"
              + " by it, and timelines keep it for their next entries. If the machine slept, there"
              + " is nothing to do");
    }
    long now = clock.millis();
    long most = 0;
    int count = 0;
    for (PartitionReplica replica : replicas) {
      long ahead = replica.newestMillis() - now;
      if (ahead >= AHEAD_MILLIS_MIN) {
        most = Math.max(most, ahead);
        count++;
      }
    }
    if (count > 0) {
      warnings.add(
          "times in "
              + count
              + " partitions are up to "
              + seconds(most)
              + " ahead, as a leader's clock was. Writes work. Times never fall within a timeline,"
              + " so new entries may get that time until it has passed, and then expire later");
    }
    return warnings;
  }

  private static String seconds(long millis) {
    Duration time = Duration.ofMillis(millis);
    return time.toDays() > 0
        ? time.toDays() + " days"
        : time.toHours() > 0 ? time.toHours() + " h" : time.toSeconds() + " s";
  }
}
