package io.tideline.server.recovery;

import io.tideline.lsm.EngineState;
import io.tideline.manager.PartitionMembers;
import io.tideline.proto.internal.v1.ForcedGroup;
import io.tideline.proto.internal.v1.RecoveryRecord;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.PartitionOptions;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.raft.storage.StoredGroup;
import io.tideline.server.replica.GroupMembers;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this node the only voter of the partitions for which a recovery has chosen it, each when it
 * is opened. The id floor enters the log before the new membership, and so before any new write.
 *
 * <p>Threading: safe for many threads.
 */
public final class ForcedGroups implements PartitionHost.Preparation {

  private static final Logger LOG = LoggerFactory.getLogger(ForcedGroups.class);

  private final LocalCopies local;

  public ForcedGroups(LocalCopies local) {
    this.local = local;
  }

  @Override
  public void prepare(
      long partitionId, PartitionMembers placed, PartitionOptions options, EngineState durable)
      throws IOException {
    RecoveryRecord recovery = local.catalog().image().nodes().getRecovery();
    String self = local.members().self().nodeId();
    for (ForcedGroup group : recovery.getGroupsList()) {
      // On a later disk the node would begin the partition empty, beside the copies made since.
      if (group.getPartitionId() == partitionId
          && group.getDataId().equals(local.dataId())
          && group.getNodeId().equals(self)
          && group.getIncarnation() == placed.incarnation(self)) {
        StoredGroup stored = new StoredGroup(local.log().group(partitionId), durable);
        if (!stored.isForced(group.getTerm())) {
          force(stored, group, options, recovery.getGeneration());
        }
      }
    }
  }

  private static void force(
      StoredGroup stored, ForcedGroup group, PartitionOptions options, long timeMillis)
      throws IOException {
    long lastKept = beforeSplit(stored);
    // This entry lets no time pass: the partition's next leader moves it on.
    CommandBatch commands =
        new CommandBatch(
            timeMillis,
            timeMillis,
            List.of(
                new Command.Unseal(group.getLastMergeId()),
                new Command.SetOptions(options),
                new Command.RaiseIdFloor(timeMillis)));
    stored.force(
        lastKept,
        commands,
        new GroupMembers.Name(group.getNodeId(), group.getIncarnation()),
        group.getTerm());
    Failpoint.RECOVERY_PARTITION_FORCED.pass();
    LOG.warn(
        "partition {} goes on from this node's copy, after log entry {}",
        group.getPartitionId(),
        lastKept);
  }

  /** A split that this copy has not carried out is undone. No write follows it in the log. */
  private static long beforeSplit(StoredGroup stored) throws IOException {
    OptionalLong split = stored.splitIndex(0);
    return split.isPresent() ? split.getAsLong() - 1 : stored.last().index();
  }
}
