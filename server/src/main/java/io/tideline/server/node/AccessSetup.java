package io.tideline.server.node;

import io.tideline.proto.v1.AccessMode;
import io.tideline.server.access.AuditLog;
import io.tideline.server.access.Doorkeeper;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.ClusterClock;
import io.tideline.server.cluster.Members;
import io.tideline.server.config.ConfigException;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.MemoryPlan;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.config.SecurityMode;
import io.tideline.server.controller.Controller;
import io.tideline.server.tls.NodeTls;
import io.tideline.server.tls.RemovedNodes;
import java.time.Duration;
import java.util.function.UnaryOperator;

/** Makes the doorkeeper that {@code security.mode} asks for. */
final class AccessSetup {
  private AccessSetup() {}

  /**
   * @param clock by which tokens end, and lines of the audit log
   * @param opened is given the audit log, if there is one, and closes it after the ports
   */
  static Doorkeeper doorkeeper(
      NodeConfig config,
      Catalog catalog,
      Controller controller,
      Members members,
      ClusterClock clock,
      MemoryPlan memory,
      UnaryOperator<AuditLog> opened,
      MonotonicClock monotonic)
      throws ConfigException {
    SecurityMode mode = config.securityMode();
    if (mode == SecurityMode.OPEN) {
      return Doorkeeper.open();
    }
    RemovedNodes removed =
        (nodeId, issued) -> catalog.image().access().retirements().coversNode(nodeId, issued);
    members.transport().tls().ifPresent(tls -> tls.refuse(removed));
    AuditLog audit =
        AuditLog.open(
            config.dataDirectory().resolve(AuditLog.DIRECTORY),
            Duration.ofMillis(config.number(ConfigKey.AUDIT_KEEP)),
            clock,
            clock::passed,
            monotonic);
    return new Doorkeeper(
        mode == SecurityMode.OBSERVE
            ? AccessMode.ACCESS_MODE_OBSERVE
            : AccessMode.ACCESS_MODE_ENFORCE,
        new Doorkeeper.Cluster(
            members.clusterId(),
            () -> catalog.image().access(),
            use -> {
              // If this fails, a later use does it again.
              var _ = controller.changeAccess(use);
            },
            name -> catalog.find(name).filter(store -> store.options().getAuditAll()).isPresent(),
            () -> members.transport().tls().flatMap(NodeTls::masterKey)),
        clock,
        monotonic,
        opened.apply(audit),
        memory.userBytes());
  }
}
