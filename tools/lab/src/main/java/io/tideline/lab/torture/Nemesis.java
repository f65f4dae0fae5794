package io.tideline.lab.torture;

import io.tideline.client.Identifier;
import io.tideline.lab.torture.Relay.Mishap;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;

/**
 * Does one thing after the other to the nodes, drawn from a seed. At most one node is in trouble at
 * a time, so a majority always could go on; before the next fault everybody serves again.
 *
 * <p>Threading: confined to one thread. {@link #step} returns with everything healed.
 */
final class Nemesis {

  /** Told of each fault, in the thread that injects it. */
  interface Observer {
    Observer NONE = new Observer() {};

    /** Before the fault hits the node; a fault may hit two. */
    default void begins(Fault fault, int node) {}

    /** No other node can reach this one, until this returns. */
    default void isSilent(int node) throws InterruptedException {}

    /** All nodes serve again. */
    default void healed() {}

    /** No fault follows. Returns what went wrong, for people. */
    default List<String> finish() throws InterruptedException {
      return List.of();
    }
  }

  private static final long DOWN_MILLIS_MAX = 4_000;

  /** A split with all that belongs to it takes about so long. */
  private static final long SPLIT_MILLIS_MAX = 400;

  /** The same of a merge, which asks all nodes first. */
  private static final long MERGE_MILLIS_MAX = 1_000;

  /** A copy of what is written here takes about so long. */
  private static final long MOVE_MILLIS_MAX = 3_000;

  private static final long TROUBLE_MILLIS_MIN = 1_500;
  private static final long TROUBLE_MILLIS_MAX = 7_000;
  private static final long CALM_MILLIS_MAX = 2_000;

  // Of each tenth of a second a slow process runs a fifth.
  private static final long SLOW_STOPPED_MILLIS = 80;
  private static final long SLOW_RUNNING_MILLIS = 20;

  /**
   * Just beyond what nodes put up with, beyond the TTLs of a run, beyond the longest dedup window.
   */
  private static final List<Duration> CLOCK_STEPS =
      List.of(Duration.ofSeconds(10), Duration.ofHours(1), Duration.ofDays(30));

  private static final List<Integer> THIN_MEGABITS = List.of(2, 10);

  /** So often nodes compare their clocks. */
  private static final long CLOCKS_COMPARED_MILLIS = 10_000;

  /** Between two mishaps of a connection: time to connect again, and to be busy. */
  private static final long MISHAP_PAUSE_MILLIS_MAX = 800;

  /** Twice the timeout of an attempt. */
  private static final long DELAY_MILLIS_MAX = 4_000;

  private final TortureCluster cluster;
  private final boolean sparesFirst;
  private final PartitionChanges changes;
  private final List<Fault> faults;
  private final Random random;
  private final Function<Random, Identifier> anyTimeline;
  private final LongConsumer appendLarge;
  private final Observer observer;
  private final Consumer<String> diary;
  private final Map<Fault, Integer> counts = new EnumMap<>(Fault.class);

  /** Each comes once before any comes again, so that a short run has many kinds. */
  private final List<Fault> due = new ArrayList<>();

  private int unexpectedExits;

  /**
   * @param faults what this machine and the command line allow, not empty
   * @param sparesFirst whether the process of the first node is never ended
   * @param changes has partitions split, merged and moved
   * @param anyTimeline draws a timeline at which a partition is split
   * @param appendLarge appends a large message drawn from a seed, and waits for it
   * @param diary told what is done, for people
   */
  Nemesis(
      TortureCluster cluster,
      List<Fault> faults,
      long seed,
      boolean sparesFirst,
      PartitionChanges changes,
      Function<Random, Identifier> anyTimeline,
      LongConsumer appendLarge,
      Observer observer,
      Consumer<String> diary) {
    this.observer = observer;
    this.appendLarge = appendLarge;
    this.anyTimeline = anyTimeline;
    this.cluster = cluster;
    this.sparesFirst = sparesFirst;
    this.changes = changes;
    this.faults = List.copyOf(faults);
    this.random = new Random(seed);
    this.diary = diary;
  }

  /** Injects one fault and heals it. */
  void step() throws IOException, InterruptedException {
    // Or the fault would hide it, or excuse it.
    restartDead(_ -> false);
    if (due.isEmpty()) {
      due.addAll(faults);
      Collections.shuffle(due, random);
    }
    Fault fault = due.removeLast();
    int spared = sparesFirst && fault.endsProcess() ? 1 : 0;
    List<Integer> victims = cluster.members().subList(spared, cluster.size());
    int place = random.nextInt(victims.size());
    int node = victims.get(place);
    int other = victims.get((place + 1 + random.nextInt(victims.size() - 1)) % victims.size());
    long millis = between(TROUBLE_MILLIS_MIN, TROUBLE_MILLIS_MAX);
    String victim = fault == Fault.CUT_LEADER ? "" : " node-" + (node + 1);
    diary.accept(fault.word() + victim + " for " + millis + " ms");
    counts.merge(fault, 1, Integer::sum);
    if (fault != Fault.CUT_LEADER) {
      observer.begins(fault, node);
    }
    switch (fault) {
      case KILL -> {
        kill(node);
        observer.isSilent(node);
        pass(between(0, DOWN_MILLIS_MAX));
        cluster.start(node);
      }
      case WIPE -> {
        kill(node);
        cluster.wipe(node);
        observer.isSilent(node);
        pass(between(0, DOWN_MILLIS_MAX));
        cluster.start(node);
      }
      case SPLIT -> {
        Identifier point = anyTimeline.apply(random);
        killDuring(() -> changes.split(point), SPLIT_MILLIS_MAX, node);
      }
      case MERGE -> {
        int dice = random.nextInt();
        killDuring(() -> changes.merge(dice), MERGE_MILLIS_MAX, node);
      }
      case MOVE -> {
        int dice = random.nextInt();
        killDuring(() -> changes.move(dice), MOVE_MILLIS_MAX, node);
      }
      case LEAVE -> {
        Thread leaving = cluster.beginLeave(node, diary);
        pass(between(0, MOVE_MILLIS_MAX));
        observer.begins(Fault.KILL, other);
        kill(other);
        pass(between(0, DOWN_MILLIS_MAX));
        cluster.start(other);
        leaving.join();
        joinAnew(node);
        cluster.awaitServing(other);
      }
      case JOIN -> {
        cluster.beginLeave(node, diary).join();
        joinAnew(node);
        pass(between(0, DOWN_MILLIS_MAX));
        kill(node);
        cluster.start(node);
      }
      case PAUSE -> {
        cluster.pause(node);
        observer.isSilent(node);
        pass(millis);
        cluster.resume(node);
      }
      case SLOW -> {
        for (long spent = 0; spent < millis; spent += SLOW_STOPPED_MILLIS + SLOW_RUNNING_MILLIS) {
          cluster.pause(node);
          pass(SLOW_STOPPED_MILLIS);
          cluster.resume(node);
          pass(SLOW_RUNNING_MILLIS);
        }
      }
      case CUT -> {
        if (random.nextBoolean()) {
          cluster.network().isolate(node);
          observer.isSilent(node);
          pass(millis);
          cluster.network().rejoin(node);
        } else {
          observer.begins(fault, other);
          cluster.network().cut(node, other);
          pass(millis);
          cluster.network().mend(node, other);
        }
      }
      case CUT_LEADER -> cluster.leaderCut().inject(millis, observer, diary);
      case THIN -> {
        int megabits = THIN_MEGABITS.get(random.nextInt(THIN_MEGABITS.size()));
        boolean all = random.nextBoolean();
        diary.accept((all ? "all lines" : "its lines") + " carry " + megabits + " Mbit/s");
        cluster.network().thin(megabits, (from, to) -> all || from == node || to == node);
        appendLarge.accept(random.nextLong());
        pass(millis);
        cluster.network().widen();
      }
      case LOSE -> disturb(node, millis, Mishap.REQUEST_LOST, Mishap.ANSWER_LOST);
      case DELAY -> {
        disturb(node, millis, Mishap.REQUEST_DELAYED, Mishap.ANSWER_DELAYED);
        pass(DELAY_MILLIS_MAX); // Or a request could arrive while the history is judged.
      }
      case FULL_DISK -> {
        cluster.fill(node);
        pass(millis);
        cluster.unfill(node);
      }
      case CLOCK -> {
        Duration step = CLOCK_STEPS.get(random.nextInt(CLOCK_STEPS.size()));
        step = random.nextBoolean() ? step : step.negated();
        diary.accept("its clock steps by " + step.toSeconds() + " s");
        cluster.clocks().setError(node, step);
        pass(CLOCKS_COMPARED_MILLIS + millis);
        cluster.clocks().setError(node, Duration.ZERO);
      }
    }
    restartDead(dead -> fault == Fault.FULL_DISK && dead == node);
    cluster.awaitServing(node);
    if (fault == Fault.WIPE || fault == Fault.LEAVE || fault == Fault.JOIN) {
      cluster.awaitCaughtUp(node);
    }
    observer.healed();
    pass(between(0, CALM_MILLIS_MAX));
  }

  private void disturb(int node, long millis, Mishap ofRequests, Mishap ofAnswers)
      throws InterruptedException {
    Relay relay = cluster.relays().orElseThrow().of(node);
    for (long spent = 0; spent < millis; ) {
      relay.strike(
          random.nextBoolean() ? ofRequests : ofAnswers,
          Duration.ofMillis(between(0, DELAY_MILLIS_MAX)));
      long pause = between(1, MISHAP_PAUSE_MILLIS_MAX);
      pass(pause);
      spent += pause;
    }
    relay.calm();
  }

  /** Of a node that must still run. */
  private void kill(int node) throws IOException, InterruptedException {
    if (cluster.dead().contains(node)) {
      unexpectedExits++;
      diary.accept("node-" + (node + 1) + " had ended by itself before it was to be killed");
    }
    cluster.kill(node);
  }

  /** In the place of a node that has left, and may have ended for that. */
  private void joinAnew(int node) throws IOException, InterruptedException {
    cluster.kill(node);
    cluster.wipe(node);
    cluster.join(node);
  }

  private interface Change {
    void carryOut() throws InterruptedException;
  }

  private void killDuring(Change change, long millisMax, int node)
      throws IOException, InterruptedException {
    Thread thread =
        Thread.ofVirtual()
            .start(
                () -> {
                  try {
                    change.carryOut();
                  } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                  }
                });
    pass(between(0, millisMax));
    kill(node);
    pass(between(0, DOWN_MILLIS_MAX));
    cluster.start(node);
    thread.join();
  }

  /**
   * A node that stopped itself is started by its operator. It may do so only while its disk is
   * full: no other fault here is a reason to end.
   */
  private void restartDead(IntPredicate hadFullDisk) throws IOException {
    for (int node : cluster.dead()) {
      if (!hadFullDisk.test(node)) {
        unexpectedExits++;
      }
      diary.accept("node-" + (node + 1) + " had ended by itself: is started again");
      cluster.start(node);
      cluster.awaitServing(node);
    }
  }

  /** "kill 3, pause 2", for people. */
  static String summary(Map<Fault, Integer> counts) {
    return counts.entrySet().stream()
        .map(entry -> entry.getKey().word() + " " + entry.getValue())
        .collect(Collectors.joining(", "))
        .toLowerCase(Locale.ROOT);
  }

  /** Nodes that ended although nothing was done to them that may end a process. */
  int unexpectedExits() {
    return unexpectedExits;
  }

  boolean hasInjectedEach() {
    return counts.keySet().containsAll(faults);
  }

  Map<Fault, Integer> injected() {
    return new EnumMap<>(counts);
  }

  private long between(long min, long max) {
    return min + random.nextLong(max - min + 1);
  }

  private static void pass(long millis) throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(millis);
  }
}
