package io.tideline.lab.bench.peers;

import io.tideline.tools.cli.Humans;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Gives the systems their turns, A B C A B C. Only the one whose turn it is runs. */
final class Contest {

  private final Duration warmUp;
  private final Duration turn;
  private final int rounds;
  private final LongSupplier nanoClock;
  private final Consumer<String> progress;
  private final Map<String, Entrant> entrants = new LinkedHashMap<>();
  private @Nullable Entrant running;

  Contest(
      Duration warmUp,
      Duration turn,
      int rounds,
      LongSupplier nanoClock,
      Consumer<String> progress) {
    this.warmUp = warmUp;
    this.turn = turn;
    this.rounds = rounds;
    this.nanoClock = nanoClock;
    this.progress = progress;
  }

  /** Takes a system that has just started, and gives it what is read. */
  void enter(Entrant entrant) throws IOException, InterruptedException {
    entrants.put(entrant.name(), entrant);
    letRun(entrant);
    progress.accept("filling " + entrant.name() + " ...");
    var _ = entrant.run(entrant.load().filling(), Callers.UNTIL_DONE, nanoClock);
    entrant.load().filled();
  }

  /** The figures of each system, in the order in which they entered. */
  Map<String, Tally> measure(Workload workload, int inFlight)
      throws IOException, InterruptedException {
    Map<Entrant, List<Turn.Caller>> callers = new LinkedHashMap<>();
    for (Entrant entrant : entrants.values()) {
      List<Turn.Caller> own = entrant.load().callers(workload, inFlight);
      callers.put(entrant, own);
      progress.accept(workload + ": warming " + entrant.name() + " up ...");
      letRun(entrant);
      entrant.warmUp(own, warmUp, nanoClock);
    }
    Map<String, Tally> tallies = new LinkedHashMap<>();
    for (int round = 1; round <= rounds; round++) {
      for (Map.Entry<Entrant, List<Turn.Caller>> next : callers.entrySet()) {
        Entrant entrant = next.getKey();
        Tally tally = tallies.computeIfAbsent(entrant.name(), _ -> new Tally());
        letRun(entrant);
        entrant.measure(next.getValue(), workload == Workload.PACED_APPEND, turn, nanoClock, tally);
        progress.accept(
            "%s: round %d of %d, %s: %s a second"
                .formatted(
                    workload,
                    round,
                    rounds,
                    entrant.name(),
                    Humans.count(tally.perSecondInLastTurn())));
      }
    }
    if (workload.writes()) {
      readBack(workload);
    }
    return tallies;
  }

  /** An acknowledgement alone does not show that anything was written. */
  private void readBack(Workload written) throws IOException, InterruptedException {
    for (Entrant entrant : entrants.values()) {
      progress.accept("checking the newest entries of each timeline of " + entrant.name() + " ...");
      letRun(entrant);
      var _ = entrant.run(entrant.load().readingBack(written), Callers.UNTIL_DONE, nanoClock);
    }
  }

  private void letRun(Entrant entrant) throws IOException {
    if (!entrant.equals(running)) {
      if (running != null) {
        running.halt();
      }
      entrant.resume();
      running = entrant;
    }
  }
}
