package io.tideline.server.controller;

import static io.tideline.manager.ClusterVersion.FLOOR;
import static io.tideline.manager.ClusterVersion.NEWEST;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ActivateVersion;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.InvalidField;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.catalog.CatalogLog;
import io.tideline.server.catalog.Changed;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerVersions;
import io.tideline.server.partition.CatalogFollower;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the cluster version once the members have said that they support it.
 *
 * <p>An operator asks for the newest version. Without one, the version rises in three cases:
 *
 * <ul>
 *   <li>A cluster below the floor rises to it once every member runs this release. Until then, each
 *       can go back.
 *   <li>A new cluster does not wait for a founder that has fallen silent, because it has no data.
 *   <li>With {@link #autoFinalize}, a single node and a new cluster rise to the newest version.
 * </ul>
 *
 * <p>Threading: {@link #activate} and {@link #look} run among the changes of stores, one after the
 * other, and block; the other methods are for any thread.
 */
final class VersionActivation {

  /** In place of the version of a member that does not answer: it may run any program. */
  private static final int SILENT = -1;

  private static final Logger LOG = LoggerFactory.getLogger(VersionActivation.class);

  private final CatalogLog log;
  private final Members members;
  private final PeerVersions peers;
  private final PartitionHost partitions;
  private final CatalogFollower follower;
  private final OptionsDelivery options;
  private final AtomicBoolean isLooking = new AtomicBoolean();
  private volatile boolean finalizes;

  VersionActivation(
      CatalogLog log,
      Members members,
      PeerVersions peers,
      PartitionHost partitions,
      CatalogFollower follower,
      OptionsDelivery options) {
    this.log = log;
    this.members = members;
    this.peers = peers;
    this.partitions = partitions;
    this.follower = follower;
    this.options = options;
  }

  /** As {@link Controller#autoFinalize}. */
  void autoFinalize() {
    finalizes = true;
  }

  /** Whether {@link #look} has something to do. If so, the caller must have it run. */
  boolean takeTurn() {
    return log.leads() && isDue() && isLooking.compareAndSet(false, true);
  }

  private boolean isDue() {
    ClusterVersion active = log.stored().activeVersion();
    return active.isBelowFloor() || (active != NEWEST && finalizes && members.isAlone());
  }

  /** One attempt to raise the version without being asked. */
  WriteOutcome<Changed> look() throws InterruptedException {
    try {
      if (!isDue()) {
        return unchanged();
      }
      WriteOutcome<Changed> outcome = raise(peers.ask());
      if (members.isAlone()) {
        // In a cluster, each node follows the catalog by itself.
        follower.open(liveStores(), partitions::openUnlessFailed);
      }
      return outcome;
    } catch (IOException e) {
      return incomplete(e);
    } finally {
      isLooking.set(false);
    }
  }

  private WriteOutcome<Changed> raise(SortedMap<String, OptionalInt> supported)
      throws InterruptedException {
    CatalogImage image = log.stored();
    boolean isNew =
        image.activeVersion() == CatalogImage.EMPTY.activeVersion()
            && image.nextStoreId() == CatalogImage.EMPTY.nextStoreId();
    int oldest =
        supported.entrySet().stream()
            .mapToInt(
                told ->
                    told.getValue()
                        .orElse(isNew || image.isFenced(told.getKey()) ? NEWEST.number() : SILENT))
            .min()
            .orElse(NEWEST.number());
    if (oldest < (isNew ? FLOOR : NEWEST).number()) {
      return unchanged();
    }
    boolean isFinal = finalizes && oldest >= NEWEST.number() && (isNew || members.isAlone());
    return record(isFinal ? NEWEST : FLOOR, supported.keySet());
  }

  /** As {@link Controller#finalizeVersion}. */
  WriteOutcome<Changed> activate() throws InterruptedException {
    WriteOutcome<Changed> outcome =
        log.stored().activeVersion() == NEWEST ? unchanged() : recordNewest(peers.ask());
    if (outcome instanceof WriteOutcome.Applied<Changed> applied
        && applied.result().outcome().hasNodes()) {
      try {
        List<StoreDescriptor> stores = liveStores();
        follower.open(stores, partitions::openUnlessFailed);
        for (StoreDescriptor store : stores) {
          options.await(store);
        }
      } catch (IOException e) {
        return incomplete(e);
      }
    }
    return outcome;
  }

  private WriteOutcome<Changed> recordNewest(Map<String, OptionalInt> supported)
      throws InterruptedException {
    List<String> obstacles = obstacles(supported);
    if (!obstacles.isEmpty()) {
      return answer(
          CatalogOutcome.newBuilder()
              .setInvalid(
                  InvalidField.newBuilder()
                      .setField("nodes")
                      .setProblem(String.join("; ", obstacles))));
    }
    return record(NEWEST, supported.keySet());
  }

  /**
   * @param others the other members; the catalog refuses the change if it has more by then
   */
  private WriteOutcome<Changed> record(ClusterVersion version, Set<String> others)
      throws InterruptedException {
    WriteOutcome<Changed> outcome =
        log.changeOnceLed(
            CatalogChange.newBuilder()
                .setActivateVersion(
                    ActivateVersion.newBuilder()
                        .setVersion(version.number())
                        .addNodes(members.self().nodeId())
                        .addAllNodes(others)));
    if (log.stored().activeVersion() == version) {
      LOG.info("cluster version {} is active", version);
    }
    return outcome;
  }

  private static List<String> obstacles(Map<String, OptionalInt> supported) {
    List<String> obstacles = new ArrayList<>();
    supported.forEach(
        (nodeId, version) -> {
          if (version.isEmpty()) {
            obstacles.add(nodeId + " does not answer: start it, or remove it from the cluster");
          } else if (version.getAsInt() < NEWEST.number()) {
            obstacles.add(
                "%s supports only version %s: upgrade it"
                    .formatted(nodeId, ClusterVersion.of(version.getAsInt())));
          }
        });
    return obstacles;
  }

  private List<StoreDescriptor> liveStores() {
    return log.stored().stores().stream().filter(s -> s.state() == StoreState.LIVE).toList();
  }

  private WriteOutcome<Changed> unchanged() {
    return answer(CatalogOutcome.newBuilder().setNodes(log.stored().nodes()));
  }

  private static WriteOutcome<Changed> answer(CatalogOutcome.Builder outcome) {
    return new WriteOutcome.Applied<>(new Changed(outcome.build(), Optional.empty()), 0);
  }

  private WriteOutcome<Changed> incomplete(IOException cause) {
    ClusterVersion active = log.stored().activeVersion();
    LOG.warn("not all partitions use cluster version {} yet", active, cause);
    return new WriteOutcome.Unknown<>(
        "version %s is active, but some partitions will use it only when they take writes again: %s"
            .formatted(active, cause.getMessage()));
  }
}
