package io.tideline.lsm.fs;

import static java.nio.file.attribute.PosixFilePermission.OTHERS_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_READ;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_WRITE;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;

/** Modes that keep stored data from the machine's other users, whatever the umask is. */
public final class OwnerOnly {

  /** For creating a file: 0600. */
  public static final FileAttribute<Set<PosixFilePermission>> FILE = mode("rw-------");

  /** For creating a directory: 0700. */
  public static final FileAttribute<Set<PosixFilePermission>> DIRECTORY = mode("rwx------");

  private static final Set<PosixFilePermission> OF_OWNER = DIRECTORY.value();
  private static final Set<PosixFilePermission> OF_EVERYONE =
      Set.of(OTHERS_READ, OTHERS_WRITE, OTHERS_EXECUTE);

  private OwnerOnly() {}

  private static FileAttribute<Set<PosixFilePermission>> mode(String text) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(text));
  }

  /**
   * Takes all permissions on an existing directory from its group and from everyone else. A mount
   * point may belong to another user; then its entries are closed instead.
   *
   * @throws IOException also if an entry stays open to everyone
   */
  public static void close(Path directory) throws IOException {
    if (restrict(directory)) {
      return;
    }
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      for (Path entry : entries) {
        try {
          if (!Files.isSymbolicLink(entry) && !restrict(entry) && isOpenToEveryone(entry)) {
            throw new IOException(
                ("all users of this machine have access to %s, and this user cannot change that."
                        + " Run `chmod o-rwx` on it as its owner, or mount it with such a mode")
                    .formatted(directory));
          }
        } catch (NoSuchFileException _) {
          // Deleted meanwhile, so nobody reads it.
        }
      }
    }
  }

  /** False if the mode should change, and this user may not change it. */
  private static boolean restrict(Path path) throws IOException {
    Set<PosixFilePermission> kept = new HashSet<>(Files.getPosixFilePermissions(path));
    if (!kept.retainAll(OF_OWNER)) {
      return true;
    }
    try {
      Files.setPosixFilePermissions(path, kept);
      return true;
    } catch (FileSystemException _) {
      return false;
    }
  }

  /** Only if its directory lets them in too. */
  private static boolean isOpenToEveryone(Path path) throws IOException {
    Path parent = path.toAbsolutePath().getParent();
    return !Collections.disjoint(Files.getPosixFilePermissions(path), OF_EVERYONE)
        && (parent == null || Files.getPosixFilePermissions(parent).contains(OTHERS_EXECUTE));
  }
}
