package io.tideline.lsm.manifest;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.UnsupportedFormatException;
import io.tideline.lsm.cache.FileCache;
import io.tideline.lsm.file.DurabilityException;
import io.tideline.lsm.file.Encoder;
import io.tideline.lsm.file.FileFrame;
import io.tideline.lsm.file.FileNames;
import io.tideline.lsm.file.Syncs;
import io.tideline.lsm.fs.DiskFullException;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.lsm.seeded.SeededBug;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The manifest of an open engine: appends edits, each durable before {@link #append} returns, and
 * rewrites the file when it has grown.
 *
 * <p>Threading: guarded by the caller. Lifetime: owns the open file.
 *
 * <p>Invariant: {@link #state} is what a reader finds after a crash, or the newer one of an append
 * in progress. After an IOException other than {@link DiskFullException} from {@link #append} the
 * two may differ and the engine must stop.
 */
public final class Manifest implements Closeable {

  private static final Logger log = LoggerFactory.getLogger(Manifest.class);

  /**
   * Size at which the file is rewritten, unless what it would say then takes half of that or more:
   * keeps reading it at start well below 10 ms, and rewriting as cheap as the edits between.
   */
  static final long REWRITE_BYTES = 4L << 20;

  private final FileSystem fileSystem;
  private final Path directory;
  private final UUID engineId;

  /** Null from when the file is written anew until the next edit, which opens it. */
  private @Nullable StorageFile file;

  /** Whether the directory was synced since the file was read or written anew. */
  private boolean isNameDurable;

  private ManifestState state;
  private long end;
  private long editNumber;

  /** Where the first edit ends, which says everything there was when the file was written. */
  private long firstEnd;

  /**
   * What made it unknown whether the file and {@link #state} agree; nothing is written after it.
   */
  private @Nullable IOException failure;

  private Manifest(
      FileSystem fileSystem,
      Path directory,
      UUID engineId,
      ManifestState state,
      long firstEnd,
      long end,
      long editNumber) {
    this.fileSystem = fileSystem;
    this.directory = directory;
    this.engineId = engineId;
    this.state = state;
    this.firstEnd = firstEnd;
    this.end = end;
    this.editNumber = editNumber;
  }

  /**
   * Opens the manifest of a directory for appending. Its {@link #state} is durable on return, on a
   * full disk too; a file that ends with a seal costs no sync. The name of such a file may not be
   * durable before the first edit: sync the directory before deleting what an older one named.
   */
  public static Manifest open(FileSystem fileSystem, Path directory) throws IOException {
    Path path = directory.resolve(FileNames.MANIFEST);
    ManifestReader.Content content = ManifestReader.read(fileSystem, path);
    Manifest manifest =
        new Manifest(
            fileSystem,
            directory,
            content.engineId(),
            content.state(),
            content.edits().size() > 1 ? content.edits().get(1).offset() : content.end(),
            content.end(),
            content.edits().size());
    // Now, for a start that fails stops one partition, and an edit that fails may stop the node.
    manifest.file = fileSystem.open(path, FileSystem.Mode.READ_WRITE);
    if (content.torn() || !content.sealed()) {
      try {
        if (!content.sealed()) {
          manifest.forceAgain(content.edits().getLast().offset());
        }
        manifest.rewriteIfPossible();
        manifest.openFile();
      } catch (Throwable e) {
        manifest.close();
        throw e;
      }
    }
    return manifest;
  }

  /**
   * Forces the last edit, which may be only in the system's cache: its writer died before the
   * force, or that failed. After a failure Linux takes the pages for clean, so they are written
   * once more. This needs no room, unlike the new file that is made next, which is safer still.
   *
   * @param from where the edit begins
   */
  private void forceAgain(long from) throws IOException {
    StorageFile open = openFile();
    ByteBuffer edit = ByteBuffer.allocate(Math.toIntExact(end - from));
    open.read(edit, from);
    try {
      open.write(edit.flip(), from);
    } catch (DiskFullException e) {
      // Where overwriting needs room, as on Btrfs, pages that failed do not stay in the cache.
      log.warn("{}: no room to write the last edit again: {}", directory, e.getMessage());
    }
    Syncs.force(open);
    seal(open);
  }

  /** Makes a manifest with one edit in a directory that has none, durable on return. */
  public static Manifest create(
      FileSystem fileSystem, Path directory, UUID engineId, ManifestState state)
      throws IOException {
    long end = write(fileSystem, directory, engineId, state);
    Syncs.directory(fileSystem, directory);
    return new Manifest(fileSystem, directory, engineId, state, end, end, 1);
  }

  /**
   * Writes a manifest with one edit and gives it its final name, which is durable after the
   * directory's next sync. Returns where the edit ends.
   */
  private static long write(
      FileSystem fileSystem, Path directory, UUID engineId, ManifestState state)
      throws IOException {
    Path tmp = directory.resolve(FileNames.MANIFEST_TMP);
    if (fileSystem.exists(tmp)) {
      fileSystem.delete(tmp);
    }
    long end;
    try (StorageFile file = fileSystem.open(tmp, FileSystem.Mode.CREATE_NEW)) {
      byte[] header = FileFrame.header(FileFrame.Type.MANIFEST, engineId, 0);
      long at = header.length;
      file.write(ByteBuffer.wrap(header), 0);
      ByteBuffer first = record(1, ManifestReader.TYPE_EDIT, state.asEdit());
      end = at + first.remaining();
      file.write(first, at);
      file.write(record(1, ManifestReader.TYPE_SEAL, null), end);
      Syncs.force(file);
    }
    fileSystem.rename(tmp, directory.resolve(FileNames.MANIFEST));
    return end;
  }

  /** The file, under a name that is durable. */
  private StorageFile openFile() throws IOException {
    if (!isNameDurable) {
      Syncs.directory(fileSystem, directory);
      isNameDurable = true;
    }
    StorageFile open = file;
    if (open == null) {
      open = fileSystem.open(directory.resolve(FileNames.MANIFEST), FileSystem.Mode.READ_WRITE);
      file = open;
    }
    return open;
  }

  private static ByteBuffer record(long number, int type, @Nullable VersionEdit edit) {
    Encoder out = new Encoder(512);
    out.putInt(0).putInt(0).putLong(number).putByte(type);
    if (edit != null) {
      edit.encodeTo(out);
    }
    out.setInt(4, out.size() - ManifestReader.RECORD_OVERHEAD);
    out.setInt(0, FileFrame.crc(out.array(), 4, out.size() - 4));
    return ByteBuffer.wrap(out.array(), 0, out.size());
  }

  /**
   * Appends an edit and forces it.
   *
   * @throws IllegalArgumentException if it does not fit {@link #state}; nothing has changed
   * @throws DiskFullException if there was no room; nothing has changed
   * @throws IOException if no more files could be opened ({@link FileCache#isOutOfHandles});
   *     nothing has changed
   * @throws DurabilityException if it cannot be told whether the edit is durable: final, every
   *     later call fails too, for an edit behind one of unknown fate would speak of a state nobody
   *     knows
   */
  public void append(VersionEdit edit) throws IOException {
    write(() -> appendWorking(edit));
  }

  private interface Writing {
    void run() throws IOException;
  }

  private void write(Writing writing) throws IOException {
    if (failure != null) {
      throw new DurabilityException(
          new IOException(directory + ": the manifest failed before: " + failure, failure));
    }
    try {
      writing.run();
    } catch (IOException e) {
      if (changedNothing(e)) {
        throw e;
      }
      failure = e;
      throw e instanceof DurabilityException unknown ? unknown : new DurabilityException(e);
    }
  }

  /**
   * Whether what {@link #append} threw says that nothing has changed, so that it may be repeated.
   */
  public static boolean changedNothing(Throwable e) {
    return e instanceof DiskFullException
        || (e instanceof IOException failure && FileCache.isOutOfHandles(failure));
  }

  private void appendWorking(VersionEdit edit) throws IOException {
    ManifestBuilder builder = new ManifestBuilder(state);
    builder.apply(edit);
    final ManifestState next = builder.build();
    ByteBuffer record = record(editNumber + 1, ManifestReader.TYPE_EDIT, edit);
    final long nextEnd = end + record.remaining();
    StorageFile open = openFile();
    open.write(record, end);
    if (!SeededBug.MANIFEST_EDIT_NOT_FORCED.isPlanted()) {
      Syncs.force(open);
    }
    state = next;
    end = nextEnd;
    editNumber++;
    seal(open);
    if (end > Math.max(REWRITE_BYTES, 2 * firstEnd)) {
      rewriteIfPossible();
    }
  }

  /**
   * Reads the file and, if it does not say what {@link #state} does, writes it anew: memory is
   * right, for it comes from a file that was sound.
   *
   * @return whether it was damaged
   * @throws IOException if it was and cannot be written; as from {@link #append}
   */
  public boolean repairIfDamaged() throws IOException {
    String found;
    try {
      ManifestReader.Content content =
          ManifestReader.read(fileSystem, directory.resolve(FileNames.MANIFEST));
      if (failure != null || content.state().equals(state)) {
        return false;
      }
      found = "an older state";
    } catch (CorruptionException | UnsupportedFormatException e) {
      found = String.valueOf(e.getMessage());
    }
    log.error("{}: the manifest is damaged; rewriting it: {}", directory, found);
    try {
      rewrite();
      openFile();
    } catch (IOException e) {
      if (!changedNothing(e)) {
        failure = e;
      }
      throw e;
    }
    return true;
  }

  /**
   * Writes the file anew if it has earlier states, whose tables' keys it would keep. Durable on
   * return; fails as {@link #append} does.
   */
  public void forgetHistory() throws IOException {
    write(
        () -> {
          if (editNumber > 1) {
            rewrite();
          }
          openFile();
        });
  }

  private void seal(StorageFile open) throws IOException {
    try {
      open.write(record(editNumber, ManifestReader.TYPE_SEAL, null), end);
    } catch (DiskFullException e) {
      log.warn("{}: no room for a manifest seal: {}", directory, e.getMessage());
    }
  }

  /** Rewrites a file that is sound: it may stay as it is for want of space or handles. */
  private void rewriteIfPossible() throws IOException {
    try {
      rewrite();
    } catch (IOException e) {
      if (!changedNothing(e)) {
        throw e;
      }
      log.warn("{}: manifest not rewritten yet: {}", directory, e.getMessage());
    }
  }

  private void rewrite() throws IOException {
    long written = write(fileSystem, directory, engineId, state);
    firstEnd = written;
    end = written;
    editNumber = 1;
    isNameDurable = false;
    close();
  }

  public ManifestState state() {
    return state;
  }

  public UUID engineId() {
    return engineId;
  }

  @Override
  public void close() throws IOException {
    StorageFile open = file;
    file = null;
    if (open != null) {
      open.close();
    }
  }
}
