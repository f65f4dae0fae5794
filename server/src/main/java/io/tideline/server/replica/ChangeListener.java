package io.tideline.server.replica;

import io.tideline.server.command.Command;
import io.tideline.server.command.result.CommandResult;
import java.util.List;

/**
 * Told of what replicas of this node apply, whoever leads. Called by the thread that applies the
 * log: must be quick, and must not wait for a replica.
 */
public interface ChangeListener {

  /** Nobody is interested. */
  ChangeListener NONE =
      new ChangeListener() {
        @Override
        public void applied(long partitionId, List<Command> commands) {}

        @Override
        public void replaced(long partitionId) {}

        @Override
        public void split(long partitionId, List<Long> successors) {}
      };

  /** Commands of one log entry have taken effect, and can be seen in views made from now on. */
  void applied(long partitionId, List<Command> commands);

  /** Follows {@link #applied} with one result for each command, before writers are answered. */
  default void resulted(long partitionId, List<Command> commands, List<CommandResult> results) {}

  /** All content of the partition may have changed: another replica's has taken its place. */
  void replaced(long partitionId);

  /**
   * Other partitions have taken the place of this one, and apply what changes from now on. One that
   * takes the place of two is told of twice.
   */
  void split(long partitionId, List<Long> successors);

  /** This node has begun to lead the partition. */
  default void elected(long partitionId, long term) {}

  /** Somebody has asked for the partition's deliveries at once. Any thread. */
  default void released(long partitionId) {}

  /** Whether somebody waits for the partition's changes, also where it only follows. Any thread. */
  default boolean isWatching(long partitionId) {
    return false;
  }
}
