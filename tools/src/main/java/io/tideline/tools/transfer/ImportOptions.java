package io.tideline.tools.transfer;

import io.tideline.tools.chat.TimeFormat;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * What an import is told.
 *
 * @param file the log; empty for standard input
 * @param target store to write to
 * @param checkpoint where to keep how far it is; empty for nowhere
 * @param retryFor how long a write is retried while the node is away
 * @param skipBad malformed lines to skip before giving up
 * @param times how the log's times are read
 * @param restore whether messages that were removed from their conversation are written again
 */
record ImportOptions(
    Optional<Path> file,
    ChatTarget target,
    Optional<Path> checkpoint,
    Duration retryFor,
    long skipBad,
    TimeFormat times,
    boolean restore) {

  ImportOptions withCheckpoint(Path path) {
    return new ImportOptions(file, target, Optional.of(path), retryFor, skipBad, times, restore);
  }
}
