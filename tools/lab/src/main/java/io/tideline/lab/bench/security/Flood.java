package io.tideline.lab.bench.security;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.RetryPolicy;
import io.tideline.client.SyncSpec;
import io.tideline.client.TidelineClient;
import io.tideline.lab.LabCommand;
import io.tideline.tools.cli.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Users who poll at half their limit, in turns with and without one who calls {@link #FACTOR} times
 * as often as he may and heeds no hint: the {@link WildUser}.
 *
 * <p>Threading: confined; answers are counted on the clients' threads. Lifetime: until {@link
 * #close}.
 */
final class Flood implements AutoCloseable {

  /** What a new issuer allows each of its users. */
  static final int LIMIT_PER_SECOND = 20;

  static final int FACTOR = 50;

  /** Together 500 calls a second: five of each second are beyond the 99th percentile. */
  private static final int CALM_USERS = 50;

  private static final int CALM_PER_SECOND = CALM_USERS * LIMIT_PER_SECOND / 2;
  private static final int WILD_PER_SECOND = FACTOR * LIMIT_PER_SECOND;

  /** A JVM has compiled a path after some 100,000 calls; until then the others wait for that. */
  private static final int WARM_UP_PER_SECOND = 5 * WILD_PER_SECOND;

  private enum Turn {
    CALM,
    /** Differs from {@link #CALM} only by chance. */
    CONTROL,
    FLOODED
  }

  private final LongSupplier nanoClock;
  private final Duration turnLength;
  private final Random random = new Random(1);

  private final WildUser wild;

  /** By number. */
  private final List<TidelineClient> users = new ArrayList<>();

  /** Of the calm users' calls, for each round. */
  private final Map<Turn, List<Double>> p99Millis = new EnumMap<>(Turn.class);

  private WildUser.Answers answers = WildUser.Answers.NONE;

  Flood(Subjects subjects, Duration turnLength, LongSupplier nanoClock) throws IOException {
    this.nanoClock = nanoClock;
    this.turnLength = turnLength;
    for (int user = 0; user < CALM_USERS; user++) {
      TidelineClient client = subjects.connectLimited(user);
      var _ = client.sync(poll(user)); // Connecting is not measured.
      users.add(client.withRetryPolicy(RetryPolicy.never()));
    }
    for (Turn turn : Turn.values()) {
      p99Millis.put(turn, new ArrayList<>());
    }
    wild = WildUser.start(subjects.limited(CALM_USERS));
  }

  /** Has the way of a refusal compiled; nothing of it counts. */
  void warmUp() throws IOException {
    wild.begin(turnLength, WARM_UP_PER_SECOND);
    var _ = callCalmly();
    var _ = wild.await();
  }

  void round() throws IOException {
    List<Turn> turns = new ArrayList<>(List.of(Turn.values()));
    Collections.shuffle(turns, random);
    for (Turn turn : turns) {
      p99Millis(turn).add(turn(turn));
    }
  }

  private double turn(Turn turn) throws IOException {
    if (turn != Turn.FLOODED) {
      return callCalmly();
    }
    wild.begin(turnLength, WILD_PER_SECOND);
    double p99 = callCalmly();
    answers = answers.plus(wild.await());
    return p99;
  }

  /** Latency counts from when a call was due. A calm user who is refused ends the run. */
  private double callCalmly() {
    Histogram micros = new ConcurrentHistogram(3);
    List<CompletableFuture<?>> calls = new ArrayList<>();
    long start = nanoClock.getAsLong();
    long step = TimeUnit.SECONDS.toNanos(1) / CALM_PER_SECOND;
    for (int call = 0; call < turnLength.toNanos() / step; call++) {
      long due = start + call * step;
      parkUntil(due, nanoClock);
      int user = call % CALM_USERS;
      calls.add(
          users
              .get(user)
              .syncAsync(poll(user))
              .thenRun(() -> micros.recordValue((nanoClock.getAsLong() - due) / 1_000)));
    }
    calls.forEach(CompletableFuture::join);
    return micros.getValueAtPercentile(99) / 1e3;
  }

  static void parkUntil(long dueNanos, LongSupplier nanoClock) {
    while (nanoClock.getAsLong() < dueNanos) {
      LockSupport.parkNanos(dueNanos - nanoClock.getAsLong());
    }
  }

  static SyncSpec poll(int user) {
    return CostRounds.poll(Subjects.INBOXES, user);
  }

  private List<Double> p99Millis(Turn turn) {
    return Objects.requireNonNull(p99Millis.get(turn));
  }

  /** After at least one round. */
  ObjectNode report() {
    List<Double> calm = p99Millis(Turn.CALM);
    List<Double> flooded = p99Millis(Turn.FLOODED);
    ObjectNode json =
        Json.object()
            .put("rounds", calm.size())
            .put("served", answers.served())
            .put("rate_limited", answers.refused())
            .put("with_hint", answers.hinted())
            .put("calm_p99_ms", LabCommand.rounded(Median.of(calm).value()))
            .put("flooded_p99_ms", LabCommand.rounded(Median.of(flooded).value()));
    Median.ofRatios(flooded, calm).putInto(json, "flooded_to_calm");
    Median.ofRatios(p99Millis(Turn.CONTROL), calm).putInto(json, "control_to_calm");
    return json;
  }

  @Override
  public void close() {
    wild.close();
  }
}
