package io.tideline.server.access;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.tideline.lsm.fs.OwnerOnly;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;

/**
 * The files of the audit log: one for each day in UTC, {@code 2027-01-31.jsonl}, in a directory
 * that only the node's user may enter. None is kept open, so they may be moved away at any time.
 *
 * <p>Threading: for one thread at a time.
 */
final class AuditFiles {
  private static final String SUFFIX = ".jsonl";
  private static final String NAMES = "[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9]" + SUFFIX;

  private final Path directory;
  private final Duration keep;

  /**
   * @param keep how long a file stays after its day; zero for ever
   */
  AuditFiles(Path directory, Duration keep) {
    this.directory = directory;
    this.keep = keep;
  }

  void createDirectory() throws IOException {
    if (!Files.isDirectory(directory)) {
      Files.createDirectory(directory, OwnerOnly.DIRECTORY);
      sync(directory.resolve(".."));
    }
  }

  /** Returns when the lines are on disk. After a failure some may be, and may come again. */
  void append(List<String> lines, Instant now) throws IOException {
    createDirectory();
    boolean isNew;
    try (FileChannel file = FileChannel.open(directory.resolve(name(now)), CREATE, READ, WRITE)) {
      isNew = file.size() == 0;
      String text = (isNew || endsWithALine(file) ? "" : "\n") + String.join("", lines);
      ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
      file.position(file.size());
      while (bytes.hasRemaining()) {
        file.write(bytes);
      }
      file.force(false);
    }
    if (isNew) {
      sync(directory);
    }
  }

  /** A crash or a full disk may have left half a line, which must not spoil the next. */
  private static boolean endsWithALine(FileChannel file) throws IOException {
    ByteBuffer last = ByteBuffer.allocate(1);
    return file.read(last, file.size() - 1) == 1 && last.get(0) == '\n';
  }

  List<Path> all() throws IOException {
    List<Path> all = new ArrayList<>();
    if (Files.isDirectory(directory)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, NAMES)) {
        files.forEach(all::add);
      }
    }
    return all;
  }

  void deleteOld(Instant now) throws IOException {
    if (keep.isZero() || !Files.isDirectory(directory)) {
      return;
    }
    String oldestKept = name(now.minus(keep));
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, NAMES)) {
      for (Path file : files) {
        if (file.getFileName().toString().compareTo(oldestKept) < 0) {
          Files.deleteIfExists(file);
        }
      }
    }
  }

  private static String name(Instant time) {
    return LocalDate.ofInstant(time, ZoneOffset.UTC) + SUFFIX;
  }

  static void sync(Path folder) throws IOException {
    try (FileChannel channel = FileChannel.open(folder, READ)) {
      channel.force(true);
    }
  }

  @Override
  public String toString() {
    return directory.toString();
  }
}
