package io.tideline.lab.torture;

import io.tideline.client.RetryPolicy;
import io.tideline.client.TidelineClient;
import io.tideline.lab.torture.HealthChecker.Cause;
import io.tideline.tools.node.LocalCluster;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongSupplier;

/**
 * An operator's work on the messenger, in rounds. A round starts one {@link Operation} of each kind
 * at once, lets two faults meet them, waits for their end, and checks them through every node.
 * Without that wait, faults could keep an erasure from ever finding all nodes up.
 *
 * <p>Threading: confined. Lifetime: {@link #close} interrupts the commands that still run.
 */
final class Operations implements Torture.Errand, AutoCloseable {

  /** Far longer than any fault. */
  static final Duration DEADLINE = Duration.ofSeconds(120);

  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(20);
  private static final int FAULTS_PER_ROUND = 2;

  /** Of each command and of the first fault, so that either may come first. */
  private static final int DELAY_MILLIS_MAX = 3_000;

  private interface Stage {
    void take(Operation operation) throws InterruptedException;
  }

  private final TortureCluster cluster;
  private final Commands commands;
  private final int rounds;
  private final Optional<HealthWatch> health;
  private final Random seeds;
  private final Tally tally;
  private final LongSupplier nanoClock;
  private final TidelineClient client;

  /** Of this round; one that has thrown is taken out. */
  private final Set<Operation> running = ConcurrentHashMap.newKeySet();

  /** What health may report while this round's commands run. */
  private final Map<Cause, String> planted = new EnumMap<>(Cause.class);

  private ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private int steps;

  /**
   * @param tally gets the findings, and counts each operation whose result was checked
   */
  Operations(
      TortureCluster cluster,
      Commands commands,
      int rounds,
      Optional<HealthWatch> health,
      long seed,
      Tally tally,
      LongSupplier nanoClock) {
    this.cluster = cluster;
    this.commands = commands;
    this.rounds = rounds;
    this.health = health;
    this.seeds = new Random(~seed);
    this.tally = tally;
    this.nanoClock = nanoClock;
    this.client = connect(cluster.clientEndpoints());
  }

  private TidelineClient connect(List<String> endpoints) {
    return cluster
        .client(endpoints)
        .deadline(DEADLINE)
        .retryPolicy(RetryPolicy.defaults().withAttemptTimeout(ATTEMPT_TIMEOUT))
        .build();
  }

  @Override
  public boolean goesOn() {
    return steps < rounds * FAULTS_PER_ROUND;
  }

  @Override
  public void step() throws InterruptedException {
    if (steps % FAULTS_PER_ROUND == 0) {
      endRound();
      beginRound(steps / FAULTS_PER_ROUND);
    }
    steps++;
  }

  private void beginRound(int round) throws InterruptedException {
    Operation erase = new EraseOperation(round, new Random(seeds.nextLong()));
    RestoreOperation restore = new RestoreOperation(round, new Random(seeds.nextLong()), commands);
    Operation copy = new CopyOperation(round, new Random(seeds.nextLong()));
    Operation move = new MoveConsumerOperation(round, new Random(seeds.nextLong()), nanoClock);
    running.addAll(List.of(erase, restore, copy, move));
    startEach(operation -> operation.prepare(client));
    awaitEach();
    // A fault may interrupt any restore, and each erasure then waits for it.
    plant(Cause.INTERRUPTED_RESTORE, restore.conversation());
    plant(Cause.FAILING_JOB, MessengerWorld.STORES.getFirst());
    if (round % 2 == 1) {
      // An erasure makes a restore begin again, so only one that goes first meets the faults.
      carryOut(restore, erase);
    } else if (round == 0 && health.isPresent() && running.contains(restore)) {
      restore.interrupt(client);
      carryOut(erase);
      health.get().awaitReport(Cause.INTERRUPTED_RESTORE, restore.conversation());
      health.get().awaitReport(Cause.FAILING_JOB, MessengerWorld.STORES.getFirst());
      carryOut(restore);
    } else {
      carryOut(erase);
      carryOut(restore);
    }
    carryOut(copy);
    carryOut(move);
    Thread.sleep(seeds.nextInt(DELAY_MILLIS_MAX));
  }

  private void carryOut(Operation... operations) {
    int delayMillis = seeds.nextInt(DELAY_MILLIS_MAX);
    start(
        operation -> {
          Thread.sleep(delayMillis);
          operation.carryOut(commands);
        },
        operations);
  }

  private void plant(Cause cause, String subject) {
    health.ifPresent(watch -> watch.plant(cause, subject));
    planted.put(cause, subject);
  }

  private void endRound() {
    awaitEach();
    health.ifPresent(watch -> planted.forEach(watch::remove));
    startEach(operation -> operation.settle(client, what -> find(operation, what)));
    awaitEach();
    for (int node : running.isEmpty() ? List.<Integer>of() : cluster.members()) {
      String through = "through " + LocalCluster.nodeId(node) + ", ";
      try (TidelineClient one = connect(List.of(cluster.endpoint(node)))) {
        startEach(operation -> operation.check(one, what -> find(operation, through + what)));
        awaitEach();
      }
    }
    running.forEach(operation -> tally.add(operation.kind().word(), 1));
    startEach(operation -> operation.tidy(client));
    awaitEach();
    running.clear();
  }

  private void startEach(Stage stage) {
    List.copyOf(running).forEach(operation -> start(stage, operation));
  }

  /** One after the other, in a new thread. */
  private void start(Stage stage, Operation... operations) {
    threads.execute(
        () -> {
          for (Operation operation : operations) {
            try {
              if (running.contains(operation)) {
                stage.take(operation);
              }
            } catch (InterruptedException | RuntimeException e) {
              running.remove(operation);
              find(operation, e.toString());
            }
          }
        });
  }

  private void awaitEach() {
    threads.close();
    threads = Executors.newVirtualThreadPerTaskExecutor();
  }

  private void find(Operation operation, String what) {
    tally.find(operation.kind().word() + ": " + what);
  }

  /** The findings are in the tally. */
  @Override
  public List<String> finish() {
    endRound();
    for (Operation.Kind kind : Operation.Kind.values()) {
      long checked = tally.count(kind.word());
      if (checked < rounds) {
        tally.find(kind.word() + ": only " + checked + " of " + rounds + " came to their check");
      }
    }
    return List.of();
  }

  @Override
  public void close() {
    threads.shutdownNow();
    client.close();
  }
}
