package io.tideline.server.command;

import io.tideline.server.receipt.Seed;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one log entry carries: commands that become visible and durable together, applied in order.
 *
 * @param timeMillis the leader's clock when it proposed, milliseconds since the epoch: what entries
 *     bear
 * @param lagMillis by how much less time has surely passed, as after a clock has stepped. Applying
 *     takes the larger of the time that has passed and the state's, so time never falls, and what
 *     expires goes by that
 * @param commands at least one
 * @param seed null if the entry is to write no receipt
 */
public record CommandBatch(
    long timeMillis, long lagMillis, List<Command> commands, @Nullable Seed seed) {

  /**
   * Most commands in one log entry. MONOTONIC ids leave {@value #ORDINAL_BITS} bits for the place
   * of a command in its entry; this is well below.
   */
  public static final int COMMANDS_MAX = 100_000;

  /** Bits of a MONOTONIC id and of a meta version that tell commands of one log entry apart. */
  public static final int ORDINAL_BITS = 20;

  public CommandBatch {
    commands = List.copyOf(commands);
    if (commands.isEmpty() || commands.size() > COMMANDS_MAX) {
      throw new IllegalArgumentException(
          commands.size() + " commands in a batch, allowed are 1.." + COMMANDS_MAX);
    }
    if (lagMillis < 0 || timeMillis < lagMillis) {
      throw new IllegalArgumentException(
          "timeMillis " + timeMillis + " with lagMillis " + lagMillis);
    }
  }

  /** Without a seed. */
  public CommandBatch(long timeMillis, long lagMillis, List<Command> commands) {
    this(timeMillis, lagMillis, commands, null);
  }

  /** Of a leader whose clock has not stepped. */
  public CommandBatch(long timeMillis, List<Command> commands) {
    this(timeMillis, 0, commands);
  }

  /** The time that has surely passed, milliseconds since the epoch. */
  public long passedMillis() {
    return timeMillis - lagMillis;
  }
}
