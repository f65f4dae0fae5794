package io.tideline.server.node;

import io.tideline.lsm.file.Syncs;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.manager.ClusterVersion;
import io.tideline.server.cluster.Member;
import io.tideline.server.host.ReplicaHost;
import io.tideline.server.node.NodeIdentity.NodeDisk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The directory of one node, locked and known to be its own.
 *
 * <p>Lifetime: from {@link #open} to {@link #close}, which gives the lock back and comes last when
 * a node stops.
 */
final class DataDirectory implements Closeable {

  /** What may be in a directory that no node has used. */
  private static final Set<String> UNUSED =
      Set.of("LOCK", "lost+found", IdentityFile.NEW_NAME, Closing.FILE, Bootstrap.FILE);

  /** In place of the id of a disk that is not waited for. */
  private static final String GONE = "gone";

  private final FileSystem files;
  private final Path path;
  private final List<String> problems;
  private final boolean isNew;
  private final DataDisks disks;
  private final Closeable lock;
  private NodeIdentity identity;

  private DataDirectory(
      FileSystem files,
      Path path,
      NodeIdentity identity,
      List<String> problems,
      boolean isNew,
      DataDisks disks,
      Closeable lock) {
    this.files = files;
    this.path = path;
    this.identity = identity;
    this.problems = List.copyOf(problems);
    this.isNew = isNew;
    this.disks = disks;
    this.lock = lock;
  }

  /**
   * Locks the directory and checks that it is this node's, or makes it so if it is empty.
   *
   * @param clusterId the cluster it must belong to; any if empty
   * @param disks directories for more partitions
   * @param newIdentity asked for an empty directory
   */
  static DataDirectory open(
      FileSystem files,
      Path path,
      String nodeId,
      Optional<String> clusterId,
      List<Path> disks,
      NewIdentity newIdentity)
      throws StartException, InterruptedException {
    Closeable lock = lock(files, path);
    DataDisks others = new DataDisks(files, disks);
    try {
      DataParts parts = new DataParts(files, path);
      if (!IdentityFile.exists(files, path)) {
        requireUnused(files, path, parts);
        NodeIdentity begun = begin(files, path, others.take(newIdentity.make()));
        closeToOthers(files, path);
        return new DataDirectory(files, path, begun, List.of(), true, others, lock);
      }
      NodeIdentity identity = IdentityFile.read(files, path);
      refuseForeign(path, identity, nodeId, clusterId);
      closeToOthers(files, path);
      List<String> problems = new ArrayList<>(parts.problems(identity));
      problems.addAll(others.problems(identity));
      DataDirectory opened =
          new DataDirectory(files, path, identity, problems, false, others, lock);
      if (problems.isEmpty()) {
        opened.remember(others.take(identity));
      }
      return opened;
    } catch (IOException e) {
      giveBack(others, e);
      giveBack(lock, e);
      throw new StartException("data directory " + path + " cannot be used: " + e, e);
    } catch (StartException | InterruptedException | RuntimeException e) {
      giveBack(others, e);
      giveBack(lock, e);
      throw e;
    }
  }

  /** Makes the identity of a node that begins. */
  interface NewIdentity {
    NodeIdentity make() throws StartException, InterruptedException;
  }

  Path path() {
    return path;
  }

  synchronized NodeIdentity identity() {
    return identity;
  }

  /** Whether this start made it. */
  boolean isNew() {
    return isNew;
  }

  /**
   * What is missing of the node's data, or is not its own, for people: without it the node must not
   * start as if nothing had happened. Empty if all is there.
   */
  List<String> problems() {
    return problems;
  }

  /** Whether it is the log alone that is missing. */
  boolean hasPartitions() {
    return problems.stream().allMatch(problem -> isOf(ReplicaHost.LOG_DIRECTORY, problem));
  }

  private boolean isOf(String part, String problem) {
    return problem.startsWith(path.resolve(part).toString());
  }

  /** Whether all that is missing are disks beside the data directory. */
  boolean lacksOnlyDisks() {
    return !problems.isEmpty()
        && problems.stream()
            .noneMatch(
                problem ->
                    isOf(ReplicaHost.LOG_DIRECTORY, problem)
                        || isOf(ReplicaHost.PARTITIONS, problem));
  }

  /**
   * Refuses to go on without a disk where it would be replaced by a directory of another one.
   *
   * @throws StartException naming the directory, and what to do
   */
  synchronized void requireMounted() throws IOException, StartException {
    disks.requireMounted(identity);
  }

  /**
   * Refuses to go on without a disk that is there with its partitions, but not configured.
   *
   * @throws StartException naming the directory, and what to do
   */
  synchronized void requireNoDiskLeftOut() throws IOException, StartException {
    disks.requireNoneLeftOut(identity);
  }

  /** Marks the parts as its own, after what was missing was made anew. */
  synchronized String complete() throws IOException {
    return begin(identity);
  }

  /**
   * The same, after the node has gone on without its log. What is on disks that were lost before
   * does not fit the new log, so they must not return.
   */
  synchronized String completeWithoutLog() throws IOException {
    NodeIdentity now = take(identity); // One that is back by now is not lost.
    return begin(
        now.withDisks(
            now.disks(),
            now.lostDisks().stream()
                .map(disk -> new NodeDisk(GONE, disk.path(), disk.isMounted()))
                .toList()));
  }

  /** Begins anew under the same name, after the old data was set aside. */
  synchronized String renew() throws IOException {
    return begin(identity.withData(newDataId()).withDisks(List.of(), List.of()));
  }

  /**
   * Makes a member empty again that has only copied the catalog and does not go on here. If it runs
   * on its last disk again, what it has promised here is old: it must not vote by that later.
   */
  synchronized void forgetCatalog() throws IOException {
    new DataParts(files, path).deleteCatalog();
  }

  private String begin(NodeIdentity next) throws IOException {
    identity = begin(files, path, take(next));
    return identity.dataId();
  }

  private NodeIdentity take(NodeIdentity next) throws IOException {
    try {
      return disks.take(next);
    } catch (StartException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /**
   * Remembers where the members are.
   *
   * @param members as configured; what one of them has said before holds if that has not changed
   */
  synchronized void configured(List<Member> members) throws IOException {
    List<Member> moved = new ArrayList<>(identity.moved());
    moved.removeAll(members);
    members.stream()
        .filter(member -> !identity.present(member).isWhere(member))
        .map(identity::present)
        .forEach(moved::add);
    remember(identity.withMembers(members, moved));
  }

  /** Remembers where a member says that it is. */
  synchronized void moved(Member member) throws IOException {
    List<Member> moved = new ArrayList<>(identity.moved());
    moved.remove(member);
    moved.add(member);
    remember(identity.withMembers(identity.members(), moved));
  }

  /** Remembers which member of the catalog's group the node is. */
  synchronized void entered(int incarnation) throws IOException {
    remember(identity.withIncarnation(incarnation));
  }

  /** Closes the directory to programs that do not support a version. */
  synchronized void activated(ClusterVersion version) throws IOException {
    if (!identity.version().isAtLeast(version)) {
      remember(identity.withVersion(version));
    }
  }

  /** Remembers which nodes the cluster has. */
  synchronized void nodes(List<Member> all) throws IOException {
    remember(identity.withNodes(all));
  }

  private synchronized void remember(NodeIdentity now) throws IOException {
    if (!Arrays.equals(now.encode(), identity.encode())) {
      // One of them may have to replace this file. First, so that a crash has all written again.
      new DataParts(files, path).update(now);
      IdentityFile.write(files, path, now);
      identity = now;
    }
  }

  /** Names the data of a node that begins. */
  static String newDataId() {
    return UUID.randomUUID().toString();
  }

  @Override
  public void close() throws IOException {
    try {
      disks.close();
    } finally {
      lock.close();
    }
  }

  /** The parts first: a node whose own identity is there has begun, and must find them. */
  private static NodeIdentity begin(FileSystem files, Path path, NodeIdentity identity)
      throws IOException {
    new DataParts(files, path).mark(identity);
    IdentityFile.write(files, path, identity);
    return identity;
  }

  private static Closeable lock(FileSystem files, Path path) throws StartException {
    try {
      // Durable themselves: what is acknowledged would be gone with them.
      Syncs.createDirectories(files, path);
      return files.lock(path);
    } catch (AccessDeniedException e) {
      throw new StartException(
          "data directory "
              + path
              + " is not writable for this user ("
              + e.getMessage()
              + "); change its owner or mode, or set node.data_directory",
          e);
    } catch (FileAlreadyExistsException e) {
      throw new StartException(
          "data directory " + path + " is a file; set node.data_directory to a directory", e);
    } catch (IOException e) {
      // The lock's own message tells who holds it.
      throw new StartException(
          "data directory "
              + path
              + " cannot be used: "
              + e.getMessage()
              + ". If another program holds it, wait until that has ended. The packaged service may"
              + " write only where ReadWritePaths= allows it (`systemctl edit tideline`)."
              + " A new node can take another node.data_directory",
          e);
    }
  }

  /**
   * Only of a directory that is known to be a node's: a wrong path must not change a stranger's. A
   * part may be a link to another disk, where the data directory does not shield it.
   */
  private static void closeToOthers(FileSystem files, Path path) throws IOException {
    files.closeToOthers(path);
    for (String part : List.of(ReplicaHost.LOG_DIRECTORY, ReplicaHost.PARTITIONS)) {
      if (IdentityFile.exists(files, path.resolve(part))) {
        files.closeToOthers(path.resolve(part));
      }
    }
  }

  private static void requireUnused(FileSystem files, Path path, DataParts parts)
      throws IOException, StartException {
    List<String> found = new ArrayList<>();
    for (String name : files.list(path)) {
      if (!UNUSED.contains(name) && !parts.isUnusedPart(name)) {
        found.add(name);
      }
    }
    if (!found.isEmpty()) {
      throw new StartException(
          "data directory "
              + path
              + " is not empty ("
              + String.join(", ", found.subList(0, Math.min(3, found.size())))
              + (found.size() > 3 ? ", …" : "")
              + ") but has no "
              + IdentityFile.NAME
              + (IdentityFile.exists(files, path.resolve(ReplicaHost.LOG_DIRECTORY))
                  ? ", though log/ has one. A node on its own can take the file of log/. A member"
                      + " can begin in another, empty directory if every partition has a leader"
                      + " without it; keep this one"
                  : ", so it is not a node's; set node.data_directory to an empty or absent"
                      + " directory"));
    }
  }

  private static void refuseForeign(
      Path path, NodeIdentity identity, String nodeId, Optional<String> clusterId)
      throws StartException {
    if (clusterId.isPresent() && !clusterId.get().equals(identity.clusterId())) {
      throw new StartException(
          "data directory "
              + path
              + " belongs to cluster "
              + identity.clusterId()
              + ", but cluster.id is "
              + clusterId.get()
              + "; set node.data_directory to this cluster's directory, or cluster.id to that"
              + " cluster");
    }
    if (!nodeId.equals(identity.nodeId())) {
      throw new StartException(
          "data directory "
              + path
              + " belongs to node "
              + identity.nodeId()
              + ", but node.id is "
              + nodeId
              + "; set node.id or node.data_directory");
    }
  }

  private static void giveBack(Closeable lock, Exception cause) {
    try {
      lock.close();
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }
}
