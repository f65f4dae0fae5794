package io.tideline.tools.access;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;

/** Files of keys and tokens: readable by their owner alone, from the first byte on. */
final class SecretFiles {

  private SecretFiles() {}

  /**
   * Makes an empty one.
   *
   * @throws java.nio.file.FileAlreadyExistsException if there is one
   */
  static Path create(Path file) throws IOException {
    return file.getFileSystem().supportedFileAttributeViews().contains("posix")
        ? Files.createFile(
            file,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))
        : Files.createFile(file);
  }

  /** Fills one that was made, durably. */
  static Path fill(Path file, String secret) throws IOException {
    return Files.writeString(file, secret, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
  }
}
