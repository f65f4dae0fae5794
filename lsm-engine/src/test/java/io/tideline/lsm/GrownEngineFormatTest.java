package io.tideline.lsm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.ModelCheck;
import io.tideline.lsm.testing.ModelStore;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The files of an engine that 0.2.0 has written, with what the golden files are too small for: file
 * ids of two digits, filters of many lines and segments, long indexes, hot and cold tables.
 *
 * <p>The archive was made with {@code -Dtideline.engine.archive=make}. Never make it again, and
 * never change the {@link #history}.
 */
final class GrownEngineFormatTest {

  private static final Path ARCHIVE = Path.of("src/test/resources/golden/engine-0.2.0.zip");

  private static final int FLUSHES = 24;

  /** What the flushes up to this one have written is merged into cold tables. */
  private static final int COLD_FLUSHES = 16;

  private static final int CHANGES_PER_FLUSH = 400;
  private static final int TIMELINES = 5_000;
  private static final long HOUR_MILLIS = 3_600_000;

  private static final EngineOptions OPTIONS =
      EngineOptions.DEFAULTS
          .withBlockBytes(1 << 10)
          .withScheme(CompactionScheme.LONG_LIVED.withColdAfterMillis(HOUR_MILLIS));

  @Test
  void theyHoldWhatTheyHeld(@TempDir Path directory) throws Exception {
    Path unpacked = Files.createDirectory(directory.resolve("unpacked"));
    ModelStore model = new ModelStore();
    history().forEach(model::apply);
    try (EngineResources resources =
        EngineResources.create(new RealFileSystem(), 256L << 20, 4L << 20, 1)) {
      if (System.getProperty("tideline.engine.archive") != null) {
        makeArchive(directory.resolve("made"), resources);
      }
      try (FileSystem zip = FileSystems.newFileSystem(ARCHIVE)) {
        copyFiles(zip.getPath("/"), unpacked);
      }

      try (Engine engine = Engine.open(unpacked, OPTIONS, resources)) {
        try (ReadView view = engine.view()) {
          ModelCheck.assertSame(view, model);
        }
        engine.scrub().get();
        assertThat(engine.damage()).isEmpty();
      }
    }
  }

  /** One batch for each flush. The numbers of {@link Random} are the same in every JDK. */
  private static List<WriteBatch> history() {
    Random random = new Random(2);
    long[] lastIds = new long[TIMELINES];
    List<WriteBatch> batches = new ArrayList<>();
    for (int flush = 1; flush <= FLUSHES; flush++) {
      long millis = (flush < COLD_FLUSHES ? 1 : 10) * HOUR_MILLIS + flush;
      long rowMillis = flush == COLD_FLUSHES ? HOUR_MILLIS + flush : millis;
      WriteBatch batch = new WriteBatch().clear(new LogPosition(flush, 1)).time(millis);
      for (int i = 0; i < CHANGES_PER_FLUSH; i++) {
        // A quarter of the changes go to a few long timelines.
        int timeline = random.nextInt(random.nextInt(4) == 0 ? 5 : TIMELINES);
        byte[] key = ("timeline " + timeline + "-".repeat(timeline % 97 * 3)).getBytes(UTF_8);
        byte[] value = "tide ".repeat(i == 0 ? 20_000 : random.nextInt(40)).getBytes(UTF_8);
        int kind = random.nextInt(WriteBatch.KIND_MAX + 1);
        int table = timeline % WriteBatch.RECORD_TABLES_MAX;
        long last = lastIds[timeline];
        long anyId = 1 + random.nextInt(Math.max(1, (int) last));
        switch (last == 0 ? -1 : random.nextInt(40)) {
          case 0, 1, 2 -> batch.put(key, anyId, rowMillis, kind, value);
          case 3, 4, 5 -> batch.delete(key, anyId);
          case 6 -> batch.trim(key, 1 + anyId / 8);
          case 7 -> batch.deleteTimeline(timeline < 5 ? "none".getBytes(UTF_8) : key);
          case 8, 9, 10, 11 -> batch.putRecord(table, key, value, WriteBatch.NEVER);
          case 12 -> batch.deleteRecord(table, key);
          default -> {
            lastIds[timeline] += timeline % 2 == 0 ? 1 : 1 + random.nextInt(1_000);
            batch.append(key, lastIds[timeline], rowMillis, kind, value);
          }
        }
      }
      batches.add(batch);
    }
    return batches;
  }

  private static void makeArchive(Path directory, EngineResources resources) throws Exception {
    try (Engine engine = Engine.open(directory, OPTIONS, resources)) {
      for (WriteBatch batch : history()) {
        engine.apply(batch);
        engine.flush().get();
        if (batch.position().index() == COLD_FLUSHES) {
          engine.compactAll().get();
        }
        engine.awaitQuiescence();
      }
    }
    try (FileSystem zip = FileSystems.newFileSystem(ARCHIVE, Map.of("create", true))) {
      copyFiles(directory, zip.getPath("/"));
    }
  }

  private static void copyFiles(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(String.valueOf(file.getFileName())));
      }
    }
  }
}
