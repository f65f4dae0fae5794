package io.tideline.lsm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.file.FileNames;
import io.tideline.lsm.inspect.EngineChecker;
import io.tideline.lsm.manifest.ManifestReader;
import io.tideline.lsm.testing.CrashFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What flushes and compactions keep of records that have expired or were deleted. */
class DeadRecordsTest {

  private static final Path DIRECTORY = Path.of("/engine");
  private static final int TABLE = 0;
  private static final long NOW = 5_000;
  private static final byte[] VALUE = key("value");

  private final CrashFileSystem disk = new CrashFileSystem(CrashFileSystem.Order.ORDERED);
  private EngineResources resources;
  private Engine engine;
  private long index;

  @BeforeEach
  void open() throws IOException {
    resources = EngineResources.create(disk, 16 << 20, 1 << 20, 1);
    EngineOptions options = EngineOptions.DEFAULTS.withMemtableBytes(64 << 10).withRunsPerTier(2);
    // A filter that hardly errs: what it lets pass stays as a tombstone.
    engine = Engine.open(DIRECTORY, options.withFilterBitsPerKey(32), resources);
  }

  @AfterEach
  void close() throws IOException {
    engine.close();
    resources.close();
    assertThat(EngineChecker.check(disk, DIRECTORY)).isEmpty();
  }

  @Test
  void aRecordIsWrittenUntilTheMillisecondInWhichItExpires() throws Exception {
    flush(
        batch()
            .putRecord(TABLE, key("expired"), VALUE, NOW)
            .putRecord(TABLE, key("live"), VALUE, NOW + 1)
            .time(NOW));
    engine.compactAll().get();

    assertThat(rowsOfRuns()).containsExactly(1L);
    try (ReadView view = engine.view()) {
      assertThat(view.record(TABLE, key("live"))).contains(VALUE);
    }
  }

  @Test
  void aCompactionKeepsOnlyTheDeadRecordsThatHideAnOlderOne() throws Exception {
    byte[] tooLargeToBeCompactedWithFlushes = new byte[1 << 20];
    new Random(1).nextBytes(tooLargeToBeCompactedWithFlushes);
    flush(
        batch()
            .putRecord(TABLE, key("a-deleted"), VALUE, WriteBatch.NEVER)
            .putRecord(TABLE, key("a-replaced"), VALUE, WriteBatch.NEVER)
            .putRecord(TABLE, key("z"), tooLargeToBeCompactedWithFlushes, WriteBatch.NEVER));
    flush(expiring("b").putRecord(TABLE, key("a-replaced"), VALUE, NOW));
    flush(
        expiring("c")
            .deleteRecord(TABLE, key("a-deleted"))
            .deleteRecord(TABLE, key("d"))
            .time(NOW));

    assertThat(rowsOfRuns()).containsExactly(2L, 3L);
    try (ReadView view = engine.view()) {
      assertThat(view.record(TABLE, key("a-deleted"))).isEmpty();
      assertThat(view.record(TABLE, key("a-replaced"))).isEmpty();
    }
  }

  private WriteBatch expiring(String prefix) {
    WriteBatch batch = batch();
    for (int i = 0; i < 20; i++) {
      batch.putRecord(TABLE, key(prefix + i), VALUE, NOW);
    }
    return batch;
  }

  private WriteBatch batch() {
    return new WriteBatch().clear(new LogPosition(++index, 1));
  }

  private void flush(WriteBatch batch) throws Exception {
    engine.apply(batch);
    engine.flush().get();
    engine.awaitQuiescence();
  }

  /** Newest first; tombstones count. */
  private List<Long> rowsOfRuns() throws IOException {
    return ManifestReader.read(disk, DIRECTORY.resolve(FileNames.MANIFEST)).state().runs().stream()
        .map(run -> run.tables().stream().mapToLong(table -> table.properties().rows()).sum())
        .toList();
  }

  private static byte[] key(String text) {
    return text.getBytes(UTF_8);
  }
}
