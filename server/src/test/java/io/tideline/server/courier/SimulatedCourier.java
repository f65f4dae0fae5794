package io.tideline.server.courier;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.DeliveryOutcome;
import io.tideline.server.clock.ManualScheduler;
import io.tideline.server.health.FailingWork;
import io.tideline.server.simulation.Rare;
import io.tideline.server.simulation.Transcript;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/**
 * A node's courier without its thread, on a network that loses, repeats and delays writes. It moves
 * when the simulation says so, and while a call waits for it.
 *
 * <p>Threading: a waiting call takes the steps on its own thread, while the simulation waits for
 * its reply.
 */
@NullMarked
public final class SimulatedCourier extends Courier {

  /** A wait that needs more steps counts as stuck. */
  private static final int WAIT_STEPS_MAX = 20_000;

  /**
   * Then a wait loses no more writes. Each loss restarts a turn, which under small limits may need
   * hundreds.
   */
  private static final int LOSSY_STEPS_MAX = 1_000;

  private static final int LATE_WRITES_MAX = 12;

  private final SteeredNetwork network;
  private final ManualScheduler scheduler;
  private final RandomGenerator random;
  private final Transcript transcript;

  /** Writes that the courier has given up or finished, and that may still be applied. */
  private final List<SteeredNetwork.Flight> lateWrites = new ArrayList<>();

  private boolean isApplyingLate;
  private boolean skipsWaits;

  /** Takes the place of a courier that has not started. */
  public SimulatedCourier(Courier real, RandomGenerator random, Transcript transcript) {
    this(new SteeredNetwork(real.cluster()), new ManualScheduler(), random, transcript);
  }

  private SimulatedCourier(
      SteeredNetwork network,
      ManualScheduler scheduler,
      RandomGenerator random,
      Transcript transcript) {
    super(
        network,
        new FailingWork(scheduler::millis),
        scheduler,
        random.nextInt(3) == 0 ? 6 : Residents.WEIGHT_MAX,
        /* quietWrites= */ Integer.MAX_VALUE); // The simulation delays the steps itself.
    this.network = network;
    this.scheduler = scheduler;
    this.random = random;
    this.transcript = transcript;
    network.outcomes = this::note;
    network.hidesBookkeeping = true;
    network.slowsSenders = false; // The model has no backlog.
  }

  private void note(DeliveryOutcome outcome) {
    transcript.reached(Rare.UNFINISHED_SEARCH, outcome.getUnfinishedCount() > 0);
    transcript.reached(Rare.INBOX_BEHIND, outcome.getBehindCount() > 0);
    transcript.reached(Rare.LATE_APPEND, isApplyingLate && outcome.getAppendedCount() > 0);
  }

  @Override
  public void start(Consumer<Throwable> fatal) {}

  @Override
  public synchronized CompletableFuture<Boolean> await(
      long partitionId, ByteString conversation, Progress wanted, boolean isForMembers) {
    if (skipsWaits) {
      return CompletableFuture.completedFuture(true);
    }
    network.isDiskFull = false;
    CompletableFuture<Boolean> done = super.await(partitionId, conversation, wanted, isForMembers);
    for (int steps = 0; !done.isDone(); steps++) {
      if (steps == WAIT_STEPS_MAX) {
        throw new IllegalStateException(
            "delivery is stuck before " + wanted + ": " + problem(partitionId));
      }
      step(steps < LOSSY_STEPS_MAX);
    }
    return done;
  }

  /** While set, calls return before delivery, as if their callers had given up. */
  public synchronized void skipWaits(boolean skips) {
    skipsWaits = skips;
  }

  /** Moves some writes, and lets the courier answer that. */
  public synchronized void step() {
    step(true);
  }

  private void step(boolean isLossy) {
    while (!network.flights.isEmpty() && random.nextInt(4) > 0) {
      move(network.flights.remove(random.nextInt(network.flights.size())), isLossy);
    }
    scheduler.advance(random.nextInt(80));
    dispatcher().step();
  }

  private void move(SteeredNetwork.Flight flight, boolean isLossy) {
    boolean isLost = isLossy && random.nextInt(12) == 0;
    (isLost ? flight.fail() : flight.apply()).run();
    // A late write does most harm between two others of its partition.
    for (SteeredNetwork.Flight late : List.copyOf(lateWrites)) {
      if (late.partitionId() == flight.partitionId() && random.nextBoolean()) {
        applyLate(late);
      }
    }
    if (random.nextInt(isLost ? 2 : 10) == 0) {
      keep(flight);
    }
  }

  private void keep(SteeredNetwork.Flight flight) {
    lateWrites.add(flight);
    if (lateWrites.size() > LATE_WRITES_MAX) {
      applyLate(lateWrites.getFirst());
    }
  }

  private void applyLate(SteeredNetwork.Flight flight) {
    lateWrites.remove(flight);
    isApplyingLate = true;
    flight.apply().run();
    isApplyingLate = false;
  }

  public synchronized void applyLateWrites() {
    List.copyOf(lateWrites).forEach(this::applyLate);
  }

  /** The courier forgets all that is not settled, and what it has sent becomes late. */
  public synchronized void changeLeader() {
    network.term++;
    while (!network.flights.isEmpty()) {
      SteeredNetwork.Flight flight = network.flights.removeFirst();
      flight.fail().run();
      keep(flight);
    }
    scheduler.advance(1_000);
  }

  /** Inboxes and memberships take only removals, until a call waits for delivery. */
  public synchronized void fillDisk() {
    network.isDiskFull = true;
  }

  /** Delivers and settles all that is due, without faults. It draws no random number. */
  public synchronized void drain() {
    network.isDiskFull = false;
    for (int steps = 0, quiet = 0; quiet < 4; steps++) {
      assertThat(steps).as("steps without rest").isLessThan(WAIT_STEPS_MAX);
      if (dispatcher().step() > 0 && network.flights.isEmpty()) {
        quiet++;
        scheduler.advance(15_000); // Longer than any pause.
      }
      while (!network.flights.isEmpty()) {
        network.flights.removeFirst().apply().run();
        quiet = 0;
      }
    }
  }

  /** False while a new partition has no leader. */
  public synchronized boolean leadsAll() {
    return network.stores().stream()
        .flatMap(store -> store.partitions().stream())
        .allMatch(partition -> network.ledTerm(partition.partitionId()) != 0);
  }
}
