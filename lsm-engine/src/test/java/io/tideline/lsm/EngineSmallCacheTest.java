package io.tideline.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.compaction.CompactionPicker;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads of records that are many times the block cache, on real files. */
class EngineSmallCacheTest {

  private static final int TABLE = 1;
  private static final int RUNS = 5;
  private static final int KEYS = 10_000;
  private static final long TICK_MILLIS = 10;

  /** So that no read seems slow. */
  private static final EngineClock STANDING =
      new EngineClock() {
        @Override
        long nanos() {
          return 0;
        }
      };

  private final SplittableRandom random = new SplittableRandom(1);
  private EngineResources resources;
  private Engine engine;

  /** Neighbouring keys lie in different runs. */
  @BeforeEach
  void open(@TempDir Path directory) throws Exception {
    resources =
        EngineResources.create(new RealFileSystem(), 16 << 20, 256 << 10, 1, TICK_MILLIS, STANDING);
    resources.setCompactionBytesPerSecond(0);
    engine =
        Engine.open(
            directory.resolve("engine"), EngineOptions.DEFAULTS.withBlockBytes(4 << 10), resources);
    for (int run = 0; run < RUNS; run++) {
      WriteBatch batch = new WriteBatch().clear(new LogPosition(run + 1, 1));
      for (int number = run; number < KEYS; number += RUNS) {
        batch.putRecord(TABLE, key(number), new byte[200], WriteBatch.NEVER);
      }
      engine.apply(batch);
      engine.flush().get();
    }
  }

  @AfterEach
  void close() throws IOException {
    engine.close();
    resources.close();
  }

  @Test
  void walksThatLoadBlocksGetTheirRunsMergedAndLookUpsDoNot() throws Exception {
    for (int i = 0; i < 2 * CompactionPicker.SPARED_LOADS_MIN; i++) {
      lookUp(1);
    }
    engine.awaitQuiescence();
    assertThat(engine.stats().runs()).isEqualTo(RUNS);

    for (int i = 0; i < CompactionPicker.SPARED_LOADS_MIN / 2; i++) {
      walk();
    }
    Await.until("runs are merged", () -> engine.stats().runs() < RUNS);
    walk();
  }

  private int lookUp(int count) throws IOException {
    try (ReadView view = engine.view()) {
      for (int i = 0; i < count; i++) {
        assertThat(view.record(TABLE, key(random.nextInt(KEYS)))).isPresent();
      }
    }
    return count;
  }

  private void walk() throws IOException {
    int first = random.nextInt(KEYS);
    try (ReadView view = engine.view();
        RecordCursor records = view.records(TABLE, key(first), key(first + 1))) {
      assertThat(records.next()).isTrue();
      assertThat(records.key()).isEqualTo(key(first));
      assertThat(records.next()).isFalse();
    }
  }

  private static byte[] key(int number) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
  }
}
