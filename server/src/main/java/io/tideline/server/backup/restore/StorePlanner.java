package io.tideline.server.backup.restore;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_ALREADY_EXISTS;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;

import io.tideline.lsm.KeyRange;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.ReplicaCounts;
import io.tideline.manager.Storage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.RestoreRequest;
import io.tideline.proto.v1.StorageType;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.backup.replay.Replay;
import io.tideline.server.backup.replay.RestorePoint;
import io.tideline.server.backup.restore.PlannedStore.Piece;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Chooses the stores of a restore, and fits their options to this cluster. Changes nothing. */
final class StorePlanner {

  /** Names in a message: a cluster may have a thousand stores. */
  private static final int NAMES_SHOWN = 10;

  /** As for CreateStore. */
  private static final int NAME_CHARS_MAX = 63;

  private final RestoreOrder order;
  private final RestoreRequest request;
  private final Replay replay;
  private final List<StoreDescriptor> chosen;
  private final Catalog live;
  private final long nowMillis;
  private final Consumer<String> warnings;
  private final List<String> expired = new ArrayList<>();

  StorePlanner(
      RestoreOrder order,
      RestorePoint point,
      Catalog live,
      long nowMillis,
      Consumer<String> warnings) {
    this.order = order;
    this.request = order.request();
    this.replay = point.replay();
    this.chosen = point.stores();
    this.live = live;
    this.nowMillis = nowMillis;
    this.warnings = warnings;
  }

  List<PlannedStore> plan() throws IOException {
    List<PlannedStore> stores = new ArrayList<>();
    List<StoreDescriptor> staying =
        live.list(true).stream().filter(store -> !isReplaced(store)).toList();
    for (StoreDescriptor source : sources()) {
      String name = source.name().equals(request.getStore()) ? request.getNewName() : source.name();
      Optional<StoreDescriptor> holder = live.image().find(name);
      long replacedStoreId =
          holder.filter(this::isReplaced).map(StoreDescriptor::storeId).orElse(0L);
      if (holder.isPresent() && replacedStoreId == 0) {
        if (!goesBeside(holder.get())) {
          throw nameTaken(name, holder.get().state());
        }
        name = freeName(name, stores);
      }
      StoreOptions options = RestoredOptions.withNewStream(fitted(name, withTtl(name, source)));
      boolean isCopy = !name.equals(source.name()) || request.getTimelinesCount() > 0;
      options = RestoredOptions.withSafeDelivery(name, options, isCopy, staying, warnings);
      if (replacedStoreId != 0) {
        requireWorthReplacing(name, options);
        warnings.accept(
            "the present store %s is purged once the restore is complete".formatted(name));
      }
      if (!options.getLoading().isEmpty()) {
        warnings.accept(
            "store %s is incomplete: it was being loaded at that time. Repeat the load to finish it"
                .formatted(name));
      }
      stores.add(
          new PlannedStore(
              source,
              name,
              options,
              nodes(Storage.of(options)),
              pieces(source),
              replacedStoreId,
              replicasGoal(source)));
    }
    return stores;
  }

  /** The planned stores that are wanted for their entries, but whose TTL leaves none. */
  List<String> expired() {
    return expired;
  }

  /** A restore of everything must not take a cluster back that was called by mistake. */
  private boolean isReplaced(StoreDescriptor store) {
    return request.getReplace()
        && chosen.stream().anyMatch(source -> source.name().equals(store.name()))
        && (request.getStore().isEmpty()
            ? isRecreated(store)
            : store.state() == StoreState.LIVE || store.state() == StoreState.DROPPED);
  }

  private boolean isRecreated(StoreDescriptor holder) {
    return holder.state() == StoreState.LIVE
        && !holder.facts().hasRestore()
        && holder.createTimeMillis() > replay.timeMillis();
  }

  /** A store that serves must not make way for one that nobody can use. */
  private void requireWorthReplacing(String name, StoreOptions restored) throws RestoreException {
    if (expired.contains(name) || !restored.getLoading().isEmpty()) {
      throw new RestoreException(
          ERROR_REASON_CONDITION_FAILED,
          name,
          "store \"%s\" is not replaced: %s"
              .formatted(
                  name,
                  expired.contains(name)
                      ? "all restored entries would expire at once; restore with a longer TTL"
                      : "it was being loaded at that time; choose another time"));
    }
  }

  private boolean goesBeside(StoreDescriptor holder) {
    if (request.getBesideRecreated()) {
      return isRecreated(holder);
    }
    return request.getBeside() && holder.state() != StoreState.RESTORING;
  }

  private String freeName(String taken, List<PlannedStore> planned) {
    for (int number = 1; ; number++) {
      String suffix = "_restored" + (number == 1 ? "" : number);
      String name =
          taken.substring(0, Math.min(taken.length(), NAME_CHARS_MAX - suffix.length())) + suffix;
      if (live.image().find(name).isEmpty()
          && chosen.stream().noneMatch(store -> store.name().equals(name))
          && planned.stream().noneMatch(store -> store.name().equals(name))) {
        return name;
      }
    }
  }

  private List<StoreDescriptor> sources() throws RestoreException {
    List<StoreDescriptor> all =
        replay.catalog().storesByName().stream()
            .filter(store -> store.state() == StoreState.LIVE)
            .toList();
    String name = request.getStore();
    if (name.isEmpty() || !chosen.isEmpty()) {
      return chosen;
    }
    Optional<StoreDescriptor> named = replay.catalog().find(name);
    throw new RestoreException(
        ERROR_REASON_STORE_NOT_FOUND,
        name,
        named
            .filter(store -> store.state() == StoreState.DROPPED)
            .map(
                store ->
                    "store \"%s\" was dropped at %s; restore it to an earlier time"
                        .formatted(name, Instant.ofEpochMilli(store.dropTimeMillis())))
            .orElseGet(
                () ->
                    ("the backup has no store \"%s\" at %s, but %s; if the store was dropped"
                            + " before, restore it to an earlier time")
                        .formatted(
                            name,
                            Instant.ofEpochMilli(replay.timeMillis()),
                            names(all.stream().map(StoreDescriptor::name).toList()))));
  }

  /** Some of them, for people. */
  static String names(List<String> names) {
    if (names.isEmpty()) {
      return "none";
    }
    String shown = String.join(", ", names.subList(0, Math.min(NAMES_SHOWN, names.size())));
    return names.size() > NAMES_SHOWN
        ? shown + " and " + (names.size() - NAMES_SHOWN) + " more"
        : shown;
  }

  static RestoreException nameTaken(String name, StoreState state) {
    String message =
        switch (state) {
          case RESTORING ->
              "store \"NAME\" is being restored already. If the node that did so is gone, the name"
                  + " is free again in about a minute";
          case DROPPED, PURGING ->
              "a dropped store still holds the name \"NAME\". Restore under another name, or"
                  + " replace it with `--store NAME --replace`";
          case CREATING, LIVE, UNRECOGNIZED ->
              "there is a store \"NAME\" already. Restore under another name, or replace it with"
                  + " `--store NAME --replace`";
        };
    return new RestoreException(
        ERROR_REASON_STORE_ALREADY_EXISTS, name, message.replace("NAME", name));
  }

  private StoreOptions withTtl(String name, StoreDescriptor source) {
    StoreOptions options = source.options();
    if (request.hasTtlMs() && options.getTtlMs() != 0) {
      options = options.toBuilder().setTtlMs(request.getTtlMs()).build();
    }
    long expiredBefore = nowMillis - options.getTtlMs();
    // The store's age is no bound: entries that came with their own times can be older.
    long keptSince = replay.timeMillis() - source.options().getTtlMs();
    if (options.getTtlMs() != 0 && expiredBefore > keptSince) {
      boolean losesAll = expiredBefore > replay.timeMillis();
      if (losesAll && isWantedForItsEntries(source)) {
        expired.add(name);
      }
      warnings.accept(
          "store %s: %s at once, because of the store's TTL. A restore with a longer TTL keeps them"
              .formatted(
                  name,
                  losesAll
                      ? "ALL restored entries expire"
                      : "any entries from before "
                          + Instant.ofEpochMilli(expiredBefore)
                          + " expire"));
    }
    return options;
  }

  /** Devices do without old inboxes, and a whole cluster may well have short-lived stores. */
  private boolean isWantedForItsEntries(StoreDescriptor source) {
    boolean isAsked = chosen.size() == 1 || source.options().hasDelivery();
    return isAsked
        && replay.catalog().storesByName().stream()
            .noneMatch(other -> other.deliveryTargets().contains(source.name()));
  }

  private StoreOptions fitted(String name, StoreOptions options) throws RestoreException {
    int nodes = nodes(Storage.ANY).size();
    if (nodes == 0) {
      throw new RestoreException(
          ERROR_REASON_PARTITION_UNAVAILABLE,
          name,
          "all nodes that answer are drained; undrain one, or start the others");
    }
    if (request.getReplicas() > nodes) {
      throw new RestoreException(
          ERROR_REASON_OUT_OF_RANGE,
          name,
          "replicas is %d, but only %s".formatted(request.getReplicas(), available(nodes)));
    }
    int wanted = request.getReplicas() == 0 ? options.getReplicas() : request.getReplicas();
    int replicas = Math.min(wanted, nodes % 2 == 0 ? nodes - 1 : nodes);
    if (replicas < wanted) {
      warnings.accept(
          "store %s gets %d %s instead of %d, because only %s. %s"
              .formatted(
                  name,
                  replicas,
                  replicas == 1 ? "replica" : "replicas",
                  wanted,
                  available(nodes),
                  followsTheCluster()
                      ? "It gets the others as nodes become available"
                      : "`tideline store alter %s --replicas %d` adds the others later"
                          .formatted(name, wanted)));
    }
    StoreOptions.Builder fitted = options.toBuilder().setReplicas(replicas);
    Storage storage = Storage.of(options);
    boolean lacksDisks = nodes(storage).size() < replicas;
    boolean expiresFirst = options.getTtlMs() > 0 && options.getTtlMs() <= options.getColdAfterMs();
    if (storage == Storage.TIERED && (lacksDisks || expiresFirst)) {
      warnings.accept(
          "store %s is restored without --cold-after, because %s"
              .formatted(
                  name,
                  lacksDisks
                      ? "too few nodes have both SSD and HDD"
                      : "its entries expire before they cool"));
      fitted.clearColdAfterMs();
    } else if (lacksDisks) {
      warnings.accept(
          "store %s may use any disk, because too few nodes have an %s"
              .formatted(name, storage.media()));
      fitted.setStorageType(StorageType.STORAGE_TYPE_ANY);
    }
    return fitted.build();
  }

  private boolean followsTheCluster() {
    return live.image().activeVersion().isAtLeast(ClusterVersion.V0_8);
  }

  private int replicasGoal(StoreDescriptor source) {
    if (!followsTheCluster()) {
      return 0;
    }
    return request.getReplicas() == 0 ? ReplicaCounts.goalOf(source) : request.getReplicas();
  }

  private static String available(int nodes) {
    return nodes + (nodes == 1 ? " node is" : " nodes are") + " up and not drained";
  }

  private List<String> nodes(Storage storage) {
    return live.placeable(storage).stream().filter(order.answering()::contains).toList();
  }

  private List<Piece> pieces(StoreDescriptor source) throws IOException {
    TreeSet<byte[]> timelines = new TreeSet<>(Arrays::compareUnsigned);
    timelines.addAll(order.timelines().apply(source.schema()));
    List<Piece> pieces = new ArrayList<>();
    for (Replay.Part part : replay.plan(source.storeId()).parts()) {
      if (timelines.isEmpty()) {
        pieces.add(new Piece(part, part.range(), false));
      }
      for (byte[] timeline : timelines) {
        if (part.range().contains(timeline)) {
          // The keys of its records begin with its own, and no other timeline's key does.
          byte[] end = Objects.requireNonNullElse(IdentifierCodec.prefixEnd(timeline), new byte[0]);
          pieces.add(new Piece(part, KeyRange.between(timeline, end), true));
        }
      }
    }
    return pieces;
  }
}
