package io.tideline.server.event;

import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_CLUSTER;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_ERASURE;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_MERGE;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_MOVE;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_SPLIT;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_STORE;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.CatalogTransition;
import io.tideline.manager.ErasureDelta;
import io.tideline.manager.ErasureImage;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.ReplicaMove;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.OpenErasure;
import io.tideline.proto.internal.v1.PartitionRecord;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.ClusterEvent;
import io.tideline.proto.v1.ClusterEventKind;
import io.tideline.proto.v1.StoreOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Words what one change has done to the catalog. Every node makes the same events of it, so they
 * outlive any one node. They follow from the difference, so a repeated change makes none.
 */
public final class CatalogEvents {

  private final CatalogImage before;
  private final CatalogImage after;
  private final List<ClusterEvent.Builder> events = new ArrayList<>();

  private CatalogEvents(CatalogImage before, CatalogImage after) {
    this.before = before;
    this.after = after;
  }

  /**
   * @param index of the change's log entry
   * @param timeMillis that entry's stamp
   */
  public static List<ClusterEvent.Builder> of(
      CatalogImage before,
      CatalogChange change,
      CatalogTransition done,
      long index,
      long timeMillis) {
    CatalogEvents found = new CatalogEvents(before, done.image());
    done.delta().stores().forEach(found::store);
    done.delta().partitions().forEach(found::partition);
    found.erasures(done.delta().erasures());
    if (!before.nodes().equals(done.image().nodes())
        || !before.drained().equals(done.image().drained())) {
      found.cluster(change).ifPresent(text -> found.add(CLUSTER_EVENT_KIND_CLUSTER, 0, text));
    }
    found.events.forEach(event -> event.setNumber(index).setTimeMs(timeMillis));
    return found.events;
  }

  private void store(StoreRecord store) {
    StoreDescriptor old = before.find(store.getStoreId()).orElse(null);
    if (old == null) {
      return;
    }
    if (old.state() != store.getState()) {
      add(
          CLUSTER_EVENT_KIND_STORE,
          old.storeId(),
          "the store was " + verb(old.state(), store.getState()));
    } else if (!old.options().equals(store.getOptions())) {
      add(CLUSTER_EVENT_KIND_STORE, old.storeId(), changes(old.options(), store.getOptions()));
    }
  }

  private static String verb(StoreState from, StoreState to) {
    if (to != StoreState.LIVE) {
      return to == StoreState.DROPPED ? "dropped" : "purged";
    }
    return switch (from) {
      case RESTORING -> "restored";
      case DROPPED -> "recovered";
      default -> "created";
    };
  }

  /** Options with text, such as annotations, are only named. */
  private static String changes(StoreOptions old, StoreOptions now) {
    List<String> changes = new ArrayList<>();
    for (FieldDescriptor field : StoreOptions.getDescriptor().getFields()) {
      Object from = old.getField(field);
      Object to = now.getField(field);
      if (!from.equals(to)
          && (to instanceof Number || to instanceof Boolean || to instanceof EnumValueDescriptor)) {
        changes.add(field.getName() + " changed from " + from + " to " + to);
      } else if (!Objects.equals(old.getAllFields().get(field), now.getAllFields().get(field))) {
        changes.add(field.getName() + " changed");
      }
    }
    return String.join("; ", changes);
  }

  private void partition(PartitionRecord record) {
    long id = record.getPartitionId();
    PartitionDescriptor old =
        before.find(record.getStoreId()).flatMap(store -> store.partition(id)).orElse(null);
    if (old == null) {
      return;
    }
    PartitionDescriptor now = PartitionDescriptor.of(record);
    if (!record.getFormer()) {
      move(old, now);
      return;
    }
    String successors =
        now.successors().stream()
            .map(p -> Long.toString(p.partitionId()))
            .collect(Collectors.joining(", "));
    if (record.hasSplit()) {
      add(
          CLUSTER_EVENT_KIND_SPLIT,
          now.storeId(),
          "partition " + id + " was split into " + successors);
    } else if (record.getMerge().getLeftPartitionId() == id) {
      long right = record.getMerge().getRightPartitionId();
      add(
          CLUSTER_EVENT_KIND_MERGE,
          now.storeId(),
          "partitions " + id + " and " + right + " were merged into " + successors);
    }
  }

  private void move(PartitionDescriptor old, PartitionDescriptor now) {
    ReplicaMove was = old.members().move();
    ReplicaMove is = now.members().move();
    if (was == null && is != null) {
      add(CLUSTER_EVENT_KIND_MOVE, now.storeId(), "began " + moving(is, now));
    } else if (was != null && is == null) {
      boolean isDone =
          was.to().isEmpty()
              ? !now.replicas().contains(was.from())
              : now.replicas().contains(was.to());
      add(
          CLUSTER_EVENT_KIND_MOVE,
          now.storeId(),
          (isDone ? "finished " : "gave up ") + moving(was, now));
    }
  }

  private static String moving(ReplicaMove move, PartitionDescriptor partition) {
    String verb = move.from().isEmpty() ? "adding" : move.to().isEmpty() ? "removing" : "moving";
    return verb + " a replica of partition " + partition.partitionId() + " " + move;
  }

  private void erasures(ErasureDelta delta) {
    for (OpenErasure open : delta.open()) {
      long id = ErasureImage.idOf(open);
      if (before.erasures().find(id).isEmpty()) {
        add(CLUSTER_EVENT_KIND_ERASURE, open.getStoreId(), "erasure-" + id + " began");
      }
    }
    for (long id : delta.ended()) {
      before
          .erasures()
          .find(id)
          .ifPresent(
              open ->
                  add(
                      CLUSTER_EVENT_KIND_ERASURE,
                      open.getStoreId(),
                      "erasure-" + id + " is complete"));
    }
  }

  private Optional<String> cluster(CatalogChange change) {
    return Optional.ofNullable(
        switch (change.getChangeCase()) {
          case ADD_NODE -> change.getAddNode().getNode().getNodeId() + " joined";
          case FORGET_NODE -> change.getForgetNode() + " was removed";
          case DRAIN_NODE ->
              change.getDrainNode().getNodeId()
                  + (change.getDrainNode().getDrain()
                      ? " is being drained"
                      : " may have replicas again");
          case NEW_DISK ->
              change.getNewDisk().getReplaces().isEmpty()
                  ? null
                  : change.getNewDisk().getDisk().getNodeId() + " came back on a new disk";
          case BALANCE, END_BALANCE_PAUSE ->
              "balancing was switched " + (after.isBalanced() ? "on" : "off");
          case PAUSE_BALANCE_MS -> "balancing was paused for " + change.getPauseBalanceMs() + " ms";
          case HOME ->
              after.nodes().getHomeCount() == 0
                  ? "the cluster has no home any more"
                  : "the home zones became " + after.nodes().getHomeList();
          case ACTIVATE_VERSION -> "cluster version " + after.activeVersion() + " became active";
          case UNSAFE_RECOVERY ->
              "an unsafe recovery gave up the nodes "
                  + change.getUnsafeRecovery().getLostNodesList();
          default -> null;
        });
  }

  /**
   * @param storeId 0 for none
   */
  private void add(ClusterEventKind kind, long storeId, String text) {
    events.add(
        ClusterEvent.newBuilder()
            .setKind(kind)
            .setStore(before.find(storeId).map(StoreDescriptor::name).orElse(""))
            .setText(text));
  }
}
