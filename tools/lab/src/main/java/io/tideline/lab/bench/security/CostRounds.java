package io.tideline.lab.bench.security;

import static io.tideline.lab.bench.security.Subjects.CONNECTIONS;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Message;
import io.tideline.client.SyncResult;
import io.tideline.client.SyncSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.lab.LabCommand;
import io.tideline.lab.bench.BenchStore;
import io.tideline.lab.bench.ThreadTimes;
import io.tideline.tools.cli.Json;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * One kind of call in all its variants, in short turns. The speed of a shared machine changes by a
 * half within minutes, so only the turns of one round are compared with each other.
 *
 * <p>Threading: confined.
 */
final class CostRounds {

  /** What is measured. */
  enum Call {
    EMPTY_POLL(List.of(Variant.values())),
    APPEND(Variant.WRITERS);

    private final List<Variant> variants;

    Call(List<Variant> variants) {
      this.variants = variants;
    }

    String key() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Calls with new tokens are so many times fewer: each costs a signature, here and there. */
  private static final int NEW_TOKEN_DIVISOR = 20;

  private static final int APPEND_TIMELINES = 1_000;
  private static final Message MESSAGE = BenchStore.messages(1, 200).getFirst();

  private final Subjects subjects;
  private final Call call;
  private final int callsPerTurn;
  private final int inFlight;
  private final Random order = new Random(1);

  /** Server CPU of a call, for each round. */
  private final Map<Variant, List<Double>> micros = new EnumMap<>(Variant.class);

  CostRounds(Subjects subjects, Call call, int callsPerTurn, int inFlight) {
    this.inFlight = inFlight;
    this.subjects = subjects;
    this.call = call;
    this.callsPerTurn = callsPerTurn;
    call.variants.forEach(variant -> micros.put(variant, new ArrayList<>()));
  }

  /** A round that does not count, and in which an open node is called as often as the closed. */
  void warmUp() throws IOException, InterruptedException {
    int closed = (int) call.variants.stream().filter(variant -> !variant.isOpen()).count();
    for (Variant variant : call.variants) {
      var _ = turn(variant, variant.isOpen() ? callsPerTurn * closed : callsPerTurn);
    }
  }

  /** In a new order each time: a turn may leave work, such as a flush, to the next. */
  void round() throws IOException, InterruptedException {
    List<Variant> variants = new ArrayList<>(call.variants);
    Collections.shuffle(variants, order);
    for (Variant variant : variants) {
      micros(variant).add(turn(variant, callsPerTurn));
    }
  }

  private double turn(Variant variant, int usualCalls) throws IOException, InterruptedException {
    int count =
        variant == Variant.NEW_USER_TOKEN
            ? Math.ceilDiv(usualCalls, NEW_TOKEN_DIVISOR)
            : usualCalls;
    List<Supplier<CompletableFuture<?>>> calls = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      calls.add(prepare(variant, i));
    }
    List<CompletableFuture<?>> answers = new ArrayList<>();
    Semaphore free = new Semaphore(inFlight);
    ThreadTimes before = new ThreadTimes(subjects.pid(variant));
    for (Supplier<CompletableFuture<?>> next : calls) {
      free.acquire();
      answers.add(next.get().whenComplete((_, _) -> free.release()));
    }
    answers.forEach(CompletableFuture::join);
    return new ThreadTimes(subjects.pid(variant)).serverMicrosSince(before) / count;
  }

  private Supplier<CompletableFuture<?>> prepare(Variant variant, int number) {
    int user = number % CONNECTIONS;
    TidelineClient client = client(variant, user);
    if (call == Call.APPEND) {
      TimelineKey timeline = TimelineKey.of(Subjects.APPENDS, "t" + number % APPEND_TIMELINES);
      return () -> client.appendAsync(timeline, MESSAGE);
    }
    SyncSpec poll =
        poll(variant == Variant.MEMBER_TOKEN ? Subjects.CONVERSATIONS : Subjects.INBOXES, user);
    return () -> client.syncAsync(poll).thenAccept(CostRounds::requireNoNews);
  }

  private TidelineClient client(Variant variant, int user) {
    TidelineClient client = subjects.client(variant, user);
    if (variant != Variant.NEW_USER_TOKEN) {
      return client;
    }
    String token = subjects.newToken(user);
    return client.withToken(() -> token);
  }

  /** Of a device that has all of its timeline. */
  static SyncSpec poll(String store, int user) {
    return SyncSpec.builder(store).after(Subjects.timeline(store, user), 1).build();
  }

  /** A poll that has failed may be cheap. */
  private static void requireNoNews(List<SyncResult> results) {
    SyncResult result = results.getFirst();
    if (!result.entries().isEmpty() || result.coverage().lastSequenceId() != 1) {
      throw new IllegalStateException("an empty poll was answered with " + result);
    }
  }

  private List<Double> micros(Variant variant) {
    return Objects.requireNonNull(micros.get(variant));
  }

  /** One for each variant, after at least one round. */
  List<ObjectNode> rows() {
    List<ObjectNode> rows = new ArrayList<>();
    for (Variant variant : call.variants) {
      ObjectNode row =
          Json.object()
              .put("call", call.key())
              .put("variant", variant.key())
              .put("server_cpu_us", LabCommand.rounded(Median.of(micros(variant)).value()));
      if (variant != Variant.OPEN) {
        Median.ofRatios(micros(variant), micros(Variant.OPEN)).putInto(row, "to_open");
      }
      if (!variant.isOpen() && variant != Variant.CERTIFICATE) {
        Median.ofRatios(micros(variant), micros(Variant.CERTIFICATE))
            .putInto(row, "to_certificate");
      }
      rows.add(row);
    }
    return rows;
  }
}
