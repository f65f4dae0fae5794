package io.tideline.manager;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.tideline.manager.RecentRequests.Kind;
import io.tideline.proto.internal.v1.AlterStore;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.DropStore;
import io.tideline.proto.internal.v1.RecentChange;
import io.tideline.proto.internal.v1.RecoverStore;
import io.tideline.proto.internal.v1.StoreExists;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.StorageType;
import io.tideline.proto.v1.StoreOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Stores are created, altered, dropped and deleted. */
final class StoreChanges {

  private final CatalogEdit edit;

  StoreChanges(CatalogEdit edit) {
    this.edit = edit;
  }

  CatalogOutcome create(CreateStore create, long timeMillis) {
    return register(
        create,
        CatalogImage.INITIAL_PARTITIONS_MAX,
        StoreRecord.newBuilder().setState(StoreState.CREATING).setCreateTimeMs(timeMillis));
  }

  /**
   * Adds a store with its partitions.
   *
   * @param begun its state and times
   */
  CatalogOutcome register(CreateStore create, int partitionsMax, StoreRecord.Builder begun) {
    Optional<StoreDescriptor> holder =
        edit.store(create.getName())
            .filter(store -> store.storeId() != begun.getRestore().getReplacesStoreId());
    if (holder.isPresent()) {
      StoreState state = holder.get().state();
      boolean isRepeat =
          new RecentRequests(edit, create.getName(), begun.getCreateTimeMs())
              .find(Kind.CREATE, create.getRequestId())
              .isPresent();
      return state != StoreState.DROPPED && holder.get().isOf(create.getRequestId())
          ? Outcomes.done(holder.get())
          : CatalogOutcome.newBuilder()
              .setStoreExists(
                  StoreExists.newBuilder()
                      .setName(create.getName())
                      .setState(state)
                      .setIsRepeat(isRepeat))
              .build();
    }
    if (edit.storeCount() >= CatalogImage.STORES_MAX) {
      return CatalogOutcome.newBuilder().setTooManyStores(CatalogImage.STORES_MAX).build();
    }
    CatalogOutcome problem = problem(create, partitionsMax);
    if (problem != null) {
      return problem;
    }
    List<PartitionDescriptor> partitions = cut(create);
    long most = edit.mostOnANode(create.getNodesList(), partitions);
    if (most > CatalogImage.NODE_PARTITIONS_MAX) {
      return Outcomes.tooManyPartitions(most);
    }
    setReplicasGoal(begun, create.getReplicasGoal(), create.getOptions());
    StoreRecord facts =
        begun
            .setStoreId(edit.takeStoreId())
            .setName(create.getName())
            .addAllIdentifierSchema(create.getIdentifierSchemaList())
            .setOptions(create.getOptions())
            .setClusterVersion(edit.nodes().getActiveVersion())
            .setRequestId(create.getRequestId())
            .build();
    edit.takePartitionIds(partitions.size());
    StoreDescriptor store = edit.put(StoreDescriptor.of(facts));
    partitions.forEach(partition -> edit.put(partition, false));
    return Outcomes.done(store);
  }

  private void setReplicasGoal(StoreRecord.Builder facts, int asked, StoreOptions options) {
    if (edit.isActive(ClusterVersion.V0_8)) {
      facts.setReplicasGoal(Math.max(asked, options.getReplicas()));
    }
  }

  private @Nullable CatalogOutcome problem(CreateStore create, int partitionsMax) {
    List<ByteString> points = create.getSplitPointsList();
    if (points.size() > partitionsMax - 1) {
      return Outcomes.invalid(
          "split_points", points.size() + " are more than " + (partitionsMax - 1));
    }
    ByteString previous = ByteString.EMPTY;
    for (int i = 0; i < points.size(); i++) {
      if (ByteString.unsignedLexicographicalComparator().compare(previous, points.get(i)) >= 0) {
        return Outcomes.invalid(
            "split_points[" + i + "]", "is empty or not above the one before it");
      }
      previous = points.get(i);
    }
    int replicas = create.getOptions().getReplicas();
    int nodes = create.getNodesCount();
    if (nodes > 0 && replicas > nodes) {
      return Outcomes.invalid(
          "options.replicas", replicas + " copies do not fit on " + nodes + " nodes");
    }
    return create.getNodesList().stream()
        .filter(node -> !NodeList.mayHave(edit.nodes(), node))
        .findFirst()
        .map(gone -> Outcomes.invalid("nodes", gone + " has left the cluster; try again"))
        .orElse(null);
  }

  private List<PartitionDescriptor> cut(CreateStore create) {
    List<ByteString> points = create.getSplitPointsList();
    List<PartitionDescriptor> partitions = new ArrayList<>(points.size() + 1);
    Placement placement =
        new Placement(create.getNodesList(), NodePlace.of(edit.nodes()), edit::copiesOn);
    byte[] start = {};
    for (int i = 0; i <= points.size(); i++) {
      long id = edit.nextPartitionId() + i;
      byte[] end = i < points.size() ? points.get(i).toByteArray() : new byte[0];
      partitions.add(
          new PartitionDescriptor(
              id,
              edit.nextStoreId(),
              start,
              end,
              placement.next(create.getOptions().getReplicas(), id),
              1,
              1));
      start = end;
    }
    return partitions;
  }

  CatalogOutcome alter(AlterStore alter, long timeMillis) {
    return live(alter.getName())
        .filter(store -> alter.getStoreId() == 0 || alter.getStoreId() == store.storeId())
        .map(store -> alter(store, alter, new RecentRequests(edit, store.name(), timeMillis)))
        .orElseGet(() -> Outcomes.storeNotFound(alter.getName()));
  }

  private CatalogOutcome alter(StoreDescriptor store, AlterStore alter, RecentRequests recent) {
    if (recent.find(Kind.ALTER, alter.getRequestId()).isPresent()) {
      return Outcomes.done(store);
    }
    StoreOptions present = store.options();
    StoreOptions options = altered(present, alter);
    // What is so already undoes nobody's change; it may be this one, come again.
    if (!options.equals(present)) {
      if (alter.hasExpectedMessageIndex()
          && !alter.getExpectedMessageIndex().equals(present.getMessageIndex())) {
        return CatalogOutcome.newBuilder().setUnexpectedIndex("message_index").build();
      }
      if (alter.hasExpectedMetaIndex()
          && !alter.getExpectedMetaIndex().equals(present.getMetaIndex())) {
        return CatalogOutcome.newBuilder().setUnexpectedIndex("meta_index").build();
      }
      if (alter.hasExpectedAnnotations()
          && !alter.getExpectedAnnotations().equals(present.getAnnotations())) {
        return CatalogOutcome.newBuilder().setUnexpectedIndex("annotations").build();
      }
    }
    if (contradictsCooling(options)) {
      return Outcomes.invalid(
          "options.cold_after_ms",
          "is %d, which needs storage_type ANY and a longer TTL or none; after a concurrent change they would be %s and %d ms"
              .formatted(
                  options.getColdAfterMs(),
                  Media.name(options.getStorageType()),
                  options.getTtlMs()));
    }
    recent.note(Kind.ALTER, alter.getRequestId());
    var facts = store.facts().toBuilder();
    if (alter.getUpdateFieldsList().contains("replicas")) {
      setReplicasGoal(facts, alter.getReplicasGoal(), options);
    }
    if (options.getDeliveryId() != 0
        && options.getTtlMs() != present.getTtlMs()
        && facts.getClusterVersion() >= ClusterVersion.V0_6.number()) {
      facts.setTtlChanges(facts.getTtlChanges() + 1);
    }
    if (present.hasDelivery() && !options.hasDelivery()) {
      facts.setLastDelivery(present.getDelivery());
    } else if (options.hasDelivery()
        && (present.hasDelivery()
            ? outdatesIndexes(present.getDelivery(), options.getDelivery())
            : facts.hasLastDelivery())) {
      orderRepair(facts);
    }
    return Outcomes.done(
        edit.put(
            store.with(facts.setOptions(options).setOptionsRevision(store.optionsRevision() + 1))));
  }

  CatalogOutcome conversationRestored(long storeId) {
    return edit.store(storeId)
        .map(
            store ->
                store.with(
                    store.facts().toBuilder()
                        .setConversationRestores(store.facts().getConversationRestores() + 1)))
        .map(store -> Outcomes.done(edit.put(store)))
        .orElseGet(() -> Outcomes.storeNotFound("store " + storeId));
  }

  /** The users' indexes lie in the inbox store, and count by the sender field. */
  private static boolean outdatesIndexes(DeliveryOptions before, DeliveryOptions after) {
    return !before.getInboxStore().equals(after.getInboxStore())
        || !before.getSenderField().equals(after.getSenderField());
  }

  /** While a store does not deliver, nothing guards its membership records. */
  private static void orderRepair(StoreRecord.Builder facts) {
    if (facts.getClusterVersion() >= ClusterVersion.V0_6.number()) {
      facts.setMembershipRepairs(facts.getMembershipRepairs() + 1);
    }
  }

  /** The node that took the request has checked this, but against options that may be old. */
  private static boolean contradictsCooling(StoreOptions options) {
    long coldAfter = options.getColdAfterMs();
    return coldAfter > 0
        && (options.getStorageType() != StorageType.STORAGE_TYPE_ANY
            || (options.getTtlMs() > 0 && options.getTtlMs() <= coldAfter));
  }

  private static StoreOptions altered(StoreOptions present, AlterStore alter) {
    StoreOptions.Builder options = present.toBuilder();
    for (String name : alter.getUpdateFieldsList()) {
      FieldDescriptor field = StoreOptions.getDescriptor().findFieldByName(name);
      if (field == null) {
        throw new IllegalArgumentException("stores have no option " + name);
      }
      if (alter.getOptions().hasField(field)) {
        options.setField(field, alter.getOptions().getField(field));
      } else {
        options.clearField(field);
      }
    }
    LastingOptions.keep(options, present, alter.getOptions());
    return options.build();
  }

  private Optional<StoreDescriptor> live(String name) {
    return edit.store(name).filter(store -> store.state() == StoreState.LIVE);
  }

  /** Two nodes may finish one store: the second finds it live. */
  CatalogOutcome ready(long storeId) {
    return edit.store(storeId)
        .filter(StoreDescriptor::isKept)
        .map(store -> edit.put(store.with(StoreState.LIVE)))
        .map(Outcomes::done)
        .orElseGet(() -> notFound(storeId));
  }

  CatalogOutcome drop(DropStore drop, long timeMillis) {
    Optional<StoreDescriptor> before = droppedBy(drop);
    if (before.isPresent()) {
      return Outcomes.done(before.get());
    }
    RecentRequests recent = new RecentRequests(edit, drop.getName(), timeMillis);
    Optional<RecentChange> first = recent.find(Kind.DROP, drop.getRequestId());
    if (first.isPresent()) {
      // Without an id, for the store is gone or was recovered, and nobody is to act on it.
      return CatalogOutcome.newBuilder()
          .setDone(
              StoreRecord.newBuilder()
                  .setName(drop.getName())
                  .setState(StoreState.PURGING)
                  .setDropTimeMs(first.get().getTimeMs()))
          .build();
    }
    StoreDescriptor store = live(drop.getName()).orElse(null);
    if (store == null) {
      return Outcomes.storeNotFound(drop.getName());
    }
    recent.note(Kind.CREATE, store.facts().getRequestId()); // The record forgets it now.
    recent.note(Kind.DROP, drop.getRequestId());
    return Outcomes.done(
        edit.put(
            store.with(
                store.facts().toBuilder()
                    .setState(StoreState.DROPPED)
                    .setDropTimeMs(timeMillis)
                    .setRequestId(drop.getRequestId()))));
  }

  /** The store that an earlier attempt has dropped; another may have its name by now. */
  private Optional<StoreDescriptor> droppedBy(DropStore drop) {
    for (StoreDescriptor store : edit.stores()) {
      if (store.dropTimeMillis() > 0
          && store.name().equals(drop.getName())
          && store.isOf(drop.getRequestId())) {
        return Optional.of(store);
      }
    }
    return Optional.empty();
  }

  CatalogOutcome recover(RecoverStore recover) {
    return edit.store(recover.getStoreId())
        .filter(store -> store.state() == StoreState.DROPPED || store.state() == StoreState.LIVE)
        .map(store -> store.state() == StoreState.LIVE ? store : recovered(store, recover))
        .map(Outcomes::done)
        .orElseGet(() -> notFound(recover.getStoreId()));
  }

  private StoreDescriptor recovered(StoreDescriptor dropped, RecoverStore recover) {
    var facts = dropped.facts().toBuilder();
    if (dropped.options().hasDelivery()) {
      orderRepair(facts);
    }
    return edit.put(
        dropped.with(
            facts
                .setState(StoreState.LIVE)
                .clearDropTimeMs()
                .setRequestId(recover.getRequestId())));
  }

  /** What is half made or dropped may be purged; what is live may not. */
  CatalogOutcome purge(long storeId) {
    return edit.store(storeId)
        .filter(store -> store.state() != StoreState.LIVE)
        .map(store -> edit.put(store.with(StoreState.PURGING)))
        .map(Outcomes::done)
        .orElseGet(() -> notFound(storeId));
  }

  CatalogOutcome forget(long storeId) {
    Optional<StoreDescriptor> store =
        edit.store(storeId).filter(known -> known.state() == StoreState.PURGING);
    store.ifPresent(edit::forget);
    return store.map(Outcomes::done).orElseGet(() -> notFound(storeId));
  }

  private static CatalogOutcome notFound(long storeId) {
    return Outcomes.storeNotFound("store " + storeId);
  }
}
