package io.tideline.server.catalog;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.NodePlace;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.manager.balance.Plan;
import io.tideline.proto.internal.v1.AccessChange;
import io.tideline.proto.internal.v1.AlterStore;
import io.tideline.proto.internal.v1.BeginMerge;
import io.tideline.proto.internal.v1.BeginMove;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.DropStore;
import io.tideline.proto.v1.StorageType;
import io.tideline.server.cluster.Members;
import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.partition.PartitionFailure;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.Replica;
import io.tideline.server.replica.WriteOutcome;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The stores of the cluster and where their partitions are.
 *
 * <p>Look-ups read an immutable image and never block. Changes go through partition 0's log; their
 * futures complete normally with a value, as {@link Partition}'s do, on a thread of the catalog.
 *
 * <p>Threading: safe for many threads.
 */
public interface Catalog {

  /** Most stores a cluster may have, dropped ones that still hold their data included. */
  int STORES_MAX = CatalogImage.STORES_MAX;

  /** Everything, as this node knows it at the moment. */
  CatalogImage image();

  /** A live store. */
  Optional<StoreDescriptor> find(String name);

  /** A store in any state, by its id. */
  Optional<StoreDescriptor> find(long storeId);

  /** Live stores by name; with {@code includeDropped} also those whose data is still kept. */
  List<StoreDescriptor> list(boolean includeDropped);

  /** The store a partition belongs to; empty for partition 0 and unknown ones. */
  Optional<StoreDescriptor> storeOf(long partitionId);

  /**
   * The partition that holds a timeline, usable from this node wherever its replicas are; empty if
   * its only one is this node's and not running (yet).
   *
   * @param identifier encoded identifier
   */
  Optional<Partition> route(StoreDescriptor store, byte[] identifier);

  /** As above, of a partition by its descriptor. The same object for the same partition. */
  Optional<Partition> route(PartitionDescriptor partition);

  /** A replica running on this node, that of partition 0 included. */
  Optional<Replica> partition(long partitionId);

  /** The disks of this node, and which partition is where. */
  PartitionDisks disks();

  /** All replicas running on this node by partition, that of partition 0 included. */
  List<Replica> partitions();

  /** The nodes of the cluster. */
  Members members();

  /** Ids of the nodes that may have copies. */
  List<String> placeable();

  /** The same, for copies of a store that asks for certain disks. */
  List<String> placeable(StorageType type);

  /**
   * Completes with true once this node knows of every change that was acknowledged anywhere before
   * the call; with false if the catalog cannot be asked at the moment.
   */
  CompletableFuture<Boolean> current();

  /** Why a partition of this node could not be opened; empty for all others. */
  Optional<PartitionFailure> failure(long partitionId);

  /** The partitions of this node that could not be opened, by id. */
  List<PartitionFailure> failures();

  /**
   * Creates a store. Completes when every partition accepts writes; the outcome carries the live
   * store. A request with an id may be repeated, through any node and while an earlier attempt is
   * still under way: all of them are about one store.
   */
  CompletableFuture<WriteOutcome<Changed>> createStore(CreateStore request);

  /** Changes options. Completes when every partition has applied them. */
  CompletableFuture<WriteOutcome<Changed>> alterStore(AlterStore request);

  /**
   * Drops a store: it is gone from {@link #find} on completion. The outcome carries the dropped
   * store; its data is deleted after {@link #dataKeptUntilMillis}. A request with an id may be
   * repeated until then.
   */
  CompletableFuture<WriteOutcome<Changed>> dropStore(DropStore request);

  /**
   * Splits a partition. Completes when the partitions that take its place accept writes; the
   * outcome carries the store. May be repeated, through any node.
   */
  CompletableFuture<WriteOutcome<Changed>> splitPartition(BeginSplit request);

  /**
   * Merges two neighbouring partitions. Completes when the one that takes their place accepts
   * writes; the outcome carries the store. Refused if not all copies answer: then both stay as they
   * are. May be repeated, through any node.
   */
  CompletableFuture<WriteOutcome<Changed>> mergePartitions(BeginMerge request);

  /**
   * Plans the move of a copy to another node, which is then carried out by the nodes of the
   * partition. Completes when it is planned; the outcome carries the store. May be repeated,
   * through any node.
   */
  CompletableFuture<WriteOutcome<Changed>> moveReplica(BeginMove request);

  /**
   * Gives up the move of a copy, unless the new one votes already: that the partition's group
   * decides. Completes when it is planned; nothing happens if the move is over.
   */
  CompletableFuture<WriteOutcome<Changed>> cancelMove(PartitionDescriptor partition);

  /**
   * Has all copies moved away from a node, or lets it have some again. Completes when that is
   * planned; the outcome tells all nodes that are drained. May be repeated.
   */
  CompletableFuture<WriteOutcome<Changed>> drain(String nodeId, boolean drain);

  /**
   * Takes a node without copies out of the cluster. Completes when it can be stopped; the outcome
   * tells all nodes that are left. May be repeated.
   */
  CompletableFuture<WriteOutcome<Changed>> removeNode(String nodeId);

  /** Has copies and leaders spread over the nodes by themselves, or not. May be repeated. */
  CompletableFuture<WriteOutcome<Changed>> balance(boolean enabled);

  /** Switches that off, and on again after so many milliseconds. May be repeated. */
  CompletableFuture<WriteOutcome<Changed>> pauseBalance(long millis);

  /** Changes accounts. Completes when this node's image shows it. */
  CompletableFuture<WriteOutcome<Changed>> changeAccess(AccessChange change);

  /**
   * Says where this node stands; the others know of it as soon as the catalog takes changes, if
   * there are any.
   */
  void standsAt(NodePlace place);

  /**
   * What the balancer has decided last, and what waits; nothing unless this node leads the catalog.
   */
  Plan plan();

  /** Until when a dropped store keeps its data, milliseconds since the epoch. */
  long dataKeptUntilMillis(StoreDescriptor dropped);
}
