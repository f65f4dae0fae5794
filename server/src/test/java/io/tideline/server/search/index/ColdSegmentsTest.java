package io.tideline.server.search.index;

import static io.tideline.server.search.index.IndexedEngine.WORD;
import static io.tideline.server.search.index.IndexedEngine.schema;
import static io.tideline.server.search.index.IndexedEngine.timeline;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import io.tideline.lsm.EnginePart;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.disk.DiskHangsException;
import io.tideline.lsm.disk.DiskWatch;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.proto.internal.v1.PartitionHit;
import io.tideline.proto.internal.v1.PartitionResult;
import io.tideline.proto.internal.v1.SearchPlan;
import io.tideline.proto.internal.v1.SnapshotIndexFile;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.Value;
import io.tideline.server.search.index.NodeIndexes.Event;
import io.tideline.server.search.query.CompiledSearch;
import io.tideline.server.search.query.NeedsHddException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Message indexes whose old documents go to an HDD. */
@Tag("slow")
final class ColdSegmentsTest {

  private static final IndexKind MESSAGES = IndexKind.INDEX_KIND_MESSAGES;
  private static final IndexField TEXT = field("text", IndexFieldType.INDEX_FIELD_TYPE_TEXT);
  private static final IndexField NUMBER = field("number", IndexFieldType.INDEX_FIELD_TYPE_LONG);
  private static final int TIMELINES = 30;
  private static final int IDS = 100;
  private static final int ROWS = TIMELINES * IDS;

  /** Message N of each timeline is of second N. At second 101, nine tenths are older than this. */
  private static final long AFTER_MILLIS = 10_000;

  private static final long RESERVE_BYTES = 4 << 20;

  @TempDir private Path directory;

  private final Random random = new Random(Long.getLong("seed", 1));
  private final AtomicLong now = new AtomicLong();
  private final AtomicLong ssdFreeBytes = new AtomicLong(1L << 40);
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private CountedHdd hdd;
  private EngineResources resources;
  private NodeIndexes node;
  private long failures;

  @BeforeEach
  void open() throws IOException {
    hdd = new CountedHdd(directory.resolve("hdd"));
    resources = EngineResources.create(new RealFileSystem(), 16L << 20, 4L << 20, 1);
    opened.push(resources);
    node =
        new NodeIndexes(
            new NodeIndexes.Budget(32 << 20, 32 << 20, RESERVE_BYTES, Cooling.PAUSE_MILLIS, 60_000),
            now::get,
            hdd.disks(),
            _ -> ssdFreeBytes.get());
    opened.push(node);
  }

  @AfterEach
  void close() throws Exception {
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
    assertThat(node.counted(Event.FAILURE)).isEqualTo(failures);
    assertThat(node.tieringSteps().availablePermits()).isEqualTo(NodeIndexes.TIERING_STEPS);
  }

  @Test
  void aClosedIndexCoolsAndWarmsAgainWithTheSameAnswers() throws Exception {
    IndexedEngine partition = filled();
    List<PartitionHit> before = allPages(partition);
    until(() -> partition.status().segments() == 0);

    cool(partition);
    assertThat(allPages(partition)).hasSize(ROWS).isEqualTo(before);

    ssdFreeBytes.set(2 * RESERVE_BYTES);
    partition.alter(store -> store.setColdAfterMs(0));
    for (int turn = 0; turn < 3; turn++) { // A step would begin, end, and show.
      until(() -> node.tieringSteps().availablePermits() == NodeIndexes.TIERING_STEPS);
      expunge(partition.indexes.expungeHot());
    }
    assertThat(partition.indexes.coldBytes()).as("beside a nearly full SSD").isPositive();

    ssdFreeBytes.set(3 * RESERVE_BYTES);
    until(() -> coldFiles(partition).isEmpty() && partition.indexes.coldBytes() == 0);
    assertThat(allPages(partition)).isEqualTo(before);
    assertThat(node.counted(Event.REBUILD)).isZero();
  }

  @Test
  void thePagesOfAClosedIndexLeaveTheCache() throws Exception {
    IndexedEngine partition = cool(filled());
    assertThat(allPages(partition)).hasSize(ROWS);

    partition.close();

    assertThat(hdd.reads.get()).isPositive();
    assertThat(node.hddPages().size()).isZero();
    partition.open();
  }

  @Test
  void recentMessagesAreWrittenEditedAndFoundWithoutTheHddAlsoAfterAStart() throws Exception {
    IndexedEngine partition = cool(filled());
    List<Path> cold = coldFiles(partition);
    partition.close();
    hdd.reads.set(0);
    partition.open();

    byte[] edited = row("edited");
    for (int i = 0; i < TIMELINES; i++) { // Enough segments for hot merges.
      byte[] timeline = timeline(i);
      partition.append(i, 1, 101_000, "new");
      partition.write(batch -> batch.put(timeline, 91, 91_000, 1, edited));
      assertThat(search(partition, newest(5), List.of(timeline), false).getHitsCount())
          .isEqualTo(5);
    }
    partition.engine.flush().get();
    assertThat(search(partition, newest(200), List.of(), false).getHitsCount()).isEqualTo(200);
    SearchPlan.Builder counted = newest(1);
    counted.getHitsBuilder().getPageBuilder().setExactTotal(true);
    for (SearchPlan.Builder plan : List.of(newest(20), counted)) {
      assertThatThrownBy(() -> search(partition, plan, List.of(timeline(1)), false))
          .isInstanceOf(NeedsHddException.class);
    }
    assertThat(hdd.reads).hasValue(0);
    assertThat(coldFiles(partition)).isEqualTo(cold);

    partition.write(batch -> batch.put(timeline(1), 90, 90_000, 1, edited));
    assertThat(partition.verify()).isEqualTo(ROWS + TIMELINES);
    assertThat(hdd.reads).hasPositiveValue();
  }

  @Test
  void anHddThatFillsUpPausesCoolingAndErasureGoesOn() throws Exception {
    IndexedEngine partition = filled();
    hdd.beforeWrite =
        () -> {
          hdd.roomBytes = 0;
          throw new IOException("No space left on device");
        };
    partition.alter(store -> store.setColdAfterMs(AFTER_MILLIS));
    until(() -> hdd.roomBytes == 0);
    partition.write(batch -> batch.erase(timeline(3)));
    expunge(partition.indexes.expunge());
    assertThat(deletedDocuments(partition)).isZero();
    assertThat(partition.verify()).isEqualTo(ROWS - IDS);
    assertThat(coldFiles(partition)).isEmpty();
    until(partition.indexes::isCoolingPaused);

    hdd.beforeWrite = () -> {};
    hdd.roomBytes = Long.MAX_VALUE;
    assertThat(cool(partition).verify()).isEqualTo(ROWS - IDS);
    until(() -> !partition.indexes.isCoolingPaused());
  }

  @Test
  @Tag("long")
  void anHddThatHangsFailsSearchesAndCostsNoRebuild() throws Exception {
    IndexedEngine partition = cool(filled());
    hdd.beforeRead =
        () -> {
          throw new DiskHangsException("it hangs");
        };
    assertThatThrownBy(() -> allPages(partition)).isInstanceOf(DiskHangsException.class);

    partition.write(batch -> batch.delete(timeline(1), 5));
    awaitRetries(partition);
    partition.close();
    partition.open();
    awaitRetries(partition);
    hdd.beforeRead = () -> {};

    assertThat(partition.verify()).isEqualTo(ROWS - 1);
    assertThat(node.counted(Event.REBUILD)).isZero();
  }

  @Test
  @Tag("long")
  void anIndexThatWaitsForItsHddTakesNoThreadOrMemoryFromOthers() throws Exception {
    DiskWatch watch = DiskWatch.over(List.of(directory));
    opened.addLast(watch);
    resources.setDiskWatch(watch);
    IndexedEngine partition = cool(filled());
    IndexedEngine other = partition(2, directory.resolve("p2"), 0);
    int threads = node.threads(true).indexers().getCorePoolSize();
    hdd.beforeRead =
        () -> {
          throw new DiskHangsException("it hangs");
        };
    partition.write(batch -> batch.delete(timeline(1), 5));
    awaitRetries(partition);
    append(partition, IDS + 1);

    until(() -> other.indexes.backlog() == 0);
    assertThat(partition.indexes.backlog()).isPositive();
    assertThat(node.threads(true).indexers().getCorePoolSize()).isEqualTo(threads + 1);

    hdd.beforeRead = () -> {};
    assertThat(partition.verify()).isEqualTo(ROWS - 1 + TIMELINES);
    until(() -> node.threads(true).indexers().getCorePoolSize() == threads);
  }

  @Test
  @Tag("long")
  void aColdFileIsOfferedWithoutTheHdd() throws Exception {
    IndexedEngine partition = cool(filled());
    Path root = partition.directory.resolve(IndexFiles.DIRECTORY);
    Path file = coldFiles(partition).getFirst();
    Path away = Files.move(file.toRealPath(), directory.resolve("away"));

    SnapshotIndexFile offered = IndexFiles.describe(root, root.relativize(file).toString());

    assertThat(offered.getCold()).isTrue();
    assertThat(offered.getSize()).isEqualTo(Files.size(away));
    assertThat(offered.getChecksum()).isEqualTo(IndexFiles.checksum(away));
  }

  /** Of a refresh that has to look into a cold segment. */
  private void awaitRetries(IndexedEngine partition) {
    hdd.reads.set(0);
    var _ =
        partition
            .indexes
            .view(MESSAGES, Set.of(WORD), partition.engine.view(), List.of())
            .thenAccept(IndexView::close);
    until(() -> hdd.reads.get() > 4);
  }

  @Test
  @Tag("long")
  void onlyACompleteExpungeRewritesColdSegments() throws Exception {
    IndexedEngine partition = cool(filled());
    List<Path> cold = coldFiles(partition);
    partition.write(batch -> batch.deleteTimeline(timeline(3)));

    expunge(partition.indexes.expungeHot());
    assertThat(deletedDocuments(partition)).isEqualTo(90);
    assertThat(coldFiles(partition)).isEqualTo(cold);

    expunge(partition.indexes.expunge());
    assertThat(deletedDocuments(partition)).isZero();
    assertThat(coldFiles(partition)).isNotEmpty().doesNotContainAnyElementsOf(cold);
    assertThat(partition.verify()).isEqualTo(ROWS - IDS);
  }

  @Test
  void changesAndACrashDuringCoolingLoseNothing() throws Exception {
    IndexedEngine partition = filled();
    CountDownLatch writing = new CountDownLatch(1);
    CountDownLatch goOn = new CountDownLatch(1);
    opened.push(goOn::countDown);
    hdd.beforeWrite =
        () -> {
          writing.countDown();
          Uninterruptibles.awaitUninterruptibly(goOn);
        };
    partition.alter(store -> store.setColdAfterMs(AFTER_MILLIS));
    writing.await();
    partition.write(
        batch -> batch.delete(timeline(1), 5).delete(timeline(1), 95).trim(timeline(2), 8));
    assertThat(partition.verify()).isEqualTo(ROWS - 10);
    partition.engine.flush().get();
    Path crashed = directory.resolve("crashed");
    partition.engine.split(
        List.of(
            new EnginePart(
                crashed, KeyRange.ALL, partition.engine.appliedState().position(), new byte[0])),
        Set.of());
    partition.indexes.linkTo(crashed.resolve(IndexFiles.DIRECTORY), LogPosition.START);
    Path halfCopied = coldFiles(partition).getFirst();
    Path left =
        Files.createLink(crashed.resolve(partition.directory.relativize(halfCopied)), halfCopied);
    goOn.countDown();

    assertThat(cool(partition).verify()).isEqualTo(ROWS - 10);
    assertThat(cool(partition(1, crashed, AFTER_MILLIS)).verify()).isEqualTo(ROWS - 10);
    assertThat(left).doesNotExist();
    assertThat(node.counted(Event.REBUILD)).isZero();
  }

  @Test
  @Tag("long")
  void aLostOrDamagedColdFileIsBuiltAgainAndCools() throws Exception {
    IndexedEngine partition = cool(filled());
    partition.close();
    Files.delete(coldFiles(partition).getFirst().toRealPath());
    // Each cooling during the build would leave a hot segment, which matters in so small an index.
    hdd.roomBytes = 0;
    partition.open();
    until(() -> node.counted(Event.REBUILD) == 1);
    hdd.roomBytes = Long.MAX_VALUE;
    assertThat(cool(partition).verify()).isEqualTo(ROWS);

    Path file = coldFiles(partition).getFirst();
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 4;
    Files.write(file, bytes, StandardOpenOption.WRITE);
    failures = 1;
    now.addAndGet(Duration.ofDays(7).toMillis());
    until(() -> node.counted(Event.REBUILD) == 2);
    assertThat(partition.verify()).isEqualTo(ROWS);
  }

  @Test
  @Tag("long")
  void splitsAndMergesShareColdFiles() throws Exception {
    IndexedEngine whole = cool(filled());
    Path pooled = coldFiles(whole).getFirst().toRealPath();
    hdd.roomBytes = 0;
    List<IndexedEngine> parts = new ArrayList<>();
    for (KeyRange range :
        List.of(new KeyRange(null, timeline(15)), new KeyRange(timeline(15), null))) {
      long id = 2L + parts.size();
      EnginePart part =
          new EnginePart(directory.resolve("p" + id), range, new LogPosition(200, 1), new byte[0]);
      whole.engine.split(List.of(part), Set.of());
      whole.indexes.passOn(id, part);
      parts.add(partition(id, part.directory(), AFTER_MILLIS));
      assertThat(parts.getLast().verify()).isEqualTo(ROWS / 2);
    }
    EnginePart target =
        new EnginePart(directory.resolve("p4"), KeyRange.ALL, new LogPosition(300, 1), new byte[0]);
    parts.getFirst().engine.merge(parts.getLast().engine, timeline(15), target, Set.of());
    parts
        .getFirst()
        .indexes
        .passOn(4, target.directory(), target.position(), parts.getLast().indexes);
    IndexedEngine merged = partition(4, target.directory(), AFTER_MILLIS);

    assertThat(merged.verify()).isEqualTo(ROWS);
    assertThat(coldFiles(merged))
        .extracting(file -> file.toRealPath())
        .containsExactly(pooled, pooled);
    assertThat(node.counted(Event.REBUILD)).isZero();
  }

  @Test
  @Tag("long")
  void aPartitionOnAnHddIsSearchedOnlyWhereItMayWait() throws Exception {
    IndexedEngine partition = partition(1, directory.resolve("hdd/p1"), 0);
    append(partition, 1);
    partition.engine.flush().get();

    assertThatThrownBy(() -> search(partition, newest(1), List.of(), false))
        .isInstanceOf(NeedsHddException.class);
    assertThat(allPages(partition)).hasSize(TIMELINES);
    assertThat(hdd.reads).hasPositiveValue();
  }

  @Test
  @Tag("long")
  void randomChangesAndCrashesWhileTimePassesLeaveTheDocumentsEqualToTheRows() throws Exception {
    IndexedEngine partition = partition(1, directory.resolve("p1"), AFTER_MILLIS);
    for (int id = 1; id <= 400; id++) {
      append(partition, id);
      byte[] timeline = timeline(random.nextInt(TIMELINES));
      long some = 1L + random.nextInt(id);
      byte[] edited = row("edited");
      switch (random.nextInt(24)) {
        case 0 -> {
          partition.close();
          partition.open();
        }
        case 1 -> partition.engine.flush().get();
        case 2 -> partition.alter(store -> store.setColdAfterMs(random.nextInt(4) * AFTER_MILLIS));
        case 3 -> expunge(partition.indexes.expunge());
        case 4, 5, 6 -> partition.write(batch -> batch.delete(timeline, some));
        case 7, 8, 9, 10 ->
            partition.write(batch -> batch.put(timeline, some, some * 1_000, 1, edited));
        default -> partition.verify(MESSAGES, List.of(timeline));
      }
      now.addAndGet(3_000);
      node.tick();
    }
    assertThat(allPages(cool(partition))).hasSize((int) partition.verify());
    assertThat(node.counted(Event.REBUILD)).isZero();
  }

  private static IndexField field(String name, IndexFieldType type) {
    return IndexField.newBuilder().setName(name).setType(type).build();
  }

  private IndexedEngine partition(long id, Path home, long afterMillis) throws IOException {
    StoreOptions store =
        IndexedEngine.options(schema(0, WORD, TEXT, NUMBER)).toBuilder()
            .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
            .setColdAfterMs(afterMillis)
            .build();
    IndexedEngine partition = new IndexedEngine(id, home, resources, node, store);
    opened.push(partition);
    partition.awaitReady();
    return partition;
  }

  /** Old and young messages share one segment. */
  private IndexedEngine filled() throws Exception {
    IndexedEngine partition = partition(1, directory.resolve("p1"), 0);
    for (int id = 1; id <= IDS; id++) {
      append(partition, id);
    }
    partition.engine.flush().get();
    return partition;
  }

  private void append(IndexedEngine partition, long id) throws IOException {
    List<byte[]> rows =
        Stream.generate(() -> row("w" + random.nextInt(3))).limit(TIMELINES).toList();
    partition.write(
        batch -> {
          batch.time((id + 1) * 1_000);
          for (int i = 0; i < TIMELINES; i++) {
            batch.append(timeline(i), id, id * 1_000, 1, rows.get(i));
          }
        });
  }

  private byte[] row(String word) {
    String text =
        random
            .longs(6, 0, Long.MAX_VALUE)
            .mapToObj(Long::toHexString)
            .collect(Collectors.joining(" ", "good morning ", ""));
    Entry.Builder entry = Entry.newBuilder();
    entry
        .getMessageBuilder()
        .putFields(WORD.getName(), Value.newBuilder().setStringValue(word).build())
        .putFields(TEXT.getName(), Value.newBuilder().setStringValue(text).build())
        .putFields(NUMBER.getName(), Value.newBuilder().setInt64Value(random.nextInt()).build());
    return entry.build().toByteArray();
  }

  /** Sets the option, and waits until at most 15 % of the index are on SSD. */
  private IndexedEngine cool(IndexedEngine partition) throws IOException {
    partition.alter(store -> store.setColdAfterMs(AFTER_MILLIS));
    try {
      until(
          () -> {
            long hot =
                files(partition)
                    .filter(file -> !Files.isSymbolicLink(file))
                    .mapToLong(file -> file.toFile().length())
                    .sum();
            return hot <= 0.15 * (hot + partition.indexes.coldBytes())
                && partition.indexes.coldBytes() >= 0.85 * partition.indexes.bytes();
          });
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(
          partition.status()
              + " of "
              + files(partition)
                  .map(file -> file.getFileName() + " " + file.toFile().length())
                  .toList(),
          e);
    }
    return partition;
  }

  /** Lets time pass meanwhile. */
  private void until(Callable<Boolean> condition) {
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(10))
        .until(
            () -> {
              if (condition.call()) {
                return true;
              }
              now.addAndGet(Cooling.PAUSE_MILLIS / 4);
              node.tick();
              return false;
            });
  }

  private void expunge(CompletableFuture<?> done) throws Exception {
    until(done::isDone);
    done.get();
  }

  private static Stream<Path> files(IndexedEngine partition) throws IOException {
    Path root = partition.directory.resolve(IndexFiles.DIRECTORY);
    return IndexFiles.list(root).stream().map(root::resolve);
  }

  private static List<Path> coldFiles(IndexedEngine partition) throws IOException {
    return files(partition).filter(Files::isSymbolicLink).toList();
  }

  private static int deletedDocuments(IndexedEngine partition) throws Exception {
    try (IndexView view = partition.view(MESSAGES, WORD, List.of())) {
      return view.reader().numDeletedDocs();
    }
  }

  private static SearchPlan.Builder newest(int limit) {
    SearchPlan.Builder plan =
        SearchPlan.newBuilder().setKind(MESSAGES).setSchema(schema(0, WORD, TEXT, NUMBER));
    plan.getQueryBuilder()
        .getSearchBoxBuilder()
        .setField(TEXT.getName())
        .setText("\"good morn")
        .setPrefix(true);
    plan.getHitsBuilder().getPageBuilder().setLimit(limit);
    return plan;
  }

  private static PartitionResult search(
      IndexedEngine partition, SearchPlan.Builder plan, List<byte[]> timelines, boolean mayReadHdd)
      throws Exception {
    try (IndexView view = partition.view(MESSAGES, WORD, timelines)) {
      return new CompiledSearch(plan.build())
          .run(view, CompiledSearch.NO_EXPIRY, timelines, List.of(), () -> false, mayReadHdd);
    }
  }

  private static List<PartitionHit> allPages(IndexedEngine partition) throws Exception {
    List<PartitionHit> hits = new ArrayList<>();
    SearchPlan.Builder plan = newest(170);
    plan.getHitsBuilder().setKeysOnly(true);
    while (true) {
      PartitionResult page = search(partition, plan, List.of(), true);
      hits.addAll(page.getHitsList());
      if (!page.getMore()) {
        return hits;
      }
      plan.getHitsBuilder().clearAfter().addAllAfter(hits.getLast().getSortList());
    }
  }
}
