package io.tideline.lsm.table;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.ReadMeter;
import io.tideline.lsm.UnsupportedFormatException;
import io.tideline.lsm.cache.BlockCache;
import io.tideline.lsm.cache.PinnedBlock;
import io.tideline.lsm.cache.Shelf;
import io.tideline.lsm.file.FileFrame;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.lsm.memory.NativeMemory;
import io.tideline.lsm.row.KeyHash;
import io.tideline.lsm.row.KeyRanges;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Reads a table. Its filter and index are loaded when needed, and stay while there is room. Blocks
 * come from the cache.
 *
 * <p>Threading: safe for many threads. Lifetime: who opens it closes it after the last cursor; it
 * owns the file.
 */
public final class TableReader implements AutoCloseable {

  /** Opens the file of a table. */
  public interface Source {
    StorageFile open() throws IOException;
  }

  private final Path path;
  private final TableProperties properties;
  private final LazySections sections;
  private final long hashSeed;

  /** Whether the engine that has the table wrote it, so that both hash alike. */
  private final boolean own;

  private final BlockCache cache;

  private TableReader(
      Path path,
      TableProperties properties,
      LazySections sections,
      TableOrigin origin,
      UUID engineId,
      BlockCache cache) {
    this.path = path;
    this.properties = properties;
    this.sections = sections;
    hashSeed = origin.hashSeed();
    own = origin.engineId().equals(engineId);
    this.cache = cache;
  }

  /**
   * Opens a table and checks everything but its blocks, whose checksums are checked as they are
   * read. Closes {@code file} if it fails.
   *
   * @param engineId the engine that has the table; its filter hashes are seeded with the identity
   *     of the engine that wrote it, which is another one for a table that was inherited
   * @param expected what the manifest says about the file, its origin included; null to accept any
   *     content that {@code engineId} wrote under this {@code fileId}
   */
  public static TableReader open(
      StorageFile file,
      Path path,
      UUID engineId,
      long fileId,
      @Nullable TableMeta expected,
      BlockCache cache)
      throws IOException {
    TableOrigin origin = expected == null ? new TableOrigin(engineId, fileId) : expected.origin();
    try {
      TableFile.checkHeader(file, path, origin);
      TableFile table = TableFile.of(file, path, expected);
      TableProperties properties = table.readProperties();
      LazySections sections = new LazySections(path, () -> table, cache, false);
      var _ = sections.load();
      return new TableReader(path, properties, sections, origin, engineId, cache);
    } catch (Throwable e) {
      closeAfter(e, file);
      throw e;
    }
  }

  /**
   * A reader that touches its file only when it is first asked for more than the manifest knows.
   *
   * @param engineId as in {@link #open}
   */
  public static TableReader lazy(
      Source source, Path path, UUID engineId, TableMeta meta, BlockCache cache) {
    LazySections sections =
        new LazySections(path, () -> openFile(source.open(), path, meta), cache, meta.isCold());
    return new TableReader(path, meta.properties(), sections, meta.origin(), engineId, cache);
  }

  private static TableFile openFile(StorageFile file, Path path, TableMeta meta)
      throws IOException {
    try {
      // That would cost a seek. Only tables of 0.2 need more than their footer to be told apart.
      if (!meta.isCold()) {
        TableFile.checkHeader(file, path, meta.origin());
      }
      return TableFile.of(file, path, meta);
    } catch (Throwable e) {
      closeAfter(e, file);
      throw e;
    }
  }

  private static void closeAfter(Throwable failure, Closeable resource) {
    try {
      resource.close();
    } catch (IOException suppressed) {
      failure.addSuppressed(suppressed);
    }
  }

  /** Opens a lazy reader now, and checks all but its blocks. Closes it if that fails. */
  public void openNow() throws IOException {
    try {
      var _ = sections.load();
    } catch (Throwable e) {
      closeAfter(e, this::close);
      throw e;
    }
  }

  /**
   * Checks that a file is the table that the manifest means. Its checksum does not tell that.
   *
   * @throws CorruptionException if it is another
   */
  public static void checkIdentity(StorageFile file, Path path, TableMeta meta) throws IOException {
    try {
      TableFile.checkHeader(file, path, meta.origin());
    } catch (UnsupportedFormatException e) {
      throw TableFile.asDamage(path, e);
    }
    var _ = TableFile.of(file, path, meta);
  }

  public TableProperties properties() {
    return properties;
  }

  public Path path() {
    return path;
  }

  public int blockCount() throws IOException {
    return sections.get().blockCount();
  }

  /** Whether the filter lets the key of this hash, seeded as the table's own, pass. */
  public boolean mayContain(long hash) throws IOException {
    return sections.mayContain(hash);
  }

  /**
   * Whether the filter lets a key pass.
   *
   * @param hash of the key as the engine that has the table hashes it
   */
  boolean mayContain(byte[] internalKey, long hash) throws IOException {
    return sections.mayContain(own ? hash : KeyHash.of(internalKey, hashSeed));
  }

  BlockIndex index() {
    return sections;
  }

  /** A decoded block, held for the caller, if the cache has it. */
  @Nullable PinnedBlock cachedBlock(int number) throws IOException {
    return cache.getIfPresent(sections.get().shelf(), number);
  }

  /** Adds a decoded block to the cache; the caller keeps its hold. */
  PinnedBlock addToCache(int number, PinnedBlock block) {
    Shelf shelf = sections.shelfIfLoaded();
    return shelf == null ? block : cache.put(shelf, number, block);
  }

  /** Reads a block from the file and checks it, past the cache. */
  public void verifyBlock(int number) throws IOException {
    load(number).release();
  }

  /** A decoded block, held for the caller, that does not enter the cache. */
  PinnedBlock load(int number) throws IOException {
    long offset = blockOffset(number);
    int length = checkedLength(number);
    if (length > BlockCache.BUFFER_BYTES) {
      // Not a direct buffer of its own: only a collection would free that.
      MemorySegment large = cache.memory().allocate(length);
      try {
        return readThrough(
            large.asByteBuffer().order(ByteOrder.LITTLE_ENDIAN), number, offset, length);
      } finally {
        cache.memory().free(large);
      }
    }
    ByteBuffer stored = cache.takeBuffer(length);
    try {
      return readThrough(stored, number, offset, length);
    } finally {
      cache.giveBack(stored);
    }
  }

  /** As {@link #load}, through a window. */
  PinnedBlock load(int number, ReadAhead window, boolean backward) throws IOException {
    long offset = blockOffset(number);
    int length = checkedLength(number);
    ByteBuffer stored = window.read(this, offset, length, backward);
    return stored == null ? load(number) : decode(stored, number, offset, length);
  }

  private PinnedBlock readThrough(ByteBuffer stored, int number, long offset, int length)
      throws IOException {
    readStored(stored, offset);
    return decode(stored.flip(), number, offset, length);
  }

  private int checkedLength(int number) throws IOException {
    long offset = sections.blockOffset(number);
    int length = sections.blockLength(number);
    TableFormat format = sections.file().format();
    if (offset < FileFrame.HEADER_BYTES || length <= 0 || offset + length > format.filterOffset()) {
      throw new CorruptionException(
          path, format.indexOffset(), "a block inside the file", offset + " + " + length);
    }
    return length;
  }

  private PinnedBlock decode(ByteBuffer stored, int number, long offset, int length)
      throws IOException {
    if (stored.limit() < length) {
      throw new CorruptionException(path, offset, length + " bytes", "a truncated file");
    }
    ReadMeter.current().blockRead();
    int raw = BlockCodec.check(stored, path, offset);
    PinnedBlock block = new PinnedBlock(cache.memory(), raw);
    try {
      BlockCodec.decode(stored, block.data(), path, offset);
      // The checksum vouches that a block which is loaded again has the bytes that were checked.
      Shelf shelf = sections.shelfIfLoaded();
      if (shelf == null || !shelf.wasLoaded(number)) {
        BlockCheck.check(block.data(), path, offset);
      }
      return block;
    } catch (Throwable e) {
      block.release();
      throw e;
    }
  }

  /** Reads stored bytes until {@code to} is full or the file ends; returns how many. */
  int readStored(ByteBuffer to, long offset) throws IOException {
    return sections.file().file().read(to, offset);
  }

  /** Where the blocks end. */
  long blocksEnd() throws IOException {
    return sections.file().format().filterOffset();
  }

  NativeMemory memory() {
    return cache.memory();
  }

  /**
   * How many bytes of the file are within bounds: those of each block whose last key is, so at most
   * two blocks a range are counted wrongly, and the sections in proportion.
   */
  public long liveBytes(KeyRanges bounds) throws IOException {
    long all = 0;
    long live = 0;
    for (int block = 0; block < blockCount(); block++) {
      int length = sections.blockLength(block);
      all += length;
      live += bounds.contains(sections.lastKey(block)) ? length : 0;
    }
    return all == 0 ? 0 : Math.round((double) live / all * sections.file().file().size());
  }

  /** Bytes of a block in the file. */
  public int blockBytes(int number) throws IOException {
    return sections.blockLength(number);
  }

  /** The last internal key in a block, from the index. */
  public byte[] lastKeyOf(int number) throws IOException {
    return sections.lastKey(number);
  }

  /** File offset of a block, for error messages. */
  public long blockOffset(int number) throws IOException {
    return sections.blockOffset(number);
  }

  @Override
  public void close() throws IOException {
    sections.close();
  }
}
