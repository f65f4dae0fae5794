package io.tideline.server.node;

import io.tideline.lsm.fs.FileSystem;
import io.tideline.server.host.ReplicaHost;
import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.partition.PartitionHost;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The directories whose content belongs together: what was acknowledged is in the log, in the
 * partitions, or partly in each. Each may be a disk of its own, so each has a copy of the node's
 * identity: one that is not mounted, or is another node's, does not pass for an empty one.
 */
final class DataParts {

  private static final List<String> NAMES =
      List.of(ReplicaHost.LOG_DIRECTORY, ReplicaHost.PARTITIONS);

  /** What may be in a part that has never been used: a new file system, or a start that crashed. */
  private static final Set<String> NOT_DATA =
      Set.of(IdentityFile.NAME, IdentityFile.NEW_NAME, "LOCK", "lost+found");

  private final FileSystem files;
  private final Path data;

  DataParts(FileSystem files, Path data) {
    this.files = files;
    this.data = data;
  }

  /** Whether a file of the data directory is a part without data. */
  boolean isUnusedPart(String name) throws IOException {
    return NAMES.contains(name) && !hasData(name);
  }

  private boolean hasData(String name) throws IOException {
    Path part = data.resolve(name);
    return files.exists(part) && !NOT_DATA.containsAll(files.list(part));
  }

  /** Makes them, or marks those that are there as of {@code identity}. */
  void mark(NodeIdentity identity) throws IOException {
    for (String name : NAMES) {
      files.createDirectories(data.resolve(name));
      IdentityFile.write(files, data.resolve(name), identity);
    }
    files.syncDirectory(data);
  }

  /** Brings the copies of the identity up to date; a part that is not its own stays as it is. */
  void update(NodeIdentity identity) throws IOException {
    for (String name : NAMES) {
      Path part = data.resolve(name);
      try {
        if (IdentityFile.exists(files, part)
            && IdentityFile.read(files, part).dataId().equals(identity.dataId())) {
          IdentityFile.write(files, part, identity);
        }
      } catch (StartException e) {
        throw new IOException(e.getMessage(), e);
      }
    }
  }

  /** Deletes the catalog's files and then the log, of a node that has no other partition. */
  void deleteCatalog() throws IOException {
    Path partitions = data.resolve(ReplicaHost.PARTITIONS);
    Path catalog = partitions.resolve(Long.toString(PartitionHost.CATALOG_PARTITION));
    if (files.exists(catalog)) {
      PartitionDisks.deleteTree(files, catalog);
      files.syncDirectory(partitions);
    }
    Path log = data.resolve(ReplicaHost.LOG_DIRECTORY);
    for (String name : files.list(log)) {
      if (!NOT_DATA.contains(name) && !name.startsWith(PartitionDisks.ASIDE)) {
        files.delete(log.resolve(name));
      }
    }
    files.syncDirectory(log);
  }

  /**
   * Why they are not what a node of {@code identity} has written, for people; empty if they are.
   * Each begins with the part's path.
   */
  List<String> problems(NodeIdentity identity) throws IOException, StartException {
    List<String> problems = new ArrayList<>();
    for (String name : NAMES) {
      Path part = data.resolve(name);
      if (!files.exists(part)) {
        problems.add(part + " is missing");
      } else if (!IdentityFile.exists(files, part)) {
        problems.add(part + (hasData(name) ? " has no " + IdentityFile.NAME : " is empty"));
      } else {
        NodeIdentity found = IdentityFile.read(files, part);
        if (!found.dataId().equals(identity.dataId())) {
          problems.add(
              part
                  + " belongs to other data (node "
                  + found.nodeId()
                  + ", cluster "
                  + found.clusterId()
                  + ", data "
                  + found.dataId()
                  + " instead of "
                  + identity.dataId()
                  + ")");
        }
      }
    }
    return problems;
  }
}
