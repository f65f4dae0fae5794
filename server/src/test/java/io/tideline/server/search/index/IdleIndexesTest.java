package io.tideline.server.search.index;

import static io.tideline.server.search.index.IndexedEngine.WORD;
import static io.tideline.server.search.index.IndexedEngine.schema;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.EngineResources;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.proto.v1.IndexKind;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What many indexes hold of a node when nobody uses them. */
@Tag("long")
@EnabledOnOs(value = OS.LINUX, disabledReason = "reads /proc/self/maps")
final class IdleIndexesTest {

  private static final int PARTITIONS = 1_000;
  private static final long HEAP_BYTES_EACH_MAX = 100 << 10;
  private static final int MAPS_EACH_MAX = 10;
  private static final long IDLE_MILLIS = 30_000;

  @TempDir private Path directory;

  private final AtomicLong now = new AtomicLong();

  @Test
  void aThousandIndexedPartitionsWithOneMessageEachHoldLittleWhenIdle() throws Exception {
    List<IndexedEngine> partitions = new ArrayList<>();
    try (EngineResources resources =
            EngineResources.create(new RealFileSystem(), 256L << 20, 4L << 20, 1);
        NodeIndexes node = new NodeIndexes(NodeIndexes.Budget.of(1L << 30, 0), now::get)) {
      long heapBefore = liveHeapBytes();
      try {
        for (int id = 1; id <= PARTITIONS; id++) {
          IndexedEngine partition =
              new IndexedEngine(id, directory.resolve("p" + id), resources, node, schema(0, WORD));
          partitions.add(partition);
          partition.append(1, 1, 1, "a");
        }
        for (IndexedEngine partition : partitions) {
          assertThat(messagesFound(partition)).isOne();
        }
        assertThat(mappedFiles()).as("in use").isBetween(1L, (long) MAPS_EACH_MAX * PARTITIONS);

        now.addAndGet(IDLE_MILLIS);
        await().atMost(Duration.ofMinutes(1)).until(() -> mappedFiles() == 0);
        assertThat((liveHeapBytes() - heapBefore) / PARTITIONS)
            .as("heap of a partition, with its engine")
            .isLessThan(HEAP_BYTES_EACH_MAX);
        assertThat(messagesFound(partitions.getFirst())).isOne();
      } finally {
        for (IndexedEngine partition : partitions) {
          partition.close();
        }
      }
    }
  }

  private static long messagesFound(IndexedEngine partition) throws Exception {
    return partition.verify(IndexKind.INDEX_KIND_MESSAGES, List.of());
  }

  private long mappedFiles() throws IOException {
    try (Stream<String> maps = Files.lines(Path.of("/proc/self/maps"))) {
      return maps.filter(map -> map.contains(directory.toString())).count();
    }
  }

  private static long liveHeapBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }
}
