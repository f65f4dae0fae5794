package io.tideline.server.search.index;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.server.search.index.PagedInput.Page;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.apache.lucene.index.CorruptIndexException;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.Nullable;

/**
 * A compound file that is read through the node's file system. It is not mapped, because a thread
 * that waits in a page fault holds up the next garbage collection, and with it the whole node.
 *
 * <p>Threading: safe for many threads.
 */
final class HddFile implements PagedInput.Pages, Closeable {

  /** A seek costs far more than reading this much, but a search may hold thousands of pages. */
  private static final int PAGE_BYTES = 16 << 10;

  /** An input that has read this much in sequence reads ahead as much, and spares the cache. */
  private static final int RUN_BYTES_MIN = 4 * PAGE_BYTES;

  private static final int RUN_BYTES_MAX = 256 << 10;

  /** Of a page in the node's cache. */
  record Key(Object file, long start) {}

  private final NodeIndexes node;
  private final Path path;
  private final @Nullable SegmentStub stub;
  private final long size;
  private final Object identity = new Object();

  /** Shared by reads; exclusive to close the handle. */
  private final ReentrantReadWriteLock use = new ReentrantReadWriteLock();

  /** Guarded by this. */
  private @Nullable StorageFile handle;

  /**
   * @param stub with one, the file is not opened until a read needs it
   */
  HddFile(NodeIndexes node, Path path, @Nullable SegmentStub stub) throws IOException {
    this.node = node;
    this.path = path;
    this.stub = stub;
    this.size = stub == null ? node.disks().fileSystem().size(path) : stub.size();
    this.handle = stub == null ? open() : null;
  }

  static Cache<Key, Page> newCache(long bytes) {
    return CacheBuilder.newBuilder().maximumSize(bytes / PAGE_BYTES).build();
  }

  Path path() {
    return path;
  }

  long size() {
    return size;
  }

  @Override
  public Page at(long position, long runBytes) throws IOException {
    Page page = stub == null ? null : stub.find(position);
    if (page != null) {
      return page;
    }
    Key key = new Key(identity, position - (position % PAGE_BYTES));
    page = node.hddPages().getIfPresent(key);
    if (page != null) {
      return page;
    }
    if (runBytes >= RUN_BYTES_MIN) {
      return read(position, Math.min(runBytes, RUN_BYTES_MAX));
    }
    page = read(key.start, PAGE_BYTES);
    node.hddPages().put(key, page);
    return page;
  }

  private Page read(long start, long length) throws IOException {
    byte[] bytes = new byte[(int) Math.min(length, size - start)];
    use.readLock().lock();
    try {
      if (HangingReads.read(() -> handle().read(ByteBuffer.wrap(bytes), start)) < bytes.length) {
        throw new EOFException(path + " is shorter than " + size + " bytes");
      }
      return new Page(start, bytes);
    } finally {
      use.readLock().unlock();
    }
  }

  private synchronized StorageFile handle() throws IOException {
    if (handle == null) {
      handle = open();
    }
    return handle;
  }

  private StorageFile open() throws IOException {
    StorageFile file = node.disks().fileSystem().open(path, FileSystem.Mode.READ);
    try {
      // A search may outlive its index, and the next index may use the same names.
      if (stub != null && checksum(file, size) != stub.checksum()) {
        throw new CorruptIndexException("it does not end in its stub's checksum", path.toString());
      }
      return file;
    } catch (IOException | RuntimeException e) {
      IOUtils.closeWhileHandlingException(file);
      throw e;
    }
  }

  /** What a file of this size ends in. */
  static long checksum(StorageFile file, long size) throws IOException {
    ByteBuffer last = ByteBuffer.allocate(Long.BYTES);
    file.read(last, Math.max(0, size - Long.BYTES));
    return last.getLong(0);
  }

  /** Frees the cache of its pages, once nobody can read it any more. */
  void forgetPages() {
    node.hddPages().asMap().keySet().removeIf(key -> key.file().equals(identity));
  }

  /** Closes the handle. A further read opens the file again, wherever it lies then. */
  @Override
  public void close() throws IOException {
    use.writeLock().lock();
    try {
      IOUtils.close(takeHandle());
    } finally {
      use.writeLock().unlock();
    }
  }

  private synchronized @Nullable StorageFile takeHandle() {
    StorageFile taken = handle;
    handle = null;
    return taken;
  }
}
