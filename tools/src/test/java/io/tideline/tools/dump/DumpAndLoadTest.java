package io.tideline.tools.dump;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.tideline.client.AppendItem;
import io.tideline.client.AppendResult;
import io.tideline.client.CoverageStatus;
import io.tideline.client.Entry;
import io.tideline.client.Filter;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.MessengerRules;
import io.tideline.client.Meta;
import io.tideline.client.MetaListSpec;
import io.tideline.client.Page;
import io.tideline.client.RestoreSpec;
import io.tideline.client.ScanSpec;
import io.tideline.client.SequenceMode;
import io.tideline.client.StorageType;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreInfo;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineKey;
import io.tideline.client.TimelineListSpec;
import io.tideline.client.search.IndexSchema;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TidelineServer;
import io.tideline.tools.Main;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolContext;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code store dump} on one node and {@code store load} on another. */
@Tag("slow")
class DumpAndLoadTest {
  private static final long SEED = Long.getLong("seed", 51);
  private static final Message HELLO = Message.of("text", "hello");

  @TempDir static Path directory;

  private static Node source;
  private static Node target;

  private InputStream in = InputStream.nullInputStream();
  private final ByteArrayOutputStream rawOut = new ByteArrayOutputStream();
  private LongSupplier nanoClock = System::nanoTime;

  private record Node(TidelineServer server, TidelineClient client) {
    static Node start(String name, String... settings) throws Exception {
      TidelineServer server =
          TidelineServer.start(
              NodeConfig.defaults()
                  .with(settings)
                  .with(
                      "node.data_directory=" + directory.resolve(name),
                      "grpc.port=0",
                      "raft.port=0",
                      "http.port=0",
                      "memory.off_heap_bytes=134217728"),
              InstantSource.system());
      return new Node(
          server,
          TidelineClient.connect(server.info().address().grpcAddress())
              .withDeadline(Duration.ofMinutes(2)));
    }
  }

  @BeforeAll
  static void start() throws Exception {
    source = Node.start("source", "node.disks=hdd=" + directory.resolve("hdd"));
    target = Node.start("target");
    createPairs("pairs");
    for (int i = 0; i < 12; i++) {
      TimelineKey timeline = TimelineKey.of("pairs", "user" + i / 3, i % 3);
      source.client.append(timeline, HELLO);
      source.client.append(timeline, Message.of("text", "ends a line " + (char) 0x2028));
      source.client.meta().put(timeline, HELLO);
      source.client.cursors().commit(timeline, "phone", 1);
    }
  }

  @AfterAll
  static void stop() {
    for (Node node : List.of(source, target)) {
      node.client.close();
      node.server.stop();
    }
  }

  private static StoreInfo createPairs(String name) {
    return source
        .client
        .stores()
        .create(
            StoreSpec.builder(name)
                .identifierField("user", IdentifierType.STRING)
                .identifierField("thread", IdentifierType.INT64)
                .build())
        .store();
  }

  @Test
  void aDenseStoreAnswersTheSame() {
    everyReadAnswersTheSameAndNumberingGoesOn(SequenceMode.DENSE);
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "DENSE")
  void everyReadAnswersTheSameAndNumberingGoesOn(SequenceMode mode) {
    System.out.println("seed " + SEED);
    String store = JsonFields.word(mode);
    List<Identifier> timelines =
        GeneratedStore.create(
            source.client, store, mode, new Random(SEED + mode.name().hashCode()));
    String file = file(store + ".jsonl");

    run(source, ExitCode.OK, "dump", store, file);
    run(target, ExitCode.OK, "load", file);

    Answers.assertSame(
        Answers.of(target.client, store, timelines), Answers.of(source.client, store, timelines));
    if (mode != SequenceMode.MANUAL) {
      for (TimelineHead head : source.client.timelines(TimelineListSpec.of(store))) {
        AppendResult next = target.client.append(head.timeline(), HELLO);
        assertThat(next.previousSequenceId()).isEqualTo(head.lastSequenceId());
        assertThat(next.sequenceId() - head.lastSequenceId())
            .isBetween(1L, mode == SequenceMode.DENSE ? 1 : Long.MAX_VALUE);
      }
    }
    for (Meta meta : source.client.meta().list(MetaListSpec.of(store))) {
      assertThat(target.client.meta().put(meta.timeline(), HELLO)).isEqualTo(meta.revision() + 1);
    }
  }

  @Test
  void theSampleComesBackFromAStore() throws IOException {
    in = new ByteArrayInputStream(DumpFormatTest.sample());

    assertThat(run(target, ExitCode.OK, "load", "-", "--ttl", "0s"))
        .contains("2 timelines, 3 entries, 2 metas, 1 cursor");
    run(target, ExitCode.OK, "dump", "chat", "-");

    assertThat(content(rawOut.toByteArray())).isEqualTo(content(DumpFormatTest.sample()));
  }

  @Test
  void sourcesOfIndexFieldsOutliveAChangeOfTheIndexAndADump() {
    run(
        source,
        ExitCode.OK,
        "create",
        "tagged",
        "--id",
        "room",
        "--index",
        "_identifier.1:keyword");
    run(source, ExitCode.OK, "index", "add", "tagged", "_parsed.tags:keyword");
    source.client.append(TimelineKey.of("tagged", "hall"), Message.of("tags", "[\"red\"]"));

    run(source, ExitCode.OK, "dump", "tagged", file("tagged.jsonl"));
    run(target, ExitCode.OK, "load", file("tagged.jsonl"));

    assertThat(target.client.stores().describe("tagged").store().options().messageIndex())
        .hasValue(IndexSchema.builder().keyword("_identifier.1").keyword("_parsed.tags").build());
  }

  @Test
  void aPrefixGoesThroughAPipe() {
    run(source, ExitCode.OK, "dump", "pairs", "-", "--prefix", "user1");
    in = new ByteArrayInputStream(rawOut.toByteArray());

    String told = run(target, ExitCode.OK, "load", "-", "--as", "one_user", "-o", "json");

    assertThat(told).contains("\"timelines\":3,\"entries\":6,\"metas\":3,\"cursors\":3");
    assertThat(target.client.timelines(TimelineListSpec.of("one_user")))
        .extracting(head -> head.timeline().identifier())
        .containsExactly(
            Identifier.of("user1", 0), Identifier.of("user1", 1), Identifier.of("user1", 2));
  }

  @ParameterizedTest
  @ValueSource(strings = {"resumed.jsonl", "resumed.jsonl.gz"})
  void aDumpResumesWhereverItWasCut(String name) throws IOException {
    String file = file(name);
    Path partial = Path.of(file + ".partial");
    run(source, ExitCode.OK, "dump", "pairs", file, "--prefix", "user2");
    assertThat(run(source, ExitCode.CANNOT_CREATE, "dump", "pairs", file)).contains("--overwrite");
    byte[] whole = Files.readAllBytes(Path.of(file));
    List<String> expected = content(file);

    for (int eighths = 0; eighths <= 8; eighths++) {
      Files.delete(Path.of(file));
      Files.write(partial, Arrays.copyOf(whole, whole.length * eighths / 8));

      String told =
          run(source, ExitCode.OK, "dump", "pairs", file, "--prefix", "user2", "--resume");

      assertThat(told).contains("3 timelines, 6 entries", eighths == 8 ? "after 2 timelines" : "");
      assertThat(content(file)).isEqualTo(expected);
      assertThat(partial).doesNotExist();
    }
    Files.move(Path.of(file), partial);
    assertThat(run(source, ExitCode.CANNOT_CREATE, "dump", "pairs", file)).contains("--resume");
    assertThat(run(source, ExitCode.FAILED, "dump", "pairs", file, "--resume"))
        .contains("another store or prefix");
    assertThat(run(source, ExitCode.OK, "dump", "pairs", file, "--overwrite"))
        .contains("12 timelines");
  }

  @Tag("long")
  @Test
  void coolingIsLoadedAndCopiedUnlessItIsSwitchedOff() {
    String file = file("cooling.jsonl");
    String from = source.server.info().address().grpcAddress();
    run(source, ExitCode.OK, "create", "cooling", "--id", "a:string", "--cold-after", "30d");
    run(source, ExitCode.OK, "dump", "cooling", file);

    run(source, ExitCode.OK, "load", file, "--as", "cool_load");
    run(source, ExitCode.OK, "copy", "cooling", "--from", from, "--as", "cool_copy");
    assertThat(source.client.stores().definition("cool_load").coldAfter())
        .contains(Duration.ofDays(30));
    assertThat(source.client.stores().definition("cool_copy").coldAfter())
        .contains(Duration.ofDays(30));

    assertThat(run(target, ExitCode.FAILED, "load", file)).contains("SSD and HDD", "--cold-after");
    run(target, ExitCode.OK, "load", file, "--cold-after", "off");
    run(
        target,
        ExitCode.OK,
        "copy",
        "cooling",
        "--from",
        from,
        "--as",
        "warm",
        "--cold-after",
        "off");
    assertThat(target.client.stores().definition("cooling").coldAfter()).isEmpty();
    assertThat(target.client.stores().definition("warm").coldAfter()).isEmpty();
  }

  @Test
  void everyOptionIsCarriedOrNamedAsLeftOut() {
    Set<String> leftOut =
        Set.of("loading", "changes", "delivery", "delivery_id", "owned_consumers");
    IndexSchema index = IndexSchema.builder().keyword("tag").build();
    List<StoreSpec.Builder> samples =
        List.of(
            StoreSpec.builder("options_a")
                .sequenceMode(SequenceMode.MONOTONIC)
                .timeIds(true)
                .ttl(Duration.ofDays(9))
                .coldAfter(Duration.ofDays(3))
                .retentionMaxEntries(70)
                .retentionMaxBytes(80_000)
                .dedupWindow(Duration.ofHours(2))
                .auditAll(true)
                .annotations(Map.of("owner", new byte[] {1}))
                .rules(MessengerRules.none().ifMeta(Filter.exists("open")))
                .messageIndex(index)
                .metaIndex(index),
            StoreSpec.builder("options_b").storageType(StorageType.HDD));
    Set<String> sampled = new TreeSet<>(leftOut);
    String from = source.server.info().address().grpcAddress();
    for (StoreSpec.Builder sample : samples) {
      // An open node takes audit_all only for a store that is being loaded.
      StoreSpec spec = sample.identifierField("a", IdentifierType.STRING).loading("test").build();
      String name = spec.name();
      source.client.stores().create(spec);
      source.client.stores().alter(name, StoreAlteration.builder().loading("").build());
      run(source, ExitCode.OK, "dump", name, file(name));
      run(source, ExitCode.OK, "load", file(name), "--as", name + "_load");
      run(source, ExitCode.OK, "copy", name, "--from", from, "--as", name + "_copy");

      var options = wireOptions(name);
      options.getAllFields().keySet().forEach(field -> sampled.add(field.getName()));
      assertThat(wireOptions(name + "_load")).isEqualTo(options);
      assertThat(wireOptions(name + "_copy")).isEqualTo(options);
    }
    assertThat(io.tideline.proto.v1.StoreOptions.getDescriptor().getFields())
        .extracting(field -> field.getName())
        .as("give a sample each new option, or name it as left out and warn of it")
        .containsExactlyInAnyOrderElementsOf(sampled);
  }

  @Test
  void aDumpWarnsThatOwnedConsumersAreLeftOut() {
    StoreSpec.Builder store = StoreSpec.builder("owning").ownedConsumers(true);
    source.client.stores().create(store.identifierField("a", IdentifierType.STRING).build());

    assertThat(run(source, ExitCode.OK, "dump", "owning", file("owning")))
        .contains("'--consumers owned' of store owning is left out");
  }

  private static io.tideline.proto.v1.StoreOptions wireOptions(String store) {
    ManagedChannel channel =
        ManagedChannelBuilder.forTarget(source.server.info().address().grpcAddress())
            .usePlaintext()
            .build();
    try {
      return StoreServiceGrpc.newBlockingStub(channel)
          .describeStore(DescribeStoreRequest.newBuilder().setName(store).build())
          .getStore()
          .getOptions();
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void timeIdsAreLoadedAndCopied() {
    String file = file("timed.jsonl");
    String from = source.server.info().address().grpcAddress();
    StoreSpec.Builder timed =
        StoreSpec.builder("timed").identifierField("a", IdentifierType.STRING);
    source.client.stores().create(timed.sequenceMode(SequenceMode.MONOTONIC).timeIds(true).build());
    run(source, ExitCode.OK, "dump", "timed", file);

    run(target, ExitCode.OK, "load", file);
    run(target, ExitCode.OK, "copy", "timed", "--from", from, "--as", "timed_copy");

    assertThat(target.client.stores().definition("timed").hasTimeIds()).isTrue();
    assertThat(target.client.stores().definition("timed_copy").hasTimeIds()).isTrue();
  }

  @Test
  void anInterruptedLoadIsMarkedAndResumes() throws IOException {
    String file = file("interrupted.jsonl");
    String other = file("other.jsonl");
    run(source, ExitCode.OK, "dump", "pairs", file);
    run(source, ExitCode.OK, "dump", "pairs", other, "--prefix", "user0");

    interruptLoad(file, "half");

    assertThat(run(target, ExitCode.OK, "list")).contains("Store half is incomplete");
    assertThat(run(target, ExitCode.OK, "describe", "half", "-o", "json"))
        .contains("\"loading\":\"dump ");
    assertThat(run(target, ExitCode.FAILED, "dump", "half", "-")).contains("is incomplete");
    assertThat(run(target, ExitCode.OK, "dump", "half", file("half.jsonl"), "--allow-incomplete"))
        .contains("2 timelines");
    assertThat(run(target, ExitCode.FAILED, "load", other, "--as", "half"))
        .contains("another source");
    assertThat(run(target, ExitCode.FAILED, "load", file, "--as", "half", "--ttl", "1d"))
        .contains("another TTL");

    assertThat(run(target, ExitCode.OK, "load", file, "--as", "half"))
        .contains("Resuming after 2 timelines");

    run(target, ExitCode.OK, "dump", "half", "-");
    assertThat(content(rawOut.toByteArray())).isEqualTo(content(file));
    assertThat(run(target, ExitCode.FAILED, "load", file, "--as", "half"))
        .contains("exists already", "--as");
  }

  @Test
  void aRestoreTellsThatAStoreWasHalfLoadedAndItsLoadResumes() {
    String file = file("backed_up.jsonl");
    run(source, ExitCode.OK, "dump", "pairs", file);
    interruptLoad(file, "backed_up");
    target.client.backups().create(file("backups"));

    RestoreSpec restore =
        RestoreSpec.from(file("backups")).withStore("backed_up").withNewName("restored");
    assertThat(target.client.restores().restore(restore).warnings())
        .anyMatch(warning -> warning.contains("store restored is incomplete"));

    run(target, ExitCode.OK, "load", file, "--as", "restored");
    assertThat(run(target, ExitCode.OK, "dump", "restored", "-")).contains("24 entries");
  }

  @Test
  void aStoreTakesWritesOnlyWhenItIsLoaded() {
    String file = file("guarded.jsonl");
    run(source, ExitCode.OK, "dump", "pairs", file);
    interruptLoad(file, "guarded");
    TidelineClient client = target.client;
    TimelineKey timeline = TimelineKey.of("guarded", "user0", 0);
    List<Runnable> writes =
        List.of(
            () -> client.append(timeline, HELLO),
            () -> client.appendAll(List.of(AppendItem.of(timeline, HELLO))).getFirst().orThrow(),
            () -> client.recall(timeline, 1, true),
            () -> client.trim(timeline, 1),
            () -> client.meta().put(timeline, HELLO),
            () -> client.meta().delete(timeline),
            () -> client.cursors().commit(timeline, "phone", 2),
            () -> client.deleteTimeline(timeline));

    for (Runnable write : writes) {
      assertThatThrownBy(write::run).hasMessageContainingAll("CONDITION_FAILED", "is being loaded");
    }
    run(target, ExitCode.OK, "load", file, "--as", "guarded");
    writes.forEach(Runnable::run);

    assertThat(client.head(timeline).appendedCount()).isEqualTo(5);
  }

  /** Each timeline ends with a checkpoint, and the program dies after the second. */
  private void interruptLoad(String file, String store) {
    AtomicLong minutes = new AtomicLong();
    nanoClock =
        () -> {
          if (target.client.stores().list().stream()
              .anyMatch(s -> s.name().equals(store) && s.options().loading().endsWith("done: 2"))) {
            throw new IllegalStateException("interrupted");
          }
          return Duration.ofMinutes(minutes.incrementAndGet()).toNanos();
        };
    run(target, ExitCode.SOFTWARE, "load", file, "--as", store);
    nanoClock = System::nanoTime;
  }

  @Test
  void aCutOrAlteredFileMakesNoStore() throws IOException {
    Path file = Path.of(file("bad.jsonl"));
    run(source, ExitCode.OK, "dump", "pairs", file.toString());
    String whole = Files.readString(file);

    Files.writeString(file, whole.substring(0, whole.lastIndexOf('{')));
    assertThat(run(target, ExitCode.DATA, "load", file.toString(), "--as", "bad"))
        .contains("bad.jsonl is cut", "after line 61");
    Files.writeString(file, whole.replace("hello", "hallo"));
    assertThat(run(target, ExitCode.DATA, "load", file.toString(), "--as", "bad"))
        .contains("was altered");

    assertThat(target.client.stores().list()).extracting(StoreInfo::name).doesNotContain("bad");
  }

  @Test
  void optionsThatDoNotFitAndExpiredEntriesAreTold() throws IOException {
    String file = Files.write(Path.of(file("old.jsonl")), DumpFormatTest.sample()).toString();

    assertThat(run(target, ExitCode.FAILED, "load", file, "--as", "old", "--replicas", "3"))
        .contains("another value with --replicas");
    assertThat(run(target, ExitCode.OK, "load", file, "--as", "old", "--ttl", "1d"))
        .contains("has expired 3 of these entries");

    TimelineHead head = target.client.timelines(TimelineListSpec.of("old")).iterator().next();
    assertThat(head.firstRetainedSequenceId()).isEqualTo(head.lastSequenceId() + 1);
  }

  @ParameterizedTest
  @EnumSource(names = {"DENSE", "MONOTONIC"})
  void readersAreToldOfExpiredEntriesInAStoreWithoutTtl(SequenceMode mode) {
    String store = "brief_" + JsonFields.word(mode);
    source
        .client
        .stores()
        .create(
            StoreSpec.builder(store)
                .identifierField("user", IdentifierType.STRING)
                .sequenceMode(mode)
                .ttl(Duration.ofDays(1))
                .build());
    TimelineKey expired = TimelineKey.of(store, "expired");
    TimelineKey whole = TimelineKey.of(store, "whole");
    source
        .client
        .appendAll(
            List.of(
                AppendItem.of(expired, HELLO).withAppendTime(Instant.ofEpochSecond(1_000_000)),
                AppendItem.of(expired, HELLO),
                AppendItem.of(whole, HELLO)))
        .forEach(outcome -> outcome.orThrow());
    run(source, ExitCode.OK, "dump", store, file(store));

    run(target, ExitCode.OK, "load", file(store), "--ttl", "0s");

    for (TimelineKey timeline : List.of(expired, whole)) {
      ScanSpec scan = ScanSpec.builder(timeline).from(1).build();
      Page page = target.client.scanPage(scan);
      assertThat(page.entries()).isEqualTo(source.client.scanPage(scan).entries()).hasSize(1);
      assertThat(page.coverage().status())
          .isEqualTo(timeline.equals(whole) ? CoverageStatus.COMPLETE : CoverageStatus.TRIMMED);
    }
  }

  /** Entries expire after a dump has read their head, and a person can edit the file. */
  @ParameterizedTest
  @ValueSource(longs = {1, 4})
  void aLoadTrimsUpToTheDumpsFirstEntryWhateverItsHeadSays(long firstRetained) throws IOException {
    String name = "first_" + firstRetained;
    StoreSpec spec =
        StoreSpec.builder(name)
            .identifierField("user", IdentifierType.STRING)
            .sequenceMode(SequenceMode.DENSE)
            .ttl(Duration.ofDays(1))
            .build();
    StoreInfo store = source.client.stores().create(spec).store();
    TimelineKey timeline = TimelineKey.of(name, "ana");
    for (int i = 0; i < 4; i++) {
      source.client.append(timeline, HELLO);
    }
    List<Entry> kept = source.client.scanPage(ScanSpec.builder(timeline).from(3).build()).entries();
    TimelineHead head =
        new TimelineHead(
            timeline,
            4,
            firstRetained,
            OptionalLong.empty(),
            4,
            0,
            kept.getLast().appendTime(),
            true,
            Optional.empty(),
            List.of());
    ByteArrayOutputStream dump = new ByteArrayOutputStream();
    DumpWriter writer =
        new DumpWriter(dump, new DumpHeader(CopiedStore.of(store), List.of(), Instant.EPOCH));
    writer.accept(new StoreItem.Head(head));
    writer.accept(new StoreItem.Entries(timeline.identifier(), kept));
    writer.finish();
    in = new ByteArrayInputStream(dump.toByteArray());

    run(target, ExitCode.OK, "load", "-", "--ttl", "0s");

    Page page = target.client.scanPage(ScanSpec.builder(timeline).from(2).build());
    assertThat(page.entries()).isEqualTo(kept);
    assertThat(page.coverage().status()).isEqualTo(CoverageStatus.TRIMMED);
  }

  @Test
  void contentThatTheNodeRefusesIsNamedByItsTimeline() throws IOException {
    TimelineKey timeline = TimelineKey.of("pairs", "ana", 7);
    StoreInfo store = source.client.stores().describe("pairs").store();
    ByteArrayOutputStream dump = new ByteArrayOutputStream();
    DumpWriter writer =
        new DumpWriter(dump, new DumpHeader(CopiedStore.of(store), List.of(), Instant.EPOCH));
    writer.accept(new StoreItem.Metadata(new Meta(timeline, Message.empty(), 1, Instant.EPOCH)));
    writer.finish();
    in = new ByteArrayInputStream(dump.toByteArray());

    assertThat(run(target, ExitCode.DATA, "load", "-", "--as", "refused"))
        .contains("meta.fields", timeline.identifier().toString(), "correct the file");
  }

  @Test
  void timelinesThatChangeAfterTheyWereListedFitTheirHeads() {
    StoreInfo store = createPairs("busy");
    TidelineClient client = source.client;
    TimelineKey deleted = TimelineKey.of("busy", "deleted", 0);
    TimelineKey grown = TimelineKey.of("busy", "grown", 0);
    List<TimelineHead> listed = new ArrayList<>();
    for (TimelineKey timeline : List.of(deleted, grown)) {
      client.append(timeline, HELLO);
      client.cursors().commit(timeline, "phone", 1);
      listed.add(client.head(timeline));
    }
    client.deleteTimeline(deleted);
    client.append(deleted, HELLO);
    client.append(grown, HELLO);
    client.cursors().commit(grown, "phone", 2);

    List<String> told = new ArrayList<>();
    try (ClusterSource items =
        new ClusterSource(client, store, List.of(), null, listed.iterator())) {
      for (StoreItem item = items.next(); item != null; item = items.next()) {
        told.add(
            switch (item) {
              case StoreItem.Reactions _ -> "reactions";
              case StoreItem.Head(TimelineHead head) ->
                  "last " + head.lastSequenceId() + ", epoch " + head.epoch();
              case StoreItem.Entries page ->
                  page.entries().stream().map(Entry::sequenceId).toList().toString();
              case StoreItem.Metadata _ -> "meta";
              case StoreItem.Ttl _ -> "ttl";
              case StoreItem.Cursors page -> "cursor " + page.cursors().getFirst().sequenceId();
            });
      }
    }

    assertThat(told)
        .containsExactly("last 2, epoch 1", "[2]", "last 1, epoch 0", "[1]", "cursor 1");
  }

  private static String file(String name) {
    return directory.resolve(name).toString();
  }

  private static List<String> content(String file) throws IOException {
    try (InputStream bytes = Files.newInputStream(Path.of(file));
        InputStream plain = file.endsWith(".gz") ? new GZIPInputStream(bytes) : bytes) {
      return content(plain.readAllBytes());
    }
  }

  /** The lines of the timelines, from a dump whose checksum is right. */
  private static List<String> content(byte[] dump) throws IOException {
    int count = 0;
    try (DumpReader reader = DumpReader.open(new ByteArrayInputStream(dump))) {
      while (reader.next() != null) {
        count++;
      }
    }
    return new String(dump, UTF_8).lines().skip(1).limit(count).toList();
  }

  /** Runs a command of the group {@code store}; returns what it has told. */
  private String run(Node node, int exitCode, String... arguments) {
    StringWriter told = new StringWriter();
    PrintWriter writer = new PrintWriter(told, true);
    ToolContext context =
        new ToolContext(
            in, rawOut, writer, writer, false, 100, Map.of(), InstantSource.system(), nanoClock);
    String endpoint = node.server.info().address().grpcAddress();
    String[] all =
        Stream.of(
                List.of("store"),
                List.of(arguments),
                List.of("--endpoint", endpoint, "--timeout", "2m"))
            .flatMap(List::stream)
            .toArray(String[]::new);
    int actual = Main.execute(context, all);
    assertThat(actual).as("%s: %s", List.of(arguments), told).isEqualTo(exitCode);
    return told.toString();
  }
}
