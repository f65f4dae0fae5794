package io.tideline.server.log;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.fs.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Which segment is the newest, and how large. Each other one is vouched for by its successor;
 * without this note, a log that has lost its end would look whole.
 *
 * <p>The note is the name of an empty file: a rename changes it at once, and needs no space. It
 * never says more than is durable. It is raised after a segment has its name and before anything is
 * written to it, and lowered before a segment is cut.
 *
 * @param number there is a segment of this number, or a later one
 * @param bytes the least size of its file while it has no successor
 */
record NewestSegment(long number, long bytes) {

  private static final Pattern NAME = Pattern.compile("newest-([1-9]\\d{0,15})-([1-9]\\d{0,15})");

  /** The later note is the greater one. */
  private static final Comparator<NewestSegment> BY_AGE =
      Comparator.comparingLong(NewestSegment::number).thenComparingLong(note -> -note.bytes());

  /** What a directory says; empty for a new log, and for one of a release that wrote no note. */
  static Optional<NewestSegment> read(FileSystem fileSystem, Path directory) throws IOException {
    return all(fileSystem, directory).stream().max(BY_AGE);
  }

  /** More than one only where a copy of the directory was put over another. */
  private static List<NewestSegment> all(FileSystem fileSystem, Path directory) throws IOException {
    List<NewestSegment> notes = new ArrayList<>();
    for (String name : FileHandles.await(() -> fileSystem.list(directory))) {
      Matcher note = NAME.matcher(name);
      if (note.matches()) {
        notes.add(new NewestSegment(Long.parseLong(note.group(1)), Long.parseLong(note.group(2))));
      }
    }
    return notes;
  }

  /** Makes this what the directory says, durably. */
  void write(FileSystem fileSystem, Path directory) throws IOException {
    Optional<NewestSegment> before = read(fileSystem, directory);
    Path path = path(directory);
    if (before.isEmpty()) {
      FileHandles.await(() -> fileSystem.open(path, FileSystem.Mode.CREATE_NEW)).close();
    } else if (!before.get().equals(this)) {
      fileSystem.rename(before.get().path(directory), path);
    }
    FileHandles.syncDirectory(fileSystem, directory);
  }

  /**
   * @param found the newest segment there is, null if there is none
   * @throws CorruptionException if the log ends earlier than it did
   */
  void require(Path directory, @Nullable Segment found) throws CorruptionException {
    Path path = directory.resolve(LogFormat.segmentName(number));
    if (found == null || found.number() < number) {
      throw new CorruptionException(
          path, 0, "a file of " + bytes + " bytes", "none; the newest segment is missing");
    }
    if (found.number() == number && found.size() < bytes) {
      throw new CorruptionException(
          path,
          found.size(),
          "a file of " + bytes + " bytes",
          "one of " + found.size() + "; its end is cut off");
    }
  }

  private Path path(Path directory) {
    return directory.resolve("newest-" + number + "-" + bytes);
  }
}
