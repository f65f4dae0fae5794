package io.tideline.lab.torture;

import io.tideline.client.AppendItem;
import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.EntryUpdate;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.RetryPolicy;
import io.tideline.client.ScanSpec;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreSettings;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * An application that runs on the jars of the previous release, in a process of its own. It may
 * therefore use only that release's API, and no other class of the lab.
 *
 * <p>Each round makes the calls that a newer node might apply or store differently. When its input
 * ends, it reads all rounds back. A wrong answer ends it with an exception.
 */
public final class EarlierClient {

  static final String BEGUN = "the earlier client has begun";
  static final String PASSED = "the earlier client has passed";

  /** The variable of the environment that names an account's folder, on a secured cluster. */
  static final String CERTIFICATES = "EARLIER_CLIENT_CERTS";

  static final String CHAT = "earlier-chat";
  static final String NUMBERED = "earlier-numbered";
  private static final String PASSING = "earlier-passing-";

  /** Longer than any fault. */
  private static final Duration DEADLINE = Duration.ofSeconds(120);

  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(5);
  private static final int ATTEMPTS_MAX = 20;
  private static final long PAUSE_MILLIS = 1_000;
  private static final int ROUNDS_PER_STORE = 10;

  private final TidelineClient client;
  private final int copies;

  private EarlierClient(TidelineClient client, int copies) {
    this.client = client;
    this.copies = copies;
  }

  /**
   * @param endpoints of all nodes
   */
  public static void main(String[] endpoints) throws InterruptedException {
    CountDownLatch ended = new CountDownLatch(1);
    Thread.ofPlatform().daemon().name("input").start(() -> awaitEndOfInput(ended));
    TidelineClientBuilder builder =
        TidelineClient.builder()
            .addresses(endpoints)
            .deadline(DEADLINE)
            .retryPolicy(RetryPolicy.defaults().withAttemptTimeout(ATTEMPT_TIMEOUT));
    String certificates = System.getenv(CERTIFICATES);
    if (certificates != null) {
      builder = builder.tls(TlsOptions.folder(Path.of(certificates)));
    }
    try (TidelineClient client = builder.build()) {
      new EarlierClient(client, endpoints.length).run(ended);
    }
  }

  private static void awaitEndOfInput(CountDownLatch ended) {
    try {
      var _ = System.in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      ended.countDown();
    }
  }

  private void run(CountDownLatch ended) throws InterruptedException {
    create(CHAT, SequenceMode.DENSE);
    create(NUMBERED, SequenceMode.MANUAL);
    System.out.println(BEGUN);
    long rounds = 0;
    do {
      write(rounds);
      check(rounds);
      if (rounds % ROUNDS_PER_STORE == 0) {
        changeStore(PASSING + rounds);
      }
      rounds++;
    } while (!ended.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS));
    for (long round = 0; round < rounds; round++) {
      check(round);
    }
    System.out.println(PASSED + " " + rounds + " rounds");
  }

  private void create(String store, SequenceMode mode) {
    // That release has the setters only in this class, and not in the builder.
    StoreSettings<StoreSpec.Builder> settings =
        StoreSpec.builder(store)
            .identifierField("round", IdentifierType.INT64)
            .sequenceMode(mode)
            .messageIndex(IndexSchema.builder().text("text").build());
    var _ = client.stores().create(settings.replicas(copies).build());
  }

  private void changeStore(String store) {
    create(store, SequenceMode.DENSE);
    IndexSchema wider = IndexSchema.builder().text("text").text("title").build();
    StoreAlteration alteration = StoreAlteration.builder().messageIndex(wider).build();
    var _ = repeated(() -> client.stores().alter(store, alteration));
    var _ = client.stores().drop(store);
  }

  /** Each round has timelines of its own, so that no later one hides what replicas differ in. */
  private void write(long round) {
    TimelineKey chat = TimelineKey.of(CHAT, round);
    for (String word : List.of("trimmed", "draft", "kept")) {
      AppendItem item = AppendItem.of(chat, text(word + round)).withMessageKey(word);
      var _ = repeated(() -> client.append(item));
    }
    var _ = repeated(() -> client.trim(chat, 1));
    EntryUpdate edit = EntryUpdate.builder().set("text", "edited" + round).build();
    var _ = repeated(() -> client.update(chat, 2, edit));
    var _ = repeated(() -> client.meta().put(chat, text("topic" + round)));
    var _ = repeated(() -> client.cursors().commit(chat, "reader", 2));
    TimelineKey numbered = TimelineKey.of(NUMBERED, round);
    var _ = repeated(() -> client.putOrReplace(numbered, 2, text("second")));
    var _ = repeated(() -> client.putOrReplace(numbered, 1, text("first")));
  }

  private void check(long round) {
    TimelineKey chat = TimelineKey.of(CHAT, round);
    expect(chat, List.of("2 edited" + round, "3 kept" + round), () -> entries(chat));
    TimelineKey numbered = TimelineKey.of(NUMBERED, round);
    expect(numbered, List.of("1 first", "2 second"), () -> entries(numbered));
    expect(chat, text("topic" + round), () -> client.meta().get(chat).orElseThrow().fields());
    expect(chat, 2L, () -> client.cursors().list(chat).iterator().next().sequenceId());
    Query words = Query.match("text", "trimmed%1$d draft%1$d edited%1$d".formatted(round)).any();
    SearchSpec search = SearchSpec.builder(CHAT, words).build();
    expect(
        chat,
        List.of(2L),
        () ->
            client.search().messages(search).hits().stream()
                .map(hit -> hit.entry().sequenceId())
                .toList());
  }

  private List<String> entries(TimelineKey timeline) {
    List<String> entries = new ArrayList<>();
    for (Entry entry : client.scan(ScanSpec.of(timeline))) {
      if (entry.kind() == EntryKind.MESSAGE) { // From cluster version 0.8, the edit is announced.
        entries.add(entry.sequenceId() + " " + entry.message().getString("text").orElse(""));
      }
    }
    return entries;
  }

  private static Message text(String text) {
    return Message.of("text", text);
  }

  private static void expect(TimelineKey timeline, Object expected, Supplier<Object> read) {
    Object found = repeated(read);
    if (!Objects.equals(expected, found)) {
      throw new IllegalStateException(timeline + " has " + found + " in place of " + expected);
    }
  }

  /** For calls that do no harm twice. The client repeats only those of which it knows that. */
  private static <T> T repeated(Supplier<T> call) {
    for (int attempt = 1; ; attempt++) {
      try {
        return call.get();
      } catch (TidelineException e) {
        if (attempt == ATTEMPTS_MAX || !(e.isRetryable() || e.isOutcomeUnknown())) {
          throw e;
        }
      }
    }
  }
}
