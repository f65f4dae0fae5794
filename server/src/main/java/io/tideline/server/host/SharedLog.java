package io.tideline.server.host;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.log.GroupLog;
import io.tideline.server.log.GroupLogListener;
import io.tideline.server.log.GroupLogOptions;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the log that all partitions of a node share, and tells the operator what to do if it is
 * damaged.
 */
final class SharedLog {

  private static final Logger LOG = LoggerFactory.getLogger(SharedLog.class);

  private SharedLog() {}

  /** A node must not go on with the rest of a damaged log: the lost part may be acknowledged. */
  static GroupLog open(
      HostSettings settings,
      FileSystem fileSystem,
      GroupLogListener listener,
      MonotonicClock monotonic)
      throws IOException {
    Path data = settings.dataDirectory();
    try {
      return GroupLog.open(
          fileSystem,
          data.resolve(ReplicaHost.LOG_DIRECTORY),
          options(settings),
          listener,
          monotonic);
    } catch (CorruptionException e) {
      LOG.error(
          "THE LOG IS DAMAGED: {}. Acknowledged writes follow it and must not be lost. {}",
          e.getMessage(),
          settings.members().isAlone()
              ? "No other node has it, and a backup lacks the newest writes; `tideline inspect --data "
                  + data
                  + "` shows more. To go on and lose the newest writes, "
                  + RecoveryAdvice.startWith("--accept-loss", data)
                  + ": it continues from the last flush"
              : "The other members have it too: if all of them serve (`tideline cluster health`), "
                  + RecoveryAdvice.startWith("--rejoin", data)
                  + ". It sets its data aside, copies everything from them, and votes when it has caught up");
      throw e;
    }
  }

  static GroupLogOptions options(HostSettings settings) {
    return GroupLogOptions.DEFAULT
        .withSegmentBytes(settings.logSegmentBytes())
        .withSoftLimitBytes(settings.logBacklogBytesMax() / 2);
  }
}
