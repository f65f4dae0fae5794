package io.tideline.server.courier;

import com.google.common.collect.Lists;
import io.tideline.lsm.ReadView;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.DeliveryOutcome;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.catalog.Router;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.replica.WriteRound;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The real cluster, as this node sees it. */
final class NodeCluster implements Cluster {
  private final Catalog catalog;
  private final Router router;
  private final LocalReplicas replicas;
  private final InstantSource passed;

  private CatalogImage listed = CatalogImage.EMPTY;
  private List<StoreDescriptor> stores = List.of();

  NodeCluster(Catalog catalog, Router router, LocalReplicas replicas, InstantSource passed) {
    this.catalog = catalog;
    this.router = router;
    this.replicas = replicas;
    this.passed = passed;
  }

  @Override
  public List<StoreDescriptor> stores() {
    CatalogImage image = catalog.image();
    if (image != listed) {
      listed = image;
      stores = catalog.list(false);
    }
    return stores;
  }

  @Override
  public long ledTerm(long partitionId) {
    return serving(partitionId).map(PartitionReplica::ledTerm).orElse(0L);
  }

  @Override
  public ReadView view(long partitionId) throws IOException {
    return serving(partitionId)
        .orElseThrow(() -> new IOException("partition " + partitionId + " has stopped here"))
        .engine()
        .view();
  }

  private Optional<PartitionReplica> serving(long partitionId) {
    return replicas.replica(partitionId).filter(it -> it.isServing() && !it.isSplit());
  }

  @Override
  public long timeMillis() {
    return passed.millis();
  }

  @Override
  public CompletableFuture<WriteOutcome<List<DeliveryOutcome>>> deliver(
      long partitionId, List<DeliveryWrite> writes, boolean mayWait) {
    Optional<Partition> partition = route(partitionId);
    if (partition.isEmpty()) {
      return CompletableFuture.completedFuture(
          new WriteOutcome.Refused<>(
              Refusal.of(Refusal.Reason.UNAVAILABLE, "it is not running", 0)));
    }
    List<Command.Deliver> commands = new ArrayList<>(writes.size());
    for (DeliveryWrite write : writes) {
      commands.add(new Command.Deliver(write));
    }
    // In a round the apply thread answers, so no other thread is woken just to post the answer.
    var proposed =
        new CompletableFuture<CompletableFuture<WriteOutcome<List<CommandResult.Delivered>>>>();
    WriteRound.gather(
        () ->
            proposed.complete(
                mayWait
                    ? partition.get().writeGathered(commands)
                    : partition.get().writeAll(commands)));
    return proposed.join().thenApply(NodeCluster::unwrap);
  }

  @Override
  public void releaseDeliveries(long partitionId) {
    route(partitionId).ifPresent(Partition::releaseGathered);
  }

  private static WriteOutcome<List<DeliveryOutcome>> unwrap(
      WriteOutcome<List<CommandResult.Delivered>> outcome) {
    return switch (outcome) {
      case WriteOutcome.Applied(var results, long position) ->
          new WriteOutcome.Applied<>(
              Lists.transform(results, CommandResult.Delivered::outcome), position);
      case WriteOutcome.Refused(Refusal refusal) -> new WriteOutcome.Refused<>(refusal);
      case WriteOutcome.Unknown(String why) -> new WriteOutcome.Unknown<>(why);
    };
  }

  @Override
  public CompletableFuture<Boolean> write(long partitionId, List<ConversationWrite> writes) {
    Optional<Partition> partition = route(partitionId);
    if (partition.isEmpty()) {
      return CompletableFuture.completedFuture(false);
    }
    return partition
        .get()
        .writeAll(writes.stream().map(Command.WriteConversation::new).toList())
        .thenApply(WriteOutcome.Applied.class::isInstance);
  }

  private Optional<Partition> route(long partitionId) {
    return catalog
        .storeOf(partitionId)
        .flatMap(store -> store.partition(partitionId))
        .flatMap(router::route);
  }

  @Override
  public void refuseAppends(long partitionId, @Nullable Refusal refusal) {
    replicas.replica(partitionId).ifPresent(replica -> replica.refuseAppends(refusal));
  }
}
