package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.peers.Callers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Gives the systems their turns. In a round, the one that was slower works for a set time, and the
 * other then makes the same operations. So both always hold the same messages.
 *
 * <p>The mixes have rounds of their own: bare sends would leave their devices far behind.
 */
final class Contest {

  /**
   * @param turn of a single kind of call; a mix gets twice as long
   * @param warmUp the most operations of each workload before its rounds
   * @param firstMinute counted from the start of the node's process
   * @param directory holds the data of all systems
   */
  record Plan(
      Population people,
      List<Question> questions,
      Set<Workload> workloads,
      int rounds,
      int warmUp,
      Duration turn,
      Duration firstMinute,
      Path directory) {}

  /** A server rests if it uses less than a quarter of a processor for so long. */
  private static final Duration REST = Duration.ofMillis(500);

  private static final Duration REST_WAIT_MAX = Duration.ofMinutes(2);

  private final Plan plan;
  private final Callers callers;
  private final Report report;
  private final LongSupplier nanoClock;
  private final Consumer<String> progress;
  private final List<Side> sides = new ArrayList<>();

  /** Tideline's rate in the mix. */
  private double mixedPerSecond;

  Contest(
      Plan plan,
      Callers callers,
      Report report,
      LongSupplier nanoClock,
      Consumer<String> progress) {
    this.plan = plan;
    this.callers = callers;
    this.report = report;
    this.nanoClock = nanoClock;
    this.progress = progress;
  }

  void run(TidelineServer node, @Nullable Server peer) throws IOException, InterruptedException {
    List<Server> servers = peer == null ? List.of(node) : List.of(node, peer);
    for (Server server : servers) {
      progress.accept("starting " + server.name() + " ...");
      server.start();
      server.halt();
    }
    load(servers, asked(workload -> workload != Workload.THREE_CALLS));
    if (plan.workloads.contains(Workload.FIRST_MINUTE)) {
      measureFirstMinute(node);
    }
    measure(asked(workload -> !workload.isMix()));
    measureWithDisk(
        asked(
            workload ->
                workload == Workload.MIXED
                    || (workload.isMix() && workload.callers().isPresent())));
    measure(asked(Workload::hasFixedRate));
    measureWithDisk(asked(Workload.MIXED_EXPIRING::equals));
    load(servers, asked(Workload.THREE_CALLS::equals));
    measure(asked(Workload.THREE_CALLS::equals));
    report.addPeaks();
    node.stop();
  }

  private List<Workload> asked(Predicate<Workload> kind) {
    return plan.workloads.stream().filter(kind).sorted().toList();
  }

  private void load(List<Server> servers, List<Workload> workloads)
      throws IOException, InterruptedException {
    if (workloads.isEmpty()) {
      return;
    }
    boolean byThreeCalls = workloads.contains(Workload.THREE_CALLS);
    sides.clear();
    for (Server server : servers) {
      progress.accept("loading " + server.name() + " ...");
      server.resume();
      Application application =
          new Application(server.backend(byThreeCalls), plan.people, plan.questions, nanoClock);
      application.load(workloads, callers);
      server.flush();
      awaitRest(server, progress);
      if (!byThreeCalls) {
        report.loaded(server.name(), application.messages(), server.diskBytes());
      }
      server.halt();
      sides.add(new Side(server, application, callers, nanoClock));
    }
  }

  /** The merges that loading has caused belong neither to a turn nor to the size on disk. */
  static void awaitRest(Server server, Consumer<String> progress)
      throws IOException, InterruptedException {
    for (long polls = REST_WAIT_MAX.dividedBy(REST); polls > 0; polls--) {
      long before = cpuMillis(server);
      Thread.sleep(REST);
      if (cpuMillis(server) - before < REST.toMillis() / 4) {
        return;
      }
    }
    progress.accept(
        server.name() + " is still busy after " + REST_WAIT_MAX.toSeconds() + " s; going on");
  }

  private static long cpuMillis(Server server) throws IOException {
    server.halt();
    long millis = ProcessSample.sum(server.sample()).cpuMillis();
    server.resume();
    return millis;
  }

  /** Loading has warmed the node up, so it is restarted. */
  private void measureFirstMinute(TidelineServer node) throws IOException, InterruptedException {
    connectDevices(List.of(Workload.FIRST_MINUTE));
    progress.accept("restarting " + node.name() + " ...");
    node.stop();
    long start = nanoClock.getAsLong();
    node.start();
    node.halt();
    int rounds = 0;
    do {
      round(Workload.FIRST_MINUTE, "round " + ++rounds);
    } while (nanoClock.getAsLong() - start < plan.firstMinute.toNanos());
    finish(List.of(Workload.FIRST_MINUTE), rounds);
  }

  /** Only beside expiry, because the pages that follow a checkpoint cost PostgreSQL more log. */
  private void measureWithDisk(List<Workload> workloads) throws IOException, InterruptedException {
    if (workloads.isEmpty() || !plan.workloads.contains(Workload.MIXED_EXPIRING)) {
      measure(workloads);
      return;
    }
    List<Side.Disk> before = new ArrayList<>();
    for (Side side : sides) {
      before.add(side.settleOnDisk(plan.directory, progress));
    }
    measure(workloads);
    for (int i = 0; i < sides.size(); i++) {
      Side side = sides.get(i);
      report.disk(
          workloads.getFirst(),
          side.name(),
          before.get(i),
          side.settleOnDisk(plan.directory, progress));
    }
  }

  private void measure(List<Workload> workloads) throws IOException, InterruptedException {
    if (workloads.isEmpty()) {
      return;
    }
    connectDevices(workloads);
    for (Workload workload : workloads) {
      while (workload.warmsUp() && !sides.getFirst().isWarm(workload, plan.warmUp)) {
        round(workload, "warm-up");
      }
    }
    for (int round = 1; round <= plan.rounds; round++) {
      for (Workload workload : workloads) {
        round(workload, "round " + round);
      }
    }
    int counted = Math.ceilDiv(plan.rounds, 2);
    finish(workloads, counted);
    if (workloads.contains(Workload.MIXED)) {
      mixedPerSecond = sides.getFirst().ofLastTurns(Workload.MIXED, counted).perSecond();
    }
  }

  private void connectDevices(List<Workload> workloads) throws IOException, InterruptedException {
    for (Side side : sides) {
      side.connectDevices(workloads);
    }
  }

  private void round(Workload workload, String name) throws IOException, InterruptedException {
    Duration length = plan.turn.multipliedBy(workload.isMix() ? 2 : 1);
    if (workload.hasFixedRate()) {
      for (Side side : sides) {
        side.takeTurnAtRate(workload, workload.perSecond(mixedPerSecond), length);
      }
    } else {
      List<Side> slowestFirst = new ArrayList<>(sides);
      slowestFirst.sort(Comparator.comparingLong(side -> -side.nanosOfLastTurn(workload)));
      long count = slowestFirst.removeFirst().takeTurn(workload, Long.MAX_VALUE, length);
      for (Side side : slowestFirst) {
        side.takeTurn(workload, count, Callers.UNTIL_DONE);
      }
    }
    progress.accept(workload + ", " + name + ": " + Report.summary(figures(workload, 1)));
  }

  private void finish(List<Workload> workloads, int countedRounds)
      throws IOException, InterruptedException {
    for (Side side : sides) {
      side.audit();
    }
    workloads.forEach(workload -> report.add(workload, figures(workload, countedRounds)));
  }

  private Map<String, Figures> figures(Workload workload, int lastRounds) {
    Map<String, Figures> bySystem = new LinkedHashMap<>();
    sides.forEach(side -> bySystem.put(side.name(), side.ofLastTurns(workload, lastRounds)));
    return bySystem;
  }
}
