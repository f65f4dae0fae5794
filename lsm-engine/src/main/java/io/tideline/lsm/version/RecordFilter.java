package io.tideline.lsm.version;

import static io.tideline.lsm.memory.NativeMemory.HUGE_PAGE_BYTES;

import io.tideline.lsm.cache.BlockCache;
import io.tideline.lsm.memtable.Memtable;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A Bloom filter over the keys of one record table in all runs of an engine. A key's four bits lie
 * in one word, so a look-up reads memory once, however many runs there are. It is never stored.
 *
 * <p>Threading: safe for many threads. Words are written under this object's monitor and read
 * without it.
 *
 * <p>Lifetime: reference counted; made with one reference.
 *
 * <p>Invariants: (1) bits are only ever set; (2) a memtable is added before a version shows it as a
 * run; (3) the filter rules nothing out until the runs that were there before it have been added.
 */
public final class RecordFilter {

  /**
   * Bytes for each key that is stored at the start. The filter is full at a key a byte, where it
   * errs for 3 % of the absent keys. So it is built again each time the keys have tripled.
   */
  private static final int BYTES_PER_KEY = 3;

  /** With less than a quarter of those bytes, it would err for a fifth of the absent keys. */
  private static final int SHRINK_MAX = 4;

  /** An engine without such keys gets a page. */
  private static final long BYTES_MIN = 4 << 10;

  /** Keys added in one loop, whose words the processor fetches side by side. */
  private static final int BATCH_KEYS = 1024;

  private static final ValueLayout.OfLong WORD = ValueLayout.JAVA_LONG;

  private final int table;
  private final BlockCache cache;
  private final MemorySegment words;
  private final long wordCount;
  private final long keysMax;
  private final AtomicInteger references = new AtomicInteger(1);

  /** Keys added, those that came twice or are gone included. Guarded by this. */
  private long keys;

  /** Invariant 3. */
  private volatile boolean isComplete;

  private RecordFilter(int table, BlockCache cache, long bytes, long keysMax) {
    this.table = table;
    this.cache = cache;
    this.keysMax = keysMax;
    wordCount = bytes / Long.BYTES;
    words =
        bytes < HUGE_PAGE_BYTES
            ? cache.memory().allocate(bytes)
            : cache.memory().allocateLarge(bytes);
    words.fill((byte) 0);
  }

  /**
   * An empty filter within the budget of {@code cache}; null if that has too little room.
   *
   * @param storedKeys how many keys the runs have at most
   */
  public static @Nullable RecordFilter allocate(int table, long storedKeys, BlockCache cache) {
    long wanted = Math.max(BYTES_MIN, storedKeys * BYTES_PER_KEY);
    long inPages =
        wanted < HUGE_PAGE_BYTES ? wanted : Math.ceilDiv(wanted, HUGE_PAGE_BYTES) * HUGE_PAGE_BYTES;
    long bytes = cache.takeFilterBytes(wanted / SHRINK_MAX, inPages);
    // A small filter must last a while too: building it reads all keys.
    long keysMax = Math.max(bytes, storedKeys + storedKeys / 2);
    return bytes == 0 ? null : new RecordFilter(table, cache, bytes, keysMax);
  }

  /** Whether the key of this hash may be in a run. */
  public boolean mayContain(long hash) {
    long bits = bits(hash);
    return !isComplete || (words.getAtIndex(WORD, word(hash)) & bits) == bits;
  }

  /** As {@link Memtable#touch}. */
  public long touch(long[] hashes) {
    long sum = 0;
    for (long hash : hashes) {
      sum += words.getAtIndex(WORD, word(hash));
    }
    return sum;
  }

  private long word(long hash) {
    return Math.unsignedMultiplyHigh(hash, wordCount);
  }

  /** A shift uses the lowest six bits of its distance. */
  private static long bits(long hash) {
    return 1L << hash | 1L << (hash >>> 6) | 1L << (hash >>> 12) | 1L << (hash >>> 18);
  }

  /** Adds the keys that a memtable has in the filter's table. */
  public void addAll(Memtable memtable) {
    try (Adder adder = new Adder()) {
      memtable.forEachHash(table, adder);
    }
  }

  /** Adds keys by their hashes, the last of them when it is closed. Threading: confined. */
  public final class Adder implements LongConsumer, AutoCloseable {
    private final long[] hashes = new long[BATCH_KEYS];
    private int count;

    @Override
    public void accept(long hash) {
      hashes[count++] = hash;
      if (count == hashes.length) {
        drain();
      }
    }

    private void drain() {
      add(hashes, count);
      count = 0;
    }

    @Override
    public void close() {
      drain();
    }
  }

  private synchronized void add(long[] hashes, int count) {
    for (int i = 0; i < count; i++) {
      long word = word(hashes[i]);
      words.setAtIndex(WORD, word, words.getAtIndex(WORD, word) | bits(hashes[i]));
    }
    keys += count;
  }

  /** Says that the runs that were there before the filter have been added. */
  public void complete() {
    isComplete = true;
  }

  /** Whether it errs so often that a new one pays. */
  public synchronized boolean isFull() {
    return keys > keysMax;
  }

  /** Called by one who holds a reference. */
  void retain() {
    references.incrementAndGet();
  }

  /** Gives a reference back; the last one frees the memory. */
  public void release() {
    int left = references.decrementAndGet();
    if (left == 0) {
      cache.memory().free(words);
      cache.giveBackFilterBytes(words.byteSize());
    } else if (left < 0) {
      throw new AssertionError("record filter released too often");
    }
  }
}
