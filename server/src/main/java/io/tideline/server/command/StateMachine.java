package io.tideline.server.command;

import io.tideline.lsm.Engine;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.server.command.changes.RecentChanges;
import io.tideline.server.command.format.SealRecord;
import io.tideline.server.command.result.CommandResult;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Turns log entries into state, deterministically: what {@link #apply} does follows from the state
 * and its arguments alone.
 *
 * <p>Threading: confined to the thread that applies log entries, where nothing else is said.
 */
public interface StateMachine {

  /**
   * Applies one log entry; on return it is visible to new views.
   *
   * @param position where the entry is in the log; rises strictly
   * @param configuration opaque bytes of the replication membership that came into force since the
   *     previous call, null if it did not change
   * @return one result per command, in order
   * @throws io.tideline.lsm.UnreadableException if a table could not be read this time: called
   *     again with the same arguments, it goes on
   * @throws IOException if the engine failed; the replica must stop then
   */
  List<CommandResult> apply(
      LogPosition position, CommandBatch batch, byte @Nullable [] configuration) throws IOException;

  /**
   * Goes on after an entry for which {@link #apply} has met damage, as if it had no commands.
   *
   * @return false if it is applied nevertheless, and only its results cannot be told
   */
  boolean leaveOut(LogPosition position, byte @Nullable [] configuration) throws IOException;

  /** No row is newer than this, milliseconds since the epoch. Any thread. */
  default long newestRowMillis() {
    return Long.MIN_VALUE;
  }

  /** What the partition's log has told last of merges. Any thread. */
  default SealRecord seal() {
    return SealRecord.NONE;
  }

  /**
   * Whether it applies commands by the rules of a version that serves no applications. Any thread.
   */
  default boolean isBelowFloor() {
    return false;
  }

  /**
   * Whether log entries may have a {@link CommandBatch#seed}, which 0.2 cannot read. Any thread.
   */
  default boolean takesSeeds() {
    return false;
  }

  /** For readers of the change stream; empty unless it has timelines. Any thread. */
  default Optional<RecentChanges> recentChanges() {
    return Optional.empty();
  }

  /** Empty unless its commands read tables. Any thread. */
  default Optional<CommandPrefetch> prefetch() {
    return Optional.empty();
  }

  /** What a reader gets of a view, by the time that has surely passed. Any thread. */
  default ReadView forReader(ReadView view, InstantSource passed) {
    return idFloor().attachTo(view);
  }

  /** The ids that the partition must not give. Any thread. */
  default IdFloor idFloor() {
    return IdFloor.NONE;
  }

  /**
   * Reads what it takes to apply commands now, and changes nothing. Any thread.
   *
   * @throws IOException if something of it cannot be read
   */
  void rehearse(Engine engine, List<Command> commands) throws IOException;

  /**
   * Goes on with the content of another engine, forgetting everything about the present one.
   *
   * @throws IOException if the engine's content cannot be read; nothing has changed then
   */
  void load(Engine engine) throws IOException;
}
