package io.tideline.server.controller;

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
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Activates the newest cluster version once every node has said that it supports it.
 *
 * <p>An operator asks for that. It happens by itself on a single node, and in a new cluster whose
 * founders all support the version: neither has other nodes to wait for.
 *
 * <p>Threading: {@link #activate} and {@link #look} run among the changes of stores, one after the
 * other, and block; the other methods are for any thread.
 */
final class VersionActivation {

  private static final Logger LOG = LoggerFactory.getLogger(VersionActivation.class);

  private final CatalogLog log;
  private final Members members;
  private final PeerVersions peers;
  private final PartitionHost partitions;
  private final CatalogFollower follower;
  private final OptionsDelivery options;
  private final AtomicBoolean isLooking = new AtomicBoolean();
  private volatile boolean isAutomatic;

  /** Whether this process has founded the cluster, and has met no founder of an older program. */
  private volatile boolean isFounding;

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
  void automate(boolean isFounder) {
    isFounding = isFounder && log.stored().nextStoreId() == CatalogImage.EMPTY.nextStoreId();
    isAutomatic = true;
  }

  /** Whether {@link #look} has something to do. If so, the caller must have it run. */
  boolean takeTurn() {
    return isAutomatic
        && (isFounding || members.isAlone())
        && log.stored().activeVersion() != NEWEST
        && isLooking.compareAndSet(false, true);
  }

  /** One attempt to activate the version without being asked. */
  WriteOutcome<Changed> look() throws InterruptedException {
    try {
      Map<String, OptionalInt> supported = peers.ask();
      if (supported.values().stream().anyMatch(VersionActivation::isOlder)) {
        isFounding = false;
      }
      WriteOutcome<Changed> outcome = record(supported);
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

  /** As {@link Controller#finalizeVersion}. */
  WriteOutcome<Changed> activate() throws InterruptedException {
    WriteOutcome<Changed> outcome =
        log.stored().activeVersion() == NEWEST
            ? answer(CatalogOutcome.newBuilder().setNodes(log.stored().nodes()))
            : record(peers.ask());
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

  private WriteOutcome<Changed> record(Map<String, OptionalInt> supported)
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
    WriteOutcome<Changed> outcome =
        log.change(
            CatalogChange.newBuilder()
                .setActivateVersion(
                    ActivateVersion.newBuilder()
                        .setVersion(NEWEST.number())
                        .addNodes(members.self().nodeId())
                        .addAllNodes(supported.keySet())));
    if (log.stored().activeVersion() == NEWEST) {
      LOG.info("cluster version {} is active", NEWEST);
    }
    return outcome;
  }

  private static List<String> obstacles(Map<String, OptionalInt> supported) {
    List<String> obstacles = new ArrayList<>();
    supported.forEach(
        (nodeId, version) -> {
          if (version.isEmpty()) {
            obstacles.add(nodeId + " does not answer: start it, or remove it from the cluster");
          } else if (isOlder(version)) {
            obstacles.add(
                "%s supports only version %s: upgrade it"
                    .formatted(nodeId, ClusterVersion.of(version.getAsInt())));
          }
        });
    return obstacles;
  }

  private static boolean isOlder(OptionalInt version) {
    return version.isPresent() && version.getAsInt() < NEWEST.number();
  }

  private List<StoreDescriptor> liveStores() {
    return log.stored().stores().stream().filter(s -> s.state() == StoreState.LIVE).toList();
  }

  private static WriteOutcome<Changed> answer(CatalogOutcome.Builder outcome) {
    return new WriteOutcome.Applied<>(new Changed(outcome.build(), Optional.empty()), 0);
  }

  private static WriteOutcome<Changed> incomplete(IOException cause) {
    LOG.warn("not all partitions use cluster version {} yet", NEWEST, cause);
    return new WriteOutcome.Unknown<>(
        "version %s is active, but some partitions will use it only when they take writes again: %s"
            .formatted(NEWEST, cause.getMessage()));
  }
}
