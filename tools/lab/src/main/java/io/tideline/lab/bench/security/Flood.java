package io.tideline.lab.bench.security;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.ErrorCode;
import io.tideline.client.RetryPolicy;
import io.tideline.client.SyncSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.lab.LabCommand;
import io.tideline.tools.cli.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Users who poll at half their limit, in turns with and without one who calls {@link #FACTOR} times
 * as often as he may and heeds no hint.
 *
 * <p>Threading: confined; answers are counted on the clients' threads.
 */
final class Flood {

  /** What a new issuer allows each of its users. */
  static final int LIMIT_PER_SECOND = 20;

  static final int FACTOR = 50;

  /** Together 500 calls a second: five of each second are beyond the 99th percentile. */
  private static final int CALM_USERS = 50;

  private static final int CALM_PER_SECOND = CALM_USERS * LIMIT_PER_SECOND / 2;
  private static final int WILD_PER_SECOND = FACTOR * LIMIT_PER_SECOND;

  private enum Turn {
    CALM,
    /** Differs from {@link #CALM} only by chance. */
    CONTROL,
    FLOODED
  }

  private final LongSupplier nanoClock;
  private final Duration turnLength;
  private final Random random = new Random(1);

  /** By number; the last is the wild one. */
  private final List<TidelineClient> users = new ArrayList<>();

  /** Of the calm users' calls, for each round. */
  private final Map<Turn, List<Double>> p99Millis = new EnumMap<>(Turn.class);

  private final LongAdder served = new LongAdder();
  private final LongAdder refused = new LongAdder();
  private final LongAdder hinted = new LongAdder();

  Flood(Subjects subjects, Duration turnLength, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.turnLength = turnLength;
    for (int user = 0; user <= CALM_USERS; user++) {
      TidelineClient client = subjects.connectLimited(user);
      var _ = client.sync(poll(user)); // Connecting is not measured.
      users.add(client.withRetryPolicy(RetryPolicy.never()));
    }
    for (Turn turn : Turn.values()) {
      p99Millis.put(turn, new ArrayList<>());
    }
  }

  /** Has the way of a refusal compiled; nothing of it counts. */
  void warmUp() {
    var _ = turn(Turn.FLOODED);
    List.of(served, refused, hinted).forEach(LongAdder::reset);
  }

  void round() {
    List<Turn> turns = new ArrayList<>(List.of(Turn.values()));
    Collections.shuffle(turns, random);
    turns.forEach(turn -> p99Millis(turn).add(turn(turn)));
  }

  /** Latency counts from when a call was due. A calm user who is refused ends the run. */
  private double turn(Turn turn) {
    Histogram micros = new ConcurrentHistogram(3);
    List<CompletableFuture<?>> answers = new ArrayList<>();
    long calmDue = nanoClock.getAsLong();
    long end = calmDue + turnLength.toNanos();
    long wildDue = turn == Turn.FLOODED ? calmDue : end;
    for (int calm = 0; calmDue < end; ) {
      long due = Math.min(calmDue, wildDue);
      while (nanoClock.getAsLong() < due) {
        LockSupport.parkNanos(due - nanoClock.getAsLong());
      }
      if (due == calmDue) {
        answers.add(
            call(calm++ % CALM_USERS)
                .thenRun(() -> micros.recordValue((nanoClock.getAsLong() - due) / 1_000)));
        calmDue += TimeUnit.SECONDS.toNanos(1) / CALM_PER_SECOND;
      } else {
        answers.add(call(CALM_USERS).handle((_, failure) -> count(failure)));
        // By chance, or his calls would always meet the others' at the same point.
        wildDue += random.nextLong(2 * TimeUnit.SECONDS.toNanos(1) / WILD_PER_SECOND);
      }
    }
    answers.forEach(CompletableFuture::join);
    return micros.getValueAtPercentile(99) / 1e3;
  }

  private CompletableFuture<?> call(int user) {
    return users.get(user).syncAsync(poll(user));
  }

  private static SyncSpec poll(int user) {
    return CostRounds.poll(Subjects.INBOXES, user);
  }

  /** Counts an answer to the wild user; whether he was served. */
  private boolean count(@Nullable Throwable failure) {
    if (failure == null) {
      served.increment();
      return true;
    }
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (!(cause instanceof TidelineException refusal) || refusal.code() != ErrorCode.RATE_LIMITED) {
      throw new CompletionException(cause);
    }
    refused.increment();
    hinted.add(refusal.retryAfter().isPresent() ? 1 : 0);
    return false;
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
            .put("served", served.sum())
            .put("rate_limited", refused.sum())
            .put("with_hint", hinted.sum())
            .put("calm_p99_ms", LabCommand.rounded(Median.of(calm).value()))
            .put("flooded_p99_ms", LabCommand.rounded(Median.of(flooded).value()));
    Median.ofRatios(flooded, calm).putInto(json, "flooded_to_calm");
    Median.ofRatios(p99Millis(Turn.CONTROL), calm).putInto(json, "control_to_calm");
    return json;
  }
}
