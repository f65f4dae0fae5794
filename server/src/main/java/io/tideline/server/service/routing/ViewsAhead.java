package io.tideline.server.service.routing;

import io.tideline.lsm.ReadView;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.ReadOutcome;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The views of a walk through partitions. A view waits for a read index, so the walk asks ahead for
 * as many as it has already needed. A partition that it does not reach cannot fail it.
 *
 * <p>Threading: confined. Lifetime: one call.
 */
final class ViewsAhead implements AutoCloseable {

  /** Each holds its partition's memtables and files. */
  private static final int AHEAD_MAX = 64;

  private record Asked(int index, Partition partition, CompletableFuture<ReadOutcome> outcome) {}

  private final StoreDescriptor store;
  private final List<PartitionDescriptor> partitions;
  private final Stores stores;
  private final Reads reads;

  /** Of neighbours, in the order of the walk. */
  private final Deque<Asked> asked = new ArrayDeque<>();

  private int taken;

  ViewsAhead(
      StoreDescriptor store, List<PartitionDescriptor> partitions, Stores stores, Reads reads) {
    this.store = store;
    this.partitions = partitions;
    this.stores = stores;
    this.reads = reads;
  }

  /**
   * Waits for a view; the caller closes it.
   *
   * @param index among the partitions, higher than the last one
   */
  ReadView take(int index) throws Exception {
    if (asked.isEmpty() || asked.getFirst().index() != index) {
      close();
      ask(index, stores.partition(store, partitions.get(index)));
    }
    int last = Math.min(partitions.size() - 1, index + Math.min(taken++, AHEAD_MAX));
    for (int next = asked.getLast().index() + 1; next <= last; next++) {
      Optional<Partition> here = stores.findPartition(partitions.get(next));
      if (here.isEmpty()) {
        break;
      }
      ask(next, here.get());
    }
    Asked first = asked.removeFirst();
    return reads.view(first.partition(), first.outcome());
  }

  private void ask(int index, Partition partition) {
    asked.addLast(new Asked(index, partition, reads.ask(partition)));
  }

  @Override
  public void close() {
    asked.forEach(unused -> Reads.closeWhenReady(unused.outcome()));
    asked.clear();
  }
}
