package io.tideline.server.host;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.OtherCopies;
import io.tideline.server.partition.PartitionDisks;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The way back for a member whose log is damaged in the middle, or gone, or without the partitions
 * that go with it: all its data is set aside, and it begins anew as a member that lost its disk.
 *
 * <p>What was in the log behind the damage was acknowledged, so such a member must not go on with
 * what is left. It gives its data up only if every partition it has is whole and voting on all its
 * other members: until it has caught up, a second loss is one too many.
 *
 * <p>Set aside are {@code partitions} and, last, {@code log}, into {@code set-aside-N} in the data
 * directory or, where one of them is a disk of its own, in itself. So is what other disks have.
 * While the damaged log is in its place the node does not start, so a crash in between leaves
 * nothing that could be taken for a sound member.
 */
final class LostLog {

  /** Directories that data is moved to begin so. */
  static final String ASIDE = PartitionDisks.ASIDE;

  /** What is moved, in this order. */
  private static final List<String> DATA =
      List.of(ReplicaHost.PARTITIONS, ReplicaHost.LOG_DIRECTORY);

  /** Obstacles that are named; the others are like them. */
  private static final int NAMED_MAX = 10;

  private static final Logger LOG = LoggerFactory.getLogger(LostLog.class);

  private LostLog() {}

  /**
   * @throws CorruptionException {@code damage}, if it is not of the log
   */
  static void requireOfLog(Path data, CorruptionException damage) throws CorruptionException {
    if (!damage.file().startsWith(data.resolve(ReplicaHost.LOG_DIRECTORY))) {
      throw damage;
    }
  }

  /**
   * Sets the data of a node aside whose log is damaged, or of whose data a part is gone.
   *
   * @param disks directories with more partitions, each on a disk of its own; one may be missing
   * @param why the node does not start
   * @throws IOException if the other members cannot make the loss good now; nothing was moved then
   */
  static void giveUp(
      FileSystem files, Path data, List<Path> disks, Members members, IOException why)
      throws IOException, InterruptedException {
    List<String> obstacles = OtherCopies.obstacles(members);
    if (!obstacles.isEmpty()) {
      throw new IOException(
          "cannot rejoin now; the data stays as it is: "
              + String.join("; ", obstacles.subList(0, Math.min(NAMED_MAX, obstacles.size())))
              + (obstacles.size() > NAMED_MAX ? "; and more" : "")
              + ". "
              + (obstacles.stream().anyMatch(one -> one.endsWith(OtherCopies.ONLY_COPY))
                  ? RecoveryAdvice.OF_ONLY_COPIES
                  : "Repair the other members and try again"),
          why);
    }
    // Before the log: without their identity the node does not start either.
    for (Path disk : disks) {
      if (files.exists(disk)) {
        setContentAside(files, disk, unusedName(files, disk));
      }
    }
    Path aside = setAside(files, data);
    LOG.warn(
        "{}: the remaining data is set aside in {}. This node copies everything from the other"
            + " members; delete the directory when it has caught up (`tideline cluster health`)",
        why.getMessage(),
        aside);
  }

  /** Moves the data, the log last; where it is now. */
  static Path setAside(FileSystem files, Path data) throws IOException {
    return setAside(files, data, DATA);
  }

  /** Moves some directories of the data, in their order; where they are now. */
  static Path setAside(FileSystem files, Path data, List<String> parts) throws IOException {
    int n = 1;
    while (isTaken(files, data, ASIDE + n)) {
      n++;
    }
    Path aside = data.resolve(ASIDE + n);
    files.createDirectories(aside);
    files.syncDirectory(data);
    for (String name : parts) {
      if (files.exists(data.resolve(name))) {
        try {
          files.rename(data.resolve(name), aside.resolve(name));
        } catch (FileSystemException isMounted) {
          LOG.info("{} is a separate disk: its files are set aside there", name, isMounted);
          setContentAside(files, data.resolve(name), aside.getFileName());
        }
        files.syncDirectory(aside);
        files.syncDirectory(data);
      }
    }
    return aside;
  }

  private static boolean isTaken(FileSystem files, Path data, String name) throws IOException {
    for (String part : DATA) {
      if (files.exists(data.resolve(part).resolve(name))) {
        return true;
      }
    }
    return files.exists(data.resolve(name));
  }

  private static Path unusedName(FileSystem files, Path disk) {
    int n = 1;
    while (files.exists(disk.resolve(ASIDE + n))) {
      n++;
    }
    return Path.of(ASIDE + n);
  }

  /** After a crash in between the node does not start either: its partitions have no identity. */
  private static void setContentAside(FileSystem files, Path part, Path name) throws IOException {
    Path aside = part.resolve(name);
    files.createDirectories(aside);
    for (String file : files.list(part)) {
      if (!file.startsWith(ASIDE) && !file.equals("lost+found")) {
        files.rename(part.resolve(file), aside.resolve(file));
      }
    }
    files.syncDirectory(aside);
    files.syncDirectory(part);
  }
}
