package io.tideline.tools.data;

import io.tideline.client.search.IndexReplica;
import io.tideline.client.search.IndexStatus;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** Tells a failure of an index that lasts from one that its node gets over. Not thread-safe. */
final class IndexFailures {
  /** A node tries again at once, then after 1, 2, 4 … seconds: about six times within this. */
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final IndexTarget target;

  /** When each replica was first seen to have failed, unless it was ready since. */
  private final Map<String, Long> failedNanos = new HashMap<>();

  IndexFailures(IndexTarget target) {
    this.target = target;
  }

  /** Ends the command if a replica has failed long ago, and has still or again. */
  void check(IndexStatus status, long nowNanos) {
    for (IndexReplica replica : status.replicas()) {
      String where = "partition " + replica.partitionId() + " on " + replica.nodeId();
      if (replica.state() == IndexReplica.State.READY) {
        failedNanos.remove(where);
      } else if (replica.state() == IndexReplica.State.FAILED
          && nowNanos - failedNanos.computeIfAbsent(where, _ -> nowNanos) >= PATIENCE.toNanos()) {
        throw new ToolException(
            ExitCode.FAILED,
            target.name() + " keeps failing in " + where + ": " + replica.detail(),
            "See that node's log. It goes on trying; 'tideline store index show' tells how far it is.");
      }
    }
  }
}
