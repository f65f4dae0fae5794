package io.tideline.server.command;

import java.util.List;

/** Tells the commands that only remove data, and so are the way out of a full disk. */
public final class Removals {
  private Removals() {}

  /** Whether it removes data, and writes no more than small marks. */
  public static boolean isRemoval(Command command) {
    return switch (command) {
      case Command.Trim _,
          Command.DeleteEntry _,
          Command.DeleteTimeline _,
          Command.DeleteMeta _,
          Command.RemoveCursors _ ->
          true;
      case Command.ReplaceEntry replace -> isRecall(replace);
      default -> false;
    };
  }

  /** Whether a rewrite of the files may free space after these commands. A TTL may be a new one. */
  public static boolean mayFreeSpace(List<Command> commands) {
    for (Command command : commands) {
      if (isRemoval(command)
          || (command instanceof Command.SetOptions set && set.options().store().getTtlMs() > 0)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isRecall(Command.ReplaceEntry replace) {
    try {
      return Revision.isRecalled(replace.value());
    } catch (FormatException _) {
      return false; // A command's value may be any bytes, but a recall's is an entry.
    }
  }
}
