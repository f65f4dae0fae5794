package io.tideline.server.service.tail;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.routing.Stores;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Ends the tails of dropped stores, and has those of a store with a new TTL or a restored
 * conversation read soon. No timeline has news then, so no read would notice either.
 *
 * <p>Threading: safe for many threads; nothing blocks.
 */
public final class TailedStores {

  /** How soon a drop is noticed. A look costs one look-up for each store that has tails. */
  private static final long LOOK_MILLIS = 500;

  private record Tailed(long storeId, String name) {}

  private final Catalog catalog;
  private final Tails.Threads threads;
  private final Map<Tailed, Set<TailStream>> tails = new ConcurrentHashMap<>();

  /** Of each store that has tails, as of the last look or its first tail. */
  private final Map<Tailed, Integer> silentChanges = new ConcurrentHashMap<>();

  public TailedStores(Catalog catalog, Tails.Threads threads) {
    this.catalog = catalog;
    this.threads = threads;
  }

  /** Looks after the stores until the timer stops. */
  public void begin() {
    var _ =
        threads
            .timer()
            .scheduleWithFixedDelay(this::look, LOOK_MILLIS, LOOK_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** What is returned ends the watch. */
  Runnable watch(StoreDescriptor store, TailStream stream) {
    Tailed tailed = new Tailed(store.storeId(), store.name());
    tails.compute(
        tailed,
        (_, known) -> {
          Set<TailStream> streams = known == null ? ConcurrentHashMap.newKeySet() : known;
          streams.add(stream);
          silentChanges.putIfAbsent(tailed, silentChangesOf(store));
          return streams;
        });
    return () ->
        tails.computeIfPresent(
            tailed,
            (_, streams) -> {
              streams.remove(stream);
              if (!streams.isEmpty()) {
                return streams;
              }
              silentChanges.remove(tailed);
              return null;
            });
  }

  /** Whether this node knows that the store was dropped. */
  boolean isDropped(long storeId) {
    return catalog.find(storeId).filter(store -> store.state() == StoreState.LIVE).isEmpty();
  }

  private void look() {
    tails.forEach(
        (store, streams) -> {
          if (isDropped(store.storeId())) {
            Failure gone = Stores.notFound(store.name());
            threads.workers().execute(() -> streams.forEach(stream -> stream.close(gone)));
          } else if (hasSilentChange(store)) {
            threads.workers().execute(() -> streams.forEach(TailStream::readAllAtNextTick));
          }
        });
  }

  private boolean hasSilentChange(Tailed store) {
    int changes = catalog.find(store.storeId()).map(TailedStores::silentChangesOf).orElse(0);
    Integer known = silentChanges.replace(store, changes);
    return known != null && known != changes;
  }

  private static int silentChangesOf(StoreDescriptor store) {
    return store.facts().getTtlChanges() + store.facts().getConversationRestores();
  }
}
