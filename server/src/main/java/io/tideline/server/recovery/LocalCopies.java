package io.tideline.server.recovery;

import com.google.protobuf.ByteString;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.inspect.EngineInspector;
import io.tideline.proto.internal.v1.GroupCopy;
import io.tideline.proto.internal.v1.Incarnation;
import io.tideline.proto.internal.v1.NodeCopies;
import io.tideline.proto.internal.v1.PartitionSplit;
import io.tideline.server.catalog.CatalogReplica;
import io.tideline.server.cluster.Members;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.log.GroupLog;
import io.tideline.server.log.LogGroup;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.raft.storage.StoredGroup;
import io.tideline.server.replica.GroupMembers;
import io.tideline.server.replica.PartitionReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Describes this node's copy of each group, whether it runs or not. Changes nothing.
 *
 * @param dataId names this node's data
 */
public record LocalCopies(
    Members members,
    String dataId,
    GroupLog log,
    FileSystem files,
    PartitionHost partitions,
    CatalogReplica catalog) {

  private static final Logger LOG = LoggerFactory.getLogger(LocalCopies.class);

  NodeCopies list() throws IOException {
    NodeCopies.Builder all =
        NodeCopies.newBuilder()
            .setNodeId(members.self().nodeId())
            .setDataId(dataId)
            .setIncarnation(members.incarnation());
    for (long id : log.groups()) {
      Optional<LogGroup> group = log.existing(id);
      if (group.isPresent()) {
        GroupCopy copy = describe(group.get());
        if (copy.getLastIndex() > 0 || copy.getDamaged()) {
          all.addCopies(copy);
        }
      }
    }
    return all.build();
  }

  private GroupCopy describe(LogGroup group) throws IOException {
    long id = group.id();
    Optional<PartitionReplica> running =
        id == PartitionHost.CATALOG_PARTITION ? catalog.replica() : partitions.find(id);
    Optional<EngineState> durable =
        running.map(replica -> replica.status().durable()).or(() -> ofClosed(id));
    StoredGroup stored = new StoredGroup(group, durable.orElse(EngineState.EMPTY));
    LogPosition last = stored.last();
    GroupCopy.Builder copy =
        GroupCopy.newBuilder()
            .setPartitionId(id)
            .setTerm(Math.max(group.meta().term(), last.term()))
            .setLastTerm(last.term())
            .setLastIndex(last.index())
            .setTimeMs(stored.timeMillis())
            .setRejoining(stored.isRejoining())
            .setLeads(running.filter(PartitionReplica::leads).isPresent())
            .setDamaged(
                durable.isEmpty()
                    || (running.isEmpty() && (stored.hasGap() || isUnopened(id)))
                    || running.filter(replica -> !replica.damage().isEmpty()).isPresent());
    StoredGroup.Voters voters = stored.voters();
    voters.now().forEach(name -> copy.addVoters(toProto(name)));
    voters.before().forEach(name -> copy.addOldVoters(toProto(name)));
    if (id != PartitionHost.CATALOG_PARTITION) {
      split(stored, running.map(LocalCopies::unsplitThrough).orElse(0L)).ifPresent(copy::setSplit);
    }
    return copy.build();
  }

  /** The index up to which the log need not be searched for a split. */
  private static long unsplitThrough(PartitionReplica replica) {
    long applied = replica.status().appliedIndex();
    return replica.isSplit() ? 0 : applied;
  }

  private static Optional<PartitionSplit> split(StoredGroup stored, long after) throws IOException {
    OptionalLong index = stored.splitIndex(after);
    Optional<CommandBatch> batch =
        index.isPresent() ? stored.commands(index.getAsLong()) : Optional.empty();
    if (batch.isEmpty() || !(batch.get().commands().getFirst() instanceof Command.Split split)) {
      return Optional.empty();
    }
    return Optional.of(
        PartitionSplit.newBuilder()
            .addAllSplitPoints(split.splitPoints().stream().map(ByteString::copyFrom).toList())
            .setFirstPartitionId(split.firstPartitionId())
            .setBeginTimeMs(batch.get().timeMillis())
            .build());
  }

  private boolean isUnopened(long partitionId) {
    return partitionId == PartitionHost.CATALOG_PARTITION
        || partitions.failure(partitionId).isPresent();
  }

  /** Empty if its manifest cannot be read. */
  private Optional<EngineState> ofClosed(long partitionId) {
    Path directory = partitions.path(partitionId);
    try {
      return Optional.of(
          !files.exists(directory) || EngineInspector.isUnbegun(files, directory)
              ? EngineState.EMPTY
              : EngineInspector.manifest(files, directory).state());
    } catch (IOException e) {
      LOG.warn("the copy of partition {} counts as damaged", partitionId, e);
      return Optional.empty();
    }
  }

  private static Incarnation toProto(GroupMembers.Name name) {
    return Incarnation.newBuilder()
        .setNodeId(name.nodeId())
        .setIncarnation(name.incarnation())
        .build();
  }
}
