package io.tideline.server.host;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.EngineResources;
import io.tideline.server.cluster.ClusterClock;
import io.tideline.server.cluster.Peers;
import io.tideline.server.partition.PartitionDisks;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/**
 * Opens a {@link ReplicaHost} although a part of the node's data is gone, or its log is damaged in
 * the middle.
 *
 * <p>A member whose other members have everything sets its data aside and begins as one that lost
 * its disk ({@link LostLog}). A node on its own goes on with what was flushed to its partitions
 * ({@link FlushedOnly}).
 */
public final class LossRecovery {

  /** Makes the data directory that of a node that begins. */
  public interface Renewal {

    /** Returns the name of the data. */
    String renew() throws IOException;
  }

  private LossRecovery() {}

  /**
   * As {@link ReplicaHost#open}, after the recovery if the data needs one.
   *
   * @param missing what is known to be gone, for people; empty if nothing. On its own a node must
   *     have its partitions
   * @param lacksDisks whether disks with partitions were given up before
   * @param renewal called once the parts are there again
   * @throws IOException also if the other members do not answer or are not well, or nothing was
   *     flushed; nothing was changed then
   */
  public static ReplicaHost open(
      HostSettings settings,
      List<String> missing,
      boolean lacksDisks,
      Renewal renewal,
      EngineResources resources,
      ClusterClock clock,
      Consumer<Throwable> fatal)
      throws IOException, InterruptedException {
    IOException why;
    if (missing.isEmpty()) {
      try {
        ReplicaHost host = ReplicaHost.open(settings, resources, clock, fatal);
        host.expectLoss();
        return host;
      } catch (CorruptionException e) {
        LostLog.requireOfLog(settings.dataDirectory(), e);
        why = e;
      }
    } else {
      why = new IOException(String.join("; ", missing));
    }
    if (settings.members().isAlone()) {
      FlushedOnly.goOn(settings, resources, lacksDisks, clock.millis(), why);
    } else {
      // First: under a new name of its data nobody would know it for an old copy any more.
      try (Peers others = new Peers(settings.members())) {
        ReplicaHost.requireNoNamesake(others);
      }
      LostLog.giveUp(
          resources.fileSystem(),
          settings.dataDirectory(),
          settings.disks().stream().skip(1).map(PartitionDisks.Disk::directory).toList(),
          settings.members(),
          why);
    }
    return ReplicaHost.open(settings.withDataId(renewal.renew()), resources, clock, fatal);
  }
}
