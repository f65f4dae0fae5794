package io.tideline.server.host;

import java.nio.file.Path;

/** How to start a node that has lost data, for people. */
public final class RecoveryAdvice {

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
