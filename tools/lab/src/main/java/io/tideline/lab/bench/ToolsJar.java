package io.tideline.lab.bench;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.Optional;

/** The jar of a build that names all others, in the order that the class path needs. */
public final class ToolsJar {

  public static final String PATTERN = "tideline-tools-*.jar";

  private ToolsJar() {}

  /**
   * Whether a file is the tools jar in the lib directory of a build. Maven's own has no others
   * beside it.
   */
  public static boolean isOne(Path file) {
    return file.getFileSystem().getPathMatcher("glob:**/lib/" + PATTERN).matches(file);
  }

  /** Empty if the directory has none, or is not there. */
  public static Optional<Path> in(Path lib) throws IOException {
    if (!Files.isDirectory(lib)) {
      return Optional.empty();
    }
    try (DirectoryStream<Path> jars = Files.newDirectoryStream(lib.toAbsolutePath(), PATTERN)) {
      Iterator<Path> found = jars.iterator();
      return found.hasNext() ? Optional.of(found.next()) : Optional.empty();
    }
  }
}
