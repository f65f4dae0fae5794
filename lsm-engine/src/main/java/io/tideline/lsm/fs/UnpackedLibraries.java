package io.tideline.lsm.fs;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/** Native code that a library has unpacked into the temporary directory, and loaded. */
public final class UnpackedLibraries {

  /** What this process has loaded; on Linux only. */
  private static final Path MAPS = Path.of("/proc/self/maps");

  private static final Pattern LZ4 = Pattern.compile("/liblz4-java-\\d+\\.so$");

  private UnpackedLibraries() {}

  /**
   * Deletes this process's copy of lz4-java's, which stays usable. The library does so only at an
   * orderly exit, so each killed process would leave one.
   */
  public static void deleteLz4() {
    try {
      for (String line :
          Files.exists(MAPS)
              ? Files.readAllLines(MAPS, StandardCharsets.ISO_8859_1)
              : List.<String>of()) {
        if (LZ4.matcher(line).find()) {
          Files.deleteIfExists(Path.of(line.substring(line.indexOf('/'))));
        }
      }
    } catch (IOException | InvalidPathException e) {
      LoggerFactory.getLogger(UnpackedLibraries.class).debug("lz4's file stays until the exit", e);
    }
  }
}
