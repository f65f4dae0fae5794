package io.tideline.it;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;

/** Searches the files of running nodes. */
final class FileSearch {
  private FileSearch() {}

  static List<String> filesWith(String text, Path directory) {
    List<String> found = new ArrayList<>();
    try {
      Files.walkFileTree(
          directory,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
                throws IOException {
              try {
                if (Files.readString(file, ISO_8859_1).contains(text)) {
                  found.add(file.toString());
                }
                return FileVisitResult.CONTINUE;
              } catch (NoSuchFileException deleted) {
                return visitFileFailed(file, deleted);
              }
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
              return e instanceof NoSuchFileException
                  ? FileVisitResult.CONTINUE
                  : super.visitFileFailed(file, e);
            }
          });
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    return found;
  }
}
