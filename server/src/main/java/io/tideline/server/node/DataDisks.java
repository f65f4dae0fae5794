package io.tideline.server.node;

import io.tideline.lsm.file.Syncs;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.server.cold.ColdPool;
import io.tideline.server.node.NodeIdentity.NodeDisk;
import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.partition.PartitionHost;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The disks of a node beside its data directory, with more partitions. Each has a copy of the
 * node's identity that names the disk: so one that is not mounted does not pass for a new one, and
 * it may be mounted elsewhere.
 *
 * <p>Lifetime: {@link #take} locks them until {@link #close}.
 */
final class DataDisks implements Closeable {

  /** What may be on a disk without partitions. */
  private static final Set<String> NOT_DATA =
      Set.of(
          IdentityFile.NAME, IdentityFile.NEW_NAME, "LOCK", "lost+found", PartitionHost.TRANSFER);

  private static final Logger log = LoggerFactory.getLogger(DataDisks.class);

  private final FileSystem files;
  private final List<Path> configured;
  private final List<Closeable> locks = new ArrayList<>();

  /**
   * @param configured their directories
   */
  DataDisks(FileSystem files, List<Path> configured) {
    this.files = files;
    this.configured = List.copyOf(configured);
  }

  /**
   * What is missing of the disks a node of {@code identity} has had, for people; empty if nothing
   * is. Each begins with the disk's path.
   *
   * @throws StartException if one has files that are not this node's: it must not have it
   */
  List<String> problems(NodeIdentity identity) throws IOException, StartException {
    Set<String> found = requireOwn(identity);
    List<String> problems = new ArrayList<>();
    for (NodeDisk disk : identity.disks()) {
      if (!found.contains(disk.id()) && !isEmptied(disk, identity)) {
        problems.add(disk.path() + missing(disk));
      }
    }
    return problems;
  }

  /**
   * Requires a file system where one was: what is copied to an empty mount point would fill the
   * disk that has the mount point.
   */
  void requireMounted(NodeIdentity identity) throws IOException, StartException {
    for (NodeDisk disk : identity.disks()) {
      Path path = Path.of(disk.path());
      if (disk.isMounted() && configured.contains(path) && !files.isMounted(path)) {
        throw new StartException(
            path
                + " is not mounted. Mount an empty disk there, or leave it out of node.disks, and"
                + " start again");
      }
    }
  }

  /**
   * Requires that no disk is given up that is only left out of the configuration, as when the node
   * is started by hand without its file.
   */
  void requireNoneLeftOut(NodeIdentity identity) throws IOException, StartException {
    Set<String> found = requireOwn(identity);
    for (NodeDisk disk :
        Stream.concat(identity.disks().stream(), identity.lostDisks().stream()).toList()) {
      Path path = Path.of(disk.path());
      if (own(path, identity).filter(there -> !found.contains(there.id())).isPresent()
          && !isUnused(path)) {
        throw new StartException(
            path
                + " has partitions of this node, but is not in node.disks; nothing was given up."
                + " Start the node with its usual configuration (--config), or add the disk to"
                + " node.disks. To go on without it, unmount or rename it first");
      }
    }
  }

  private String missing(NodeDisk disk) throws IOException {
    Path path = Path.of(disk.path());
    if (!configured.contains(path)) {
      return " is not in node.disks any more, but may have partitions or their cold files";
    }
    if (!files.exists(path)) {
      return " is missing";
    }
    return isUnused(path) ? " is empty" : " is not the disk that was there, but another one";
  }

  /** Returns the ids of those that this node has had. */
  private Set<String> requireOwn(NodeIdentity identity) throws IOException, StartException {
    Set<String> found = new HashSet<>();
    for (Path path : configured) {
      Optional<NodeDisk> own = own(path, identity);
      if (own.isPresent() ? !found.add(own.get().id()) : files.exists(path) && !isUnused(path)) {
        throw new StartException(
            path
                + (own.isPresent()
                    ? " is a disk that node.disks names twice, or a copy of it"
                    : " has files that are not this node's, or do not fit its data any more. If"
                        + " the data directory is not mounted, or is the wrong one, mend that and"
                        + " leave this disk as it is")
                + (own.isPresent() ? "; name" : ". Otherwise name")
                + " an empty directory in node.disks");
      }
    }
    return found;
  }

  /**
   * The disk at a path, if it belongs to the data of {@code identity}. One without partitions does
   * also if other data has taken it meanwhile, as in a start with the data directory not mounted.
   */
  private Optional<NodeDisk> own(Path path, NodeIdentity identity)
      throws IOException, StartException {
    if (!IdentityFile.exists(files, path)) {
      return Optional.empty();
    }
    NodeIdentity found = IdentityFile.read(files, path);
    if (!found.dataId().equals(identity.dataId()) && !isUnused(path)) {
      return Optional.empty();
    }
    Optional<String> id =
        Stream.concat(identity.disks().stream(), identity.lostDisks().stream())
            .map(NodeDisk::id)
            .filter(known -> found.disks().stream().anyMatch(disk -> disk.id().equals(known)))
            .findFirst();
    return id.isPresent() ? Optional.of(disk(id.get(), path)) : Optional.empty();
  }

  private NodeDisk disk(String id, Path path) throws IOException {
    return new NodeDisk(id, path.toString(), files.isMounted(path));
  }

  private boolean isUnused(Path path) throws IOException {
    for (String name : files.list(path)) {
      if (!NOT_DATA.contains(name)
          && !ColdPool.FILES.contains(name)
          && !name.startsWith(PartitionDisks.ASIDE)
          && !(ColdPool.DIRECTORIES.contains(name) && files.list(path.resolve(name)).isEmpty())) {
        return false;
      }
    }
    return true;
  }

  private boolean isEmptied(NodeDisk disk, NodeIdentity identity)
      throws IOException, StartException {
    Path path = Path.of(disk.path());
    return own(path, identity).filter(found -> found.id().equals(disk.id())).isPresent()
        && isUnused(path);
  }

  /**
   * Locks them, and marks those that are new as the node's. One that was lost and is back is its
   * own again.
   *
   * @return the identity with those there are now, and those that are lost
   * @throws StartException as {@link #problems}
   */
  NodeIdentity take(NodeIdentity identity) throws IOException, StartException {
    close();
    Set<String> taken = requireOwn(identity);
    List<NodeDisk> disks = new ArrayList<>();
    for (Path path : configured) {
      locks.add(lock(path));
      files.closeToOthers(path);
      Optional<NodeDisk> own = own(path, identity);
      Optional<NodeIdentity> mark =
          IdentityFile.exists(files, path)
              ? Optional.of(IdentityFile.read(files, path))
              : Optional.empty();
      NodeDisk disk = own.isPresent() ? own.get() : disk(keptOrNewId(mark, taken), path);
      taken.add(disk.id());
      if (own.isEmpty()) {
        log.info("{} is new to this node, and will have partitions", path);
      }
      if (own.isEmpty() || !mark.orElseThrow().dataId().equals(identity.dataId())) {
        IdentityFile.write(files, path, identity.withDisks(List.of(disk), List.of()));
      }
      disks.add(disk);
    }
    Set<String> present = disks.stream().map(NodeDisk::id).collect(Collectors.toSet());
    List<NodeDisk> lost = new ArrayList<>(identity.lostDisks());
    for (NodeDisk disk : identity.disks()) {
      if (!isEmptied(disk, identity)) {
        lost.add(disk);
      }
    }
    lost.removeIf(disk -> present.contains(disk.id()));
    return identity.withDisks(disks, lost);
  }

  private Closeable lock(Path path) throws IOException, StartException {
    try {
      Syncs.createDirectories(files, path);
      return files.lock(path);
    } catch (FileSystemException e) {
      throw new StartException(
          ("%s of node.disks cannot be used: %s. It must be a directory that this user can write."
                  + " The packaged service may write only where it is allowed to: add"
                  + " ReadWritePaths=-%s under [Service] with `systemctl edit tideline`")
              .formatted(path, e, path),
          e);
    }
  }

  /** A disk keeps its id, so that the data which had it before knows it again. */
  private static String keptOrNewId(Optional<NodeIdentity> mark, Set<String> taken) {
    return mark.filter(found -> found.disks().size() == 1)
        .map(found -> found.disks().getFirst().id())
        .filter(id -> !taken.contains(id))
        .orElseGet(() -> UUID.randomUUID().toString());
  }

  /** Gives the locks back. */
  @Override
  public void close() throws IOException {
    for (Closeable lock : locks) {
      lock.close();
    }
    locks.clear();
  }
}
