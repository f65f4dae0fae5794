package io.tideline.manager;

import io.tideline.proto.internal.v1.BeginRestore;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.RestoredStores;
import io.tideline.proto.internal.v1.StoreExists;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.proto.internal.v1.StoreState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Stores are registered for a restore, and become live together. One that replaces another gets the
 * name only then, in the change that purges the other.
 */
final class RestoreChanges {

  private final CatalogEdit edit;
  private final long timeMillis;

  RestoreChanges(CatalogEdit edit, long timeMillis) {
    this.edit = edit;
    this.timeMillis = timeMillis;
  }

  /** Whether a store has a name that it does not hold yet. */
  static boolean awaitsName(StoreDescriptor store) {
    return store.state() == StoreState.RESTORING
        && store.facts().getRestore().getReplacesStoreId() != 0;
  }

  CatalogOutcome begin(BeginRestore begin, long createTimeMillis) {
    for (StoreDescriptor store : edit.stores()) {
      if (awaitsName(store)
          && store.name().equals(begin.getStore().getName())
          && store.isOf(begin.getStore().getRequestId())) {
        return Outcomes.done(store); // A repetition, which the name's holder cannot tell.
      }
    }
    StoreRecord.Builder facts = StoreRecord.newBuilder();
    if (begin.hasLastDelivery()) {
      facts.setLastDelivery(begin.getLastDelivery());
    }
    return new StoreChanges(edit)
        .register(
            begin.getStore(),
            NodeChanges.nodesMax(edit.nodes()) * CatalogImage.NODE_PARTITIONS_MAX,
            facts
                .setState(StoreState.RESTORING)
                .setCreateTimeMs(createTimeMillis)
                .setRestore(begin.getRestore().toBuilder().setRenewTimeMs(timeMillis)));
  }

  CatalogOutcome renew(RestoredStores stores) {
    return changeAll(
        stores,
        facts -> facts.setRestore(facts.getRestore().toBuilder().setRenewTimeMs(timeMillis)));
  }

  CatalogOutcome end(RestoredStores named) {
    List<StoreDescriptor> stores =
        named.getStoreIdsList().stream().flatMap(id -> edit.store(id).stream()).toList();
    List<StoreDescriptor> due =
        stores.stream().filter(store -> store.state() == StoreState.RESTORING).toList();
    if (stores.size() == named.getStoreIdsCount()
        && stores.stream().allMatch(RestoreChanges::isNotGivenUp)
        && !due.isEmpty()) {
      if (named.hasLastErasureMs()
          && named.getLastErasureMs() != edit.erasures().settings().getLastTimeMs()) {
        return Outcomes.invalid("last_erasure_ms", "is not that of the last erasure");
      }
      Optional<CatalogOutcome> refusal = purgeReplaced(due);
      if (refusal.isPresent()) {
        return refusal.get();
      }
    }
    return changeAll(
        named,
        facts ->
            facts
                .setState(StoreState.LIVE)
                .setRestore(facts.getRestore().toBuilder().setEndTimeMs(timeMillis)));
  }

  /** Purges none if a name has gone to a store that the restore has not seen. */
  private Optional<CatalogOutcome> purgeReplaced(List<StoreDescriptor> restored) {
    List<StoreDescriptor> replaced = new ArrayList<>();
    for (StoreDescriptor store : restored) {
      StoreDescriptor holder = edit.store(store.name()).orElse(null);
      if (!awaitsName(store) || holder == null) {
        continue;
      }
      if (holder.storeId() != store.facts().getRestore().getReplacesStoreId()) {
        StoreExists.Builder taken =
            StoreExists.newBuilder().setName(holder.name()).setState(holder.state());
        return Optional.of(CatalogOutcome.newBuilder().setStoreExists(taken).build());
      }
      replaced.add(holder);
    }
    replaced.forEach(store -> edit.put(store.with(StoreState.PURGING)));
    return Optional.empty();
  }

  /** Changes nothing if one of them was given up, and leaves alone those that have been live. */
  private CatalogOutcome changeAll(
      RestoredStores named, UnaryOperator<StoreRecord.Builder> change) {
    List<StoreDescriptor> stores = new ArrayList<>();
    for (long storeId : named.getStoreIdsList()) {
      Optional<StoreDescriptor> store = edit.store(storeId).filter(RestoreChanges::isNotGivenUp);
      if (store.isEmpty()) {
        return Outcomes.storeNotFound("store " + storeId);
      }
      stores.add(store.get());
    }
    CatalogOutcome outcome = Outcomes.invalid("store_ids", "is empty");
    for (StoreDescriptor store : stores) {
      outcome =
          Outcomes.done(
              store.state() == StoreState.RESTORING
                  ? edit.put(store.with(change.apply(store.facts().toBuilder())))
                  : store);
    }
    return outcome;
  }

  private static boolean isNotGivenUp(StoreDescriptor store) {
    return store.state() == StoreState.RESTORING || store.facts().getRestore().getEndTimeMs() > 0;
  }
}
