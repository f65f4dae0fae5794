package io.tideline.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class MemoryPlanTest {

  private static final long MIB = 1L << 20;

  @Test
  void halfAGibibyteOfHeapTakesTheSameOffHeap() throws Exception {
    MemoryPlan plan = MemoryPlan.of(NodeConfig.defaults(), 512 * MIB, 8192 * MIB);
    assertThat(plan)
        .isEqualTo(
            new MemoryPlan(
                512 * MIB, 256 * MIB, 64 * MIB, 128 * MIB, 128 * MIB, 64 * MIB, 64 * MIB,
                128 * MIB));
    assertThat(plan.offHeapBytes()).isEqualTo(512 * MIB);
    assertThat(plan.describe()).contains("heap up to 512 MiB", "off-heap up to 512 MiB");
  }

  @Test
  void offHeapIsAtMostAQuarterOfTheMachine() throws Exception {
    MemoryPlan plan = MemoryPlan.of(NodeConfig.defaults(), 2048 * MIB, 4096 * MIB);
    assertThat(plan.offHeapBytes()).isEqualTo(1024 * MIB);
  }

  @ParameterizedTest
  @CsvSource({
    "3072, 512, true",
    "3074, 511, true",
    "3968, 128, true",
    "4096, 128, false",
    "65536, 128, false"
  })
  void aLargeHeapShrinksTheAutomaticBudgets(long heap, long offHeap, boolean fits)
      throws Exception {
    MemoryPlan plan = MemoryPlan.of(NodeConfig.defaults(), heap * MIB, 4096 * MIB);
    assertThat(plan.offHeapBytes()).isEqualTo(offHeap * MIB);
    assertThat(plan.callBytes()).isLessThanOrEqualTo(512 * MIB);
    assertThat(plan.excess(4096 * MIB).isEmpty()).isEqualTo(fits);
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory.block_cache_bytes=800MiB", "engine.memtable_bytes=200MiB"})
  void aConfiguredPartFitsBesideALargeHeap(String setting) throws Exception {
    MemoryPlan plan = MemoryPlan.of(NodeConfig.defaults().with(setting), 3072 * MIB, 4096 * MIB);
    assertThat(plan.excess(4096 * MIB)).isEmpty();
  }

  @Test
  void theHeadCacheGrowsWithTheHeap() throws Exception {
    NodeConfig config = NodeConfig.defaults();
    assertThat(MemoryPlan.of(config, 256 * MIB, 8192 * MIB).headCacheBytes()).isEqualTo(16 * MIB);
    assertThat(MemoryPlan.of(config, 4096 * MIB, 8192 * MIB).headCacheBytes()).isEqualTo(128 * MIB);
  }

  @Test
  void configuredPartsWin() throws Exception {
    NodeConfig config =
        NodeConfig.defaults()
            .with("memory.off_heap_bytes=256MiB", "memory.block_cache_bytes=16MiB");
    MemoryPlan plan = MemoryPlan.of(config, 512 * MIB, 8192 * MIB);
    assertThat(plan.memtablePoolBytes()).isEqualTo(128 * MIB);
    assertThat(plan.blockCacheBytes()).isEqualTo(16 * MIB);
    assertThat(plan.networkBytes()).isEqualTo(64 * MIB);
  }

  @Test
  void whatDoesNotFitIsRefused() throws Exception {
    NodeConfig large = NodeConfig.defaults().with("memory.off_heap_bytes=8GiB");
    assertThatThrownBy(() -> MemoryPlan.of(large, 512 * MIB, 8192 * MIB))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("memory.off_heap_bytes");
    NodeConfig part = NodeConfig.defaults().with("memory.block_cache_bytes=8GiB");
    assertThatThrownBy(() -> MemoryPlan.of(part, 512 * MIB, 8192 * MIB))
        .hasMessageContaining("exceed the machine's 8192 MiB");
    NodeConfig calls = NodeConfig.defaults().with("memory.call_bytes=300MiB");
    assertThatThrownBy(() -> MemoryPlan.of(calls, 512 * MIB, 8192 * MIB))
        .hasMessageContaining("memory.call_bytes");
    NodeConfig http = NodeConfig.defaults().with("memory.http_bytes=300MiB");
    assertThatThrownBy(() -> MemoryPlan.of(http, 512 * MIB, 8192 * MIB))
        .hasMessageContaining("memory.http_bytes");
    NodeConfig memtable = NodeConfig.defaults().with("engine.memtable_bytes=200MiB");
    assertThatThrownBy(() -> MemoryPlan.of(memtable, 512 * MIB, 8192 * MIB))
        .hasMessageContaining("engine.memtable_bytes");
  }
}
