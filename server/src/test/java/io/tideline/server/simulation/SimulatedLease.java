package io.tideline.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.tideline.lsm.ReadView;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.server.node.TestNode;
import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.ReadOutcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Has one node play both a deposed leader whose clock stands still, and its successor. The former
 * has frozen views of some partitions. It answers the reads that trust their replica, and only
 * {@link #whileBroken}. So a caller may go back and forth between the two.
 *
 * <p>Threading: safe for many threads.
 */
public final class SimulatedLease implements AutoCloseable {
  private final TestNode node;

  // Guarded by this.
  private final Map<Long, FrozenView> frozen = new HashMap<>();
  private final Set<Long> trusted = new HashSet<>();
  private boolean isBroken;
  private long leasedReads;

  public SimulatedLease(TestNode node) {
    this.node = node;
  }

  /**
   * Freezes partitions as they are now, in place of the earlier ones.
   *
   * @param freezes is asked once for each partition of the stores
   */
  public void freeze(List<String> stores, BooleanSupplier freezes) {
    thaw();
    for (String store : stores) {
      DescribeStoreRequest request = DescribeStoreRequest.newBuilder().setName(store).build();
      for (PartitionDescriptor one : node.stores().describeStore(request).getPartitionsList()) {
        long id = one.getPartitionId();
        PartitionReplica replica = node.server().replicas().replica(id).orElseThrow();
        replica.divertReads(freshness -> staleView(id, freshness));
        if (freezes.getAsBoolean()) {
          SimulatedNode.await("a view of partition " + id, () -> freeze(replica));
        }
      }
    }
  }

  /** False while a new partition refuses reads. */
  private boolean freeze(PartitionReplica replica) {
    if (!(replica.read(Freshness.LINEARIZABLE).join() instanceof ReadOutcome.Ready(var view))) {
      return false;
    }
    synchronized (this) {
      frozen.put(replica.partitionId(), new FrozenView(view));
    }
    return true;
  }

  /** The deposed leader catches up. Call it before files or partitions have to go. */
  synchronized void thaw() {
    frozen.values().forEach(FrozenView::release);
    frozen.clear();
  }

  synchronized boolean isFrozen() {
    return !frozen.isEmpty();
  }

  /** Makes calls to the deposed leader. */
  public <T> T whileBroken(Supplier<T> calls) {
    setBroken(true);
    try {
      return calls.get();
    } finally {
      setBroken(false);
    }
  }

  private synchronized void setBroken(boolean broken) {
    isBroken = broken;
    trusted.clear();
  }

  /** Fails if a read of these calls would trust the short lease. */
  void requireUnused(Runnable calls) {
    long before = leasedReads();
    calls.run();
    assertThat(leasedReads() - before).as("reads that trust the short lease").isZero();
  }

  private synchronized long leasedReads() {
    return leasedReads;
  }

  /** Whether a frozen view has the timeline, and ends it before this id. */
  synchronized boolean endsBefore(byte[] timeline, long id) {
    try {
      for (FrozenView one : frozen.values()) {
        if (one.view.head(timeline).filter(head -> head.lastSequenceId() < id).isPresent()) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private synchronized Optional<ReadView> staleView(long partitionId, Freshness freshness) {
    boolean isLeased =
        freshness.equals(Freshness.SHORT_LEASE) || freshness.equals(Freshness.RECENT);
    if (isLeased) {
      leasedReads++;
      trusted.add(partitionId);
    }
    // A call's further views of a partition take what the replica has.
    boolean isFurther = freshness.equals(Freshness.AS_APPLIED) && trusted.contains(partitionId);
    return isBroken && (isLeased || isFurther)
        ? Optional.ofNullable(frozen.get(partitionId)).map(FrozenView::share)
        : Optional.empty();
  }

  @Override
  public void close() {
    thaw();
  }

  /** Its last holder closes it, because a tail may still read when it thaws. */
  private static final class FrozenView {
    private final ReadView view;
    private final AtomicInteger holders = new AtomicInteger(1);

    FrozenView(ReadView view) {
      this.view = view;
    }

    ReadView share() {
      holders.incrementAndGet();
      return Reflection.newProxy(
          ReadView.class,
          (_, method, arguments) -> {
            if (method.getName().equals("close")) {
              release();
              return null;
            }
            try {
              return method.invoke(view, arguments);
            } catch (InvocationTargetException e) {
              throw e.getCause();
            }
          });
    }

    void release() {
      if (holders.decrementAndGet() == 0) {
        view.close();
      }
    }
  }
}
