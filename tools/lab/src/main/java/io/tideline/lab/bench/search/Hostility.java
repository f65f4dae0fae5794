package io.tideline.lab.bench.search;

import static io.tideline.lab.LabCommand.rounded;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.RetryPolicy;
import io.tideline.client.ScanSpec;
import io.tideline.client.SearchClient;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.lab.bench.search.Questions.Where;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Progress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * What ordinary callers feel while another sends the worst searches, one after the other.
 *
 * <p>Ordinary calls are sent at fixed times, whether earlier ones were answered or not, and wait
 * from then on.
 */
final class Hostility {

  /** 100 calls of each kind a second: a small part of what a node can do. */
  private static final Duration PACE = Duration.ofMillis(10).dividedBy(Call.values().length);

  /** A turn has this part of the benchmark's length. There is one for each legal attack. */
  private static final int TURN_SHARE = 4;

  /** An attacker who sends as often as one kind of ordinary call comes. */
  private static final Duration ATTACK_PACE = Duration.ofMillis(10);

  /** Attackers at once, each with a connection of its own: more than there are search threads. */
  private static final int CROWD = 8;

  private static final int PULL_ENTRIES = 20;

  private enum Call {
    APPEND,
    PULL,
    SEARCH
  }

  /** The turns of one kind. */
  private static final class Waits {
    final Map<Call, Histogram> micros = new ConcurrentHashMap<>();
    final AtomicLong failures = new AtomicLong();

    /** By attack: how often it was sent, how it ended, and the longest that took. */
    final ObjectNode attacks = Json.object();

    Histogram of(Call call) {
      return micros.computeIfAbsent(call, _ -> Bench.newMicros());
    }

    double p99Millis(Call call) {
      return Bench.millis(of(call), 99);
    }
  }

  private final Bench bench;
  private final Node node;
  private final Questions questions;

  Hostility(Bench bench, Node node) {
    this.bench = bench;
    this.node = node;
    this.questions = new Questions(bench);
  }

  void measure() throws InterruptedException {
    List<TidelineClient> connections = new ArrayList<>();
    try {
      while (connections.size() < CROWD) {
        connections.add(node.connect());
      }
      measure(
          connections.stream()
              .map(client -> client.withRetryPolicy(RetryPolicy.never()).search())
              .toList());
    } finally {
      connections.forEach(TidelineClient::close);
    }
  }

  private void measure(List<SearchClient> crowd) throws InterruptedException {
    List<SearchClient> one = crowd.subList(0, 1);
    List<Attack> refused = Attack.refused();
    List<Attack> paced = refused.stream().map(attack -> attack.after(ATTACK_PACE)).toList();
    List<Attack> legal = Attack.legal(questions);
    Waits calm = new Waits();
    Waits calmAgain = new Waits();
    Waits underRefused = new Waits();
    Waits underCrowd = new Waits();
    Waits underLegal = new Waits();
    Waits underPaced = new Waits();
    Waits underHarmless = new Waits();
    try (Progress progress = bench.progress("hostile", "rounds")) {
      turn(new Waits(), one, legal);
      turn(new Waits(), crowd, refused);
      turn(new Waits(), one, List.of());
      for (int round = 0; round < legal.size(); round++) {
        progress.update(round, (double) round / legal.size());
        turn(calm, one, List.of());
        turn(underPaced, one, paced);
        turn(underRefused, one, refused);
        turn(underCrowd, crowd, refused);
        turn(calmAgain, one, List.of());
        turn(underHarmless, one, List.of(Attack.harmless(questions)));
        turn(underLegal, one, List.of(legal.get(round)));
      }
    }
    report("control", calmAgain, calm);
    report("hostile", underRefused, calm);
    report("crowd", underCrowd, calm);
    report("paced", underPaced, calm);
    report("harmless", underHarmless, calm);
    report("expensive", underLegal, calm);
  }

  /** Goes on until the last attack has ended. */
  private void turn(Waits waits, List<SearchClient> attackers, List<Attack> attacks)
      throws InterruptedException {
    long end = bench.nanos() + bench.length().toNanos() / TURN_SHARE;
    CompletableFuture<Void> attacking =
        CompletableFuture.allOf(
            IntStream.range(0, attacks.isEmpty() ? 0 : attackers.size())
                .mapToObj(place -> attack(attackers, place, attacks, end, waits))
                .toArray(CompletableFuture<?>[]::new));

    List<CompletableFuture<?>> calls = new ArrayList<>(List.of(attacking));
    for (long due = bench.nanos(); due < end || !attacking.isDone(); due += PACE.toNanos()) {
      TimeUnit.NANOSECONDS.sleep(due - bench.nanos());
      calls.add(timed(Call.values()[calls.size() % Call.values().length], due, waits));
    }
    calls.forEach(CompletableFuture::join);
  }

  /** Each attacker begins with another attack. Together they send each at least once. */
  private CompletableFuture<Void> attack(
      List<SearchClient> attackers, int place, List<Attack> attacks, long end, Waits waits) {
    return CompletableFuture.runAsync(
        () -> {
          for (int i = place; i < attacks.size() || bench.nanos() < end; i += attackers.size()) {
            send(attacks.get(i % attacks.size()), attackers.get(place), waits.attacks);
          }
        },
        work -> Thread.ofPlatform().daemon().name("attacker").start(work));
  }

  private void send(Attack attack, SearchClient attacker, ObjectNode attacks) {
    long begun = bench.nanos();
    String outcome = "answered";
    try {
      attack.send().accept(attacker);
    } catch (TidelineException e) {
      outcome = e.code().name();
    }
    double millis = rounded((bench.nanos() - begun) / 1e6);
    synchronized (attacks) {
      ObjectNode figures = attacks.withObjectProperty(attack.name());
      figures
          .put("sent", figures.path("sent").asLong() + 1)
          .put("outcome", outcome)
          .put("max_ms", Math.max(millis, figures.path("max_ms").asDouble()));
    }
  }

  private CompletableFuture<?> timed(Call call, long due, Waits waits) {
    return begin(call)
        .handle(
            (_, error) -> {
              waits.of(call).recordValue(TimeUnit.NANOSECONDS.toMicros(bench.nanos() - due));
              return waits.failures.addAndGet(error == null ? 0 : 1);
            });
  }

  private CompletableFuture<?> begin(Call call) {
    TidelineClient client = node.client();
    Chat.Line line = questions.line();
    TimelineKey timeline = Chat.timeline(Questions.STORE, line.conversation());
    return switch (call) {
      case APPEND -> client.appendAsync(timeline, line.message());
      case PULL ->
          client.scanPageAsync(
              ScanSpec.builder(timeline).backward().pageSize(PULL_ENTRIES).build());
      case SEARCH -> client.search().messagesAsync(questions.next(Where.ONE_CONVERSATION));
    };
  }

  /** The plain figures are those of the kind of call that suffers most. */
  private void report(String name, Waits attacked, Waits calm) {
    Call worst =
        Stream.of(Call.values())
            .max(
                Comparator.comparingDouble(call -> attacked.p99Millis(call) / calm.p99Millis(call)))
            .orElseThrow();
    ObjectNode details =
        bench
            .report()
            .put(name + "_p99_ratio", Bench.ratio(attacked.p99Millis(worst), calm.p99Millis(worst)))
            .put(name + "_p99_ms", attacked.p99Millis(worst))
            .put(name + "_calm_p99_ms", calm.p99Millis(worst))
            .putObject(name);
    for (Call call : Call.values()) {
      details
          .putObject(call.name().toLowerCase(Locale.ROOT))
          .put("calls", attacked.of(call).getTotalCount())
          .put("p99_ms", attacked.p99Millis(call))
          .put("calm_p99_ms", calm.p99Millis(call));
    }
    details
        .put("failed_calls", attacked.failures.get())
        .put("calm_failed_calls", calm.failures.get());
    details.set("attacks", attacked.attacks);
  }
}
