package io.tideline.tools.transfer;

import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The checkpoints of one log, one for each target: the first has the name that was asked for,
 * further ones lie beside it as {@code NAME.target-2}, {@code NAME.target-3} and so on. None
 * replaces another, for an import without its checkpoint would write everything again.
 */
final class CheckpointFiles {
  private static final String FURTHER = ".target-";

  private CheckpointFiles() {}

  /**
   * The file with the checkpoint of {@code target}, or a free name for it.
   *
   * @throws ToolException if it has none, and another import has sent lines to one of its stores
   */
  static Path of(Checkpoint.Target target, Path first) throws IOException {
    Path overlapping = null;
    for (Path file : existing(first)) {
      Optional<Checkpoint> found = Checkpoint.read(file);
      if (found.isEmpty()) {
        continue;
      }
      if (found.get().target().equals(target)) {
        return file;
      }
      if (found.get().attemptedThrough() > 0 && found.get().target().sharesAStoreWith(target)) {
        overlapping = file;
      }
    }
    if (overlapping != null) {
      throw new ToolException(
          ExitCode.DATA,
          overlapping
              + " is of an import into one of the same stores, but not into the other or with"
              + " another --inbox-cap: beginning anew would write every message again",
          "Name other stores with both --conversations and --inbox (or --no-inbox). Only if that"
              + " import began less than the store's dedup window ago (24 h by default), remove the"
              + " checkpoint: existing messages are then recognised.");
    }
    Path free = first;
    for (int number = 2; Files.exists(free); number++) {
      free = first.resolveSibling(first.getFileName() + FURTHER + number);
    }
    return free;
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
