package io.tideline.server.backup.create;

import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.PartitionBackup;
import io.tideline.proto.internal.v1.PartitionLineage;
import io.tideline.server.cluster.Member;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Chooses the replica to copy. Each replica has tables of its own, so another one than last time
 * means that everything is sent again. Immutable.
 */
final class ReplicaChoice {

  private final Member self;

  /** The snapshots of the last backup, by store. */
  private final Map<Long, KeyCover> last = new HashMap<>();

  /**
   * @param previous the default instance if there is none
   */
  ReplicaChoice(Member self, BackupManifest previous) {
    this.self = self;
    for (PartitionBackup snapshot : previous.getPartitionsList()) {
      last.computeIfAbsent(snapshot.getLineage().getStoreId(), _ -> new KeyCover()).put(snapshot);
    }
  }

  /** Whether the target has tables of this replica, or of one that it was split or merged from. */
  boolean wasCopied(PartitionLineage partition, Member holder) {
    KeyCover store = last.get(partition.getStoreId());
    return store != null
        && store.overlapping(partition).stream()
            .anyMatch(snapshot -> snapshot.getNodeId().equals(holder.nodeId()));
  }

  /**
   * The replica of the last backup first, then this node's, which needs no network, and last the
   * one that should lead.
   *
   * @param holders as in the catalog, the one that should lead first
   */
  List<Member> order(PartitionLineage partition, List<Member> holders) {
    return holders.reversed().stream()
        .sorted(
            Comparator.comparing((Member holder) -> !wasCopied(partition, holder))
                .thenComparing(holder -> !holder.equals(self)))
        .toList();
  }
}
