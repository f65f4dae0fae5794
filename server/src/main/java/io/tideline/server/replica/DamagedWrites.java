package io.tideline.server.replica;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.UnreadableException;
import io.tideline.server.command.Command;
import io.tideline.server.command.StateMachine;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes to the only copy of a partition that need a damaged file. There is nothing to repair it
 * from, so one damaged block must not cost more than what is in it: such writes are refused, and
 * all others are taken.
 *
 * <p>What is in the log has to be applied, so a write that cannot be must not get there. One that
 * finds the damage does, and is left out; once damage is known, each is tried before it is
 * proposed.
 *
 * <p>Threading: {@link #refusal} is for many threads, {@link #leaveOut} for the apply thread.
 */
final class DamagedWrites {

  /** How soon closing is noticed by who waits for a flush. */
  private static final long FLUSH_LOOK_MILLIS = 100;

  private static final Logger LOG = LoggerFactory.getLogger(DamagedWrites.class);

  private final long partitionId;
  private final EngineSlot engine;
  private final StateMachine stateMachine;
  private final Supplier<@Nullable Refusal> stopped;

  /** Whether a write was left out. */
  private volatile boolean met;

  /**
   * @param stopped why the replica serves no more, null if it does
   */
  DamagedWrites(
      long partitionId,
      EngineSlot engine,
      StateMachine stateMachine,
      Supplier<@Nullable Refusal> stopped) {
    this.partitionId = partitionId;
    this.engine = engine;
    this.stateMachine = stateMachine;
    this.stopped = stopped;
  }

  /** Whether {@link #refusal} may read files. */
  boolean mayRehearse() {
    return met || engine.get().isDamaged();
  }

  /** Why commands must not be proposed to a group, null if they may. */
  @Nullable Refusal refusal(List<Command> commands, RaftGroup group) {
    try {
      // Also beside a new member, which cannot get damaged files: no entry is left out then.
      if (!met && !(engine.get().isDamaged() && group.voters().size() == 1)) {
        return null;
      }
      stateMachine.rehearse(engine.get(), commands);
      return null;
    } catch (UnreadableException e) {
      // Else the file may be sound, and applying waits until it can be read.
      boolean isDamaged = engine.get().damage().stream().anyMatch(d -> d.file().equals(e.file()));
      return isDamaged ? damaged(e) : null;
    } catch (IOException e) {
      return damaged(e);
    } catch (IllegalStateException e) {
      Refusal closed = stopped.get();
      if (closed != null) {
        return closed;
      }
      throw e;
    }
  }

  /** An erasure cannot be tried beforehand, and a damaged table can never be cleared. */
  Optional<Refusal> ofErasure(RaftGroup group) {
    return group.voters().size() > 1
        ? Optional.empty()
        : engine.get().damage().stream()
            .findFirst()
            .map(found -> damaged(new IOException(found.toString())));
  }

  private Refusal damaged(IOException cause) {
    return Refusal.of(
        Refusal.Reason.DAMAGED,
        "partition "
            + partitionId
            + " cannot read what this write needs, and has no other copy: "
            + cause.getMessage()
            + "; it cannot be repaired. Other writes work",
        0);
  }

  /**
   * Goes on after an entry that met damage, and answers it. That it is left out is made durable
   * before the next one is applied: after a restart it would be applied, or fail, again.
   *
   * @param proposal of the entry. One without was acknowledged before a restart, and is never left
   *     out
   */
  void leaveOut(
      LogPosition position,
      byte @Nullable [] configuration,
      Proposal proposal,
      CorruptionException damage)
      throws IOException {
    LOG.error("partition {} skips a write that needs a damaged file", partitionId, damage);
    engine.get().suspect(damage);
    met = true;
    boolean isLeftOut = stateMachine.leaveOut(position, configuration);
    awaitFlushed(engine.get().flush());
    if (isLeftOut) {
      proposal.refused(
          Refusal.of(
              Refusal.Reason.UNAVAILABLE,
              "partition "
                  + partitionId
                  + " found damage in this or another write; nothing was written, retry",
              ReplicaReads.RETRY_MILLIS));
    } else {
      proposal.unknown("it was applied, but its result needs a damaged file: " + damage);
    }
  }

  /** A flush may wait for disk space, and closing waits for this thread. */
  void awaitFlushed(CompletableFuture<EngineState> flush) throws IOException {
    while (true) {
      try {
        flush.get(FLUSH_LOOK_MILLIS, TimeUnit.MILLISECONDS);
        return;
      } catch (TimeoutException e) {
        if (stopped.get() != null) {
          throw new IOException("partition " + partitionId + " was closed while it flushed", e);
        }
      } catch (ExecutionException e) {
        throw new IOException("partition " + partitionId + " could not flush", e.getCause());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while a flush was awaited");
      }
    }
  }
}
