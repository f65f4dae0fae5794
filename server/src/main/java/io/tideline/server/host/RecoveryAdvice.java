package io.tideline.server.host;

import java.nio.file.Path;

/** How to start a node that has lost data, for people. */
public final class RecoveryAdvice {

  /** For a member that has lost its log or its partitions. */
  public static final String OF_ONLY_COPIES =
      "A member with the only copy of a partition cannot rejoin, and that partition is not served"
          + " again unless the missing data comes back. Drop its store first. Or, to keep the rest"
          + " of the store, move this node's files away while all other members serve, start it"
          + " on empty directories, and do what it says then";

  private RecoveryAdvice() {}

  /**
   * Not a whole command: pasted, that would run without the node's configuration. It names the
   * directory because a package's configuration file does not.
   *
   * @param option {@code --rejoin} or {@code --accept-loss}
   * @param data the node's data directory
   */
  public static String startWith(String option, Path data) {
    return "start this node as usual, with its configuration and `--data %s`, adding `%s`"
        .formatted(data.toAbsolutePath(), option);
  }
}
