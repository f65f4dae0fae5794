package io.tideline.lsm.cache;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.RemovalCause;
import io.tideline.lsm.memory.NativeMemory;
import io.tideline.lsm.prefetch.SlowReads;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Decoded blocks of all engines of a process. Caffeine chooses what stays; blocks in use live on
 * after their eviction until the last reader lets go, so memory may exceed the bound by what is
 * pinned.
 *
 * <p>Telling Caffeine of a use costs more than all else in a hit, and matters only for what it
 * evicts. So a block that is found on its {@link Shelf} is reported once in a <em>round</em>, which
 * ends when a share of the budget has been loaded anew: the more misses, the more it is told.
 *
 * <p>Its size follows the working set. It begins with a part of the budget, and grows by each block
 * that has to be loaded a second time. It shrinks when that block's table goes.
 *
 * <p>Threading: safe for many threads.
 */
public final class BlockCache implements AutoCloseable {

  /**
   * Heap a cached block costs beside its bytes: entry, key, block object. Keeps tiny blocks honest.
   */
  private static final int ENTRY_BYTES = 160;

  /** Buffers kept for reads of stored blocks: about as many as threads that read at once. */
  private static final int BUFFERS_MAX = 32;

  /** Stored blocks up to this size are read into a kept buffer. */
  public static final int BUFFER_BYTES = 128 << 10;

  /** Rounds while the whole budget is loaded anew: Caffeine counts up to 15 uses of a block. */
  private static final int ROUNDS = 32;

  /** Prefetched blocks take at most one part in so many of the budget. */
  private static final int PREFETCH_SHARE = 8;

  /** Room for blocks that were loaded only once. */
  private static final long INITIAL_BYTES = 128L << 20;

  private record Key(Shelf shelf, int block) {}

  private final NativeMemory memory = new NativeMemory();
  private final Cache<Key, PinnedBlock> blocks;
  private final PrefetchedBlocks<Key> prefetched;
  private final ArrayBlockingQueue<ByteBuffer> buffers = new ArrayBlockingQueue<>(BUFFERS_MAX);
  private final AtomicLong loadedBytes = new AtomicLong();
  private final OpenTables tables;

  /** Guarded by this: bytes of record filters. */
  private long filterBytes;

  private final LongAdder hits = new LongAdder();
  private final LongAdder misses = new LongAdder();
  private final long bytesMax;

  /** What blocks may take, as far as the budget allows. */
  private final AtomicLong earnedBytes;

  /**
   * @param bytes budget of blocks, indexes and filters together
   */
  public BlockCache(long bytes) {
    this(bytes, INITIAL_BYTES);
  }

  BlockCache(long bytes, long initialBytes) {
    earnedBytes = new AtomicLong(initialBytes);
    bytesMax = bytes;
    prefetched = new PrefetchedBlocks<>(bytes / PREFETCH_SHARE);
    tables = new OpenTables(bytes, this::resize);
    blocks =
        Caffeine.newBuilder()
            .maximumWeight(Math.min(bytes, initialBytes))
            .weigher((Key key, PinnedBlock block) -> weight(block))
            .executor(Runnable::run)
            .removalListener(
                (@Nullable Key key, @Nullable PinnedBlock block, RemovalCause cause) -> {
                  if (key != null && block != null) {
                    key.shelf.remove(key.block, block);
                    block.release();
                  }
                })
            .build();
  }

  private static int weight(PinnedBlock block) {
    return (int) block.data().byteSize() + ENTRY_BYTES;
  }

  /** The memory that blocks are made of, for blocks that bypass the cache too. */
  public NativeMemory memory() {
    return memory;
  }

  /** A block, held for the caller, or null. */
  public @Nullable PinnedBlock getIfPresent(Shelf shelf, int block) {
    PinnedBlock cached = shelf.get(block);
    long loaded = loadedBytes.get();
    if (cached == null
        || cached.reportedAt < loaded - Math.min(bytesMax, earnedBytes.get()) / ROUNDS) {
      Key key = new Key(shelf, block);
      cached = blocks.getIfPresent(key);
      cached = cached == null ? prefetched.get(key) : cached;
      if (cached != null) {
        keepIfPrefetch(key, cached);
        cached.reportedAt = loaded;
      }
    }
    if (cached != null && cached.tryRetain()) {
      hits.increment();
      return cached;
    }
    misses.increment();
    return null;
  }

  /** Adds a block, of which the caller keeps its own hold, and returns it. */
  public PinnedBlock put(Shelf shelf, int block, PinnedBlock loaded) {
    if (!loaded.tryRetain()) {
      throw new AssertionError("a new block is held by its maker");
    }
    loadedBytes.addAndGet(loaded.data().byteSize());
    if (shelf.noteLoad(block, weight(loaded)) && earnedBytes.getAndAdd(weight(loaded)) < bytesMax) {
      resize();
    }
    shelf.put(block, loaded); // First: it may be evicted at once.
    Key key = new Key(shelf, block);
    keepIfPrefetch(key, loaded);
    blocks.put(key, loaded);
    return loaded;
  }

  private void keepIfPrefetch(Key key, PinnedBlock block) {
    if (SlowReads.isPrefetch()) {
      prefetched.add(key, block);
      resize();
    }
  }

  /** What open tables keep. Blocks get the rest of the budget, and at least a quarter of it. */
  public OpenTables tables() {
    return tables;
  }

  /**
   * Takes room for a record filter from the blocks. Such filters have a quarter of the budget at
   * most.
   *
   * @return between {@code least} and {@code wanted} bytes, or 0 if there are not so many
   */
  public synchronized long takeFilterBytes(long least, long wanted) {
    long bytes = Math.min(wanted, bytesMax / 4 - filterBytes);
    if (bytes < least) {
      return 0;
    }
    filterBytes += bytes;
    resize();
    return bytes;
  }

  /** Gives back what {@link #takeFilterBytes} gave. */
  public synchronized void giveBackFilterBytes(long bytes) {
    filterBytes -= bytes;
    resize();
  }

  private synchronized void resize() {
    long left = Math.max(bytesMax / 4, bytesMax - tables.bytes() - filterBytes);
    long room = Math.min(earnedBytes.get(), left - prefetched.bytes());
    blocks.policy().eviction().ifPresent(policy -> policy.setMaximum(room));
  }

  /** Bytes of indexes and filters that open tables keep. */
  public long tableBytes() {
    return tables.bytes();
  }

  /** Blocks that were there when asked for. */
  public long hits() {
    return hits.sum();
  }

  /** Blocks that had to be read. */
  public long misses() {
    return misses.sum();
  }

  /** Drops the blocks of a table that is gone. */
  public void invalidate(Shelf shelf) {
    for (int i = 0; i < shelf.blocks(); i++) {
      Key key = new Key(shelf, i);
      blocks.invalidate(key);
      prefetched.remove(key);
    }
    earnedBytes.addAndGet(-shelf.takeReloadedBytes());
    resize();
  }

  /** A direct little-endian buffer with {@code length} bytes, {@link #BUFFER_BYTES} at most. */
  public ByteBuffer takeBuffer(int length) {
    ByteBuffer kept = buffers.poll();
    if (kept == null) {
      kept = ByteBuffer.allocateDirect(BUFFER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    }
    return kept.clear().limit(length);
  }

  public void giveBack(ByteBuffer buffer) {
    if (!buffers.offer(buffer)) {
      return; // Enough are kept: the collector frees this one.
    }
  }

  /** Bytes of native memory in cached and pinned blocks, and in record filters. */
  public long usedBytes() {
    return memory.usedBytes();
  }

  @Override
  public void close() {
    prefetched.clear();
    blocks.invalidateAll();
    blocks.cleanUp();
    if (memory.usedBytes() != 0) {
      throw new IllegalStateException(
          "block cache closed with "
              + memory.usedBytes()
              + " bytes pinned: a cursor is still open");
    }
  }
}
