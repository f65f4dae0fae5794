package io.tideline.tools.transfer;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The checkpoints of one log, one for each target: the first has the name that was asked for,
 * further ones lie beside it as {@code NAME.target-2}, {@code NAME.target-3} and so on. None
 * replaces another, for an import without its checkpoint would not know what is unfinished.
 */
final class CheckpointFiles {
  private static final String FURTHER = ".target-";

  private CheckpointFiles() {}

  /**
   * The file with the checkpoint of {@code target}. If it has none, one at the start is made, so
   * that an import that begins at the same time takes another name.
   */
  static Path of(Checkpoint.Target target, Path first) throws IOException {
    while (true) {
      // Before the search: if the same target takes this name later, it is found in the next round.
      Path free = free(first);
      Optional<Path> own = find(target, first);
      if (own.isPresent()) {
        complete(own.get(), target);
        return own.get();
      }
      if (claim(free, target)) {
        return free;
      }
    }
  }

  /** Adds what an older version has not noted of the target. */
  private static void complete(Path file, Checkpoint.Target target) throws IOException {
    Optional<Checkpoint> found = Checkpoint.read(file);
    if (found.isPresent() && !found.get().target().equals(target)) {
      found.get().with(target).write(file);
    }
  }

  private static Optional<Path> find(Checkpoint.Target target, Path first) throws IOException {
    Path unused = null;
    for (Path file : existing(first)) {
      Optional<Checkpoint> found = Checkpoint.read(file);
      if (found.isPresent() && found.get().target().isSameAs(target)) {
        if (found.get().isBegun()) {
          return Optional.of(file);
        }
        unused = file;
      }
    }
    return Optional.ofNullable(unused);
  }

  private static Path free(Path first) {
    Path free = first;
    for (int number = 2; Files.exists(free, LinkOption.NOFOLLOW_LINKS); number++) {
      free = first.resolveSibling(first.getFileName() + FURTHER + number);
    }
    return free;
  }

  /** Returns false if another import was faster. */
  private static boolean claim(Path free, Checkpoint.Target target) throws IOException {
    Path draft = free.resolveSibling(free.getFileName() + "." + UUID.randomUUID());
    try {
      Checkpoint.start(target).write(draft);
      createFrom(draft, free);
      return true;
    } catch (FileAlreadyExistsException taken) {
      return false;
    } finally {
      Files.deleteIfExists(draft);
    }
  }

  /** A rename would replace what is there. A link does not, and is whole from the first moment. */
  private static void createFrom(Path draft, Path file) throws IOException {
    try {
      Files.createLink(file, draft);
    } catch (FileAlreadyExistsException taken) {
      throw taken;
    } catch (FileSystemException | UnsupportedOperationException noLinks) {
      // As on FAT. Who reads it half written stops, and shares nothing.
      Files.write(file, Files.readAllBytes(draft), StandardOpenOption.CREATE_NEW);
    }
  }

  /** Any of them may have been removed, so counting up would not find all. */
  private static List<Path> existing(Path first) throws IOException {
    Pattern names =
        Pattern.compile(
            Pattern.quote(String.valueOf(first.getFileName()))
                + "("
                + Pattern.quote(FURTHER)
                + "[0-9]+)?");
    try (Stream<Path> files = Files.list(first.toAbsolutePath().resolveSibling(""))) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .filter(names.asMatchPredicate())
          .sorted()
          .map(first::resolveSibling)
          .toList();
    }
  }
}
