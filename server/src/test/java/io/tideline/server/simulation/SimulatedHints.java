package io.tideline.server.simulation;

import io.tideline.proto.internal.v1.HintBatch;
import io.tideline.server.courier.hint.HeldHints;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * A network that loses, delays, repeats and reorders a node's hints. A late one may arrive many
 * steps later, also after an erasure or a restore.
 *
 * <p>Threading: hints are sent while the simulation waits for the reply to their write.
 */
final class SimulatedHints {
  private static final int LATE_MAX = 40;

  private final RandomGenerator random;
  private final Consumer<HintBatch> destination;
  private final List<HintBatch> late = new ArrayList<>();

  SimulatedHints(HeldHints hints, RandomGenerator random) {
    this.random = random;
    this.destination = hints.divert(this::send);
  }

  private synchronized void send(HintBatch batch) {
    if (random.nextInt(3) > 0) {
      destination.accept(batch);
    }
    if (random.nextInt(4) > 0) {
      late.add(batch);
    }
    if (late.size() > LATE_MAX) {
      late.remove(random.nextInt(late.size()));
    }
  }

  /** Lets some late hints arrive, in any order. They may come again. */
  synchronized void deliverSome() {
    Collections.shuffle(late, random);
    late.subList(0, late.size() / 4).forEach(destination);
  }
}
