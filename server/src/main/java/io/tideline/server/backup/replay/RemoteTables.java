package io.tideline.server.backup.replay;

import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.server.backup.repository.Tables;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A disk on which some tables of one directory can be opened although they are only in a
 * repository. They are not listed, and deleting one leaves it there.
 *
 * <p>Threading: safe for many threads.
 */
final class RemoteTables implements FileSystem {

  /** The repository verifies and returns objects in pieces of this size. */
  private static final int PIECE_BYTES = 64 << 10;

  private final FileSystem local;
  private final Tables tables;
  private final Map<Path, SnapshotFile> remote = new ConcurrentHashMap<>();
  private final CompletableFuture<Void> failure = new CompletableFuture<>();

  RemoteTables(FileSystem local, Tables tables, Path directory, List<SnapshotFile> files) {
    this.local = local;
    this.tables = tables;
    files.forEach(file -> remote.put(directory.resolve(file.getName()), file));
  }

  /** Fails with the first failure of the repository, and never completes otherwise. */
  CompletableFuture<Void> failure() {
    return failure;
  }

  void throwIfFailed() throws IOException, InterruptedException {
    if (failure.isDone()) {
      EngineMaker.await(failure);
    }
  }

  @Override
  public StorageFile open(Path path, Mode mode) throws IOException {
    SnapshotFile file = remote.get(path);
    return file == null ? local.open(path, mode) : new RemoteFile(file);
  }

  @Override
  public boolean exists(Path path) {
    return remote.containsKey(path) || local.exists(path);
  }

  @Override
  public long size(Path path) throws IOException {
    SnapshotFile file = remote.get(path);
    return file == null ? local.size(path) : file.getSize();
  }

  @Override
  public void delete(Path path) throws IOException {
    if (remote.remove(path) == null) {
      local.delete(path);
    }
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    local.createDirectories(directory);
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    return local.list(directory);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    local.rename(from, to);
  }

  @Override
  public void link(Path existing, Path link) throws IOException {
    local.link(existing, link);
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    local.syncDirectory(directory);
  }

  @Override
  public long usableBytes(Path directory) throws IOException {
    return local.usableBytes(directory);
  }

  @Override
  public long totalBytes(Path directory) throws IOException {
    return local.totalBytes(directory);
  }

  @Override
  public boolean isMounted(Path directory) throws IOException {
    return local.isMounted(directory);
  }

  @Override
  public Closeable lock(Path directory) throws IOException {
    return local.lock(directory);
  }

  /** Keeps the pieces that it fetched last, because a table's small sections are neighbours. */
  private final class RemoteFile implements StorageFile {
    private final SnapshotFile file;
    private Tables.@Nullable Ranges ranges;
    private byte[] fetched = {};
    private long fetchedOffset;

    RemoteFile(SnapshotFile file) {
      this.file = file;
    }

    @Override
    public synchronized int read(ByteBuffer dst, long position) throws IOException {
      int length = Math.clamp(file.getSize() - position, 0, dst.remaining());
      if (length == 0) {
        return 0;
      }
      if (position < fetchedOffset || position + length > fetchedOffset + fetched.length) {
        fetch(position, position + length);
      }
      dst.put(fetched, (int) (position - fetchedOffset), length);
      return length;
    }

    private void fetch(long start, long end) throws IOException {
      long offset = start / PIECE_BYTES * PIECE_BYTES;
      long limit = Math.min(file.getSize(), Math.ceilDiv(end, PIECE_BYTES) * PIECE_BYTES);
      try {
        if (ranges == null) {
          ranges = tables.ranges(file);
        }
        fetched = ranges.read(offset, Math.toIntExact(limit - offset));
        fetchedOffset = offset;
      } catch (IOException e) {
        failure.completeExceptionally(e);
        throw e;
      }
    }

    @Override
    public long size() {
      return file.getSize();
    }

    @Override
    public void write(ByteBuffer src, long position) throws IOException {
      throw readOnly();
    }

    @Override
    public void setSize(long size) throws IOException {
      throw readOnly();
    }

    private IOException readOnly() {
      return new IOException(file.getName() + " is in a backup, and cannot be changed");
    }

    @Override
    public void force() {}

    @Override
    public void close() {}
  }
}
