package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.ChangeType;
import io.tideline.client.Coverage;
import io.tideline.client.CoverageStatus;
import io.tideline.client.Cursor;
import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.EntryUpdate;
import io.tideline.client.ErasureSpec;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.LoadResult;
import io.tideline.client.Message;
import io.tideline.client.RestoreSpec;
import io.tideline.client.ScanSpec;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineKey;
import io.tideline.client.TimelinePiece;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.it.harness.Seed;
import io.tideline.server.node.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Loads into stores of one copy on three nodes, so that calls are forwarded too. */
@Tag("slow")
class LoadTest {

  private static final List<String> NAMES = List.of("a", "b", "c", "n", "o", "p");
  private static final List<String> READERS = List.of("ana", "bob");
  private static final Instant LONG_AGO = Instant.parse("2019-10-01T00:00:00Z");
  private static final Message TEXT = Message.of("text", "tide");

  @TempDir static Path directory;

  private static TestCluster cluster;
  private static TidelineClient client;

  @BeforeAll
  static void start() throws Exception {
    cluster = TestCluster.start(directory.resolve("nodes"), 3);
    client = TidelineClient.connect(cluster.grpcAddress(0)).withDeadline(Duration.ofSeconds(60));
  }

  @AfterAll
  static void stop() throws Exception {
    client.close();
    cluster.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"DENSE", "MONOTONIC", "MANUAL"})
  @Tag("long")
  void aCopyAnswersAsItsSourceCatchesUpAndGoesOn(SequenceMode mode) {
    SplittableRandom random = Seed.random("LoadTest");
    String source = create(spec("source", mode));
    String copy = create(spec("copy", mode).splitPoint(Identifier.of("m")));
    for (int round = 0; round < 3; round++) {
      change(source, mode, random);
      List<TimelinePiece> pieces = NAMES.stream().map(name -> piece(source, copy, name)).toList();
      LoadResult first = client.history().load(copy, pieces);
      assertThat(first.writtenCount()).isPositive();
      assertThat(first.leftOutEntryCount() + first.leftOutCursorCount()).isZero();
      assertThat(client.history().load(copy, pieces)).isEqualTo(new LoadResult(0, 0, 0));
      assertSameAnswers(source, copy, mode);
      var _ = client.admin().flushPartitions();
    }
    if (mode != SequenceMode.MANUAL) {
      for (String name : NAMES) {
        long last = client.head(TimelineKey.of(source, name)).lastSequenceId();
        long next = client.append(TimelineKey.of(copy, name), TEXT).sequenceId();
        assertThat(next)
            .isBetween(last + 1, mode == SequenceMode.DENSE ? last + 1 : Long.MAX_VALUE);
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"DENSE", "MONOTONIC"})
  void aCopyOfARestoredStoreKnowsItsSkippedIds(SequenceMode mode) {
    String original = create(spec("original", mode).retentionMaxEntries(5));
    for (int i = 0; i < 3; i++) {
      var _ = client.append(TimelineKey.of(original, "a"), TEXT);
    }
    String target = directory.resolve("backup-" + mode).toString();
    String source = original + "-restored";
    var _ = client.backups().create(target);
    var _ =
        client.restores().restore(RestoreSpec.from(target).withStore(original).withNewName(source));
    long last = client.append(TimelineKey.of(source, "a"), TEXT).sequenceId();
    String copy =
        create(spec("original-copy", mode).retentionMaxEntries(5).splitPoint(Identifier.of("m")));
    TimelineKey copied = TimelineKey.of(copy, "a");

    var _ = client.history().load(copy, List.of(piece(source, copy, "a")));

    assertThat(client.head(copied).skippedIds()).hasSize(1);
    assertThat(answers(copy, "a", mode)).isEqualTo(answers(source, "a", mode));
    long next = client.append(copied, TEXT).sequenceId();
    assertThat(next).isGreaterThan(last);
    assertThat(entries(copied)).as("the cap counts no skipped ids").hasSize(5);
    var _ = client.stores().erase(ErasureSpec.of(copy).withTimeline("a"));
    assertThat(client.append(copied, TEXT).sequenceId()).isGreaterThan(next);
  }

  @ParameterizedTest
  @EnumSource(names = {"DENSE", "MONOTONIC", "MANUAL"})
  void theTtlCountsFromAnEntrysOwnTimeAndReadersAreTold(SequenceMode mode) {
    String store = create(spec("brief", mode).ttl(Duration.ofDays(30)));
    Entry recent = entry(20, Instant.ofEpochMilli(System.currentTimeMillis()), TEXT);
    TimelineHead head =
        new TimelineHead(
            TimelineKey.of("source", "b"),
            20,
            20,
            OptionalLong.empty(),
            2,
            0,
            recent.appendTime(),
            true);
    TimelinePiece expiresHere =
        TimelinePiece.of(Identifier.of("a"))
            .withEntries(List.of(entry(10, LONG_AGO, TEXT), recent));
    TimelinePiece expiredThere =
        TimelinePiece.of(Identifier.of("b")).withEntries(List.of(recent)).withHead(head);

    var _ = client.history().load(store, List.of(expiresHere, expiredThere));

    for (String name : List.of("a", "b")) {
      var page = client.scanPage(ScanSpec.builder(TimelineKey.of(store, name)).from(1).build());
      assertThat(page.entries()).containsExactly(recent);
      assertThat(page.coverage().status()).isEqualTo(CoverageStatus.TRIMMED);
    }
  }

  @Test
  void piecesOfAnySizeAreCutIntoCalls() {
    String store = create(spec("large", SequenceMode.DENSE));
    Message large = Message.of("blob", "x".repeat(1_000_000));
    List<Entry> many =
        LongStream.rangeClosed(1, 10_050)
            .mapToObj(id -> entry(id, LONG_AGO.plusSeconds(id), id > 10_045 ? large : TEXT))
            .toList();
    List<TimelinePiece> pieces = new ArrayList<>();
    pieces.add(TimelinePiece.of(Identifier.of("a")).withEntries(many));
    for (int i = 0; i < 1_100; i++) {
      String name = i < 200 ? "n".repeat(4_000) + i : "n" + i;
      pieces.add(TimelinePiece.of(Identifier.of(name)).withEntries(many.subList(0, 1)));
    }

    assertThat(client.history().load(store, pieces)).isEqualTo(new LoadResult(11_150, 0, 0));
    assertThat(entries(TimelineKey.of(store, "a"))).isEqualTo(many);
  }

  @Test
  void idsAreNotReusedAndTimesDoNotFall() {
    String store = create(spec("strict", SequenceMode.DENSE));
    TimelineKey timeline = TimelineKey.of(store, "a");
    TimelinePiece piece = TimelinePiece.of(timeline.identifier());
    Entry second = entry(2, LONG_AGO, TEXT);
    var _ = client.history().load(store, List.of(piece.withEntries(List.of(second))));

    LoadResult result =
        client
            .history()
            .load(
                store,
                List.of(
                    piece
                        .withEntries(
                            List.of(
                                entry(1, LONG_AGO, TEXT),
                                entry(2, LONG_AGO, Message.of("text", "other")),
                                entry(3, LONG_AGO.minusSeconds(1), TEXT)))
                        .withCursors(List.of(new Cursor(timeline, "ana", 4, LONG_AGO)))));

    assertThat(result).isEqualTo(new LoadResult(1, 1, 1));
    assertThat(entries(timeline)).containsExactly(second, entry(3, LONG_AGO, TEXT));
    assertThat(client.cursors().list(timeline)).isEmpty();
  }

  private static Entry entry(long id, Instant time, Message message) {
    return new Entry(id, time, EntryKind.MESSAGE, message, 0, false, 0, ChangeType.NONE);
  }

  private static StoreSpec.Builder spec(String name, SequenceMode mode) {
    return StoreSpec.builder(name + "-" + mode.name().toLowerCase(Locale.ROOT))
        .identifierField("name", IdentifierType.STRING)
        .sequenceMode(mode)
        .replicas(1)
        .messageIndex(IndexSchema.builder().text("text").build());
  }

  private static String create(StoreSpec.Builder builder) {
    StoreSpec spec = builder.build();
    var _ = client.stores().create(spec);
    return spec.name();
  }

  private static void change(String store, SequenceMode mode, SplittableRandom random) {
    for (int i = 0; i < 70; i++) {
      TimelineKey timeline = TimelineKey.of(store, NAMES.get(random.nextInt(NAMES.size())));
      List<Entry> messages =
          entries(timeline).stream()
              .filter(e -> e.kind() == EntryKind.MESSAGE && !e.recalled())
              .toList();
      if (messages.isEmpty() || random.nextBoolean()) {
        add(timeline, mode, random);
        continue;
      }
      long id = messages.get(random.nextInt(messages.size())).sequenceId();
      boolean announces = mode != SequenceMode.MANUAL && random.nextBoolean();
      EntryUpdate.Builder update = EntryUpdate.builder().set("text", "edited");
      var _ =
          switch (random.nextInt(10)) {
            case 0, 1 ->
                client.update(timeline, id, (announces ? update.announced() : update).build());
            case 2 -> client.recall(timeline, id, announces);
            case 3 -> client.delete(timeline, id, announces);
            case 4 -> client.trim(timeline, id);
            case 5 -> client.deleteTimeline(timeline);
            case 6 -> client.meta().put(timeline, Message.of("title", "t" + i));
            case 7 -> client.meta().delete(timeline);
            default -> client.cursors().commit(timeline, READERS.get(random.nextInt(2)), id);
          };
    }
  }

  private static void add(TimelineKey timeline, SequenceMode mode, SplittableRandom random) {
    if (mode == SequenceMode.MANUAL) {
      long trimmed = client.head(timeline).trimmedThroughSequenceId().orElse(-6);
      var _ = client.putOrReplace(timeline, trimmed + 1 + random.nextInt(9), TEXT);
    } else {
      var _ = client.append(timeline, TEXT);
    }
  }

  /** All that the source has, and the removal of what only the copy has. */
  private static TimelinePiece piece(String source, String copy, String name) {
    TimelineKey from = TimelineKey.of(source, name);
    List<Entry> entries = entries(from);
    List<Long> gone = new ArrayList<>(ids(entries(TimelineKey.of(copy, name))));
    gone.removeAll(ids(entries));
    TimelinePiece piece =
        TimelinePiece.of(from.identifier())
            .withEntries(entries)
            .withDeletedIds(gone)
            .withHead(client.head(from))
            .withCursors(list(client.cursors().list(from)));
    return client.meta().get(from).map(piece::withMeta).orElseGet(piece::withMetaDeleted);
  }

  private static void assertSameAnswers(String source, String copy, SequenceMode mode) {
    for (String name : NAMES) {
      assertThat(answers(copy, name, mode)).isEqualTo(answers(source, name, mode));
    }
    for (String word : List.of("tide", "edited")) {
      assertThat(found(copy, word)).containsExactlyInAnyOrderElementsOf(found(source, word));
    }
  }

  private static List<Entry> found(String store, String word) {
    var _ = client.stores().awaitIndexes(store, Duration.ofSeconds(60));
    SearchSpec search = SearchSpec.builder(store, Query.match("text", word)).limit(1_000).build();
    return client.search().messages(search).hits().stream().map(hit -> hit.entry()).toList();
  }

  /** What reads say of a timeline, as text without the store's name. */
  private static List<String> answers(String store, String name, SequenceMode mode) {
    TimelineKey timeline = TimelineKey.of(store, name);
    TimelineHead head = client.head(timeline);
    List<Entry> entries = entries(timeline);
    List<Object> answers = new ArrayList<>(entries);
    answers.add(head);
    answers.add(client.meta().get(timeline));
    answers.add(list(client.cursors().list(timeline)));
    for (String reader : READERS) {
      answers.add(
          client
              .cursors()
              .unread(store, reader, List.of(timeline.identifier()))
              .getFirst()
              .orThrow());
    }
    for (long from : List.of(1L, 10L, head.firstRetainedSequenceId(), head.lastSequenceId() + 1)) {
      answers.add(
          coverage(
              ScanSpec.builder(timeline)
                  .from(mode == SequenceMode.MANUAL ? from : Math.max(1, from))));
    }
    if (mode != SequenceMode.MANUAL) {
      Instant trimmed = head.trimmedUntil().orElse(LONG_AGO);
      answers.add(coverage(ScanSpec.builder(timeline).fromTime(trimmed)));
      answers.add(coverage(ScanSpec.builder(timeline).fromTime(trimmed.plusMillis(1))));
    }
    return answers.stream().map(answer -> answer.toString().replace(store, "")).toList();
  }

  private static Coverage coverage(ScanSpec.Builder scan) {
    return client.scanPage(scan.build()).coverage();
  }

  private static List<Entry> entries(TimelineKey timeline) {
    return list(client.scan(ScanSpec.builder(timeline).pageSize(1_000).build()));
  }

  private static List<Long> ids(List<Entry> entries) {
    return entries.stream().map(Entry::sequenceId).toList();
  }

  private static <T> List<T> list(Iterable<T> items) {
    List<T> all = new ArrayList<>();
    items.forEach(all::add);
    return all;
  }
}
