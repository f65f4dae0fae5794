package io.tideline.server.backup.restore;

import com.google.protobuf.ByteString;
import io.tideline.lsm.KeyRange;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BeginRestore;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.RestoreRecord;
import io.tideline.proto.v1.RestoredStore;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.backup.replay.Replay;
import java.util.List;
import java.util.Objects;

/**
 * A store that a restore makes.
 *
 * @param source as the backup has it
 * @param nodes ids of those that may get its replicas
 * @param pieces one for each partition, in key order
 * @param replacedStoreId of the store that has the name until this one is live; 0 for none
 * @param replicasGoal how many replicas it gets as nodes become available; 0 before cluster version
 *     0.8
 */
record PlannedStore(
    StoreDescriptor source,
    String name,
    StoreOptions options,
    List<String> nodes,
    List<Piece> pieces,
    long replacedStoreId,
    int replicasGoal) {

  /**
   * What a new partition has of the backup.
   *
   * @param range the whole part, or one timeline
   */
  record Piece(Replay.Part part, KeyRange range, boolean isOneTimeline) {

    /** The size of one timeline is not known beforehand. */
    long bytes() {
      return isOneTimeline ? 0 : part.bytes() + part.logBytes();
    }

    /**
     * What certainly needs room: much of the log may have expired or been overwritten.
     *
     * @param coldRoomBytes so much of the cold tables can go elsewhere
     */
    long tableBytes(long coldRoomBytes) {
      return isOneTimeline ? 0 : part.bytes() - Math.min(part.coldBytes(), coldRoomBytes);
    }
  }

  long bytes() {
    return pieces.stream().mapToLong(Piece::bytes).sum();
  }

  /** A store that takes its original's place is bound to the stores that have its copies. */
  BeginRestore toBegin() {
    BeginRestore.Builder begin =
        BeginRestore.newBuilder().setStore(toCreate()).setRestore(origin());
    if (source.facts().hasLastDelivery()
        && name.equals(source.name())
        && !pieces.getFirst().isOneTimeline()) {
      begin.setLastDelivery(source.facts().getLastDelivery());
    }
    return begin.build();
  }

  private CreateStore toCreate() {
    CreateStore.Builder create =
        CreateStore.newBuilder()
            .setName(name)
            .addAllIdentifierSchema(source.schema())
            .setOptions(options)
            .setReplicasGoal(replicasGoal)
            .addAllNodes(nodes);
    for (Piece piece : pieces.subList(1, pieces.size())) {
      create.addSplitPoints(ByteString.copyFrom(Objects.requireNonNull(piece.range().start())));
    }
    return create.build();
  }

  RestoreRecord origin() {
    return RestoreRecord.newBuilder()
        .setOldestEntryTimeMs(source.oldestEntryTimeMillis())
        .setReplacesStoreId(replacedStoreId)
        .addRestoredFrom(source.name())
        .addAllRestoredFrom(
            source.facts().getRestore().getRestoredFromList().stream()
                .filter(earlier -> !earlier.equals(source.name()))
                .toList())
        .build();
  }

  RestoredStore toProto() {
    return RestoredStore.newBuilder()
        .setStore(
            Store.newBuilder()
                .setName(name)
                .addAllIdentifierSchema(source.schema())
                .setOptions(options))
        .setSourceName(source.name())
        .setPartitions(pieces.size())
        .setBytes(bytes())
        .build();
  }
}
