package io.tideline.server.raft.storage;

import com.alipay.sofa.jraft.entity.PeerId;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.LogPosition;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.CommandFormat;
import io.tideline.server.log.GroupLog;
import io.tideline.server.log.GroupMeta;
import io.tideline.server.log.LogEntry;
import io.tideline.server.log.LogGroup;
import io.tideline.server.replica.GroupMembers;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What a member has of its group, read past JRaft: its log, and the tables that the log continues.
 * An unsafe recovery compares members by it, and makes one of them the only voter.
 *
 * <p>Threading: reading is safe while the group runs. Writing needs the group to be closed.
 *
 * @param durable what the member's tables have
 */
public record StoredGroup(LogGroup log, EngineState durable) {

  /**
   * The members that vote.
   *
   * @param before those before a joint change that is under way; else empty
   */
  public record Voters(List<GroupMembers.Name> now, List<GroupMembers.Name> before) {}

  /** The last entry, committed or not. */
  public LogPosition last() throws IOException {
    long index = log.lastIndex();
    LogEntry entry =
        continuesTables() && index > durable.position().index() ? log.read(index) : null;
    return entry == null ? durable.position() : new LogPosition(index, entry.term());
  }

  /** Not so after a snapshot was installed, until JRaft has cut the log. */
  private boolean continuesTables() throws IOException {
    LogPosition flushed = durable.position();
    if (log.lastIndex() < flushed.index()) {
      return false;
    }
    LogEntry same = flushed.index() < log.firstIndex() ? null : log.read(flushed.index());
    return same == null || same.term() == flushed.term();
  }

  /** Whether entries are missing between the tables and the log. */
  public boolean hasGap() {
    return durable.position().index() < log.firstIndex() - 1;
  }

  /** Whether the member withholds its vote because it may have lost a disk. */
  public boolean isRejoining() {
    String vote = log.meta().vote();
    return vote.startsWith(GroupMetaStorage.REJOINING) || vote.equals(GroupMetaStorage.UNASKED);
  }

  /** By the newest membership, committed or not; none if the member knows of none. */
  public Voters voters() throws IOException {
    byte[] newest = durable.configuration();
    for (long index : continuesTables() ? log.taggedIndexes() : List.<Long>of()) {
      LogEntry entry = index > durable.position().index() ? log.read(index) : null;
      if (entry != null && entry.tag() == GroupLogStorage.TAG_CONFIGURATION) {
        newest = entry.payload();
      }
    }
    if (newest.length == 0) {
      return new Voters(List.of(), List.of());
    }
    Membership members = Membership.decode(newest);
    return new Voters(names(members.peers()), names(members.oldPeers()));
  }

  private static List<GroupMembers.Name> names(List<PeerId> peers) {
    return peers.stream().map(peer -> new GroupMembers.Name(peer.getIp(), peer.getIdx())).toList();
  }

  /** The commands of an entry; empty if it has none, or the log does not have it. */
  public Optional<CommandBatch> commands(long index) throws IOException {
    LogEntry entry = log.read(index);
    return entry == null || entry.tag() != 0 || entry.payload().length == 0
        ? Optional.empty()
        : Optional.of(CommandFormat.decode(entry.payload()));
  }

  /**
   * The index of the entry that splits the partition, committed or not. The tables never have it,
   * so the log keeps it for as long as the partition exists.
   *
   * @param after an index up to which there is none
   */
  public OptionalLong splitIndex(long after) throws IOException {
    long last = last().index();
    for (long index = Math.max(after, durable.position().index()) + 1; index <= last; index++) {
      if (commands(index)
          .filter(batch -> batch.commands().getFirst() instanceof Command.Split)
          .isPresent()) {
        return OptionalLong.of(index);
      }
    }
    return OptionalLong.empty();
  }

  /** The time of the last entry with commands, milliseconds since the epoch; 0 if there is none. */
  public long timeMillis() throws IOException {
    long first = Math.max(durable.position().index() + 1, log.firstIndex());
    for (long index = last().index(); index >= first; index--) {
      Optional<CommandBatch> batch = commands(index);
      if (batch.isPresent()) {
        return batch.get().timeMillis();
      }
    }
    return durable.timeMillis();
  }

  /**
   * Whether {@link #force} was done with this term. An election since then proves it, too: the log
   * may have dropped those entries, and the tables may be lost.
   */
  public boolean isForced(long term) throws IOException {
    return last().term() >= term || (log.lastIndex() > 0 && log.meta().term() > term);
  }

  /**
   * Makes this member the only voter. It commits its log when it starts, and then the commands. The
   * membership is written last, so a crash before it leaves this to be done again.
   *
   * @param lastKept the log is cut behind this index
   * @param term of the membership; at least two above that of any entry
   */
  public void force(long lastKept, CommandBatch commands, GroupMembers.Name voter, long term)
      throws IOException {
    // A vote in a newer term may have been for a candidate that is lost. Nobody else asks for one.
    GroupLog.await(log.saveMeta(new GroupMeta(Math.max(term, log.meta().term()), "")));
    if (!continuesTables()) {
      GroupLog.await(log.reset(durable.position().index() + 1));
    } else if (lastKept < log.lastIndex()) {
      GroupLog.await(log.truncateSuffix(lastKept));
    }
    Membership alone =
        new Membership(List.of(Membership.peer(voter)), List.of(), List.of(), List.of());
    GroupLog.await(
        log.append(
            log.lastIndex() + 1,
            List.of(
                new LogEntry(term - 1, 0, CommandFormat.encode(commands)),
                new LogEntry(term, GroupLogStorage.TAG_CONFIGURATION, alone.encode()))));
  }
}
