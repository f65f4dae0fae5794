package io.tideline.tools.cli;

import java.util.List;

/** What makes the commands work that hints name. */
public final class PathHint {

  /** The launcher sets it to its directory, unless a shell finds it there as {@code tideline}. */
  private static final String PROPERTY = "tideline.not.on.path";

  private PathHint() {}

  /** To be printed before commands, indented as they are; none if they work as they are. */
  public static List<String> lines() {
    String directory = System.getProperty(PROPERTY);
    return directory == null ? List.of() : List.of("  export PATH=\"" + directory + ":$PATH\"");
  }
}
