package io.tideline.server.node;

import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.server.config.ConfigException;
import io.tideline.server.config.DataDisk;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.config.SecurityMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What of its data keeps a node from starting, told without starting it. */
public final class DataCheck {

  private DataCheck() {}

  /**
   * Why the node must not begin in its empty directory, for people; empty if it may, or has data.
   */
  public static Optional<String> problemOfFirstStart(NodeConfig config) {
    if (IdentityFile.exists(new RealFileSystem(), config.dataDirectory())) {
      return Optional.empty();
    }
    try {
      ClusterSetup.requireRightToBegin(
          config, ClusterSetup.members(config), config.securityMode() != SecurityMode.OPEN);
      return Optional.empty();
    } catch (StartException | ConfigException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Parts that are gone or another's, and members that have changed, for people; empty if there is
   * nothing of the kind, or no data yet.
   *
   * @throws IOException if the directory cannot be read
   */
  public static List<String> problems(NodeConfig config) throws IOException {
    FileSystem files = new RealFileSystem();
    Path data = config.dataDirectory();
    if (!IdentityFile.exists(files, data)) {
      return List.of();
    }
    try {
      NodeIdentity identity = IdentityFile.read(files, data);
      List<String> problems = new ArrayList<>(new DataParts(files, data).problems(identity));
      List<Path> disks = config.disks().stream().map(DataDisk::directory).toList();
      try (DataDisks others = new DataDisks(files, disks)) {
        problems.addAll(others.problems(identity));
      }
      ClusterSetup.changed(identity, data, ClusterSetup.members(config)).ifPresent(problems::add);
      return problems;
    } catch (StartException | ConfigException e) {
      return List.of(String.valueOf(e.getMessage()));
    }
  }
}
