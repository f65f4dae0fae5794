package io.tideline.server.backup.storage;

import io.tideline.lsm.fs.DiskFullException;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.OwnerOnly;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.lsm.fs.SystemError;
import io.tideline.server.backup.storage.TargetException.Kind;
import io.tideline.server.clock.MonotonicClock;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Objects as files. An upload is a hidden file in the root, which is synced and then renamed.
 *
 * <p>Only {@link #create} makes the root. So a disk that is no longer mounted gives an error, and
 * nothing is written to the disk below it.
 */
final class FolderStore implements ObjectStore {
  /** One sync of a whole table would hold up the syncs of a log on the same disk. */
  private static final long SYNC_BYTES = 4 << 20;

  /**
   * An upload that pauses so long is being paced for the sake of writers. It syncs after each
   * pause, so that a sync of the log waits for one burst at most.
   */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private static final String UPLOAD_PREFIX = ".upload-";

  private final FileSystem disk;
  private final Path root;
  private final MonotonicClock clock;

  FolderStore(FileSystem disk, Path root, MonotonicClock clock) {
    this.clock = clock;
    this.disk = disk;
    this.root = root;
  }

  @Override
  public String location() {
    return root.toString();
  }

  @Override
  public void restrict() throws IOException {
    try {
      OwnerOnly.close(root);
    } catch (IOException e) {
      throw failure("restrict access to", root, e);
    }
  }

  @Override
  public void create() throws IOException {
    if (Files.isDirectory(root)) {
      return;
    }
    Path parent = Objects.requireNonNull(root.getParent());
    try {
      Files.createDirectory(
          root, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      disk.syncDirectory(parent);
    } catch (FileAlreadyExistsException taken) {
      requireRoot();
    } catch (NoSuchFileException e) {
      throw new TargetException(
          Kind.MISSING,
          "cannot create the backup folder "
              + root
              + ": "
              + parent
              + " does not exist; create it, or mount its disk",
          e);
    } catch (IOException e) {
      throw failure("create", root, e);
    }
  }

  @Override
  public Optional<String> anyName() throws IOException {
    requireRoot();
    return names(root).stream()
        .filter(name -> !name.startsWith(".") && !name.equals("lost+found"))
        .findFirst();
  }

  @Override
  public Upload upload(String name, long size) throws IOException {
    requireRoot();
    Path temporary = root.resolve(UPLOAD_PREFIX + UUID.randomUUID());
    try {
      return new FileUpload(
          disk.open(temporary, FileSystem.Mode.CREATE_NEW), temporary, root.resolve(name));
    } catch (IOException e) {
      throw failure("write", root.resolve(name), e);
    }
  }

  @Override
  public InputStream read(String name, long offset, long length) throws IOException {
    Path path = root.resolve(name);
    try {
      return new FilePart(disk.open(path, FileSystem.Mode.READ), path, offset, length);
    } catch (NoSuchFileException e) {
      requireRoot();
      throw new TargetException(Kind.MISSING, path + " is missing", e);
    } catch (IOException e) {
      throw failure("read", path, e);
    }
  }

  @Override
  public Optional<Stored> find(String name) throws IOException {
    requireRoot();
    return attributes(root.resolve(name))
        .filter(BasicFileAttributes::isRegularFile)
        .map(file -> stored(name, file));
  }

  @Override
  public List<Stored> list(String folder) throws IOException {
    requireRoot();
    List<Stored> found = new ArrayList<>();
    collect(folder, found);
    found.sort(Comparator.comparing(Stored::name));
    return found;
  }

  @Override
  public List<String> folders(String folder) throws IOException {
    requireRoot();
    List<String> found = new ArrayList<>();
    for (String child : names(root.resolve(folder))) {
      String name = folder + "/" + child;
      if (attributes(root.resolve(name)).filter(BasicFileAttributes::isDirectory).isPresent()) {
        found.add(name);
      }
    }
    found.sort(Comparator.naturalOrder());
    return found;
  }

  private void collect(String folder, List<Stored> found) throws IOException {
    for (String child : names(root.resolve(folder))) {
      String name = folder + "/" + child;
      BasicFileAttributes file = attributes(root.resolve(name)).orElse(null);
      if (file != null && file.isDirectory()) {
        collect(name, found);
      } else if (file != null) {
        found.add(stored(name, file));
      }
    }
  }

  @Override
  public void delete(String name) throws IOException {
    Path path = root.resolve(name);
    Path folder = Objects.requireNonNull(path.getParent());
    try {
      disk.delete(path);
      disk.syncDirectory(folder);
      if (root.relativize(folder).getNameCount() > 1) {
        disk.delete(folder);
      }
    } catch (NoSuchFileException | DirectoryNotEmptyException goneOrInUse) {
      requireRoot();
    } catch (IOException e) {
      throw failure("delete", path, e);
    }
  }

  @Override
  public int discardUploads(long beforeMillis) throws IOException {
    int discarded = 0;
    for (String name : names(root)) {
      if (name.startsWith(UPLOAD_PREFIX)
          && find(name).filter(file -> file.writtenMillis() < beforeMillis).isPresent()) {
        delete(name);
        discarded++;
      }
    }
    return discarded;
  }

  @Override
  public void close() {}

  private void requireRoot() throws TargetException {
    BasicFileAttributes folder = attributes(root).orElse(null);
    if (folder == null) {
      throw new TargetException(
          Kind.MISSING,
          "the backup folder " + root + " does not exist; check the name, or mount its disk");
    }
    if (!folder.isDirectory()) {
      throw new TargetException(
          Kind.INVALID, "the backup target " + root + " is a file, but must be a folder");
    }
  }

  private List<String> names(Path folder) throws TargetException {
    try {
      return disk.list(folder);
    } catch (NoSuchFileException absent) {
      return List.of();
    } catch (IOException e) {
      throw failure("list", folder, e);
    }
  }

  private Optional<BasicFileAttributes> attributes(Path path) throws TargetException {
    try {
      return Optional.of(Files.readAttributes(path, BasicFileAttributes.class));
    } catch (NoSuchFileException absent) {
      return Optional.empty();
    } catch (IOException e) {
      throw failure("read", path, e);
    }
  }

  private static Stored stored(String name, BasicFileAttributes file) {
    return new Stored(name, file.size(), file.lastModifiedTime().toMillis());
  }

  private TargetException failure(String verb, Path path, IOException cause) {
    if (cause instanceof TargetException told) {
      return told;
    }
    String attempt = "cannot " + verb + " " + path + ": ";
    if (cause instanceof DiskFullException
        || SystemError.ENOSPC.isReasonOf(cause)
        || SystemError.EDQUOT.isReasonOf(cause)) {
      return new TargetException(
          Kind.FULL,
          attempt + "the disk is full; free space there, or run `tideline backup prune`",
          cause);
    }
    if (cause instanceof AccessDeniedException) {
      return new TargetException(
          Kind.DENIED,
          attempt + "permission denied for the user " + System.getProperty("user.name"),
          cause);
    }
    return new TargetException(Kind.UNAVAILABLE, attempt + cause, cause);
  }

  private final class FileUpload implements Upload {
    private final StorageFile file;
    private final Path temporary;
    private final Path path;
    private long position;
    private long synced;
    private long idleSinceNanos = clock.nanos();

    FileUpload(StorageFile file, Path temporary, Path path) {
      this.file = file;
      this.temporary = temporary;
      this.path = path;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      try {
        boolean hasPaused = clock.nanos() - idleSinceNanos >= PAUSE_NANOS;
        file.write(ByteBuffer.wrap(bytes, offset, length), position);
        position += length;
        if (hasPaused || position - synced >= SYNC_BYTES) {
          file.force();
          synced = position;
        }
        idleSinceNanos = clock.nanos();
      } catch (IOException e) {
        throw failure("write", path, e);
      }
    }

    @Override
    public void commit() throws IOException {
      Path folder = Objects.requireNonNull(path.getParent());
      try {
        file.force();
        file.close();
        createBelowRoot(folder);
        disk.rename(temporary, path);
        disk.syncDirectory(folder);
      } catch (IOException e) {
        throw failure("write", path, e);
      }
    }

    @Override
    public void close() throws IOException {
      try (file) {
        if (disk.exists(temporary)) {
          disk.delete(temporary);
        }
      } catch (IOException e) {
        throw failure("delete", temporary, e);
      }
    }
  }

  /** Synchronized, so that no thread relies on a folder whose entry another has yet to sync. */
  private synchronized void createBelowRoot(Path folder) throws IOException {
    if (folder.equals(root)) {
      requireRoot();
    } else if (!disk.exists(folder)) {
      Path parent = Objects.requireNonNull(folder.getParent());
      createBelowRoot(parent);
      disk.createDirectories(folder);
      disk.syncDirectory(parent);
    }
  }

  private final class FilePart extends InputStream {
    private final StorageFile file;
    private final Path path;
    private long position;
    private long remaining;

    FilePart(StorageFile file, Path path, long offset, long length) {
      this.file = file;
      this.path = path;
      this.position = offset;
      this.remaining = length;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      int count;
      try {
        count =
            file.read(ByteBuffer.wrap(bytes, offset, (int) Math.min(length, remaining)), position);
      } catch (IOException e) {
        throw failure("read", path, e);
      }
      position += count;
      remaining -= count;
      return count == 0 && length > 0 ? -1 : count;
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
