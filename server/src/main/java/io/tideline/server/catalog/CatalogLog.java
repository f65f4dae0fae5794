package io.tideline.server.catalog;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.PartitionMembers;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.server.clock.Backoff;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.RoutedPartition;
import io.tideline.server.command.Command;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Partition 0's log as this node uses it, wherever it is led.
 *
 * <p>Threading: safe for many threads.
 */
public final class CatalogLog {

  /** How long the partitions of a new store have to find leaders: several elections. */
  public static final long READY_SECONDS = 30;

  /** How often a partition that cannot take its options yet is asked again. */
  public static final long READY_RETRY_MILLIS = 50;

  private final CatalogReplica catalog;
  private final RoutedPartition everywhere;
  private final Scheduler scheduler;

  CatalogLog(CatalogReplica catalog, RoutedPartition everywhere, Scheduler scheduler) {
    this.scheduler = scheduler;
    this.catalog = catalog;
    this.everywhere = everywhere;
  }

  /** Whether this node leads the catalog. */
  public boolean leads() {
    return catalog.leads();
  }

  /** The image as the log has made it, without the splits that this node knows of besides. */
  public CatalogImage stored() {
    return catalog.image();
  }

  /** On which nodes the copies of a partition in use are, by the newest that this node knows. */
  public Optional<PartitionMembers> membersOf(long partitionId) {
    return catalog
        .image()
        .storeOf(partitionId)
        .flatMap(store -> store.partition(partitionId))
        .map(PartitionDescriptor::members);
  }

  /** By a read of the catalog's own partition: what it shows is applied here by then. */
  public CompletableFuture<Boolean> current() {
    return ReadOutcome.closeView(everywhere.read(Freshness.LINEARIZABLE))
        .thenApply(Optional::isEmpty);
  }

  /** As {@link Catalog#erasures}. */
  List<Erasure> erasures() throws IOException, InterruptedException {
    Timeout deadline = scheduler.after(READY_SECONDS, TimeUnit.SECONDS);
    while (true) {
      if (everywhere.read(Freshness.LINEARIZABLE).join() instanceof ReadOutcome.Ready(var view)) {
        try (view) {
          return ErasureRecords.list(view);
        }
      }
      if (deadline.isExpired()) {
        throw new IOException("the list of erasures cannot be read: the catalog has no leader");
      }
      scheduler.sleep(READY_RETRY_MILLIS);
    }
  }

  /**
   * One change through partition 0's log, wherever it is led; this node's image shows it
   * afterwards. Blocks.
   */
  public WriteOutcome<Changed> change(CatalogChange.Builder change) throws InterruptedException {
    try {
      WriteOutcome<CommandResult> outcome =
          everywhere.execute(new Command.ChangeCatalog(change.build().toByteArray())).get();
      if (outcome instanceof WriteOutcome.Applied && catalog.leads()) {
        // The others hear of it with the next message, up to a second later. This is one.
        var _ = current();
      } else if (outcome instanceof WriteOutcome.Applied && !isHere()) {
        return new WriteOutcome.Unknown<>(
            "the change was made, but this node has not applied it yet");
      }
      return switch (outcome) {
        case WriteOutcome.Applied<CommandResult> applied ->
            new WriteOutcome.Applied<>(
                changed(((CommandResult.CatalogChanged) applied.result()).outcome()),
                applied.position());
        case WriteOutcome.Refused<CommandResult> refused ->
            new WriteOutcome.Refused<>(refused.refusal());
        case WriteOutcome.Unknown<CommandResult> unknown ->
            new WriteOutcome.Unknown<>(unknown.why());
      };
    } catch (ExecutionException e) {
      throw new IllegalStateException("a defect while changing the catalog", e.getCause());
    } catch (FormatException e) {
      return new WriteOutcome.Unknown<>("the catalog's answer is unreadable: " + e.getMessage());
    }
  }

  /** As {@link #change}, but waits for an election. Only a change that was refused is repeated. */
  public WriteOutcome<Changed> changeOnceLed(CatalogChange.Builder change)
      throws InterruptedException {
    Timeout deadline = scheduler.after(READY_SECONDS, TimeUnit.SECONDS);
    WriteOutcome<Changed> outcome = change(change);
    while (outcome instanceof WriteOutcome.Refused && !deadline.isExpired()) {
      scheduler.sleep(READY_RETRY_MILLIS);
      outcome = change(change);
    }
    return outcome;
  }

  private Changed changed(byte[] encoded) throws FormatException {
    CatalogOutcome outcome = ProtoFormat.parse(CatalogOutcome.parser(), encoded, "the answer");
    return new Changed(
        outcome,
        outcome.hasDone()
            ? catalog
                .image()
                .find(outcome.getDone().getStoreId())
                .map(store -> store.with(outcome.getDone()))
            : Optional.empty());
  }

  /** Waits until this node's image shows what was changed so far. */
  private boolean isHere() throws InterruptedException, ExecutionException {
    Timeout deadline = scheduler.after(READY_SECONDS, TimeUnit.SECONDS);
    return Backoff.fixed(scheduler, READY_RETRY_MILLIS)
        .until(deadline, () -> catalog.leads() || current().get());
  }
}
