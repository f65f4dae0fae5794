package io.tideline.tools.cli;

import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import org.jspecify.annotations.Nullable;

/** Directories with everything in them. */
public final class FileTrees {

  /** Nodes are killed at the same time, and may make files until they are dead. */
  private static final int ATTEMPTS_AT_LAST = 5;

  private FileTrees() {}

  /**
   * Removes a directory and everything in it; follows no links. A node that is stopping may remove
   * some of it meanwhile.
   */
  public static void deleteTree(Path directory) throws IOException {
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Files.deleteIfExists(file);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException failure)
              throws IOException {
            if (failure instanceof NoSuchFileException && !file.equals(directory)) {
              return FileVisitResult.CONTINUE;
            }
            throw failure;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path visited, @Nullable IOException failure)
              throws IOException {
            if (failure != null) {
              throw failure;
            }
            Files.deleteIfExists(visited);
            return FileVisitResult.CONTINUE;
          }
        });
  }

  /** As {@link #deleteTree} while the process ends: a failure is only told. */
  public static void deleteTreeAtLast(Path directory, ToolContext context) {
    for (int attempt = 1; ; attempt++) {
      try {
        deleteTree(directory);
        return;
      } catch (IOException left) {
        if (!(left instanceof DirectoryNotEmptyException) || attempt == ATTEMPTS_AT_LAST) {
          context.err().println("could not remove " + directory + ": " + left);
          return;
        }
      }
    }
  }
}
