package io.tideline.it.restore;

import static io.tideline.it.restore.Places.PATIENCE;
import static io.tideline.it.restore.Places.connect;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.AppendItem;
import io.tideline.client.ErasureReport;
import io.tideline.client.ErasureSpec;
import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.RestorePlan;
import io.tideline.client.RestoreProgress;
import io.tideline.client.RestoreSpec;
import io.tideline.client.ScanSpec;
import io.tideline.client.SequenceMode;
import io.tideline.client.StorageType;
import io.tideline.client.StoreInfo;
import io.tideline.client.SyncResult;
import io.tideline.client.SyncSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.Seed;
import io.tideline.it.restore.Content.Fact;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Restores beside live stores, and in their place. Each case has stores of its own. */
@Tag("slow")
final class RestoreTest {

  @TempDir private static Path shared;
  @TempDir private Path own;

  private static TestNode node;
  private static TidelineClient client;

  @BeforeAll
  static void start() throws Exception {
    Path hdd = Files.createDirectory(shared.resolve("hdd"));
    node =
        TestNode.start(
            TestNode.config(shared.resolve("data"))
                .with("engine.compression=none", "node.disks=hdd=" + hdd),
            InstantSource.system());
    client = connect(node);
  }

  @AfterAll
  static void stop() {
    client.close();
    node.close();
  }

  /** The folder goes with the case, and later erasures would wait for it. */
  @AfterEach
  void forgetTheTarget() {
    var _ = client.backups().forget(target());
  }

  @Test
  void aLiveStoreIsNeverOverwrittenAndGetsACopyBesideIt() {
    Chats chats = chats("live", "m");
    List<Fact> backedUp = Content.of(client, "live");
    RestoreSpec spec = backUp().withStore("live");
    chats.change(20);
    List<Fact> now = Content.of(client, "live");

    assertRefused(spec, ErrorCode.STORE_ALREADY_EXISTS, "--replace");
    assertRefused(RestoreSpec.from(target()), ErrorCode.STORE_ALREADY_EXISTS, "--replace");
    assertThat(client.restores().plan(spec.withNewName("beside")).stores()).hasSize(1);
    assertThat(names()).doesNotContain("beside");
    List<RestoreProgress.Stage> stages = new ArrayList<>();
    var _ = client.restores().restore(spec.withNewName("beside"), step -> stages.add(step.stage()));

    assertThat(stages)
        .isSorted()
        .startsWith(RestoreProgress.Stage.PLANNED)
        .endsWith(RestoreProgress.Stage.DONE);
    assertThat(Content.of(client, "beside")).isEqualTo(backedUp).isNotEqualTo(now);
    assertThat(Content.of(client, "live")).isEqualTo(now);
  }

  @Test
  void aRestoredStoreSplitsMergesAndIsBackedUpLikeAnyOther() throws Exception {
    chats("again", "m");
    merge(client, "again"); // Its files now name a merge, and a new cluster counts those anew.
    List<Fact> content = Content.of(client, "again");
    RestoreSpec spec = backUp().withStore("again");
    withOtherNode(
        InstantSource.system(),
        other -> {
          var _ = other.restores().restore(spec);
          long whole = other.stores().describe("again").partitions().getFirst().partitionId();
          var _ = other.admin().splitPartition(whole, Identifier.of("m"));
          merge(other, "again");
          String second = own.resolve("second").toString();
          var _ = other.backups().create(second);
          var _ =
              other
                  .restores()
                  .restore(RestoreSpec.from(second).withStore("again").withNewName("b"));
          assertThat(Content.of(other, "b")).isEqualTo(content);
        });
  }

  @ParameterizedTest
  @EnumSource(names = {"DENSE", "MONOTONIC"})
  void aDeviceThatIsAheadOfTheBackupGetsEveryNewMessage(SequenceMode mode) {
    TimelineKey room = TimelineKey.of("rooms" + mode.ordinal(), "family");
    TimelineKey inbox = TimelineKey.of("inboxes" + mode.ordinal(), "ana");
    TimelineKey unborn = TimelineKey.of(room.store(), "born later");
    var _ = client.stores().create(Chats.store(room.store()).build());
    var _ = client.stores().create(Chats.store(inbox.store()).sequenceMode(mode).build());
    send(room, inbox, "kept", 100);
    var _ = client.cursors().commit(room, "ana", 100);
    RestoreSpec backup = backUp();
    send(room, inbox, "lost", 20);
    var _ = client.append(unborn, Message.of("text", "lost"));
    assertThat(sync(room, 0).entries()).hasSize(120);
    long epoch = client.head(room).epoch();
    long inboxLast = client.head(inbox).lastSequenceId();

    for (String store : List.of(room.store(), inbox.store())) {
      var _ = client.stores().drop(store);
      client.stores().purge(store);
      var _ = client.restores().restore(backup.withStore(store));
    }
    assertThat(client.head(room).lastSequenceId()).isEqualTo(100);
    List<String> sent = send(room, inbox, "new", 20);

    assertThat(client.scan(ScanSpec.builder(room).from(121).build()))
        .extracting(entry -> entry.message().getString("text").orElseThrow())
        .isEqualTo(sent);
    assertThat(client.scan(ScanSpec.builder(inbox).from(inboxLast + 1).build())).hasSize(20);
    assertThat(
            client
                .cursors()
                .unread(room.store(), "ana", List.of(room.identifier()))
                .getFirst()
                .orThrow()
                .count())
        .isEqualTo(20);
    assertThat(client.head(room).epoch()).isGreaterThan(epoch);
    assertThat(client.append(unborn, Message.of("text", "new")).sequenceId()).isGreaterThan(1);
    for (SyncResult news : List.of(sync(room, 120), sync(inbox, inboxLast))) {
      assertThat(news.coverage().rewound()).as("%s", news.timeline()).isTrue();
      assertThat(news.entries())
          .extracting(entry -> entry.message().getString("text").orElseThrow())
          .endsWith(sent.toArray(String[]::new))
          .doesNotHaveDuplicates();
    }
  }

  @Test
  void timelinesComeBackAloneWithNoByteOfTheirNeighbours() throws Exception {
    chats("few", "m");
    var _ =
        client.append(TimelineKey.of("few", "a-neighbour"), Message.of("text", "not-asked-for"));
    List<Fact> content = Content.of(client, "few");
    RestoreSpec spec = backUp().withStore("few");
    assertThat(Places.filesWith(Path.of(target()), "not-asked-for")).isNotEmpty();

    withOtherNode(
        InstantSource.system(),
        other -> {
          assertThatThrownBy(() -> other.restores().restore(spec.withTimeline(Identifier.of("x"))))
              .hasMessageContaining("had no timeline");
          assertThatThrownBy(() -> other.restores().restore(spec.withTimeline(Identifier.of(7))))
              .isInstanceOfSatisfying(
                  TidelineException.class,
                  e -> assertThat(e.code()).isEqualTo(ErrorCode.IDENTIFIER_TYPE));
          var _ =
              other
                  .restores()
                  .restore(spec.withTimeline(Identifier.of("t")).withTimeline(Identifier.of("a")));
          assertThat(Content.of(other, "few_restored")).isEqualTo(Content.only(content, "a", "t"));
        });
    assertThat(Places.filesWith(own.resolve("other"), "not-asked-for")).isEmpty();
  }

  @Test
  void aTimelineNeedsOnlyItsOwnBlocksOfATable() throws Exception {
    chats("wide");
    List<Fact> content = Content.of(client, "wide");
    Message filler = Message.of("filler", "x".repeat(100_000));
    for (int i = 0; i < 20; i++) {
      var _ = client.append(TimelineKey.of("wide", "large"), filler);
    }
    RestoreSpec spec = backUp().withStore("wide");
    Path table = Places.filesWith(Path.of(target()), "x".repeat(1_000)).getFirst();
    byte[] bytes = Files.readAllBytes(table);
    bytes[bytes.length / 2] ^= 1;
    Files.write(table, bytes);

    assertRefused(
        spec.withNewName("wide2"), ErrorCode.BACKUP_FAILED, table.getFileName().toString());
    var _ = client.restores().restore(spec.withTimeline(Identifier.of("a")));
    assertThat(Content.of(client, "wide_restored")).isEqualTo(Content.only(content, "a"));
    var _ = client.stores().drop("wide"); // The other cases back up all stores.
  }

  @Test
  void anErasureReachesATargetThatWasUsedOnceAndNamesThatOfAnotherCluster() throws Exception {
    chats("once");
    List<Fact> neighbours = Content.of(client, "once");
    var _ = client.append(TimelineKey.of("once", "erased-user"), Message.of("text", "secret"));
    RestoreSpec old = backUp().withStore("once");
    ErasureSpec user = ErasureSpec.of("once").withTimeline("erased-user");

    assertThat(client.stores().erase(user).backupTargets()).contains(target());

    withOtherNode(
        InstantSource.system(),
        other -> {
          var _ = other.restores().restore(old);
          assertThat(Content.of(other, "once")).isEqualTo(neighbours);
          assertThatThrownBy(() -> other.stores().erase(user))
              .hasMessageContainingAll("it belongs to cluster", "backup forget " + target());
        });
  }

  /** Erases while a target is away, and has the cluster take it for gone. */
  private void eraseWithout(String target, TidelineClient through, String store)
      throws IOException {
    Path away = Files.move(Path.of(target), own.resolve("away"));
    assertThat(through.backups().forget(target)).isTrue();
    ErasureReport report =
        through.stores().eraseAndReport(ErasureSpec.of(store).withTimeline("erased-user"), _ -> {});
    assertThat(report.unlistedBackupsUntil()).isEmpty();
    assertThat(report.result().backupTargets()).doesNotContain(target);
    assertThat(Path.of(target)).doesNotExist();
    Files.move(away, Path.of(target));
  }

  @Test
  void anErasedTimelineStaysErasedWhetherTheClusterOrTheTargetKnowsOfIt() throws Exception {
    chats("people");
    List<Fact> neighbours = Content.of(client, "people");
    var _ =
        client.append(TimelineKey.of("people", "erased-user"), Message.of("text", "secret-words"));
    RestoreSpec old =
        RestoreSpec.from(target())
            .withStore("people")
            .withTime(client.backups().create(target()).time());
    eraseWithout(target(), client, "people");

    var _ = client.restores().restore(old.withNewName("people_before"));
    assertThat(Content.of(client, "people_before")).isEqualTo(neighbours);
    assertRefused(
        old.withTimeline(Identifier.of("erased-user")), ErrorCode.TIMELINE_NOT_FOUND, "erased");

    var _ = backUp();
    withOtherNode(
        InstantSource.system(),
        other -> {
          var _ = other.restores().restore(old);
          assertThat(Content.of(other, "people")).isEqualTo(neighbours);
        });
    for (String text : List.of("erased-user", "secret-words")) {
      assertThat(Places.filesWith(Path.of(target()), text)).isNotEmpty();
      assertThat(Places.filesWith(own.resolve("other"), text)).isEmpty();
    }
  }

  @Test
  @Tag("long")
  void anErasureOutlastsFullRestoresOfOlderBackupsHereAndElsewhere() throws Exception {
    String offsite = own.resolve("offsite").toString();
    List<Fact> neighbours;
    RestoreSpec old;
    try (TestNode first =
            TestNode.start(
                TestNode.config(own.resolve("first"))
                    .with(
                        "engine.compression=none",
                        "backup.target=" + target(),
                        "backup.interval_ms=0",
                        "backup.archive=false"),
                InstantSource.system());
        TidelineClient here = connect(first)) {
      var _ = here.stores().create(Chats.store("mail", "erased-user").build());
      new Chats(here, "mail", List.of("a", "t"), Seed.random("RestoreTest")).change(30);
      neighbours = Content.of(here, "mail");
      var _ =
          here.append(TimelineKey.of("mail", "erased-user"), Message.of("text", "secret-words"));
      var _ = here.backups().create(offsite);
      old = RestoreSpec.from(target()).withTime(here.backups().create(target()).time());
      eraseWithout(offsite, here, "mail");
      var _ = here.stores().drop("mail");
      here.stores().purge("mail");

      var _ = here.restores().restore(old);
      awaitNoTrace(here, own.resolve("first"));
      assertThat(Content.of(here, "mail")).isEqualTo(neighbours);
    }
    withOtherNode(
        InstantSource.system(),
        other -> {
          assertThat(other.restores().restore(old).warnings()).isEmpty();
          awaitNoTrace(other, own.resolve("other"));
          assertThat(Content.of(other, "mail")).isEqualTo(neighbours);

          // That target has never heard of the erasure.
          var _ =
              other
                  .restores()
                  .restore(RestoreSpec.from(offsite).withStore("mail").withNewName("b"));
          awaitNoTrace(other, own.resolve("other"));
          assertThat(Content.of(other, "b")).isEqualTo(neighbours);
        });
  }

  /** A boundary that is the erased identifier goes in the background. */
  private static void awaitNoTrace(TidelineClient through, Path data) {
    await()
        .atMost(PATIENCE)
        .ignoreException(UncheckedIOException.class)
        .untilAsserted(
            () -> {
              for (StoreInfo store : through.stores().list()) {
                assertThat(through.stores().describe(store.name()).partitions()).hasSize(1);
              }
              assertThat(Places.filesWith(data, "erased-user")).isEmpty();
              assertThat(Places.filesWith(data, "secret-words")).isEmpty();
            });
  }

  @Test
  void theTtlThatWouldExpireHistoryOlderThanItsStoreIsToldBeforehand() throws Exception {
    var _ = client.stores().create(Chats.store("history").ttl(Duration.ofDays(30)).build());
    var _ =
        client.append(
            AppendItem.of(TimelineKey.of("history", "a"), Message.of("text", "tide"))
                .withAppendTime(Instant.now().minus(Duration.ofDays(29))));
    RestoreSpec spec = backUp().withStore("history").withNewName("shorter");

    assertThat(client.restores().plan(spec.withTtl(Duration.ofDays(20))).warnings())
        .singleElement()
        .asString()
        .contains("any entries from before");
  }

  @Test
  void theTtlThatWouldExpireEverythingIsToldBeforehandAndCanBeReplaced() throws Exception {
    var _ = client.stores().create(Chats.store("brief").ttl(Duration.ofHours(1)).build());
    var _ = client.append(TimelineKey.of("brief", "a"), Message.of("text", "tide"));
    RestoreSpec spec = backUp().withStore("brief");

    withOtherNode(
        InstantSource.offset(InstantSource.system(), Duration.ofHours(2)),
        later -> {
          assertThat(later.restores().plan(spec).warnings())
              .singleElement()
              .asString()
              .contains("ALL restored entries expire");
          assertThat(later.restores().restore(spec.withTtl(Duration.ofDays(1))).warnings())
              .isEmpty();
          var _ = later.restores().restore(spec.withNewName("expired"));
          for (String store : List.of("brief", "expired")) {
            var _ = later.append(TimelineKey.of(store, "a"), Message.of("text", "now"));
          }
          assertThat(later.scan(ScanSpec.of(TimelineKey.of("brief", "a")))).hasSize(2);
          assertThat(later.scan(ScanSpec.of(TimelineKey.of("expired", "a")))).hasSize(1);
        });
  }

  @Test
  void aStoreGoesToItsKindOfDiskOrToAnyIfThereIsNone() throws Exception {
    var _ = client.stores().create(Chats.store("cold").storageType(StorageType.HDD).build());
    new Chats(client, "cold", List.of("a"), Seed.random("RestoreTest")).change(20);
    List<Fact> content = Content.of(client, "cold");
    RestoreSpec spec = backUp().withStore("cold");

    assertThat(client.restores().restore(spec.withNewName("colder")).warnings()).isEmpty();
    assertThat(Content.of(client, "colder")).isEqualTo(content);
    String id = "" + client.stores().describe("colder").partitions().getFirst().partitionId();
    assertThat(Places.files(shared.resolve("hdd"))).anyMatch(file -> file.getParent().endsWith(id));
    withOtherNode(
        InstantSource.system(),
        other -> {
          RestorePlan done = other.restores().restore(spec);
          assertThat(done.warnings()).singleElement().asString().contains("any disk", "HDD");
          assertThat(Content.of(other, "cold")).isEqualTo(content);
        });
  }

  @Tag("long")
  @Test
  void aStoreKeepsItsOwnedConsumers() {
    var _ = client.stores().create(Chats.store("owned").ownedConsumers(true).build());

    var _ = client.restores().restore(backUp().withStore("owned").withNewName("owned2"));

    assertThat(client.stores().definition("owned2").hasOwnedConsumers()).isTrue();
  }

  @Tag("long")
  @Test
  void aStoreKeepsCoolingWhereItCan() throws Exception {
    Duration age = Duration.ofDays(30);
    var _ =
        client
            .stores()
            .create(Chats.store("tiered").coldAfter(age).ttl(age.multipliedBy(2)).build());
    RestoreSpec spec = backUp().withStore("tiered");

    assertThat(client.restores().restore(spec.withNewName("tiered2")).warnings())
        .noneMatch(warning -> warning.contains("--cold-after"));
    assertThat(client.stores().definition("tiered2").coldAfter()).contains(age);
    assertThat(client.restores().restore(spec.withNewName("tiered3").withTtl(age)).warnings())
        .anyMatch(warning -> warning.contains("expire before they cool"));
    assertThat(client.stores().definition("tiered3").coldAfter()).isEmpty();
    withOtherNode(
        InstantSource.system(),
        other -> {
          assertThat(other.restores().restore(spec).warnings())
              .filteredOn(warning -> !warning.contains("TTL"))
              .singleElement()
              .asString()
              .contains("without --cold-after", "HDD");
          assertThat(other.stores().definition("tiered").coldAfter()).isEmpty();
        });
  }

  @Test
  void whatTheBackupOrTheClusterLacksIsNamed() {
    Instant tooEarly = Places.mark().minusSeconds(3600);
    chats("asked");
    RestoreSpec all = backUp();
    RestoreSpec spec = all.withStore("asked").withNewName("never");

    assertRefused(all.withStore("unknown"), ErrorCode.STORE_NOT_FOUND, "no store \"unknown\"");
    assertRefused(spec.withTime(tooEarly), ErrorCode.BACKUP_FAILED, "It can restore");
    assertRefused(
        spec.withTime(Instant.now().plusSeconds(3600)), ErrorCode.BACKUP_FAILED, "It can restore");
    assertRefused(spec.withReplicas(3), ErrorCode.OUT_OF_RANGE, "only 1 node is up");
    assertRefused(spec.withReplicas(2), ErrorCode.OUT_OF_RANGE, "replicas");
    assertRefused(spec.withTtl(Duration.ofMillis(5)), ErrorCode.OUT_OF_RANGE, "ttl_ms");
    assertRefused(spec.withNewName("No Name"), ErrorCode.INVALID_NAME, "new_name");
    assertRefused(all.withNewName("never"), ErrorCode.REQUIRED, "store");
    assertRefused(RestoreSpec.from(""), ErrorCode.REQUIRED, "backup.target");
    assertRefused(RestoreSpec.from("backups"), ErrorCode.INVALID_NAME, "an absolute path");
  }

  private static Chats chats(String store, String... splitPoints) {
    var _ = client.stores().create(Chats.store(store, splitPoints).build());
    Chats chats = new Chats(client, store, List.of("a", "h", "t"), Seed.random("RestoreTest"));
    chats.change(80);
    return chats;
  }

  /** A merge is refused for a moment after a split, and may be repeated. */
  private static void merge(TidelineClient through, String store) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () -> {
              var both = through.stores().describe(store).partitions();
              if (both.size() > 1) {
                assertThatCode(
                        () ->
                            through
                                .admin()
                                .mergePartitions(
                                    both.get(0).partitionId(), both.get(1).partitionId()))
                    .doesNotThrowAnyException();
              }
              assertThat(through.stores().describe(store).partitions()).hasSize(1);
            });
  }

  private RestoreSpec backUp() {
    var _ = client.backups().create(target());
    return RestoreSpec.from(target());
  }

  private String target() {
    return own.resolve("backups").toString();
  }

  private void withOtherNode(InstantSource clock, Consumer<TidelineClient> use) throws Exception {
    try (TestNode other =
            TestNode.start(
                TestNode.config(own.resolve("other")).with("engine.compression=none"), clock);
        TidelineClient otherClient = connect(other)) {
      use.accept(otherClient);
    }
  }

  private static void assertRefused(RestoreSpec spec, ErrorCode code, String words) {
    List<String> before = names();
    assertThatThrownBy(() -> client.restores().restore(spec))
        .isInstanceOfSatisfying(TidelineException.class, e -> assertThat(e.code()).isEqualTo(code))
        .hasMessageContaining(words);
    assertThat(names()).isEqualTo(before);
  }

  private static List<String> names() {
    return client.stores().list().stream().map(StoreInfo::name).toList();
  }

  private static List<String> send(TimelineKey room, TimelineKey inbox, String text, int count) {
    List<String> texts = IntStream.range(0, count).mapToObj(i -> text + " " + i).toList();
    for (String one : texts) {
      Message message = Message.of("text", one);
      long id = client.append(room, message).sequenceId();
      var _ = client.append(AppendItem.of(inbox, message.toBuilder().put("seq", id).build()));
    }
    return texts;
  }

  private static SyncResult sync(TimelineKey timeline, long after) {
    SyncSpec spec =
        SyncSpec.builder(timeline.store())
            .after(timeline.identifier(), after)
            .limitPerTimeline(1_000)
            .limit(1_000)
            .build();
    return client.sync(spec).getFirst().orThrow();
  }
}
