package io.tideline.tools.node;

import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.Logins;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Keeps the commands that {@code dev} and {@code demo} suggest away from the user's real cluster.
 */
public final class EndpointHint {

  private EndpointHint() {}

  /** Also for the usual port: the terminal into which a command is pasted may name another node. */
  public static String option(String endpoint) {
    return " --endpoint " + endpoint;
  }

  /** What to print before the commands if this terminal is set up for a cluster; else nothing. */
  public static List<String> lines(Map<String, String> environment) {
    List<String> lines = new ArrayList<>();
    List<String> set =
        ConnectionOptions.VARIABLES.stream().filter(environment::containsKey).toList();
    if (!set.isEmpty()) {
      lines.add("  unset " + String.join(" ", set));
    }
    if (Logins.of(environment).hasAny()) {
      lines.add("  # Without --endpoint, a command goes where your newest login says.");
    }
    return lines;
  }
}
