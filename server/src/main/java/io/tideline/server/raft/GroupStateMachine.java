package io.tideline.server.raft;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.LeaderChangeContext;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.error.RaftException;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import io.tideline.lsm.LogPosition;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.log.LogEntry;
import io.tideline.server.log.LogGroup;
import io.tideline.server.pacing.UnstoredEntries;
import io.tideline.server.raft.storage.GroupLogStorage;
import io.tideline.server.raft.storage.LogCut;
import io.tideline.server.raft.storage.Membership;
import io.tideline.server.raft.storage.SnapshotReaders;
import io.tideline.server.replica.GroupFailedException;
import io.tideline.server.replica.Proposal;
import io.tideline.server.replica.ReplicatedState;
import io.tideline.server.transfer.UnusableSnapshotException;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes what JRaft decided to the replica's state. Confined to JRaft's apply thread of the group.
 *
 * <p>Flushes begin here and nowhere else, right after the entry that filled the memtable, as JRaft
 * snapshots. Unless the log is to be cut, JRaft hears in the end that there is no snapshot.
 */
final class GroupStateMachine extends StateMachineAdapter {

  /** Tells JRaft that a flush succeeded and is no snapshot; no code of its own. */
  private static final int NO_SNAPSHOT = 20_000;

  private static final Logger LOG = LoggerFactory.getLogger(GroupStateMachine.class);

  private final long partitionId;
  private final ReplicatedState state;
  private final LongFunction<@Nullable ConfigurationEntry> membershipAt;
  private final LogGroup log;
  private final LogCut logCut;
  private final UnstoredEntries.Group unstored;
  private final AtomicReference<@Nullable Closure> flushing = new AtomicReference<>();
  private volatile boolean ending;

  /** The state knows of all changes of members up to here. */
  private long membershipIndex;

  /**
   * @param membershipAt who is in the group at a committed index
   */
  GroupStateMachine(
      long partitionId,
      ReplicatedState state,
      LongFunction<@Nullable ConfigurationEntry> membershipAt,
      LogGroup log,
      LogCut logCut,
      UnstoredEntries.Group unstored) {
    this.partitionId = partitionId;
    this.state = state;
    this.membershipAt = membershipAt;
    this.log = log;
    this.logCut = logCut;
    this.unstored = unstored;
    this.membershipIndex = state.durableState().position().index();
    state.lookAheadIn(this::commandsAt);
  }

  private byte @Nullable [] commandsAt(long index) throws IOException {
    LogEntry entry = log.read(index);
    if (entry == null) {
      return null;
    }
    return entry.tag() == 0 ? entry.payload() : new byte[0]; // Tagged ones are Raft's own.
  }

  @Override
  public void onApply(Iterator entries) {
    // The same for all of them: a change of members ends JRaft's batch.
    ConfigurationEntry membership = membershipAt.apply(entries.getIndex());
    while (entries.hasNext()) {
      try {
        apply(entries, membership);
      } catch (IOException | RuntimeException | AssertionError e) {
        boolean isOfDisk = e instanceof IOException && !(e instanceof FormatException);
        state.failed(isOfDisk ? e : cannotApply(entries.getIndex(), e));
        // Without the cause: JRaft takes the text for a format if it answers a snapshot with it.
        entries.setErrorAndRollback(1, new Status(RaftError.ESTATEMACHINE, "an entry failed"));
        return;
      }
      if (state.flushAdvised()) {
        entries.commitAndSnapshotSync(new LogRefusal());
      }
      entries.next();
    }
  }

  /**
   * A defect, or content here that differs from the others'. Each member may meet it at the same
   * entry, and again after each start: so it must not end the nodes, but this partition alone.
   */
  private GroupFailedException cannotApply(long index, Throwable defect) {
    return new GroupFailedException(
        partitionId,
        "entry " + index + " of partition " + partitionId + " cannot be applied: " + defect,
        defect);
  }

  private void apply(Iterator entries, @Nullable ConfigurationEntry membership) throws IOException {
    if (!entries.getData().hasRemaining()) {
      // Of JRaftGroup#commitEntry: that it is committed is all it says.
      Optional.ofNullable(entries.done()).ifPresent(asked -> asked.run(Status.OK()));
      return;
    }
    long index = entries.getIndex();
    byte[] changed =
        membership != null && membership.getId().getIndex() > membershipIndex
            ? Membership.of(membership).encode()
            : null;
    Proposal proposal = entries.done() instanceof ProposalClosure c ? c.proposal() : null;
    log.noteCommitted(index, entries.getTerm());
    // Before the writer is answered, and sends more.
    unstored.applied(index, entries.getData().remaining());
    state.apply(
        new LogPosition(index, entries.getTerm()),
        GroupLogStorage.bytes(entries.getData()),
        changed,
        proposal);
    membershipIndex = index;
  }

  @Override
  public void onShutdown() {
    unstored.leave();
  }

  @Override
  public void onSnapshotSave(SnapshotWriter writer, Closure done) {
    flushing.set(done);
    if (ending) {
      abandonFlush(); // It was asked for before the end, and waited for its turn.
      return;
    }
    SnapshotMeta meta = writer.getCurrentMeta();
    LogPosition position = new LogPosition(meta.getLastIncludedIndex(), meta.getLastIncludedTerm());
    try {
      var _ =
          state
              .flush(position, Membership.of(meta).encode())
              .whenComplete(
                  (flushed, error) ->
                      flushEnded(
                          position.index(),
                          error == null && flushed.position().index() >= position.index(),
                          error));
    } catch (IOException | RuntimeException | Error e) {
      flushEnded(position.index(), false, e);
    }
  }

  /**
   * @param isWhole whether everything up to the index is flushed; a partition that was split stays
   *     before the entry that did it, and the log keeps that entry
   */
  private void flushEnded(long index, boolean isWhole, @Nullable Throwable error) {
    Closure done = flushing.getAndSet(null);
    if (done == null) {
      return; // The group was closed meanwhile and JRaft told.
    }
    if (error == null) {
      done.run(
          isWhole && logCut.takes(index)
              ? Status.OK()
              : new Status(NO_SNAPSHOT, "flushed, and the log is kept for others"));
    } else {
      state.failed(error);
      done.run(new Status(RaftError.EIO, "flush failed: %s", error));
    }
  }

  /** Whether a flush succeeded of which JRaft tells this. */
  static boolean isFlushed(Status status) {
    return status.isOk() || status.getCode() == NO_SNAPSHOT;
  }

  /**
   * Ends JRaft's wait for a flush, also for one that has yet to begin: it would not shut down
   * before, and a flush may itself wait, for disk space. Any thread.
   */
  void abandonFlush() {
    ending = true;
    Closure done = flushing.getAndSet(null);
    if (done != null) {
      done.run(new Status(RaftError.ECANCELED, "the replica is closing"));
    }
  }

  /** At start what the engine already holds, later what was copied from the leader. */
  @Override
  public boolean onSnapshotLoad(SnapshotReader reader) {
    if (!(reader instanceof SnapshotReaders.Arrived arrived)) {
      logCut.snapshotTaken(membershipIndex);
      return reader instanceof SnapshotReaders.Startup;
    }
    try {
      membershipIndex = state.install(arrived.snapshot()).position().index();
      logCut.snapshotTaken(membershipIndex);
      return true;
    } catch (UnusableSnapshotException e) {
      // JRaft's node is in error then and is made anew, on the content there was.
      LOG.warn("partition {} goes on with its old content", partitionId, e);
      return false;
    } catch (IOException | RuntimeException | Error e) {
      // The files have the old content or the new one, whole: the replica is opened again on them,
      // and asks again for what it lacks. After whatever escapes here, JRaft's node never ends.
      state.failed(
          new GroupFailedException(
              partitionId,
              "partition " + partitionId + " did not take up another replica's content: " + e,
              e));
      return false;
    }
  }

  @Override
  public void onLeaderStart(long term) {
    state.leaderStarted(term);
  }

  @Override
  public void onLeaderStop(Status status) {
    LOG.info("partition {} no longer leads: {}", partitionId, status);
    state.leaderStopped();
  }

  @Override
  public void onStartFollowing(LeaderChangeContext leader) {
    LOG.info("partition {} follows {}", partitionId, leader.getLeaderId());
    state.followingStarted();
  }

  @Override
  public void onStopFollowing(LeaderChangeContext leader) {
    state.followingStopped();
  }

  @Override
  public void onError(RaftException error) {
    state.failed(error);
  }

  /** Tells the log why a flush was not begun; the next applied entry asks again. */
  private final class LogRefusal implements Closure {
    @Override
    public void run(Status status) {
      if (!isFlushed(status)) {
        LOG.debug("partition {}: flush not begun or failed: {}", partitionId, status);
      }
    }
  }
}
