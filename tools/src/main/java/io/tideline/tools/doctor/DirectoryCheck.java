package io.tideline.tools.doctor;

import io.tideline.server.host.ReplicaHost;
import io.tideline.tools.cli.Humans;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Whether a node can keep data in a directory. If it does not exist yet, its nearest existing
 * parent is looked at, where the node would create it.
 *
 * @param directory the data directory
 * @param reserveBytes free space below which the node refuses writes
 */
record DirectoryCheck(Path directory, long reserveBytes) implements Check {
  /** What of it may be on disks of their own. */
  private static final List<String> PARTS =
      List.of(ReplicaHost.PARTITIONS, ReplicaHost.LOG_DIRECTORY);

  /** Below this, one large merge of tables may not fit any more. */
  private static final long FREE_BYTES_GOOD = 5L << 30;

  private static final Set<String> VOLATILE = Set.of("tmpfs", "ramfs");
  private static final Set<String> REMOTE =
      Set.of("nfs", "nfs4", "cifs", "smb3", "smbfs", "fuse.sshfs", "9p", "glusterfs", "ceph");

  @Override
  public String name() {
    return "directory";
  }

  @Override
  public List<Finding> run() {
    Path existing = nearestExisting(directory.toAbsolutePath());
    if (existing == null) {
      return List.of(
          Finding.fail(name(), directory + " has no existing parent", "Create it first."));
    }
    if (!Files.isDirectory(existing)) {
      return List.of(
          Finding.fail(
              name(),
              existing + " is not a directory",
              "Move the file away, or choose another one."));
    }
    List<Finding> findings = new ArrayList<>();
    findings.add(writable(existing));
    try {
      findings.add(space(existing));
      for (String part : PARTS) {
        Path path = directory.resolve(part);
        if (Files.exists(path) && !device(path).equals(device(existing))) {
          findings.add(space(path));
        }
      }
      findings.add(type(existing));
    } catch (IOException failure) {
      findings.add(
          Finding.fail(
              name(),
              "the file system of " + existing + " cannot be read: " + failure.getMessage(),
              "Check the mount and the disk."));
    }
    return findings;
  }

  private static @Nullable Path nearestExisting(Path path) {
    Path candidate = path;
    while (candidate != null && !Files.exists(candidate)) {
      candidate = candidate.getParent();
    }
    return candidate;
  }

  /** Permissions do not tell the whole truth (read-only mounts, quotas): a file does. */
  private Finding writable(Path existing) {
    try {
      Path probe = Files.createTempFile(existing, ".tideline-doctor", ".probe");
      try (FileChannel channel = FileChannel.open(probe, StandardOpenOption.WRITE)) {
        channel.write(ByteBuffer.wrap(new byte[4096]));
        channel.force(true);
      } finally {
        Files.delete(probe);
      }
    } catch (IOException failure) {
      return Finding.fail(
          name(),
          existing + " cannot be written: " + failure,
          "Give the user that runs the node write access, or choose another directory.");
    }
    return Finding.ok(
        name(),
        existing.equals(directory.toAbsolutePath())
            ? directory + " can be written and synced"
            : directory + " does not exist yet; " + existing + " can be written and synced");
  }

  private static Object device(Path path) throws IOException {
    return Files.getAttribute(path, "unix:dev");
  }

  private Finding space(Path existing) {
    long free = existing.toFile().getUsableSpace();
    String found = Humans.size(free) + " free of " + Humans.size(existing.toFile().getTotalSpace());
    if (free < reserveBytes) {
      return Finding.fail(
          name(),
          existing + " has only " + found,
          "Free space: the node refuses writes below disk.reserve_bytes, "
              + Humans.size(reserveBytes)
              + ".");
    }
    if (free < FREE_BYTES_GOOD) {
      return Finding.warn(
          name(),
          existing + " has only " + found,
          "Merging tables needs room: keep " + Humans.size(FREE_BYTES_GOOD) + " free.");
    }
    return Finding.ok(name(), found);
  }

  private Finding type(Path existing) {
    String type;
    try {
      type = Files.getFileStore(existing).type();
    } catch (IOException unlisted) {
      return Finding.warn(
          name(),
          "the type of the file system is not known, as in a chroot: " + unlisted.getMessage(),
          "See to it that it is a local disk.");
    }
    if (VOLATILE.contains(type)) {
      return Finding.warn(
          name(),
          "the file system is " + type + ", which is gone after a reboot",
          "Use it for tests only; keep data on a disk.");
    }
    if (REMOTE.contains(type)) {
      return Finding.warn(
          name(),
          "the file system is " + type + ", over a network",
          "Use a local disk: syncing over a network is slow and not always what it promises.");
    }
    return Finding.ok(name(), "the file system is " + type);
  }
}
