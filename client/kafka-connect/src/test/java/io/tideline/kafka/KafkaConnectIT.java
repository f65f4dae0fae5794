package io.tideline.kafka;

import static io.tideline.kafka.LocalKafka.JSON;
import static io.tideline.kafka.LocalKafka.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.ChangeEvent;
import io.tideline.client.ChangeJson;
import io.tideline.client.ChangePage;
import io.tideline.client.ChangePosition;
import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.EntryUpdate;
import io.tideline.client.ErasureSpec;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.kafka.LocalKafka.Worker;
import io.tideline.testing.TidelineExtension;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** The packaged connector in a real Connect cluster. */
@Tag("long")
final class KafkaConnectIT {

  private static final int ENTRIES =
      "full".equals(System.getProperty("tideline.scale")) ? 100_000 : 2_000;
  private static final int TIMELINES = 50;
  private static final int BATCH = 100;
  private static final long SEED = Long.getLong("seed", 1);
  private static final String STORE = "rooms";

  @RegisterExtension static final TidelineExtension TIDELINE = TidelineExtension.shared();

  private final TidelineClient client = TIDELINE.client();
  private final Random random = new Random(SEED);

  /** What a reader of the topics knows: the highest revision of each entry. */
  private final Map<Place, JsonNode> replayed = new HashMap<>();

  private final Set<String> erasures = new HashSet<>();

  private record Place(String timeline, long sequenceId) {}

  @Test
  void topicsReplayToTheStoreAfterAKilledWorkerAStoppedBrokerAndASplit(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
    client
        .stores()
        .create(
            StoreSpec.builder(STORE)
                .identifierField("room", IdentifierType.STRING)
                .splitPoint(Identifier.of(room(TIMELINES / 2)))
                .changes(Duration.ofHours(2))
                .build());
    writeAQuarter();
    try (LocalKafka kafka = new LocalKafka(directory);
        KafkaConsumer<String, String> reader = reader(kafka)) {
      Process broker = kafka.startBroker();
      Worker survivor = kafka.startWorker();
      Worker victim = kafka.startWorker();
      kafka.awaitReady(survivor);
      kafka.awaitReady(victim);
      assertThat(kafka.configure(survivor, settings("all")).body())
          .contains("errors.tolerance is all, but must be none");
      eventually(
          () ->
              assertThat(kafka.configure(survivor, settings("none")).statusCode())
                  .isBetween(200, 201));
      eventually(
          () ->
              assertThat(kafka.runningTasks(survivor))
                  .containsExactlyInAnyOrder(survivor.address(), victim.address()));
      reader.assign(
          Stream.of("changes", "changes.erasures")
              .flatMap(topic -> IntStream.range(0, 3).mapToObj(i -> new TopicPartition(topic, i)))
              .toList());
      awaitReplay(reader, List.of());

      // Without a broker, the worker dies with changes that Kafka has not confirmed.
      broker.destroy();
      broker.waitFor();
      writeAQuarter();
      victim.process().destroyForcibly().waitFor();
      kafka.startBroker();
      writeAQuarter();
      long first = client.stores().describe(STORE).partitions().get(0).partitionId();
      client.admin().splitPartition(first, Identifier.of(room(TIMELINES / 4)));
      writeAQuarter();
      List<ChangeEvent> erased = erase(room(7));

      awaitReplay(reader, erased);
      assertThat(replayed.keySet()).anyMatch(place -> place.timeline().equals(room(7)));
      assertThat(replayed.values()).anyMatch(entry -> entry.path("recalled").asBoolean());
      eventually(
          () ->
              assertThat(kafka.runningTasks(survivor))
                  .containsExactly(survivor.address(), survivor.address()));
    }
  }

  @Test
  void exactlyOnceWorkerGoesOnAfterEqualRecordsAndAFilteredPage(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
    client
        .stores()
        .create(
            StoreSpec.builder("counters")
                .identifierField("room", IdentifierType.STRING)
                .changes(Duration.ofHours(2))
                .build());
    TimelineKey counted = TimelineKey.of("counters", "counted");
    Map<String, String> settings = new HashMap<>(settings("none"));
    settings.putAll(
        Map.of(
            "tasks.max", "1",
            "tideline.store", "counters",
            "transforms", "drop",
            "transforms.drop.type", "org.apache.kafka.connect.transforms.Filter",
            "transforms.drop.predicate", "erasure",
            "predicates", "erasure",
            "predicates.erasure.type",
                "org.apache.kafka.connect.transforms.predicates.TopicNameMatches",
            "predicates.erasure.pattern", ".*erasures"));
    try (LocalKafka kafka = new LocalKafka(directory);
        KafkaConsumer<String, String> reader = reader(kafka)) {
      kafka.startBroker();
      Worker worker = kafka.startWorker("exactly.once.source.support=enabled");
      kafka.awaitReady(worker);
      eventually(
          () -> assertThat(kafka.configure(worker, settings).statusCode()).isBetween(200, 201));
      reader.assign(IntStream.range(0, 3).mapToObj(i -> new TopicPartition("changes", i)).toList());
      awaitArrival(reader, counted);

      EntryUpdate like = EntryUpdate.builder().increment("likes", 1).build();
      Stream.generate(() -> client.updateAsync(counted, 1, like))
          .limit(40)
          .toList()
          .forEach(CompletableFuture::join);
      awaitArrival(reader, counted);

      client.stores().erase(ErasureSpec.of("counters").withTimeline("counted"));
      awaitArrival(reader, TimelineKey.of("counters", "later"));
      assertThat(erasures).isEmpty();
    }
  }

  /** Twice, because the first message may share a page with what came before. */
  private void awaitArrival(KafkaConsumer<String, String> reader, TimelineKey timeline) {
    for (int i = 0; i < 2; i++) {
      String text = "mark " + random.nextLong();
      client.append(timeline, Message.of("text", text));
      eventually(
          () -> {
            read(reader);
            assertThat(replayed.values())
                .anyMatch(entry -> entry.at("/fields/text").asText().equals(text));
          });
    }
  }

  private static Map<String, String> settings(String tolerance) {
    return Map.of(
        "connector.class", "TidelineSourceConnector",
        "tasks.max", "2",
        "tideline.addresses", TIDELINE.endpoint(),
        "tideline.store", STORE,
        "tideline.consumer", "kafka",
        "topic", "changes",
        "errors.tolerance", tolerance);
  }

  private static KafkaConsumer<String, String> reader(LocalKafka kafka) {
    return new KafkaConsumer<>(
        Map.of(
            "bootstrap.servers",
            kafka.address(),
            "auto.offset.reset",
            "earliest",
            "isolation.level",
            "read_committed"),
        new StringDeserializer(),
        new StringDeserializer());
  }

  /** After each batch, an entry of any age is recalled. */
  private void writeAQuarter() {
    for (int written = 0; written < ENTRIES / 4; written += BATCH) {
      List<AppendItem> items = new ArrayList<>();
      for (int i = 0; i < BATCH; i++) {
        items.add(
            AppendItem.of(
                TimelineKey.of(STORE, room(i % TIMELINES)),
                Message.of("text", "é\"" + random.nextLong())));
      }
      client.appendAll(items).forEach(AppendOutcome::orThrow);
      TimelineKey timeline = TimelineKey.of(STORE, room(random.nextInt(TIMELINES)));
      long id = 1 + random.nextLong(client.head(timeline).lastSequenceId());
      if (client.get(timeline, id).orElseThrow().kind() == EntryKind.MESSAGE) {
        client.recall(timeline, id);
      }
    }
  }

  private List<ChangeEvent> erase(String room) {
    ChangePosition before = client.changes(STORE).read(ChangePosition.NOW).position();
    client.stores().erase(ErasureSpec.of(STORE).withTimeline(room));
    for (ChangePage page : client.changes(STORE).follow(before)) {
      if (!page.events().isEmpty()) {
        assertThat(page.events()).allMatch(event -> event.kind() == ChangeEvent.Kind.ERASED);
        return page.events();
      }
    }
    throw new AssertionError("a change stream has no end");
  }

  private void awaitReplay(KafkaConsumer<String, String> reader, List<ChangeEvent> erased) {
    Map<Place, String> stored = new HashMap<>();
    for (int i = 0; i < TIMELINES; i++) {
      for (Entry entry : client.scan(ScanSpec.of(TimelineKey.of(STORE, room(i))))) {
        stored.put(
            new Place(room(i), entry.sequenceId()),
            entry.revision()
                + " "
                + entry.recalled()
                + " "
                + entry.message().getString("text").orElse(""));
      }
    }
    eventually(
        () -> {
          read(reader);
          assertThat(erasures)
              .containsExactlyInAnyOrderElementsOf(erased.stream().map(ChangeJson::write).toList());
          Map<Place, String> found = new HashMap<>();
          replayed.forEach(
              (place, entry) -> {
                if (erased.stream()
                    .noneMatch(event -> event.erases(Identifier.of(place.timeline())))) {
                  found.put(
                      place,
                      entry.path("revision").asInt()
                          + " "
                          + entry.path("recalled").asBoolean()
                          + " "
                          + entry.at("/fields/text").asText());
                }
              });
          assertThat(found.size()).as("entries, seed %d", SEED).isEqualTo(stored.size());
          assertThat(
                  stored.keySet().stream()
                      .filter(place -> !stored.get(place).equals(found.get(place)))
                      .limit(10))
              .as("entries that differ, seed %d", SEED)
              .isEmpty();
        });
  }

  private void read(KafkaConsumer<String, String> reader) throws IOException {
    for (boolean hasMore = true; hasMore; ) {
      hasMore = false;
      for (ConsumerRecord<String, String> record : reader.poll(Duration.ofMillis(500))) {
        hasMore = true;
        if (record.topic().equals("changes.erasures")) {
          erasures.add(record.value());
          continue;
        }
        JsonNode event = JSON.readTree(record.value());
        if (event.has("entry")) {
          replayed.merge(
              new Place(record.key(), event.path("sequence_id").asLong()),
              event.path("entry"),
              (old, now) ->
                  now.path("revision").asInt() > old.path("revision").asInt() ? now : old);
        }
      }
    }
  }

  private static void eventually(ThrowingRunnable assertion) {
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofSeconds(1))
        .pollInSameThread()
        .untilAsserted(assertion);
  }

  private static String room(int index) {
    return "room-%02d".formatted(index);
  }
}
