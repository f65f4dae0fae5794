package io.tideline.tools.node;

import io.tideline.server.host.ReplicaHost;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.inspect.NodeFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Where {@code tideline dev} keeps its data: that of one node, or a directory for each. */
public final class DevDirectory {

  /** Unless another one is named. */
  public static final Path DEFAULT = Path.of("tideline-data");

  private DevDirectory() {}

  /** Has a line for each node of a cluster. */
  static Path portsFile(Path directory) {
    return directory.resolve("ports");
  }

  /** The certificates of nodes that run with {@code --secure}. */
  static Path certificates(Path directory) {
    return directory.resolve("certs");
  }

  /** The data of a single node that runs with {@code --secure}. */
  static Path secureData(Path directory) {
    return directory.resolve("data");
  }

  /** Closed data is not opened by a forgotten option, and open data has another cluster's id. */
  static void requireSecure(boolean isSecure, Path directory) throws IOException {
    boolean wasSecure = Files.exists(certificates(directory));
    if (wasSecure != isSecure && (wasSecure || nodesOf(directory) != 0)) {
      String how = isSecure ? "without" : "with";
      throw new ToolException(
          ExitCode.CONFIG,
          "%s is of a run %s --secure".formatted(directory, how),
          "Go on %s it. Or begin empty, with --ephemeral or another --data.".formatted(how));
    }
  }

  /** How many nodes have run on a directory; 0 if none has. */
  public static int nodesOf(Path directory) throws IOException {
    if (Files.exists(portsFile(directory))) {
      return Files.readAllLines(portsFile(directory)).size();
    }
    return Files.exists(dataOf(directory).resolve(ReplicaHost.LOG_DIRECTORY)) ? 1 : 0;
  }

  /** The data of a single node: the directory itself, unless that is of {@code dev --secure}. */
  public static Path dataOf(Path directory) {
    boolean isOfSecureDev =
        Files.exists(certificates(directory))
            && !Files.exists(portsFile(directory))
            && !NodeFiles.isDataDirectory(directory);
    return isOfSecureDev ? secureData(directory) : directory;
  }

  /** Other nodes would begin empty beside the data, as if all stores were gone. */
  static void requireFor(int nodes, Path directory) throws IOException {
    int had = nodesOf(directory);
    if (had != 0 && had != nodes) {
      throw new ToolException(
          ExitCode.CONFIG,
          "%s has the data of %s, not of %d"
              .formatted(directory, had == 1 ? "one node" : had + " nodes", nodes),
          "Go on with it: 'tideline dev --nodes %d'. Or begin empty, with --ephemeral or another --data."
              .formatted(had));
    }
  }
}
