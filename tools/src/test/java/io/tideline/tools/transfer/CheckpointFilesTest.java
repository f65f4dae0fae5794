package io.tideline.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.tools.chat.TimeFormat;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Imports of one log into several targets. */
final class CheckpointFilesTest {
  private static final int IMPORTS = 8;

  @TempDir Path directory;

  @Test
  void anImportIntoAnotherStoreGetsTheNextName() throws Exception {
    Path first = directory.resolve("checkpoint");
    Checkpoint.Target other = new Checkpoint.Target("cluster", 2, 0);
    var _ = CheckpointFiles.of(new Checkpoint.Target("cluster", 1, 0), first);

    Path second = CheckpointFiles.of(other, first);

    assertThat(CheckpointFiles.of(other, first)).isEqualTo(second);
    assertThat(second).as("as later versions must find it").hasFileName("checkpoint.target-2");
  }

  @Test
  void aWipedClusterWithTheSameIdsBeginsAnew() throws Exception {
    Path first = directory.resolve("checkpoint");
    Checkpoint.Target before = new Checkpoint.Target("cluster", 1, 5_000);
    new Checkpoint(before, 9, "abcd", 0, 0, TimeFormat.UNKNOWN, 9).write(first);

    Path own = CheckpointFiles.of(new Checkpoint.Target("cluster", 1, 6_000), first);

    assertThat(Checkpoint.read(own).orElseThrow().isBegun()).isFalse();
    assertThat(CheckpointFiles.of(before, first)).isEqualTo(first);
  }

  @Test
  void aCheckpointWithoutTheTimeOfItsStoreCountsAndGetsIt() throws Exception {
    Path first = directory.resolve("checkpoint");
    Checkpoint.Target undated = new Checkpoint.Target("cluster", 1, 0);
    new Checkpoint(undated, 9, "abcd", 0, 0, TimeFormat.UNKNOWN, 9).write(first);

    assertThat(CheckpointFiles.of(new Checkpoint.Target("cluster", 1, 6_000), first))
        .isEqualTo(first);
    assertThat(Checkpoint.read(first).orElseThrow().line()).isEqualTo(9);
    assertThat(CheckpointFiles.of(new Checkpoint.Target("cluster", 1, 7_000), first))
        .as("after a wipe")
        .isNotEqualTo(first);
  }

  @Test
  void importsThatStartTogetherGetACheckpointEach() throws Exception {
    Path first = directory.resolve("checkpoint");
    List<Callable<Path>> imports = new ArrayList<>();
    for (int i = 0; i < IMPORTS; i++) {
      Checkpoint.Target target = new Checkpoint.Target("cluster-" + i, 1, 0);
      imports.add(() -> CheckpointFiles.of(target, first));
    }
    List<Path> own = new ArrayList<>();
    try (ExecutorService threads = Executors.newFixedThreadPool(IMPORTS)) {
      for (Future<Path> file : threads.invokeAll(imports)) {
        own.add(file.get());
      }
    }

    assertThat(own).doesNotHaveDuplicates();
    for (int i = 0; i < IMPORTS; i++) {
      assertThat(imports.get(i).call()).as("of the next run").isEqualTo(own.get(i));
    }
    try (var files = Files.list(directory)) {
      assertThat(files).containsExactlyInAnyOrderElementsOf(own);
    }
  }
}
