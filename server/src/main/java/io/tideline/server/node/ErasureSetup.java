package io.tideline.server.node;

import io.tideline.proto.internal.v1.Erasure;
import io.tideline.server.access.AuditLog;
import io.tideline.server.access.AuditRedaction;
import io.tideline.server.access.Doorkeeper;
import io.tideline.server.backup.repository.ErasureCopies;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.config.ConfigException;
import io.tideline.server.config.LiveConfig;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.erasure.Eraser;
import io.tideline.server.erasure.ErasureRounds;
import io.tideline.server.erasure.OwnFiles;
import io.tideline.server.erasure.UsedTargets;
import io.tideline.server.host.ReplicaHost;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.PartitionStatus;
import io.tideline.server.slowlog.SlowLog;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Makes the eraser of a node. */
final class ErasureSetup {

  private ErasureSetup() {}

  static Eraser eraser(
      LiveConfig live, ReplicaHost host, Doorkeeper door, SlowLog slowLog, Scheduler monotonic)
      throws ConfigException {
    OwnFiles files =
        new OwnFiles(
            host.catalog(),
            host.router(),
            host.localReplicas(),
            host.reclaimer(),
            new AuditRedaction(live.current().dataDirectory().resolve(AuditLog.DIRECTORY), door),
            slowLog,
            erasures -> keep(erasures, live.current(), host.members().clusterId()),
            new UsedTargets(
                host.catalog(),
                (target, erasures) ->
                    update(target, erasures, live.current(), host.members().clusterId()),
                host.members()),
            host.members().self().nodeId());
    return new Eraser(
        new ErasureRounds.Cluster(
            host.catalog(), host.controller(), host.router(), host.members(), host.peerCalls()),
        files,
        () ->
            host.localReplicas()
                .partition(PartitionHost.CATALOG_PARTITION)
                .filter(catalog -> catalog.status().role() == PartitionStatus.Role.LEADER)
                .isPresent(),
        host.failingWork(),
        monotonic);
  }

  private static Optional<String> keep(List<Erasure> erasures, NodeConfig config, String clusterId)
      throws IOException {
    Optional<String> target = config.backupTarget();
    if (target.isPresent()) {
      try (Repository repository =
          Repository.openOrCreate(target.get(), config.targetSettings(), clusterId)) {
        ErasureCopies.copy(erasures, repository);
      }
    }
    return target;
  }

  /** An empty folder may be where a disk is not mounted, so no repository is created. */
  private static void update(
      String target, List<Erasure> erasures, NodeConfig config, String clusterId)
      throws IOException {
    try (Repository repository = Repository.open(target, config.targetSettings())) {
      if (!repository.clusterId().equals(clusterId)) {
        throw new IOException(
            "it belongs to cluster " + repository.clusterId() + "; erase there too, or delete it");
      }
      ErasureCopies.copy(erasures, repository);
    }
  }
}
