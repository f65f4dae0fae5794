package io.tideline.lab.torture;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds work that no longer gets done. A single call may fail for a fault; a cluster that refuses
 * all of a kind from some time on would otherwise pass, with a clean history.
 *
 * <p>Threading: confined.
 */
final class Stalls {

  /** Longer than the longest round. The rarest work, a move, is done about eight times in it. */
  static final Duration STALL_MAX = Duration.ofMinutes(15);

  /** A count, and when it was first seen. */
  private record Seen(long count, Duration since) {}

  private final Tally tally;
  private final Map<String, Seen> seen = new HashMap<>();

  /**
   * @param work the counts of the tally that must keep rising
   */
  Stalls(Tally tally, List<String> work) {
    this.tally = tally;
    work.forEach(what -> seen.put(what, new Seen(0, Duration.ZERO)));
  }

  /**
   * Notes a finding for each count that has stood still for too long, and again after as long.
   *
   * @param now since the run began
   */
  void look(Duration now) {
    seen.replaceAll(
        (what, last) -> {
          long count = tally.count(what);
          if (count == last.count()) {
            Duration stall = now.minus(last.since());
            if (stall.compareTo(STALL_MAX) < 0) {
              return last;
            }
            tally.find(what + " has stayed at " + count + " for " + stall.toMinutes() + " minutes");
          }
          return new Seen(count, now);
        });
  }
}
