package io.tideline.server.service.search;

import io.grpc.Context;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.PartitionResult;
import io.tideline.proto.internal.v1.SortValue;
import io.tideline.proto.v1.StorageType;
import io.tideline.server.search.query.CompiledSearch;
import io.tideline.server.service.call.CallContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the short searches of this node's partitions in turn, on one thread and after one read
 * barrier. Each passes its horizon on, so later ones read few rows.
 *
 * <p>It only tries. At the first failure, or when it takes long, it leaves the remaining partitions
 * to {@link ReplicaSearches}, which can ask other nodes and explains a failure.
 *
 * <p>Threading: {@link #run} is called once. No result is added after it has returned.
 */
final class LocalSearches {
  /** Each holds a view meanwhile. */
  static final int PARTITIONS_MAX = 64;

  /** For all of them, but at most a quarter of the call's time. */
  private static final long PATIENCE_MILLIS = 250;

  private static final Logger LOG = LoggerFactory.getLogger(LocalSearches.class);

  private final PartitionSearches here;
  private final StoreDescriptor store;
  private final CompiledSearch search;
  private final List<Scope.Share> shares;
  private final Supplier<List<SortValue>> horizon;
  private final BiConsumer<Integer, PartitionResult> results;

  private final List<PartitionSearches.Begun> begun = new CopyOnWriteArrayList<>();

  // Guarded by this.
  private boolean isOver;

  /**
   * @param results gets each with the place of its share
   */
  LocalSearches(
      PartitionSearches here,
      StoreDescriptor store,
      CompiledSearch search,
      List<Scope.Share> shares,
      Supplier<List<SortValue>> horizon,
      BiConsumer<Integer, PartitionResult> results) {
    this.here = here;
    this.store = store;
    this.search = search;
    this.shares = shares;
    this.horizon = horizon;
    this.results = results;
  }

  /**
   * @param alongside asks for what else is to share the barrier; runs at most once
   */
  void run(Predicate<PartitionDescriptor> isHere, Runnable alongside, CallContext call)
      throws InterruptedException {
    List<Integer> places = new ArrayList<>();
    for (int i = 0; i < shares.size() && places.size() < PARTITIONS_MAX; i++) {
      if (takes(store, search, shares.get(i)) && isHere.test(shares.get(i).partition())) {
        places.add(i);
      }
    }
    if (places.isEmpty()) {
      return;
    }
    // Not on this thread, which must be free to go on if a disk hangs.
    try (Context.CancellableContext attempt = Context.current().withCancellation()) {
      Thread.startVirtualThread(attempt.wrap(() -> searchInTurn(places, alongside, call)))
          .join(Duration.ofMillis(Math.min(PATIENCE_MILLIS, call.millisLeft() / 4)));
    } finally {
      synchronized (this) {
        isOver = true;
      }
      // A partition that hangs must not keep the views of those behind it.
      begun.forEach(PartitionSearches.Begun::close);
    }
  }

  /** Whether a share is searched this way. Not on HDDs, whose reads should overlap. */
  static boolean takes(StoreDescriptor store, CompiledSearch search, Scope.Share share) {
    return search.looksShort(share.timelines())
        && store.options().getStorageType() != StorageType.STORAGE_TYPE_HDD;
  }

  private void searchInTurn(List<Integer> places, Runnable alongside, CallContext call) {
    try (CallContext.Part part = call.part(call.millisLeft())) {
      for (int place : places) {
        Scope.Share share = shares.get(place);
        begun.add(here.begin(store, share.partition(), search, share.timelines(), part.context()));
      }
      alongside.run();
      for (int i = 0; i < places.size(); i++) {
        if (!add(places.get(i), begun.get(i).run(horizon.get()))) {
          return;
        }
      }
    } catch (Exception e) {
      LOG.debug("the remaining partitions of a search are asked one by one", e);
    } finally {
      begun.forEach(PartitionSearches.Begun::close);
    }
  }

  private synchronized boolean add(int place, PartitionResult result) {
    if (!isOver) {
      results.accept(place, result);
    }
    return !isOver;
  }
}
