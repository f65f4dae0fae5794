package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.replica.Replica;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A partition looks its callers' message keys up through its engine's record filter. */
@Tag("long")
final class KeyLookUpTest {

  private static final int RUNS = 10;
  private static final int BATCH_APPENDS = 1_000;
  private static final int TIMELINES = 20;

  @TempDir private Path directory;

  private int batches;

  @Test
  void aNewKeyCostsAboutOneProbeAndEveryOldOneIsRecognised() throws Exception {
    HostSettings settings =
        HostFixture.settings(directory)
            .withEngineOptions(
                EngineOptions.DEFAULTS.withMemtableBytes(8 << 20).withRunsPerTier(32));
    try (HostFixture node = new HostFixture(new RealFileSystem(), settings, 1_000_000)) {
      node.create("chat", HostFixture.DENSE);
      Replica partition = node.replica("chat", "t0");
      for (int run = 0; run < RUNS; run++) {
        append(node, batches++, false);
        partition.flush().get();
      }

      await()
          .atMost(Duration.ofMinutes(2))
          .pollInterval(Duration.ofMillis(10))
          .untilAsserted(
              () -> {
                long before = partition.status().stats().filterProbes();
                append(node, batches++, false);
                long probes = partition.status().stats().filterProbes() - before;
                assertThat(probes).isLessThan(2L * BATCH_APPENDS);
              });

      assertThat(partition.status().stats().runs()).isGreaterThanOrEqualTo(RUNS);
      partition.flush().get();
      for (int batch = 0; batch < batches; batch++) {
        append(node, batch, true);
      }
      assertThat(node.fatal).isEmpty();
    }
  }

  private static void append(HostFixture node, int batch, boolean isRepeated) throws Exception {
    List<Command.Append> appends =
        IntStream.range(0, BATCH_APPENDS)
            .mapToObj(i -> HostFixture.append("t" + i % TIMELINES, i + " of " + batch, "text"))
            .toList();
    assertThat(HostFixture.applied(node.route("chat", "t0").writeAll(appends)))
        .hasSize(BATCH_APPENDS)
        .allMatch(
            result -> result instanceof AppendResult.Appended a && a.duplicate() == isRepeated);
  }
}
