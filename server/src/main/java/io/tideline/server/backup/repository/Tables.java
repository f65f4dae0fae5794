package io.tideline.server.backup.repository;

import com.google.protobuf.ByteString;
import io.tideline.lsm.EngineSnapshot.FileInfo;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.server.backup.storage.ObjectStore;
import io.tideline.server.backup.storage.ObjectStore.Stored;
import io.tideline.server.backup.storage.TargetException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * The files of engines in a repository. A file is addressed by its content's identity, not by its
 * name or partition, so all backups and the successors of a partition share it.
 *
 * <p>Threading: safe for many threads.
 */
public final class Tables {
  private final ObjectStore store;
  private final CheckedObjects objects;
  private final DamageMarks marks;

  Tables(ObjectStore store, CheckedObjects objects) {
    this.store = store;
    this.objects = objects;
    this.marks = new DamageMarks(store, objects);
  }

  /** A file as a manifest names it. */
  public static SnapshotFile describe(FileInfo file) {
    ByteBuffer engine =
        ByteBuffer.allocate(16)
            .putLong(file.engineId().getMostSignificantBits())
            .putLong(file.engineId().getLeastSignificantBits());
    return SnapshotFile.newBuilder()
        .setName(file.name())
        .setSize(file.size())
        .setCrc32C(file.crc32c())
        .setEngineId(ByteString.copyFrom(engine.flip()))
        .setFileId(file.fileId())
        .setFingerprint(file.fingerprint())
        .setCold(file.cold())
        .build();
  }

  /** Whether the file is there in its full size. It stays only while a {@link Lease} is held. */
  public boolean has(SnapshotFile file) throws IOException {
    long size = objects.storedBytes(file.getSize());
    return store.find(Layout.table(file)).filter(found -> found.size() == size).isPresent();
  }

  /** As {@link #has} for any number of files, from one listing, without the {@link #damaged}. */
  public Predicate<SnapshotFile> present() throws IOException {
    Map<String, Long> sizes =
        store.list(Layout.TABLES).stream().collect(Collectors.toMap(Stored::name, Stored::size));
    sizes.keySet().removeAll(marks.all());
    return file ->
        sizes.getOrDefault(Layout.table(file), -1L) == objects.storedBytes(file.getSize());
  }

  /** The files that a verification or a restore has found damaged, and that were not sent since. */
  public Predicate<SnapshotFile> damaged() throws IOException {
    Set<String> marked = marks.all();
    return file -> marked.contains(Layout.table(file));
  }

  /** Reads a file that is there against its checksums, and marks it if it is damaged. */
  public boolean isIntact(SnapshotFile file) throws IOException {
    try {
      return objects.copy(Layout.table(file), OutputStream.nullOutputStream()) == file.getSize();
    } catch (TargetException e) {
      if (e.kind() != TargetException.Kind.DAMAGED) {
        throw e;
      }
      marks.add(Layout.table(file));
      return false;
    }
  }

  /** Notes that a {@link #damaged} file was sent again. */
  public void mended(SnapshotFile file) throws IOException {
    marks.remove(Layout.table(file));
  }

  /** Stores a file, or nothing if the stream has another size or checksum. Does not close it. */
  public void put(SnapshotFile file, InputStream content) throws IOException {
    objects.put(Layout.table(file), content, file.getSize(), OptionalInt.of(file.getCrc32C()));
  }

  /** Hands on a file's content. If this throws, the receiver must discard what it got. */
  public void copy(SnapshotFile file, OutputStream out) throws IOException {
    String name = Layout.table(file);
    CRC32C crc = new CRC32C();
    long size = objects.copy(name, new CheckedOutputStream(out, crc));
    if (size != file.getSize() || (int) crc.getValue() != file.getCrc32C()) {
      throw objects.damaged(name, "its content is not the file that its name describes");
    }
  }

  /** Writes a new local file and syncs it, but not its directory. A failure leaves no file. */
  public void get(SnapshotFile file, Path destination) throws IOException {
    FileChannel channel =
        FileChannel.open(destination, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    try (channel) {
      copyOrMark(file, Channels.newOutputStream(channel));
      channel.force(false);
    } catch (IOException | RuntimeException e) {
      Files.deleteIfExists(destination);
      throw e;
    }
  }

  /** Fills an empty file and syncs it. After a failure the caller must discard it. */
  public void get(SnapshotFile file, StorageFile destination) throws IOException {
    copyOrMark(
        file,
        new OutputStream() {
          private long position;

          @Override
          public void write(int value) throws IOException {
            write(new byte[] {(byte) value});
          }

          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            destination.write(ByteBuffer.wrap(bytes, offset, length), position);
            position += length;
          }
        });
    destination.force();
  }

  private void copyOrMark(SnapshotFile file, OutputStream out) throws IOException {
    try {
      copy(file, out);
    } catch (TargetException failure) {
      try {
        if (failure.kind() == TargetException.Kind.DAMAGED) {
          marks.add(Layout.table(file));
        }
      } catch (TargetException unmarked) {
        failure.addSuppressed(unmarked); // A restore may only be allowed to read.
      }
      throw failure;
    }
  }

  /** Reads parts of one file. It holds no resource. */
  public interface Ranges {
    /** Fetches the chunks of 64 KiB that the range touches. It must lie inside the file. */
    byte[] read(long offset, int length) throws IOException;
  }

  public Ranges ranges(SnapshotFile file) throws IOException {
    String name = Layout.table(file);
    ObjectFormat format = objects.formatOf(name);
    return (offset, length) -> {
      Objects.checkFromIndexSize(offset, length, file.getSize());
      synchronized (format) {
        return length == 0 ? new byte[0] : objects.getRange(name, format, offset, length);
      }
    };
  }
}
