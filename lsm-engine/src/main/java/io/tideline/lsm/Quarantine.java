package io.tideline.lsm;

import io.tideline.lsm.file.FileNames;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.StorageFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory {@code quarantine/} of an engine: another name of each damaged table, which keeps
 * its bytes for study after the engine has got rid of it, and beside it what was found, as text. It
 * stays until removed data is reclaimed; an operator may delete it at any time.
 */
final class Quarantine {

  private static final String REPORT = ".txt";

  private static final Logger log = LoggerFactory.getLogger(Quarantine.class);

  private final FileSystem fileSystem;
  private final Path directory;

  Quarantine(FileSystem fileSystem, Path engineDirectory) {
    this.fileSystem = fileSystem;
    directory = engineDirectory.resolve(FileNames.QUARANTINE);
  }

  /** Whether a table was found damaged before, perhaps by an earlier process. */
  boolean has(String table) {
    return fileSystem.exists(directory.resolve(table));
  }

  /** Deletes the tables that are not to stay, with their reports, durably. */
  void retain(Predicate<String> stays) throws IOException {
    if (fileSystem.exists(directory)) {
      for (String name : fileSystem.list(directory)) {
        String table = name.endsWith(REPORT) ? name.substring(0, name.lastIndexOf(REPORT)) : name;
        if (!stays.test(table)) {
          fileSystem.delete(directory.resolve(name));
        }
      }
      fileSystem.syncDirectory(directory);
    }
  }

  /** Keeps a table. If that fails the damage is known all the same, until the engine is closed. */
  void add(Damage damage) {
    String name = String.valueOf(damage.file().getFileName());
    try {
      fileSystem.createDirectories(directory);
      if (!has(name)) {
        fileSystem.link(damage.file(), directory.resolve(name));
      }
      Path report = directory.resolve(name + REPORT);
      if (!fileSystem.exists(report)) {
        try (StorageFile file = fileSystem.open(report, FileSystem.Mode.CREATE_NEW)) {
          file.write(ByteBuffer.wrap((damage + "\n").getBytes(StandardCharsets.UTF_8)), 0);
          file.force();
        }
      }
      fileSystem.syncDirectory(directory);
    } catch (IOException e) {
      log.warn("{}: cannot quarantine the damaged table: {}", damage.file(), e.getMessage());
    }
  }
}
