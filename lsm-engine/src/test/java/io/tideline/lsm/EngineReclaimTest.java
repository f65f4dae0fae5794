package io.tideline.lsm;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.lsm.file.FileNames;
import io.tideline.lsm.fs.DiskFullException;
import io.tideline.lsm.inspect.EngineChecker;
import io.tideline.lsm.testing.Await;
import io.tideline.lsm.testing.CrashFileSystem;
import io.tideline.lsm.testing.RemovedData;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Removed data leaves the files, and tables without any stay as they are. */
class EngineReclaimTest {

  private static final Path DIRECTORY = Path.of("/engine");
  private static final int TIMELINES = 200;
  private static final EngineOptions OPTIONS =
      EngineOptions.DEFAULTS
          .withMemtableBytes(64 << 10)
          .withBlockBytes(1 << 10)
          .withCompression(EngineOptions.Compression.NONE);

  private final CrashFileSystem disk = new CrashFileSystem(CrashFileSystem.Order.ORDERED);
  private final EngineResources resources = EngineResources.create(disk, 32 << 20, 1 << 20, 1, 5);
  private Engine engine;
  private long index;

  /** One run of several tables, with two rows of each timeline, and two records. */
  @BeforeEach
  void fill() throws Exception {
    engine = Engine.open(DIRECTORY, OPTIONS, resources);
    WriteBatch batch = batch().time(10);
    for (int t = 0; t < TIMELINES; t++) {
      batch.append(timeline(t), 1, t == 100 ? 5 : 10, 0, value("first of " + t + "."));
      batch.append(timeline(t), 2, 10, 0, value("second of " + t + "."));
    }
    batch.putRecord(1, bytes("lasting key"), value("lasting record"), WriteBatch.NEVER);
    batch.putRecord(1, bytes("passing key"), value("passing record"), 20);
    apply(batch);
    assertThat(tables(DIRECTORY)).hasSizeGreaterThan(4);
  }

  @AfterEach
  void closeAndCheck() throws IOException {
    engine.close();
    resources.close();
    assertThat(EngineChecker.check(disk, DIRECTORY)).isEmpty();
    assertThat(disk.openHandles()).isZero();
  }

  static Stream<Arguments> removals() {
    return Stream.of(
        removal("first of 100.", batch -> batch.put(timeline(100), 1, 5, 0, bytes("recalled"))),
        removal("first of 100.", batch -> batch.delete(timeline(100), 1)),
        removal("first of 100.", batch -> batch.trim(timeline(100), 1)),
        removal("first of 100.", batch -> batch.expireBefore(6)),
        removal("second of 100.", batch -> batch.deleteTimeline(timeline(100))),
        removal("lasting key", batch -> batch.deleteRecord(1, bytes("lasting key"))),
        removal(
            "lasting record",
            batch -> batch.putRecord(1, bytes("lasting key"), bytes("new"), WriteBatch.NEVER)),
        removal("passing key", batch -> batch.time(20)));
  }

  private static Arguments removal(String text, Consumer<WriteBatch> change) {
    return Arguments.of(text, change);
  }

  @ParameterizedTest(name = "[{index}] {0}")
  @MethodSource("removals")
  void onlyTheTableWithRemovedDataIsRewritten(String text, Consumer<WriteBatch> removal)
      throws Exception {
    engine.reclaim(ReclaimScope.ALL); // The next pass takes these tables for settled.
    List<String> others = new ArrayList<>(tables(DIRECTORY));
    others.removeAll(filesWith(disk, DIRECTORY, text));
    assertThat(others).hasSize(tables(DIRECTORY).size() - 1);
    WriteBatch batch = batch();
    removal.accept(batch);
    apply(batch);
    RangeHash content = engine.rangeHash(KeyRange.ALL);
    assertThat(filesWith(disk, DIRECTORY, text)).isNotEmpty();

    assertThat(engine.reclaim(ReclaimScope.ALL).bytesFreed()).isPositive();

    assertThat(filesWith(disk.crashClone(1, 0), DIRECTORY, text)).isEmpty();
    assertThat(tables(DIRECTORY)).containsAll(others);
    assertThat(engine.rangeHash(KeyRange.ALL)).isEqualTo(content);
    assertThat(engine.reclaim(ReclaimScope.ALL)).isEqualTo(Reclaimed.NOTHING);
  }

  @Test
  void editThatExpiresLaterLeavesASettledTable() throws Exception {
    apply(batch().put(timeline(7), 1, 3, 0, value("edited")));
    engine.reclaim(ReclaimScope.ALL);
    apply(batch().expireBefore(4));

    engine.reclaim(ReclaimScope.ALL);

    assertThat(filesWith(disk, DIRECTORY, "edited")).isEmpty();
  }

  @Test
  void partOfASplitGivesUpTheOtherPartsBytes() throws Exception {
    Path left = Path.of("/left");
    KeyRange range = new KeyRange(null, timeline(100));
    engine.split(
        List.of(new EnginePart(left, range, new LogPosition(1, 1), new byte[0])), Set.of());
    try (Engine part = Engine.open(left, OPTIONS, resources)) {
      RangeHash content = part.rangeHash(KeyRange.ALL);
      assertThat(filesWith(disk, left, "first of 100.")).isNotEmpty();

      part.reclaim(ReclaimScope.OUT_OF_BOUNDS);

      assertThat(filesWith(disk, left, "first of 100.")).isEmpty();
      assertThat(filesWith(disk, left, "timeline-100")).isEmpty();
      assertThat(part.rangeHash(KeyRange.ALL)).isEqualTo(content);
    }
  }

  @Test
  void waitsForAViewThatKeepsTheOldTable() throws Exception {
    apply(batch().trim(timeline(100), 1));
    FutureTask<Reclaimed> reclaiming = new FutureTask<>(() -> engine.reclaim(ReclaimScope.ALL));
    try (ReadView _ = engine.view()) {
      Thread thread = Thread.ofPlatform().start(reclaiming);
      Await.until("it pauses", () -> thread.getState() == Thread.State.TIMED_WAITING);
      assertThat(filesWith(disk, DIRECTORY, "first of 100.")).isNotEmpty();
    }
    reclaiming.get();
    assertThat(filesWith(disk, DIRECTORY, "first of 100.")).isEmpty();
  }

  @Test
  void fullDiskFailsThePassAndTheNextOneCompletesIt() throws Exception {
    apply(batch().trim(timeline(100), 1));
    disk.setCapacityBytes(disk.usedBytes());

    assertThatThrownBy(() -> engine.reclaim(ReclaimScope.ALL))
        .isInstanceOf(DiskFullException.class);

    disk.setCapacityBytes(Long.MAX_VALUE);
    engine.reclaim(ReclaimScope.ALL);
    assertThat(RemovedData.in(disk, DIRECTORY)).isEmpty();
  }

  @Test
  void quarantineLosesTablesThatHaveLeftTheEngine() throws Exception {
    Path quarantine = DIRECTORY.resolve(FileNames.QUARANTINE);
    String table = filesWith(disk, DIRECTORY, "first of 100.").getFirst();
    disk.createDirectories(quarantine);
    disk.link(DIRECTORY.resolve(table), quarantine.resolve(table));
    apply(batch().trim(timeline(100), 1));

    engine.reclaim(ReclaimScope.ALL);

    assertThat(disk.list(quarantine)).isEmpty();
  }

  private WriteBatch batch() {
    return new WriteBatch().clear(new LogPosition(++index, 1));
  }

  private void apply(WriteBatch batch) throws Exception {
    engine.apply(batch);
    engine.flush().get();
    engine.awaitQuiescence();
  }

  private List<String> tables(Path directory) throws IOException {
    return disk.list(directory).stream().filter(n -> FileNames.tableId(n).isPresent()).toList();
  }

  private static List<String> filesWith(CrashFileSystem disk, Path directory, String text)
      throws IOException {
    List<String> names = new ArrayList<>();
    for (String name : disk.list(directory)) {
      if (!name.equals(FileNames.QUARANTINE)
          && new String(disk.contents(directory.resolve(name)), ISO_8859_1).contains(text)) {
        names.add(name);
      }
    }
    return names;
  }

  private static byte[] timeline(int number) {
    return bytes("timeline-%03d".formatted(number));
  }

  private static byte[] value(String text) {
    return bytes(text + " ".repeat(1_000));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }
}
