package io.tideline.lab.bench.messenger;

import io.tideline.client.Identifier;
import io.tideline.client.Messenger;
import io.tideline.lab.bench.peers.Turn;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * The CPU of idle nodes and the lateness of expiry, while few or many chats have a TTL. Changing
 * that number takes long, so half of the small case's rounds come before the large case, and half
 * after it.
 */
record ExpiryCost(CostStage stage, Chats chats, CostRounds rounds) {
  private static final Duration IDLE_TTL = Duration.ofDays(1);

  /** Long enough for delivery. */
  private static final Duration PROBE_TTL = Duration.ofSeconds(3);

  /** After delivering, the courier still records its progress and walks its table. */
  private static final Duration AFTERMATH = Duration.ofSeconds(5);

  private static final Duration POLL = Duration.ofMillis(20);

  void measure() throws IOException, InterruptedException {
    int few = stage.scaled(600);
    int many = stage.scaled(60_000);
    chats.load(many);
    setTtls(0, few, IDLE_TTL);
    observe(few, Math.ceilDiv(rounds.count(), 2));
    setTtls(few, many, IDLE_TTL);
    observe(many, rounds.count());
    setTtls(few, many, Duration.ZERO);
    observe(few, rounds.count() / 2);
  }

  private void setTtls(int from, int to, Duration ttl) {
    Map<Identifier, Duration> ttls = new HashMap<>();
    IntStream.range(from, to).forEach(chat -> ttls.put(Identifier.of(Chats.name(chat)), ttl));
    stage.client().history().conversations(stage.messenger().store()).loadTtls(ttls);
  }

  private void observe(int withTtl, int count) throws IOException, InterruptedException {
    String label = withTtl + " chats with a TTL";
    stage.settle();
    Thread.sleep(AFTERMATH);
    for (int round = 0; round < count; round++) {
      CostRounds.Use use = rounds.repeat(1, () -> Thread.sleep(rounds.turn().multipliedBy(4)));
      rounds
          .table()
          .add(
              label,
              Map.of(
                  "idle_cpu_ms_per_second", use.serverMicros() / use.millis(),
                  "idle_courier_ms_per_second", use.courierMicros() / use.millis()));
    }
    Queue<Map<String, Double>> probes = new ConcurrentLinkedQueue<>();
    stage.loaders().forEach(count, number -> probes.add(probe(CostStage.name("probe", number))));
    probes.forEach(figures -> rounds.table().add(label, figures));
  }

  /**
   * @param name of a conversation, and of its only member
   */
  private Map<String, Double> probe(String name) {
    Messenger messenger = stage.messenger();
    messenger.join(name, name);
    messenger.setTtl(name, PROBE_TTL);
    Instant due = messenger.send(name, name, CostStage.OK).appendTime().plus(PROBE_TTL);
    messenger.awaitDelivery(name);
    if (stage.copies(name, name).isEmpty() && Instant.now().isBefore(due)) {
      throw new WrongAnswerException("the inbox of %s has no copy that could expire", name);
    }
    return Map.of(
        "read_late_ms", lateMillis(due, () -> !messenger.history(name, name).entries().isEmpty()),
        "copy_late_ms", lateMillis(due, () -> !stage.copies(name, name).isEmpty()));
  }

  /** How long after its end the last read began that showed the message. */
  private static double lateMillis(Instant due, BooleanSupplier isShown) {
    long late = 0;
    for (Instant asked = Instant.now(); isShown.getAsBoolean(); asked = Instant.now()) {
      late = Math.max(0, Duration.between(due, asked).toMillis());
      if (late > Turn.CALL_MAX.toMillis()) {
        throw new WrongAnswerException("a message is still there %d ms after its end", late);
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
    if (Instant.now().isBefore(due)) {
      throw new WrongAnswerException("a message is gone before its end at %s", due);
    }
    return (double) late;
  }
}
