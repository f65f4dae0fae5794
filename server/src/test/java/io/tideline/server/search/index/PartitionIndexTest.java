package io.tideline.server.search.index;

import static io.tideline.server.search.index.IndexedEngine.OTHER;
import static io.tideline.server.search.index.IndexedEngine.WORD;
import static io.tideline.server.search.index.IndexedEngine.row;
import static io.tideline.server.search.index.IndexedEngine.schema;
import static io.tideline.server.search.index.IndexedEngine.timeline;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EnginePart;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.Pressure;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.WriteBatch;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexState;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.search.index.NodeIndexes.Event;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.lucene.document.BinaryDocValuesField;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.StringField;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.NoMergeScheduler;
import org.apache.lucene.index.SegmentInfos;
import org.apache.lucene.index.SerialMergeScheduler;
import org.apache.lucene.index.Term;
import org.apache.lucene.store.ByteBuffersDirectory;
import org.apache.lucene.util.BytesRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Indexes beside a real engine: commits, crashes, rebuilds, and what they hold. */
@Tag("slow")
final class PartitionIndexTest {

  private static final IndexKind MESSAGES = IndexKind.INDEX_KIND_MESSAGES;
  private static final long IDLE_MILLIS = 20_000;
  private static final long PATIENT_MILLIS = 60_000;

  /** More small ones than Lucene leaves in an index. */
  private static final int SEGMENTS_THAT_ARE_MERGED = 24;

  @TempDir private Path directory;

  private final AtomicLong now = new AtomicLong();
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private EngineResources resources;
  private NodeIndexes node;

  @BeforeEach
  void open() throws IOException {
    resources = closing(EngineResources.create(new RealFileSystem(), 16L << 20, 4L << 20, 1));
    node = node(32L << 20, PATIENT_MILLIS);
  }

  @AfterEach
  void close() throws Exception {
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
    assertThat(node.feedBytes()).isZero();
    assertThat(node.bufferBytes()).isZero();
  }

  private <T extends AutoCloseable> T closing(T part) {
    opened.push(part);
    return part;
  }

  private NodeIndexes node(long bytes, long gateMillis) {
    return closing(
        new NodeIndexes(
            new NodeIndexes.Budget(bytes, bytes, 0, IDLE_MILLIS, gateMillis), now::get));
  }

  private IndexedEngine partition(long id) throws IOException {
    IndexedEngine partition =
        closing(
            new IndexedEngine(id, directory.resolve("p" + id), resources, node, schema(0, WORD)));
    partition.awaitReady();
    return partition;
  }

  /** Keeps all indexers busy until the result is closed. */
  private AutoCloseable stallIndexers() throws InterruptedException {
    return closing(stall(node.threads(false).indexers()));
  }

  private static AutoCloseable stall(ThreadPoolExecutor pool) throws InterruptedException {
    int threads = pool.getCorePoolSize();
    CountDownLatch stalled = new CountDownLatch(threads);
    CountDownLatch free = new CountDownLatch(1);
    for (int i = 0; i < threads; i++) {
      pool.execute(
          () -> {
            stalled.countDown();
            Uninterruptibles.awaitUninterruptibly(free);
          });
    }
    stalled.await();
    return free::countDown;
  }

  private static Path messageIndex(IndexedEngine partition) throws IOException {
    Path root = partition.directory.resolve(IndexFiles.DIRECTORY);
    return root.resolve(IndexFiles.names(root).getFirst());
  }

  @Test
  void aFlushThatAnotherEnginesNeedForMemoryCausedLosesNothing() throws Exception {
    IndexedEngine partition = partition(1);
    partition.append(1, 100, 1, "a");
    partition.write(
        batch ->
            IntStream.range(0, 3)
                .forEach(
                    i ->
                        batch.putRecord(
                            RecordTables.CURSOR,
                            timeline(i),
                            new byte[4 << 20],
                            WriteBatch.NEVER)));
    try (Engine other =
        Engine.open(directory.resolve("other"), EngineOptions.DEFAULTS, resources)) {
      WriteBatch large = new WriteBatch().clear(new LogPosition(1, 1));
      large.append(timeline(1), 1, 1, 1, new byte[5 << 20]);
      other.apply(large);
    }
    await().until(() -> partition.engine.durableState().position().index() == 2);

    assertThat(afterCrash(partition).verify()).isEqualTo(100);
    assertThat(node.counted(Event.REBUILD)).isZero();
  }

  /** What a crash at this moment leaves, without its log. Nothing is being written to the disk. */
  private IndexedEngine afterCrash(IndexedEngine partition) throws IOException {
    return closing(new IndexedEngine(1, copy(partition), resources, node, partition.schema()));
  }

  private Path copy(IndexedEngine partition) throws IOException {
    Path copy = directory.resolve("crashed");
    try (Stream<Path> files = Files.walk(partition.directory)) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(partition.directory.relativize(file)));
      }
    }
    return copy;
  }

  @Test
  void aFlushWaitsForTheCommit() throws Exception {
    IndexedEngine partition = partition(1);
    AutoCloseable stall = stallIndexers();
    partition.append(1, 3, 1, "a");
    CompletableFuture<EngineState> flush = partition.engine.flush();

    assertThatThrownBy(() -> flush.get(200, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);
    stall.close();
    flush.get();
    assertThat(StoredIndex.read(messageIndex(partition), 1).documents()).isEqualTo(3);
  }

  @Test
  void aCommitThatIsLateCostsARebuildAfterACrashAndNothingElse() throws Exception {
    node = node(32L << 20, 10);
    IndexedEngine partition = partition(1);
    AutoCloseable stall = stallIndexers();
    partition.append(1, 3, 1, "a");
    partition.engine.flush().get();
    IndexedEngine crashed = afterCrash(partition);
    stall.close();

    assertThat(node.counted(Event.LATE_COMMIT)).isEqualTo(1);
    assertThat(partition.verify()).isEqualTo(3);
    assertThat(crashed.verify()).isEqualTo(3);
    await().until(() -> node.counted(Event.REBUILD) == 1);
  }

  @Test
  void aCommitThatFailsLetsTheFlushGoOnAndTheIndexIsBuiltAgain() throws Exception {
    IndexedEngine partition = partition(1);
    partition.append(1, 3, 1, "a");
    partition.verify();
    IndexFiles.delete(messageIndex(partition));
    partition.engine.flush().get();

    await().until(() -> node.counted(Event.FAILURE) == 1 && node.counted(Event.REBUILD) == 1);
    assertThat(partition.verify()).isEqualTo(3);
  }

  @Test
  void entriesThatTheCommitHasAreNotIndexedAgainWhenTheLogComesAgain() throws Exception {
    IndexedEngine partition = partition(1);
    partition.append(1, 3, 1, "a");
    partition.indexes.awaitDurable(new LogPosition(1, 1));
    partition.append(1, 2, 1, "b");
    partition.close();
    long indexed = node.counted(Event.INDEXED);
    partition.open();

    assertThat(partition.verify()).isEqualTo(5);
    assertThat(node.counted(Event.INDEXED) - indexed).isEqualTo(2);
  }

  /** Flips a bit of a file of the message index. */
  private static void damage(IndexedEngine partition, String kind) throws IOException {
    Path index = messageIndex(partition);
    Path file =
        index.resolve(
            IndexFiles.names(index).stream()
                .filter(name -> name.contains(kind))
                .findAny()
                .orElseThrow());
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 4;
    Files.write(file, bytes, StandardOpenOption.WRITE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"segments_", ".si", ".cfe", ".cfs"})
  void damagedFilesAreFoundAndTheIndexIsBuiltAgain(String kind) throws Exception {
    IndexedEngine partition = partition(1);
    partition.append(1, 500, 1, "a");
    partition.engine.flush().get();
    partition.close();
    damage(partition, kind);
    partition.open();
    partition.append(1, 1, 1, "b");

    await().until(() -> node.counted(Event.REBUILD) == 1);
    assertThat(partition.verify()).isEqualTo(501);
  }

  @Test
  void theOldSchemaAnswersUntilTheNewOneHasAllRows() throws Exception {
    IndexedEngine partition = partition(1);
    for (int i = 0; i < 5; i++) {
      partition.append(i, 3_000, 1, "a");
    }
    AutoCloseable stall = stallIndexers();
    partition.alter(schema(0, WORD, OTHER));
    CompletableFuture<IndexView> early =
        partition.indexes.view(MESSAGES, Set.of(WORD), partition.engine.view(), List.of());
    stall.close();
    try (IndexView old = early.get()) {
      assertThat(old.reader().numDocs()).isEqualTo(15_000);
      assertThat(old.reader().getDocCount(OTHER.getName())).isZero();
    }
    int rounds = 0;
    do {
      partition.append(rounds++ % 7, 1, 1, "b");
      assertThat(partition.verify(MESSAGES, List.of())).isEqualTo(15_000 + rounds);
    } while (partition.status().state() != IndexState.INDEX_STATE_READY);

    try (IndexView view = partition.view(MESSAGES, OTHER, List.of())) {
      assertThat(view.reader().getDocCount(OTHER.getName())).isEqualTo(15_000 + rounds);
    }
    partition.awaitReady();
    assertThat(IndexFiles.names(partition.directory.resolve(IndexFiles.DIRECTORY)))
        .containsExactly("messages-2", "meta-2");
  }

  /** From now on a build reads only its first slice, and those that writers force on it. */
  private void letBuildsWaitForOthers(IndexedEngine partition) {
    for (int i = 0; i < node.threads(false).indexers().getCorePoolSize(); i++) {
      PartitionIndex other =
          new PartitionIndex(
              100 + i,
              MESSAGES,
              partition.engine,
              node,
              StoreOptions::getDefaultInstance,
              0,
              dropped -> {});
      other.close(); // It takes no turn, so it never gives its place back.
      node.builds().turnEnded(other, false, true);
    }
  }

  /** One with 3,000 rows, and a build that has read the first timeline, of one row, and waits. */
  private IndexedEngine partitionWithABuildThatWaits() throws Exception {
    IndexedEngine partition = partition(1);
    partition.append(0, 1, 1, "a");
    partition.append(1, 2_999, 1, "a");
    partition.verify();
    letBuildsWaitForOthers(partition);
    partition.alter(schema(1, WORD));
    await().until(() -> partition.status().timelinesBuilt() == 1);
    return partition;
  }

  @Test
  void aBuildThatWaitsForOthersKeepsAheadOfItsWriters() throws Exception {
    IndexedEngine partition = partitionWithABuildThatWaits();

    // How much it reads for a write depends on how many of them a turn finds.
    long rows = 3_000;
    while (node.counted(Event.REBUILD) == 0) {
      assertThat(rows).as("rows, and the build has not ended").isLessThan(20_000);
      partition.append(1, 1_000, 1, "b");
      rows += 1_000;
      assertThat(partition.verify(MESSAGES, List.of())).isEqualTo(rows);
    }
    assertThat(partition.verify()).isEqualTo(rows);
  }

  @Test
  void aBuildStopsAtTheReserveOfItsDiskAndTheOldIndexAnswers() throws Exception {
    AtomicLong usableBytes = new AtomicLong(1L << 30);
    node =
        closing(
            new NodeIndexes(
                new NodeIndexes.Budget(32 << 20, 32 << 20, 1 << 20, IDLE_MILLIS, PATIENT_MILLIS),
                now::get,
                IndexDisks.SSD_ONLY,
                disk -> usableBytes.get()));
    IndexedEngine partition = partitionWithABuildThatWaits();

    usableBytes.set((1 << 20) - 1);
    partition.append(1, 2_500, 1, "b");

    await().until(() -> partition.status().state() == IndexState.INDEX_STATE_FAILED);
    assertThat(partition.status().failure()).contains("its disk");
    assertThat(messageIndex(partition).resolveSibling("messages-2")).doesNotExist();
    assertThat(partition.verify(MESSAGES, List.of())).isEqualTo(5_500);
  }

  @Test
  void aLargeMergeIsNotBegunWithoutRoomAndASmallOneIs() throws Exception {
    AtomicLong roomBytes = new AtomicLong();
    IndexMergePolicy policy =
        new IndexMergePolicy(roomBytes::get, () -> 0, new Semaphore(1), () -> 0, () -> {});
    IndexWriterConfig config =
        new IndexWriterConfig()
            .setMergePolicy(policy)
            .setMergeScheduler(new SerialMergeScheduler());
    try (IndexWriter writer = new IndexWriter(new ByteBuffersDirectory(), config)) {
      addMostlyDeletedSegment(writer, 1);
      assertThat(segmentsAfterMerges(writer)).containsExactly("_1");
      writer.deleteAll();

      addMostlyDeletedSegment(writer, (int) NodeIndexes.SMALL_MERGE_BYTES / 2);
      assertThat(segmentsAfterMerges(writer)).hasSize(1);
      assertThat(writer.hasDeletions()).isTrue();
      roomBytes.set(2 * NodeIndexes.SMALL_MERGE_BYTES);
      assertThat(segmentsAfterMerges(writer)).hasSize(1);
      assertThat(writer.hasDeletions()).isFalse();
    }
  }

  @Test
  void deletedDocumentsOfALargeSegmentAreExpungedWithinTheReserve() throws Exception {
    AtomicLong usableBytes = new AtomicLong(NodeIndexes.SMALL_MERGE_BYTES);
    IndexMergePolicy policy =
        new IndexMergePolicy(() -> -1, usableBytes::get, new Semaphore(1), () -> 0, () -> {});
    policy.expungeBelow(Long.MAX_VALUE, false);
    IndexWriterConfig config =
        new IndexWriterConfig()
            .setMergePolicy(policy)
            .setMergeScheduler(new SerialMergeScheduler());
    try (IndexWriter writer = new IndexWriter(new ByteBuffersDirectory(), config)) {
      addMostlyDeletedSegment(writer, (int) NodeIndexes.SMALL_MERGE_BYTES / 2);
      writer.forceMergeDeletes();
      assertThat(writer.hasDeletions()).isTrue();
      assertThat(policy.bytesWithoutRoom()).isGreaterThan(NodeIndexes.SMALL_MERGE_BYTES / 2);

      usableBytes.set(64L << 20);
      writer.forceMergeDeletes();
      assertThat(writer.hasDeletions()).isFalse();
      assertThat(policy.bytesWithoutRoom()).isZero();
    }
  }

  @Test
  void onlyOneMergeOfANodeUsesTheReserveAtATime() throws Exception {
    Semaphore reserveMerges = new Semaphore(1);
    try (IndexWriter second = withALargeSegmentToExpunge(reserveMerges)) {
      try (IndexWriter first = withALargeSegmentToExpunge(reserveMerges)) {
        first.forceMergeDeletes(false);
        second.forceMergeDeletes(false);
        assertThat(first.hasPendingMerges()).isTrue();
        assertThat(second.hasPendingMerges()).isFalse();
      }

      second.forceMergeDeletes(false);
      assertThat(second.hasPendingMerges()).isTrue();
    }
    assertThat(reserveMerges.availablePermits()).isOne();
  }

  /** Its disk is at the reserve. Its merges wait until it is closed, which aborts them. */
  private static IndexWriter withALargeSegmentToExpunge(Semaphore reserveMerges)
      throws IOException {
    IndexMergePolicy policy =
        new IndexMergePolicy(() -> -1, () -> 64L << 20, reserveMerges, () -> 0, () -> {});
    policy.expungeBelow(Long.MAX_VALUE, false);
    IndexWriterConfig config =
        new IndexWriterConfig()
            .setMergePolicy(policy)
            .setMergeScheduler(NoMergeScheduler.INSTANCE)
            .setCommitOnClose(false);
    IndexWriter writer = new IndexWriter(new ByteBuffersDirectory(), config);
    addMostlyDeletedSegment(writer, (int) NodeIndexes.SMALL_MERGE_BYTES / 2);
    return writer;
  }

  private static void addMostlyDeletedSegment(IndexWriter writer, int bytes) throws IOException {
    for (int i = 0; i < 3; i++) {
      writer.addDocument(List.of(new StringField("gone", "yes", Field.Store.NO)));
    }
    writer.deleteDocuments(new Term("gone", "yes"));
    writer.addDocument(List.of(new BinaryDocValuesField("f", new BytesRef(new byte[bytes]))));
    writer.commit();
  }

  private static List<String> segmentsAfterMerges(IndexWriter writer) throws IOException {
    writer.maybeMerge();
    writer.commit();
    return SegmentInfos.readLatestCommit(writer.getDirectory()).asList().stream()
        .map(segment -> segment.info.name)
        .toList();
  }

  @Test
  void aMergeThatFailsInABuildLeavesTheOldIndexAlone() throws Exception {
    // With so little for buffers, each change becomes a segment.
    node =
        closing(
            new NodeIndexes(
                new NodeIndexes.Budget(32 << 20, 10_000, 0, IDLE_MILLIS, PATIENT_MILLIS),
                now::get));
    AutoCloseable stall = closing(stall(node.threads(false).merges(0)));
    IndexedEngine partition = partitionWithABuildThatWaits();
    Path old = messageIndex(partition);
    Path built = old.resolveSibling("messages-2");
    for (int i = 0; i < SEGMENTS_THAT_ARE_MERGED; i++) {
      partition.append(0, 1, 1, "b");
      partition.verify(MESSAGES, List.of());
      await().pollInterval(Duration.ofMillis(1)).until(() -> node.bufferBytes() <= 10_000);
    }
    assertThat(node.counted(Event.FAILURE)).isZero();
    AutoCloseable indexers = stallIndexers();
    Files.createFile(old.resolve("mark"));
    IndexFiles.delete(built);

    stall.close();
    await().until(() -> node.mergesWaiting() == 0);
    stall(node.threads(false).merges(0)).close();
    indexers.close();

    await().until(() -> node.counted(Event.FAILURE) == 1);
    assertThat(old.resolve("mark")).exists();
    assertThat(partition.verify(MESSAGES, List.of())).isEqualTo(3_000 + SEGMENTS_THAT_ARE_MERGED);
  }

  @Test
  void aDeletionThatTheFeedHasBeforeViewsShowItIsStillInTheHits() throws Exception {
    IndexedEngine partition = partition(1);
    AutoCloseable stall = stallIndexers();
    partition.append(1, 3, 1, "a");
    CompletableFuture<IndexView> search =
        partition.indexes.view(MESSAGES, Set.of(WORD), partition.engine.view(), List.of());

    // As the engine does just before it shows the batch.
    partition.indexes.applied(new WriteBatch().clear(new LogPosition(2, 1)).delete(timeline(1), 2));
    stall.close();

    try (IndexView view = search.get()) {
      assertThat(IndexedEngine.verify(view, MESSAGES, List.of())).isEqualTo(3);
    }
  }

  @Test
  void aDeletionAfterATurnHasTakenItsViewIsInNeitherHitsNorRows() throws Exception {
    IndexedEngine partition = partition(1);
    AutoCloseable stall = stallIndexers();
    partition.append(1, 3, 1, "a");
    // The turn tells the searches that share it one after the other.
    List<CompletableFuture<IndexView>> searches = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      searches.add(
          partition.indexes.view(MESSAGES, Set.of(WORD), partition.engine.view(), List.of()));
    }
    FutureTask<Void> deletion =
        new FutureTask<>(
            () -> {
              partition.write(batch -> batch.delete(timeline(1), 2));
              return null;
            });
    var _ = searches.getFirst().thenRun(deletion);

    stall.close();
    deletion.get();

    for (CompletableFuture<IndexView> search : searches) {
      try (IndexView view = search.get()) {
        assertThat(IndexedEngine.verify(view, MESSAGES, List.of())).isEqualTo(3);
      }
    }
  }

  @Test
  void rowsFromBeforeADeletionGetNoReaderFromAfterIt() throws Exception {
    IndexedEngine partition = partition(1);
    partition.append(1, 3, 1, "a");
    ReadView before = partition.engine.view();
    partition.write(batch -> batch.delete(timeline(1), 2));
    partition.verify();

    try (IndexView view = partition.indexes.view(MESSAGES, Set.of(WORD), before, List.of()).get()) {
      assertThat(IndexedEngine.verify(view, MESSAGES, List.of())).isEqualTo(2);
    }
  }

  @Test
  void anIndexIsNotBuiltOnAFullDiskAndSaysSo() throws Exception {
    node =
        closing(
            new NodeIndexes(
                new NodeIndexes.Budget(1 << 20, 1 << 20, Long.MAX_VALUE, 1, PATIENT_MILLIS),
                now::get));
    IndexedEngine partition =
        closing(new IndexedEngine(1, directory, resources, node, schema(0, WORD)));
    partition.append(1, 3, 1, "a");
    partition.engine.flush().get();

    assertThatThrownBy(() -> partition.view(MESSAGES, WORD, List.of()))
        .cause()
        .isInstanceOfSatisfying(
            IndexUnavailableException.class, why -> assertThat(why.isRebuilding()).isTrue())
        .hasMessageContaining("too full");
    assertThat(partition.status().state()).isEqualTo(IndexState.INDEX_STATE_FAILED);

    assertThat(node.failing().warnings()).isEmpty();
    now.addAndGet(node.failing().patienceMillis());
    await().until(() -> !node.failing().warnings().isEmpty());
    assertThat(node.failing().warnings().getFirst())
        .contains("keeps failing to build the", "index of partition 1", "too full");
    partition.alter(schema(0));
    await().until(() -> node.failing().warnings().isEmpty());
  }

  @Test
  void aDroppedIndexLeavesNoFilesAlsoIfItsReplicaWasAway() throws Exception {
    IndexedEngine here = partition(1);
    IndexedEngine away = partition(2);
    away.close();
    for (IndexedEngine partition : List.of(here, away)) {
      partition.alter(schema(0));
    }
    away.open();

    for (IndexedEngine partition : List.of(here, away)) {
      await().until(() -> partition.indexes.status(MESSAGES).isEmpty());
      await()
          .until(
              () -> IndexFiles.names(partition.directory.resolve(IndexFiles.DIRECTORY)).isEmpty());
    }
  }

  @Test
  void aSearchOfOneTimelineRefreshesOnlyIfThatHasChangedMuch() throws Exception {
    IndexedEngine partition = partition(1);
    partition.append(1, 1, 1, "a");
    partition.verify();
    long refreshes = node.counted(Event.REFRESH);
    partition.append(2, RecentChanges.SEARCH_COST_MAX, 1, "a");
    partition.append(3, RecentChanges.SEARCH_COST_MAX + 1, 1, "a");

    assertThat(partition.verify(MESSAGES, List.of(timeline(1)))).isEqualTo(1);
    assertThat(partition.verify(MESSAGES, List.of(timeline(2)))).isEqualTo(partition.lastId(2));
    assertThat(node.counted(Event.REFRESH)).isEqualTo(refreshes);
    assertThat(partition.verify(MESSAGES, List.of(timeline(3)))).isEqualTo(partition.lastId(3));
    assertThat(node.counted(Event.REFRESH)).isEqualTo(refreshes + 1);
  }

  @Test
  void trimmedMessagesAreHiddenWithoutARefresh() throws Exception {
    IndexedEngine partition = partition(1);
    partition.append(1, 5, 1, "a");
    partition.append(2, 5, 1, "a");
    partition.verify();
    long refreshes = node.counted(Event.REFRESH);
    partition.append(1, 2, 1, "a");
    partition.write(batch -> batch.trim(timeline(1), 2));
    ReadView rows = partition.engine.view();
    partition.write(batch -> batch.trim(timeline(1), 2, 6).trim(timeline(2), 5));

    List<byte[]> scope = List.of(timeline(1), timeline(2));
    try (IndexView earlier = partition.indexes.view(MESSAGES, Set.of(WORD), rows, scope).get()) {
      assertThat(IndexedEngine.verify(earlier, MESSAGES, scope)).isEqualTo(10);
    }
    assertThat(partition.verify(MESSAGES, scope)).isEqualTo(1);
    assertThat(node.counted(Event.REFRESH)).isEqualTo(refreshes);
  }

  @Test
  void searchesReadNewMessagesFromTheRowsUntilARefreshIsCheaper() throws Exception {
    IndexedEngine partition = partition(1);
    partition.verify();
    long refreshes = node.counted(Event.REFRESH);
    AutoCloseable stall = stallIndexers();
    partition.append(1, 16, 1, "a");
    for (int i = 0; i < RecentChanges.REFRESH_COST / 16; i++) {
      assertThat(partition.verify(MESSAGES, List.of(timeline(1)))).isEqualTo(16);
    }
    stall.close();

    assertThat(partition.verify(MESSAGES, List.of(timeline(1)))).isEqualTo(16);
    assertThat(node.counted(Event.REFRESH)).isEqualTo(refreshes + 1);
  }

  @Test
  void newMessagesThatSearchesRuleOutAreReadOnceAndCauseNoRefresh() throws Exception {
    IndexedEngine partition = partition(1);
    partition.verify();
    long refreshes = node.counted(Event.REFRESH);
    partition.append(1, 16, 1, "a");
    for (int i = 0; i < RecentChanges.REFRESH_COST; i++) {
      try (IndexView view = partition.view(MESSAGES, WORD, List.of(timeline(1)))) {
        assertThat(view.hasNewerMessages(_ -> false)).isEqualTo(i == 0);
        assertThat(view.newerSegments(_ -> false)).isEmpty();
      }
    }

    assertThat(partition.verify(MESSAGES, List.of(timeline(1)))).isEqualTo(16);
    assertThat(node.counted(Event.REFRESH)).isEqualTo(refreshes);
  }

  @Test
  void newMessagesThatHaveExpiredOrCameAfterTheRowsAreNotFound() throws Exception {
    IndexedEngine partition = partition(1);
    partition.verify();
    partition.append(1, 1, 10_000, "expired");
    partition.append(1, 2, 20_000, "shown");
    partition.write(batch -> batch.time(70_001).expireBefore(10_001));
    ReadView rows = partition.engine.view();
    partition.append(1, 4, 70_001, "later");

    List<byte[]> scope = List.of(timeline(1));
    try (IndexView view = partition.indexes.view(MESSAGES, Set.of(WORD), rows, scope).get()) {
      assertThat(IndexedEngine.verify(view, MESSAGES, scope)).isEqualTo(2);
    }
  }

  @Test
  void writersAreSlowedDownThenRefusedThenApplyingWaits() throws Exception {
    IndexedEngine partition = partition(1);
    AutoCloseable stall = stallIndexers();
    partition.append(1, 10_000, 1, "a");
    assertThat(partition.engine.pressure())
        .isEqualTo(new Pressure(Pressure.Level.DELAY, Pressure.Reason.FOLLOWER, 0.5));
    partition.append(1, 10_000, 1, "a");
    assertThat(partition.engine.pressure().level()).isEqualTo(Pressure.Level.REFUSE);
    FutureTask<Void> applying =
        new FutureTask<>(
            () -> {
              partition.append(1, 1, 1, "a");
              return null;
            });
    Thread thread = Thread.ofPlatform().name("apply").start(applying);
    await().until(() -> thread.getState() == Thread.State.WAITING);
    assertThat(partition.position()).isEqualTo(2);

    stall.close();
    applying.get();
    assertThat(partition.verify()).isEqualTo(20_001);
  }

  @Test
  void buffersOfManyIndexesStayWithinTheBudget() throws Exception {
    node = node(1 << 20, PATIENT_MILLIS);
    List<IndexedEngine> partitions = new ArrayList<>();
    for (int id = 1; id <= 12; id++) {
      partitions.add(partition(id));
      partitions.getLast().append(1, 1_000, 1, "a");
    }

    await().until(() -> node.feedBytes() == 0 && node.bufferBytes() <= 1 << 20);
    assertThat(partitions.getFirst().verify()).isEqualTo(1_000);
  }

  /** Each turn writes a segment, and small merges are under way meanwhile. */
  @Test
  void buffersAreWrittenOutBesideMerges() throws Exception {
    node =
        closing(
            new NodeIndexes(
                new NodeIndexes.Budget(32 << 20, 1, 0, IDLE_MILLIS, PATIENT_MILLIS), now::get));
    IndexedEngine partition = partition(1);
    for (int i = 0; i < 3 * SEGMENTS_THAT_ARE_MERGED; i++) {
      partition.append(1, 100, 1, "a");
      partition.verify(MESSAGES, List.of());
    }

    assertThat(node.counted(Event.FAILURE)).isZero();
  }

  /** A request to write out waits behind all turns that are queued. */
  @Test
  void aBurstIntoManyIndexesTakesLittleMoreThanTheBudget() throws Exception {
    node =
        closing(
            new NodeIndexes(
                new NodeIndexes.Budget(32 << 20, 1 << 20, 0, IDLE_MILLIS, PATIENT_MILLIS),
                now::get));
    ThreadPoolExecutor indexers = node.threads(false).indexers();
    indexers.setCorePoolSize(1);
    indexers.setMaximumPoolSize(1);
    await().until(() -> indexers.getPoolSize() <= 1);
    List<IndexedEngine> partitions = new ArrayList<>();
    for (int id = 1; id <= 16; id++) {
      partitions.add(partition(id));
    }

    AutoCloseable stalled = stallIndexers();
    for (IndexedEngine partition : partitions) {
      partition.append(1, 1_000, 1, "a");
    }
    Future<Long> peak = indexers.submit(node::bufferBytes);
    stalled.close();

    assertThat(peak.get()).isLessThanOrEqualTo(3 << 19);
    assertThat(partitions.getLast().verify()).isEqualTo(1_000);
  }

  @Test
  void anIdleIndexHoldsNothingAndOpensAgain() throws Exception {
    IndexedEngine partition = partition(1);
    partition.append(1, 3, 1, "a");
    partition.verify();
    await().until(() -> partition.status().segments() == 1);
    now.addAndGet(IDLE_MILLIS);
    node.tick();

    await().until(() -> partition.status().segments() == 0 && node.bufferBytes() == 0);
    partition.write(batch -> batch.delete(timeline(1), 2));
    assertThat(partition.verify()).isEqualTo(2);
  }

  @Test
  void expiredDocumentsAreHiddenAtOnceAndTheirFilesGoWithoutWrites() throws Exception {
    IndexedEngine partition = partition(1);
    partition.append(1, 100, 10_000, "a");
    partition.append(1, 5, 20_000, "a");
    partition.write(batch -> batch.time(70_001).expireBefore(10_001));
    assertThat(partition.verify()).isEqualTo(5);
    // The indexer publishes the status after it has answered the search.
    await().until(() -> partition.status().documents() == 105);

    now.addAndGet(IDLE_MILLIS);
    partition.write(batch -> batch.time(90_000).expireBefore(30_000));
    node.tick();
    await().until(() -> IndexFiles.names(messageIndex(partition)).size() == 1);
    assertThat(partition.verify()).isZero();
  }

  /** A filter would cost a total one look at the engine for each timeline and segment. */
  @Test
  void searchesNeedNoFilterForTrimmedRows() throws Exception {
    IndexedEngine partition = partition(1);
    for (int i = 1; i <= 30; i++) {
      partition.append(1, 20, 1, "a");
      partition.append(2, 1, 1, "a");
      long through = (20L * i) - 10;
      partition.write(batch -> batch.trim(timeline(1), through - 20, through - 5));
      partition.write(batch -> batch.trim(timeline(1), through - 5, through));
      try (IndexView view = partition.view(MESSAGES, WORD, List.of())) {
        assertThat(view.reader().numDocs()).isEqualTo(10 + i);
      }
    }
    assertThat(partition.verify()).isEqualTo(40);
  }

  @Test
  void aTrimRemovesIdsOfEitherSign() throws Exception {
    IndexedEngine partition = partition(1);
    for (long id = -3; id <= 3; id++) {
      long next = id;
      partition.write(batch -> batch.put(timeline(1), next, 1, 1, row("a")));
    }
    partition.write(batch -> batch.trim(timeline(1), -3));
    assertThat(partition.verify()).isEqualTo(6);
    partition.write(batch -> batch.trim(timeline(1), -3, 1));
    assertThat(partition.verify()).isEqualTo(2);
  }

  @Test
  void aTrimThatNoSearchHasSeenSurvivesACrash() throws Exception {
    IndexedEngine partition = partition(1);
    partition.append(1, 10, 1, "a");
    partition.write(batch -> batch.trim(timeline(1), 4));
    partition.engine.flush().get();
    partition.close();
    partition.open();

    assertThat(partition.verify()).isEqualTo(6);
    assertThat(node.counted(Event.REBUILD)).isZero();
  }

  @Test
  void aSegmentThatIsMostlyTrimmedIsWrittenAnewThoughNothingElseIsWritten() throws Exception {
    IndexedEngine partition = partition(1);
    partition.append(1, 1_000, 1, "a");
    partition.engine.flush().get();
    long bytes = partition.indexes.bytes();
    partition.write(batch -> batch.trim(timeline(1), 900));

    await()
        .until(
            () -> {
              now.addAndGet(IDLE_MILLIS);
              node.tick();
              return partition.indexes.bytes() < bytes * 2 / 3;
            });
    assertThat(partition.verify()).isEqualTo(100);
  }

  @Test
  void damageThatComesLaterIsFoundWithinAWeek() throws Exception {
    IndexedEngine partition = partition(1);
    partition.append(1, 500, 1, "a");
    partition.engine.flush().get();
    // A reader from before the commit would have the segment in memory, and never see its file.
    partition.close();
    partition.open();
    assertThat(partition.verify()).isEqualTo(500);
    CompletableFuture.runAsync(() -> {}, node.threads(false).verifier())
        .get(); // The check at the opening.
    damage(partition, ".cfs");
    // The check ends before the turn that began it, which would then close the idle index.
    ThreadPoolExecutor verifier = node.threads(false).verifier();
    verifier.setRejectedExecutionHandler((check, _) -> check.run());
    verifier.shutdown();
    now.addAndGet(Duration.ofDays(7).toMillis());
    node.tick();

    await().until(() -> node.counted(Event.REBUILD) == 1);
    assertThat(partition.verify()).isEqualTo(500);
  }

  @Test
  void aWriterThatFailsDoesNotWaitForItsMergeBehindThoseOfOthers() throws Exception {
    IndexedEngine partition = partition(1);
    closing(stall(node.threads(false).merges(0)));
    while (node.mergesWaiting() == 0) {
      partition.append(1, 1, 1, "a");
      partition.verify(MESSAGES, List.of());
    }
    IndexFiles.delete(messageIndex(partition));

    partition.append(1, 5_000, 1, "a");
    partition.indexes.awaitDurable(new LogPosition(partition.position(), 1));

    await().until(() -> node.counted(Event.REBUILD) == 1);
    assertThat(partition.verify()).isEqualTo(partition.lastId(1));
  }

  @Test
  void anIndexThatIsClosedDuringATurnCommitsNothingThatItHasNotIndexed() throws Exception {
    CountDownLatch inTurn = new CountDownLatch(1);
    CountDownLatch goOn = new CountDownLatch(1);
    AtomicBoolean holdsTurn = new AtomicBoolean();
    // A turn reads the clock before it takes the feed.
    node =
        closing(
            new NodeIndexes(
                new NodeIndexes.Budget(1 << 20, 1 << 20, 0, IDLE_MILLIS, 1),
                () -> {
                  if (Thread.currentThread().getName().startsWith("indexer")
                      && holdsTurn.getAndSet(false)) {
                    inTurn.countDown();
                    Uninterruptibles.awaitUninterruptibly(goOn);
                  }
                  return 0;
                }));
    IndexedEngine partition = partition(1);
    AutoCloseable stall = stallIndexers();
    partition.append(1, 3, 1, "a");
    partition.indexes.awaitDurable(new LogPosition(1, 1));
    holdsTurn.set(true);
    stall.close();
    inTurn.await();
    Thread closer = Thread.ofPlatform().name("close").start(partition.indexes::abandon);
    await()
        .pollDelay(Duration.ofMillis(100))
        .until(() -> closer.getState() == Thread.State.WAITING);
    goOn.countDown();
    closer.join();
    partition.close();
    partition.open();

    assertThat(partition.verify()).isEqualTo(3);
  }

  @Test
  void closingCommitsAllThatAFlushUnderWayMayMakeDurable() throws Exception {
    IndexedEngine partition = partition(1);
    partition.append(1, 3, 1, "a");
    partition.indexes.detach();
    partition.engine.flush().get();
    partition.close();
    partition.open();

    assertThat(partition.verify()).isEqualTo(3);
    assertThat(node.counted(Event.REBUILD)).isZero();
  }

  @Test
  void aNewIndexDoesNotWaitForTheBuildsOfOthers() throws Exception {
    List<IndexedEngine> large = List.of(partition(1), partition(2), partition(3));
    for (IndexedEngine partition : large) {
      partition.append(1, 9_000, 1, "a");
      partition.verify();
    }
    AutoCloseable stall = stallIndexers();
    large.forEach(partition -> partition.alter(schema(1, WORD)));
    IndexedEngine small =
        closing(new IndexedEngine(4, directory.resolve("p4"), resources, node, schema(0, WORD)));
    CompletableFuture<Long> builtBefore =
        small
            .indexes
            .view(MESSAGES, Set.of(WORD), small.engine.view(), List.of())
            .thenApply(
                view -> {
                  view.close();
                  return node.counted(Event.REBUILD);
                });
    stall.close();

    assertThat(builtBefore.get()).isLessThan(large.size());
    for (IndexedEngine partition : large) {
      assertThat(partition.verify()).isEqualTo(9_000);
    }
  }

  @Test
  void partsTakeTheIndexAlongAndAMergeTakesItBack() throws Exception {
    IndexedEngine whole = partition(1);
    for (int i = 0; i < 4; i++) {
      whole.append(i, 10, 1, "a");
      byte[] timeline = timeline(i);
      whole.write(
          batch ->
              batch
                  .trim(timeline, 1)
                  .putRecord(
                      RecordTables.META, timeline, IndexedEngine.meta("m"), WriteBatch.NEVER));
    }
    List<IndexedEngine> parts = new ArrayList<>();
    for (KeyRange range :
        List.of(new KeyRange(null, timeline(1)), new KeyRange(timeline(1), null))) {
      long id = 2 + parts.size();
      EnginePart part =
          new EnginePart(directory.resolve("p" + id), range, new LogPosition(20, 1), new byte[0]);
      whole.engine.split(List.of(part), Set.of());
      whole.indexes.passOn(id, part);
      parts.add(partition(id));
    }
    assertThat(whole.verify()).isEqualTo(36);
    assertThat(parts.getFirst().verify()).isEqualTo(9);
    parts.getLast().append(3, 1, 1, "b");
    assertThat(parts.getLast().verify()).isEqualTo(28);

    EnginePart merged =
        new EnginePart(directory.resolve("p4"), KeyRange.ALL, new LogPosition(30, 1), new byte[0]);
    parts.getFirst().engine.merge(parts.getLast().engine, timeline(1), merged, Set.of());
    parts
        .getFirst()
        .indexes
        .passOn(4, merged.directory(), merged.position(), parts.getLast().indexes);
    assertThat(partition(4).verify()).isEqualTo(37);
    assertThat(node.counted(Event.REBUILD)).isZero();
  }

  /** Writes wait for the first turn, and the index of a partition may have gigabytes. */
  @Test
  void aMergeOfPartitionsCopiesNoSegment() throws Exception {
    List<IndexedEngine> parts = List.of(partition(1), partition(2));
    for (int i = 0; i < 2; i++) {
      parts.get(i).append(i, 10, 1, "a");
      parts.get(i).engine.flush().get();
    }
    EnginePart merged =
        new EnginePart(directory.resolve("p3"), KeyRange.ALL, new LogPosition(9, 1), new byte[0]);
    IndexedEngine left = parts.getFirst();
    left.engine.merge(parts.getLast().engine, timeline(1), merged, Set.of());
    left.indexes.passOn(3, merged.directory(), merged.position(), parts.getLast().indexes);

    IndexedEngine whole = partition(3);

    assertThat(whole.verify()).isEqualTo(20);
    assertThat(segmentFiles(whole))
        .hasSize(2)
        .containsAll(segmentFiles(left))
        .containsAll(segmentFiles(parts.getLast()));
  }

  /** Their identities, which links have in common. */
  private static List<Object> segmentFiles(IndexedEngine partition) throws IOException {
    List<Object> keys = new ArrayList<>();
    for (String name : IndexFiles.names(messageIndex(partition))) {
      if (name.endsWith(".cfs")) {
        Path file = messageIndex(partition).resolve(name);
        keys.add(Files.readAttributes(file, BasicFileAttributes.class).fileKey());
      }
    }
    return keys;
  }

  /** Searches go on in another thread, and check each of their moments. */
  @Test
  void randomChangesCrashesAndRebuildsLeaveTheDocumentsEqualToTheRows() throws Exception {
    long seed = Long.getLong("seed", 1);
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    IndexedEngine partition = partition(1);
    partition.append(5, 5_000, 1, "a"); // More than one slice of a build.
    for (int round = 0; round < 6; round++) {
      AtomicBoolean over = new AtomicBoolean();
      FutureTask<Void> searching =
          new FutureTask<>(() -> search(partition, over, new Random(seed)), null);
      Thread.ofPlatform().name("search").start(searching);
      for (int step = 0; step < 300; step++) {
        switch (random.nextInt(100)) {
          case 0 -> partition.alter(schema(random.nextInt(3), WORD));
          case 1 -> partition.engine.flush().get();
          case 2 -> now.addAndGet(IDLE_MILLIS);
          default -> change(partition, random);
        }
      }
      over.set(true);
      searching.get();
      partition.close();
      partition.open();
      partition.verify();
    }
    assertThat(node.counted(Event.FAILURE)).isZero();
  }

  private static void search(IndexedEngine partition, AtomicBoolean over, Random random) {
    try {
      while (!over.get()) {
        partition.verify(
            PartitionIndexes.KINDS.get(random.nextInt(2)),
            random.nextBoolean() ? List.of() : List.of(timeline(random.nextInt(12))));
      }
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  private static void change(IndexedEngine partition, Random random) throws IOException {
    int number = random.nextInt(12);
    byte[] timeline = timeline(number);
    long last = partition.lastId(number);
    long id = random.nextLong(1, last + 2);
    long time = partition.position() + 1;
    String word = "w" + random.nextInt(3);
    int kind = last == 0 ? 0 : random.nextInt(40);
    if (kind < 16) {
      partition.append(number, 1 + random.nextInt(20), time, word);
      return;
    }
    long some = Math.min(id, last);
    partition.write(
        batch -> {
          switch (kind) {
            case 16, 31, 32 -> batch.trim(timeline, mark(partition, timeline), some / 2);
            case 17 -> batch.time(time).expireBefore(time - 1_000);
            case 18 -> batch.deleteTimeline(timeline(number == 5 ? 4 : number));
            case 19, 20 -> batch.append(timeline, last + 1, time, 2, row(word));
            case 21, 22, 23 -> batch.delete(timeline, some);
            case 24, 25 ->
                batch.put(
                    timeline,
                    some,
                    time,
                    1,
                    Entry.newBuilder().setRecalled(true).build().toByteArray());
            case 26, 27 -> batch.deleteRecord(RecordTables.META, timeline);
            case 28, 29, 30 ->
                batch.putRecord(
                    RecordTables.META, timeline, IndexedEngine.meta(word), WriteBatch.NEVER);
            default -> {
              // Commands refuse to put below the trim mark.
              batch
                  .append(timeline, last + 1, time, 1, row("new"))
                  .put(timeline, last + 1, time, 1, row(word));
              if (mark(partition, timeline) < some) {
                batch.put(timeline, some, time, 1, row(word));
              }
            }
          }
        });
  }

  private static long mark(IndexedEngine partition, byte[] timeline) {
    try (ReadView view = partition.engine.view()) {
      return view.head(timeline).orElseThrow().trimmedThrough();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
