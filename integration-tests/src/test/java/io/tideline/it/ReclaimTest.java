package io.tideline.it;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.AppendItem;
import io.tideline.client.EntryUpdate;
import io.tideline.client.ErasureSpec;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.NodeCompaction;
import io.tideline.client.PartitionInfo;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.it.harness.InProcessCli;
import io.tideline.lsm.fs.ColdLinks;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.tools.cli.ExitCode;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Removed data leaves every file of real nodes. Compression is off, so that a search through the
 * files finds text. Whatever has to go contains {@link #SECRET}.
 */
@Tag("slow")
class ReclaimTest {

  /** An index shares the beginnings of its terms, so no other word begins with this letter. */
  private static final String SECRET = "zqxjv";

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final String PLAIN = "engine.compression=none";
  private static final IndexSchema TEXT = IndexSchema.builder().text("text").build();
  private static final TimelineKey EDITED = TimelineKey.of("chat", "edited");
  private static final TimelineKey DELETED = TimelineKey.of("chat", "deleted");
  private static final TimelineKey NEIGHBOUR = TimelineKey.of("chat", "neighbour");

  @TempDir Path directory;

  @Test
  void compactClearsAllNodesAfterASplitAndNamesOneThatIsAway() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3, null, PLAIN);
        TidelineClient client = connect(cluster.grpcAddress(0))) {
      long partition = createChat(client, 3);
      var _ = client.stores().create(spec("other", 3).build());
      var _ = client.append(TimelineKey.of("other", "a"), text("only in the log"));
      write(client);
      // Both parts link the same tables and index segments.
      var _ = client.admin().splitPartition(partition, Identifier.of("m"));
      remove(client);
      for (String node : List.of("n1", "n2", "n3")) {
        await()
            .atMost(PATIENCE)
            .untilAsserted(
                () ->
                    assertThat(filesWith(directory.resolve(node), SECRET))
                        .anyMatch(file -> file.endsWith(".sst"))
                        .anyMatch(file -> file.startsWith("log"))
                        .anyMatch(file -> file.contains("index")));
      }
      await().atMost(PATIENCE).until(() -> client.admin().operators().isEmpty());
      cluster.stop(2);

      assertThat(run(cluster.grpcAddress(0), "store compact chat", ExitCode.FAILED))
          .contains("Compacted store chat on 2 of 3 nodes")
          .containsPattern("Not reached: n3, with replicas of partitions \\[\\d+, \\d+]");

      assertThat(filesWith(directory.resolve("n1"), SECRET)).isEmpty();
      assertThat(filesWith(directory.resolve("n2"), SECRET)).isEmpty();
      assertThat(filesWith(directory.resolve("n3"), SECRET)).isNotEmpty();

      cluster.start(2);
      AtomicBoolean compacts = new AtomicBoolean(true);
      TimelineKey busy = TimelineKey.of("chat", "busy");
      CompletableFuture<Integer> writer =
          CompletableFuture.supplyAsync(() -> appendWhile(compacts, client, busy));
      await()
          .atMost(PATIENCE)
          .until(
              () ->
                  client.admin().compact("chat", _ -> {}).stream()
                      .allMatch(node -> node.state() == NodeCompaction.State.DONE));
      compacts.set(false);

      assertThat(filesWith(directory, SECRET)).isEmpty();
      int appended = writer.get();
      cluster.stop(0, 1, 2);
      cluster.start(0, 1, 2);
      assertNeighboursAreWhole(client);
      assertThat(texts(client, busy)).hasSize(appended);
      assertThat(texts(client, TimelineKey.of("other", "a"))).containsExactly("only in the log");
      assertThat(run(cluster.grpcAddress(1), "store compact nothing", ExitCode.FAILED))
          .contains("nothing");
    }
  }

  private static int appendWhile(AtomicBoolean goesOn, TidelineClient client, TimelineKey key) {
    int count = 0;
    do {
      var _ = client.append(key, text("busy"));
      count++;
    } while (goesOn.get());
    return count;
  }

  @Test
  void idleNodeClearsItsFilesByItselfAndLeavesOtherTablesAlone() throws Exception {
    AtomicLong aheadMillis = new AtomicLong();
    InstantSource clock = () -> Instant.now().plusMillis(aheadMillis.get());
    NodeConfig config = TestNode.config(directory).with(PLAIN, "store.drop_grace_ms=0");
    List<Path> untouched;
    try (TestNode node = TestNode.start(config, clock);
        TidelineClient client = connect(node)) {
      long kept = create(client, spec("kept", 1));
      var _ = node.append("kept", "a", "stays as it is");
      var _ = createChat(client, 1);
      var _ = create(client, spec("brief", 1).ttl(Duration.ofHours(1)).messageIndex(TEXT));
      var _ = client.append(TimelineKey.of("brief", "a"), text(SECRET + "expired"));
      var _ = create(client, spec("keyed", 1).dedupWindow(Duration.ofHours(1)));
      var _ =
          client.append(
              AppendItem.of(TimelineKey.of("keyed", "a"), text("b")).withMessageKey(SECRET));
      var _ = create(client, spec("dropped", 1));
      var _ = client.append(TimelineKey.of("dropped", "a"), text(SECRET + "dropped"));
      var _ = client.stores().drop("dropped");
      write(client);
      remove(client);
      untouched = tables(kept);
      assertThat(untouched).isNotEmpty();
    }
    assertThat(filesWith(directory, SECRET)).isNotEmpty();

    aheadMillis.set(Duration.ofHours(2).toMillis());
    try (TestNode node = TestNode.start(config.with("store.reclaim_within_ms=2s"), clock);
        TidelineClient client = connect(node)) {
      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> assertThat(filesWith(directory, SECRET)).isEmpty());

      assertThat(untouched).allMatch(Files::exists);
      assertNeighboursAreWhole(client);
      assertThat(texts(client, TimelineKey.of("keyed", "a"))).containsExactly("b");
      await().atMost(PATIENCE).until(() -> Files.exists(directory.resolve("RECLAIMED")));
    }
  }

  @Test
  void limitCountsAcrossRestartsAndHealthTellsWhatDelaysIt() throws Exception {
    NodeConfig config = TestNode.config(directory).with(PLAIN);
    long partition;
    try (TestNode node = TestNode.start(config, InstantSource.system());
        TidelineClient client = connect(node)) {
      partition = createChat(client, 1);
      write(client);
      remove(client);
      assertThat(node.metrics()).containsPattern("tideline_reclaim_overdue\\S* 0");
    }
    Files.writeString(
        directory.resolve("RECLAIMED"), Instant.now().minus(Duration.ofDays(8)) + "\n");
    // As if the partition were on its way to another disk. A start would delete a real one's.
    Path copy = directory.resolve("partitions").resolve(partition + ".copy");
    Files.createDirectory(copy);

    try (TestNode node = TestNode.start(config, InstantSource.system())) {
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(run(endpoint(node), "cluster health", ExitCode.FAILED))
                      .contains("store.reclaim_within_ms", "moved to another disk"));
      assertThat(node.metrics()).containsPattern("tideline_reclaim_overdue\\S* 1");

      Files.delete(copy);

      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () -> assertThat(node.metrics()).containsPattern("tideline_reclaim_overdue\\S* 0"));
      assertThat(filesWith(directory, SECRET)).isEmpty();
    }
  }

  @Test
  void erasureFollowsAMoveAndPurgeClearsAllLogsAtOnce() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3, null, PLAIN);
        TidelineClient client = connect(cluster.grpcAddress(0))) {
      client.admin().setBalance(false);
      PartitionInfo moving =
          client.stores().create(spec("chat", 1).build()).partitions().getFirst();
      var _ = client.append(TimelineKey.of("chat", SECRET), text(SECRET + "flushed"));
      var _ = client.append(NEIGHBOUR, text("good neighbour"));
      var _ = client.admin().flushPartitions();
      var _ = client.append(TimelineKey.of("chat", SECRET), text(SECRET + "logged"));
      String from = moving.replicas().getFirst().nodeId();
      var _ =
          client.admin().moveReplica(moving.partitionId(), from, from.equals("n2") ? "n3" : "n2");

      var _ = client.stores().erase(ErasureSpec.of("chat").withTimeline(SECRET));

      assertThat(filesWith(directory, SECRET)).isEmpty();
      assertThat(texts(client, NEIGHBOUR)).containsExactly("good neighbour");

      var _ = create(client, spec("gone", 3));
      var _ = client.append(TimelineKey.of("gone", "a"), text(SECRET + "purged"));
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () -> assertThat(filesWith(directory.resolve("n3/log"), SECRET)).isNotEmpty());
      cluster.stop(2);
      var _ = client.stores().drop("gone");
      assertThat(run(cluster.grpcAddress(0), "erase gone a --yes", ExitCode.FAILED))
          .contains("is dropped and still has its data");
      assertThatThrownBy(() -> client.stores().erase(ErasureSpec.of("gone").withTimeline("a")))
          .hasMessageContaining("is dropped and still has its data");

      client.stores().purge("gone");
      cluster.start(2);

      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> assertThat(filesWith(directory, SECRET)).isEmpty());
    }
  }

  @Test
  void erasureFlushesOnlyItsPartitionAndNamesDataThatWasSetAside() throws Exception {
    try (TestNode node =
            TestNode.start(TestNode.config(directory).with(PLAIN), InstantSource.system());
        TidelineClient client = connect(node)) {
      long other = create(client, spec("chat", 1).splitPoint(Identifier.of("x")));
      var _ = client.append(NEIGHBOUR, text("good neighbour"));
      var _ = client.append(TimelineKey.of("chat", SECRET), text(SECRET));
      List<Path> before = tables(other);
      Path aside = Files.createDirectory(directory.resolve("set-aside-1"));
      String erase = "erase chat " + SECRET + " --yes";

      assertThat(run(endpoint(node), erase, ExitCode.FAILED)).contains(aside.toString());
      Files.delete(aside);
      assertThat(run(endpoint(node), erase, ExitCode.OK)).contains("Erased 1 timeline");

      assertThat(filesWith(directory, SECRET)).isEmpty();
      assertThat(tables(other)).isEqualTo(before);
      assertThat(texts(client, NEIGHBOUR)).containsExactly("good neighbour");
    }
  }

  @Tag("long")
  @Test
  void aColdTableOutlastsOrdinaryRoundsButNotItsOwnLimit() throws Exception {
    Path data = directory.resolve("data");
    NodeConfig config =
        TestNode.config(data)
            .with("node.disks=hdd=" + directory.resolve("hdd"), "store.reclaim_within_ms=2s");
    List<Path> cold;
    try (TestNode node = TestNode.start(config, InstantSource.system());
        TidelineClient client = connect(node)) {
      var _ = create(client, spec("chat", 1));
      for (String text : List.of(SECRET, "stays", "newest")) {
        var _ = client.append(EDITED, text(text));
      }
      var _ = run(endpoint(node), "store alter chat --cold-after 1s", ExitCode.OK);
      await()
          .atMost(PATIENCE)
          .until(() -> Files.exists(directory.resolve("hdd").resolve(ColdLinks.POOL)));
      awaitRound(data);
      try (Stream<Path> files = Files.list(directory.resolve("hdd").resolve(ColdLinks.POOL))) {
        cold = files.toList();
      }

      var _ = client.delete(EDITED, 1, false);
      awaitRound(data);

      assertThat(cold).isNotEmpty().allMatch(Files::exists);
    }
    try (TestNode node =
            TestNode.start(config.with("store.reclaim_cold_within_ms=2s"), InstantSource.system());
        TidelineClient client = connect(node)) {
      await().atMost(PATIENCE).until(() -> cold.stream().noneMatch(Files::exists));
      assertThat(texts(client, EDITED)).containsExactly("stays", "newest");
    }
  }

  private static void awaitRound(Path data) {
    Instant now = Instant.now();
    Path note = data.resolve("RECLAIMED");
    await()
        .atMost(PATIENCE)
        .until(
            () -> Files.exists(note) && Instant.parse(Files.readString(note).strip()).isAfter(now));
  }

  private static void write(TidelineClient client) {
    for (String how : List.of("trimmed", "recalled", "updated", "deleted")) {
      var _ = client.append(EDITED, text(SECRET + how));
    }
    var _ = client.append(EDITED, text("last word"));
    var _ = client.meta().put(EDITED, text(SECRET + "replaced"));
    var _ = client.append(DELETED, text(SECRET + "timeline"));
    var _ = client.meta().put(DELETED, text(SECRET + "meta"));
    var _ = client.cursors().commit(DELETED, SECRET + "reader", 1);
    var _ = client.append(NEIGHBOUR, text("good neighbour"));
    var _ = client.meta().put(NEIGHBOUR, text("title"));
    var _ = client.cursors().commit(NEIGHBOUR, "ana", 1);
    assertThat(hits(client, SECRET + "recalled")).isEqualTo(1);
    var _ = client.admin().flushPartitions();
  }

  private static void remove(TidelineClient client) {
    var _ = client.trim(EDITED, 1);
    var _ = client.recall(EDITED, 2, true);
    var _ = client.update(EDITED, 3, EntryUpdate.builder().set("text", "mended").build());
    var _ = client.delete(EDITED, 4, false);
    var _ = client.meta().put(EDITED, text("renamed"));
    var _ = client.deleteTimeline(DELETED);
  }

  private static void assertNeighboursAreWhole(TidelineClient client) {
    // The recalled entry has no text.
    assertThat(texts(client, EDITED)).containsExactly("", "mended", "last word");
    assertThat(texts(client, NEIGHBOUR)).containsExactly("good neighbour");
    assertThat(client.meta().get(EDITED).orElseThrow().fields()).isEqualTo(text("renamed"));
    assertThat(client.meta().get(NEIGHBOUR).orElseThrow().fields()).isEqualTo(text("title"));
    assertThat(client.cursors().list(NEIGHBOUR)).hasSize(1);
    assertThat(hits(client, "neighbour")).isEqualTo(1);
    assertThat(hits(client, "mended")).isEqualTo(1);
    assertThat(client.head(DELETED).lastSequenceId()).isEqualTo(1);
  }

  private static int hits(TidelineClient client, String word) {
    SearchSpec search = SearchSpec.builder("chat", Query.searchBox("text", word)).build();
    return client.search().messages(search).hits().size();
  }

  private static List<String> texts(TidelineClient client, TimelineKey timeline) {
    List<String> texts = new ArrayList<>();
    client
        .scan(ScanSpec.builder(timeline).messagesOnly().build())
        .forEach(entry -> texts.add(entry.message().getString("text").orElse("")));
    return texts;
  }

  private static Message text(String text) {
    return Message.of("text", text);
  }

  private static long createChat(TidelineClient client, int copies) {
    return create(client, spec("chat", copies).messageIndex(TEXT).metaIndex(TEXT));
  }

  /** Returns the id of the store's partition. */
  private static long create(TidelineClient client, StoreSpec.Builder store) {
    return client.stores().create(store.build()).partitions().getFirst().partitionId();
  }

  private static StoreSpec.Builder spec(String name, int copies) {
    return StoreSpec.builder(name).identifierField("c", IdentifierType.STRING).replicas(copies);
  }

  private List<Path> tables(long partition) throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve("partitions/" + partition))) {
      return files.filter(file -> file.toString().endsWith(".sst")).toList();
    }
  }

  /** Relative to the directory, of nodes that may delete files meanwhile. */
  private static List<String> filesWith(Path directory, String text) throws IOException {
    List<String> found = new ArrayList<>();
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            try {
              // Closing a lock file would release the lock of a node in this process.
              if (attributes.size() > 0
                  && !file.endsWith("LOCK")
                  && new String(Files.readAllBytes(file), ISO_8859_1).contains(text)) {
                found.add(directory.relativize(file).toString());
              }
              return FileVisitResult.CONTINUE;
            } catch (IOException e) {
              return visitFileFailed(file, e);
            }
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            if (e instanceof NoSuchFileException) {
              return FileVisitResult.CONTINUE;
            }
            throw e;
          }
        });
    return found;
  }

  private static TidelineClient connect(TestNode node) {
    return connect(endpoint(node));
  }

  private static TidelineClient connect(String endpoint) {
    return TidelineClient.builder().addresses(endpoint).deadline(PATIENCE).build();
  }

  private static String endpoint(TestNode node) {
    return node.server().info().address().grpcAddress();
  }

  private static String run(String endpoint, String command, int exitCode) {
    return InProcessCli.run(exitCode, command + " --timeout 60s --endpoint " + endpoint);
  }
}
