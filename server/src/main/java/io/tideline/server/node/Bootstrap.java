package io.tideline.server.node;

import io.tideline.lsm.fs.FileSystem;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;

/**
 * Whether a node may found a cluster. One that has {@code cluster.join} needs a permission that
 * does not last: a setting that stays would let nodes that have lost their disks found a second
 * cluster. The permission is a file that is lost with the disk, or a time that passes.
 */
final class Bootstrap {

  /** In the data directory; its content does not matter. */
  static final String FILE = "BOOTSTRAP";

  private Bootstrap() {}

  /** Asked once for each start, so that a start which began in time can end. */
  static boolean isAllowed(NodeConfig config, FileSystem files, Instant now) {
    if (config.joinAddresses().isEmpty()) {
      return true;
    }
    String until = config.text(ConfigKey.CLUSTER_BOOTSTRAP);
    return config.isBootstrapNode()
        && (files.exists(file(config))
            || (!until.equals("false") && now.isBefore(Instant.parse(until))));
  }

  /** The node serves in a cluster, so the file has done its job. */
  static void end(NodeConfig config, FileSystem files) throws IOException {
    if (files.exists(file(config))) {
      files.delete(file(config));
      files.syncDirectory(config.dataDirectory());
    }
  }

  private static Path file(NodeConfig config) {
    return config.dataDirectory().resolve(FILE);
  }
}
