package io.tideline.tools.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchService;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileTreesTest {

  private static final int FILES = 2_000;

  @TempDir private Path temporary;

  /** Ctrl-C reaches a benchmark and its nodes at once, and a node that stops removes files. */
  @Test
  void filesThatAnotherRemovesMeanwhileAreNoFailure() throws Exception {
    Path tree = Files.createDirectory(temporary.resolve("tree"));
    List<File> files = new ArrayList<>();
    for (int i = 0; i < FILES; i++) {
      files.add(Files.createFile(tree.resolve("file-" + i)).toFile());
    }
    CompletableFuture<Void> other = CompletableFuture.runAsync(() -> files.forEach(File::delete));

    FileTrees.deleteTree(tree);

    other.join();
    assertThat(tree).doesNotExist();
  }

  /** A node that is being killed may still make a file where all have been listed. */
  @RepeatedTest(3)
  void atLastAlsoAFileIsRemovedThatAnotherMakesMeanwhile() throws Exception {
    Path tree = temporary.resolve("tree");
    Path inner = Files.createDirectories(tree.resolve("inner"));
    for (int i = 0; i < FILES; i++) {
      Files.createFile(inner.resolve("file-" + i));
    }
    TestSurroundings surroundings = new TestSurroundings();
    try (WatchService watcher = inner.getFileSystem().newWatchService()) {
      inner.register(watcher, StandardWatchEventKinds.ENTRY_DELETE);
      CompletableFuture<Void> removal =
          CompletableFuture.runAsync(
              () -> FileTrees.deleteTreeAtLast(tree, surroundings.context()));
      var _ = watcher.poll(1, TimeUnit.SECONDS);
      // In vain if the tree is gone already.
      var _ = tree.resolve("late").toFile().mkdir();
      removal.join();
    }

    assertThat(surroundings.err()).isEmpty();
    assertThat(tree).doesNotExist();
  }

  @Test
  void aTreeThatIsNotThereIsAFailure() {
    assertThatThrownBy(() -> FileTrees.deleteTree(temporary.resolve("mistyped")))
        .isInstanceOf(NoSuchFileException.class);
  }
}
