package io.tideline.server.courier;

import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.DeliveryOutcome;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandTraits;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Holds the courier's writes back, until a test applies or loses them. */
@NullMarked
final class SteeredNetwork implements Cluster {

  /**
   * A write on its way. {@code apply} may be run any number of times, and answers the first time.
   */
  record Flight(long partitionId, Runnable apply, Runnable fail) {}

  final List<Flight> flights = new ArrayList<>();

  /** In which the node leads its partitions; 0 if it does not. */
  long term = 1;

  boolean isDiskFull;

  /** Whether the courier may have senders refused. */
  boolean slowsSenders = true;

  /** Hears of each applied command for inboxes or memberships. */
  Consumer<DeliveryOutcome> outcomes = _ -> {};

  /**
   * Hides changes of the catalog that leave options and partitions as they are. They come in real
   * time, and each makes the courier tick.
   */
  boolean hidesBookkeeping;

  private final Cluster behind;
  private List<StoreDescriptor> stores = List.of();

  SteeredNetwork(Cluster behind) {
    this.behind = behind;
  }

  @Override
  public List<StoreDescriptor> stores() {
    List<StoreDescriptor> present = behind.stores();
    if (!hidesBookkeeping || !layoutOf(present).equals(layoutOf(stores))) {
      stores = present;
    }
    return stores;
  }

  private static List<Object> layoutOf(List<StoreDescriptor> stores) {
    List<Object> layout = new ArrayList<>();
    for (StoreDescriptor store : stores) {
      layout.add(store.options());
      layout.add(store.facts().getClusterVersion());
      store.partitions().forEach(partition -> layout.add(partition.partitionId()));
    }
    return layout;
  }

  @Override
  public long ledTerm(long partitionId) {
    return behind.ledTerm(partitionId) == 0 ? 0 : term;
  }

  @Override
  public ReadView view(long partitionId) throws IOException {
    return behind.view(partitionId);
  }

  /** Real elections come in real time, which must not steer a simulation. */
  @Override
  public void releaseDeliveries(long partitionId) {
    if (behind instanceof FakeCluster) {
      behind.releaseDeliveries(partitionId);
    }
  }

  @Override
  public long timeMillis() {
    return behind.timeMillis();
  }

  @Override
  public CompletableFuture<WriteOutcome<List<DeliveryOutcome>>> deliver(
      long partitionId, List<DeliveryWrite> writes, boolean mayWait) {
    if (isDiskFull
        && !writes.stream()
            .map(Command.Deliver::new)
            .map(CommandTraits::of)
            .allMatch(traits -> traits.contains(CommandTraits.Trait.REMOVES))) {
      return CompletableFuture.completedFuture(
          new WriteOutcome.Refused<>(Refusal.of(Refusal.Reason.DISK_FULL, "the disk is full", 0)));
    }
    return hold(
        partitionId,
        () -> apply(partitionId, writes, mayWait),
        new WriteOutcome.Unknown<>("no answer"));
  }

  /** A real leader would hold the write back in real time, for which no simulation should wait. */
  private WriteOutcome<List<DeliveryOutcome>> apply(
      long partitionId, List<DeliveryWrite> writes, boolean mayWait) {
    WriteOutcome<List<DeliveryOutcome>> outcome =
        behind.deliver(partitionId, writes, mayWait && behind instanceof FakeCluster).join();
    if (outcome instanceof WriteOutcome.Applied<List<DeliveryOutcome>> applied) {
      applied.result().forEach(outcomes);
    }
    return outcome;
  }

  @Override
  public CompletableFuture<Boolean> write(long partitionId, List<ConversationWrite> writes) {
    return hold(partitionId, () -> behind.write(partitionId, writes).join(), false);
  }

  private <T> CompletableFuture<T> hold(long partitionId, Supplier<T> write, T ifLost) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    flights.add(
        new Flight(partitionId, () -> answer.complete(write.get()), () -> answer.complete(ifLost)));
    return answer;
  }

  @Override
  public void refuseAppends(long partitionId, @Nullable Refusal why) {
    if (slowsSenders) {
      behind.refuseAppends(partitionId, why);
    }
  }
}
