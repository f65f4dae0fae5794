package io.tideline.server.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.PartitionMerge;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BeginMerge;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.DropStore;
import io.tideline.proto.internal.v1.PlannedMerge;
import io.tideline.server.catalog.Changed;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.host.ReplicaHost;
import io.tideline.server.replica.WriteOutcome;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The steps of a merge one by one, as of a node that stops after any of them. */
public final class MergeSteps {

  private final ReplicaHost host;
  private final PartitionMerge merge;
  private final StoreDescriptor store;

  private MergeSteps(ReplicaHost host, StoreDescriptor store, PartitionMerge merge) {
    this.host = host;
    this.store = store;
    this.merge = merge;
  }

  /**
   * Plans a merge, and no more. First it awaits leaders of both partitions: the catalog's leader
   * takes a merge over that has to wait for an election.
   */
  public static MergeSteps plan(ReplicaHost host, BeginMerge request) throws Exception {
    for (long id : List.of(request.getLeftPartitionId(), request.getRightPartitionId())) {
      awaitLeader(host, id);
    }
    StoreDescriptor store = record(host, CatalogChange.newBuilder().setBeginMerge(request));
    PartitionDescriptor left = store.partition(request.getLeftPartitionId()).orElseThrow();
    return new MergeSteps(host, store, Objects.requireNonNull(left.merge()));
  }

  /** Plans a split, and no more. */
  public static void planSplit(ReplicaHost host, BeginSplit request) {
    var _ = record(host, CatalogChange.newBuilder().setBeginSplit(request));
  }

  /** Records a new store, and leaves it in the making. */
  public static StoreDescriptor register(ReplicaHost host, CreateStore request) {
    return record(host, CatalogChange.newBuilder().setCreateStore(request));
  }

  /** Makes a store that was dropped, of which no partition has been opened. */
  public static void createDropped(ReplicaHost host, CreateStore request) throws Exception {
    // The ids make it safe to repeat each change.
    DropStore.Builder drop = DropStore.newBuilder().setName(request.getName()).setRequestId("drop");
    StoreDescriptor store = register(host, request.toBuilder().setRequestId("create").build());
    var _ = record(host, CatalogChange.newBuilder().setStoreReady(store.storeId()));
    var _ = record(host, CatalogChange.newBuilder().setDropStore(drop));
  }

  /** Names the merge, and the partition to come. */
  public long id() {
    return merge.id();
  }

  /** Seals one of the partitions, and answers what its log does. */
  public CommandResult seal(long partitionId) throws Exception {
    PartitionDescriptor partition = store.partition(partitionId).orElseThrow();
    return applied(() -> host.router().routed(partition).execute(new Command.Seal(merge.id())));
  }

  /** Records that the merged partition takes the place of both. */
  public void end() throws Exception {
    var _ =
        record(
            host,
            CatalogChange.newBuilder()
                .setEndMerge(
                    PlannedMerge.newBuilder()
                        .setPartitionId(merge.leftPartitionId())
                        .setMergedPartitionId(merge.id())));
  }

  private static void awaitLeader(ReplicaHost host, long partitionId) {
    PartitionDescriptor partition =
        await()
            .atMost(1, TimeUnit.MINUTES)
            .pollDelay(0, TimeUnit.MILLISECONDS)
            .until(() -> host.catalog().image().partition(partitionId), Optional::isPresent)
            .orElseThrow();
    var _ = applied(() -> host.router().routed(partition).execute(new Command.Flush()));
  }

  private static StoreDescriptor record(ReplicaHost host, CatalogChange.Builder change) {
    Changed changed = applied(() -> host.controller().change(change.clone()));
    assertThat(changed.store()).as("%s", changed.outcome()).isPresent();
    return changed.store().orElseThrow();
  }

  /** Repeats a write until it is applied: a group may be new, or its leader was just stopped. */
  private static <R> R applied(Callable<CompletableFuture<WriteOutcome<R>>> write) {
    WriteOutcome<R> outcome =
        await()
            .atMost(1, TimeUnit.MINUTES)
            .pollDelay(0, TimeUnit.MILLISECONDS)
            .pollInterval(20, TimeUnit.MILLISECONDS)
            .until(() -> write.call().get(), WriteOutcome.Applied.class::isInstance);
    return ((WriteOutcome.Applied<R>) outcome).result();
  }
}
