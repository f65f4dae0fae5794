package io.tideline.lsm.view;

import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.memtable.Memtable;
import io.tideline.lsm.row.Heads;
import io.tideline.lsm.row.InternalKey;
import io.tideline.lsm.row.KeyHash;
import io.tideline.lsm.seeded.SeededBug;
import io.tideline.lsm.version.Run;
import io.tideline.lsm.version.Version;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The frozen part of heads, remembered. An entry is the sum of all layers up to a generation. It
 * never becomes wrong: what those layers say of a timeline does not change, not by a flush and not
 * by compaction. A newer version adds the layers after that generation; only a compaction that
 * moved content across it makes the entry useless. A memtable is added before it is flushed ({@link
 * #advance}), so the head of a timeline that is in use is never read back from a table.
 *
 * <p>A hash of small sets: a timeline's entry is in one of the {@link #WAYS} slots of its set, and
 * the one not asked for since the last replacement there gives way to a new one.
 *
 * <p>Threading: safe for many threads, wait-free: entries are immutable but for a hint, and a lost
 * one is read again. One for all engines of a process.
 */
public final class HeadCache {

  /** 16 MiB of heap: the timelines that are written or polled within minutes, not all. */
  private static final long BYTES_MAX = 16L << 20;

  /** An entry, its head and its key's array header. */
  private static final int ENTRY_BYTES = 120;

  private static final int FIRST_ROW_BYTES = 48;

  /** Bytes of an ordinary entry: decides the number of slots. */
  private static final int USUAL_BYTES = ENTRY_BYTES + 24;

  /** Slots of a set: few enough to look at each, enough that hot entries seldom meet. */
  private static final int WAYS = 8;

  /** The slots are one array. */
  private static final int SETS_MAX = Integer.MAX_VALUE / WAYS;

  /** What is remembered of a timeline. */
  static final class Entry {
    final long engine;
    final long hash;
    final byte[] timeline;
    final TimelineHead head;
    final long generation;

    /** Not to be used where the memtable after {@link #generation} has edits of the timeline. */
    final @Nullable FirstRow first;

    /** A hint for replacement: races only make it a little wrong. */
    boolean asked = true;

    Entry(
        long engine,
        long hash,
        byte[] timeline,
        TimelineHead head,
        long generation,
        @Nullable FirstRow first) {
      this.engine = engine;
      this.hash = hash;
      this.timeline = timeline;
      this.head = head;
      this.generation = generation;
      this.first = first;
    }

    boolean isOf(long otherEngine, long otherHash, byte[] otherTimeline) {
      return hash == otherHash && engine == otherEngine && Arrays.equals(timeline, otherTimeline);
    }

    boolean fits(Version version) {
      return generation >= version.mixedGeneration() && generation <= version.frozenGeneration();
    }

    long bytes() {
      return (long) ENTRY_BYTES + timeline.length + (first == null ? 0 : FIRST_ROW_BYTES);
    }
  }

  private final long bytesMax;
  private final AtomicReferenceArray<@Nullable Entry> slots;

  /** Parallel to {@link #slots}: bits of each entry's hash, to pass over others without a look. */
  private final short[] tags;

  private final int sets;
  private final AtomicLong bytes = new AtomicLong();

  /** Whose turn it is in {@link #makeRoom}. */
  private final AtomicInteger hand = new AtomicInteger();

  private final AtomicLong engineNumbers = new AtomicLong();
  private final LongAdder hits = new LongAdder();
  private final LongAdder misses = new LongAdder();

  public HeadCache() {
    this(BYTES_MAX);
  }

  /**
   * @param bytesMax heap bytes of all entries together, at least 64 KiB
   */
  public HeadCache(long bytesMax) {
    if (bytesMax < 64 << 10) {
      throw new IllegalArgumentException("head cache of " + bytesMax + " bytes is below 64 KiB");
    }
    this.bytesMax = bytesMax;
    sets = (int) Math.min(SETS_MAX, bytesMax / USUAL_BYTES / WAYS);
    slots = new AtomicReferenceArray<>(sets * WAYS);
    tags = new short[sets * WAYS];
  }

  /** A number for an engine, unique in this process: names its timelines here. */
  public long newEngineNumber() {
    return engineNumbers.incrementAndGet();
  }

  /** Heap bytes of the entries. */
  public long usedBytes() {
    return bytes.get();
  }

  /** Heads that were there when asked for. */
  public long hits() {
    return hits.sum();
  }

  /** Heads that had to be read from runs. */
  public long misses() {
    return misses.sum();
  }

  /** The sum of all layers of a version but its active memtable. */
  Entry frozen(long engine, Version version, byte[] timeline, long hash) throws IOException {
    Entry known = find(engine, version, timeline, hash);
    if (known != null && known.generation == version.frozenGeneration()) {
      hits.increment();
      return known;
    }
    misses.increment();
    Entry sum = sum(engine, version, known, timeline, hash);
    put(sum);
    return sum;
  }

  /**
   * Remembers the first row that a view found whose active memtable has no edit of the timeline.
   */
  void remember(Entry of, FirstRow first) {
    put(new Entry(of.engine, of.hash, of.timeline, of.head, of.generation, first));
  }

  /** Adds a frozen memtable to the entries of its timelines that end right before it. */
  public void advance(long engine, Memtable frozen) {
    if (bytes.get() > 0) {
      frozen.forEachHash(InternalKey.TIMELINES, hash -> advance(engine, frozen, hash));
    }
  }

  private void advance(long engine, Memtable frozen, long hash) {
    int from = set(engine, hash) * WAYS;
    for (int i = from; i < from + WAYS; i++) {
      Entry old = tags[i] == tag(hash) ? slots.getAcquire(i) : null;
      if (old != null && old.engine == engine && old.generation == frozen.generation() - 1) {
        TimelineHead share = frozen.head(old.hash, old.timeline, EngineView.NO_LIMIT);
        TimelineHead head = Heads.merge(share, old.head);
        FirstRow first = frozen.hasEdits(old.hash, old.timeline) ? null : old.first;
        Entry next = new Entry(engine, old.hash, old.timeline, head, frozen.generation(), first);
        next.asked = old.asked;
        if (slots.compareAndSet(i, old, next)) {
          bytes.addAndGet(next.bytes() - old.bytes());
        }
      }
    }
  }

  /**
   * Generation up to which all runs of a version are known to have no row of a timeline with an id
   * at or above {@code low}; 0 if that is not known. Reads nothing.
   */
  long generationWithoutRowsFrom(
      long low, long engine, Version version, byte[] timeline, long hash) {
    if (version.runs().isEmpty()) {
      return 0;
    }
    Entry known = find(engine, version, timeline, hash);
    return known != null && known.head.lastSequenceId() < low ? known.generation : 0;
  }

  private int set(long engine, long hash) {
    return (int) Math.unsignedMultiplyHigh(hash + engine * 0x9E3779B97F4A7C15L, sets);
  }

  private static short tag(long hash) {
    return (short) hash;
  }

  private @Nullable Entry find(long engine, Version version, byte[] timeline, long hash) {
    int from = set(engine, hash) * WAYS;
    for (int i = from; i < from + WAYS; i++) {
      Entry entry = tags[i] == tag(hash) ? slots.getAcquire(i) : null;
      if (entry != null && entry.isOf(engine, hash, timeline)) {
        if (!entry.asked) {
          entry.asked = true;
        }
        return entry.fits(version) || SeededBug.HEAD_CACHE_STALE.isPlanted() ? entry : null;
      }
    }
    return null;
  }

  /** Puts an entry where its predecessor or nothing is, or where nobody has asked lately. */
  private void put(Entry entry) {
    int from = set(entry.engine, entry.hash) * WAYS;
    int victim = from;
    boolean found = false;
    for (int i = from; i < from + WAYS && !found; i++) {
      Entry other = slots.getAcquire(i);
      if (other == null
          || (tags[i] == tag(entry.hash) && other.isOf(entry.engine, entry.hash, entry.timeline))) {
        victim = i;
        found = true;
      }
    }
    for (int i = from; i < from + WAYS && !found; i++) {
      Entry other = slots.getAcquire(i);
      if (other != null && other.asked) {
        other.asked = false;
      } else {
        victim = i;
        found = true;
      }
    }
    remove(victim);
    makeRoom(entry.bytes());
    if (bytes.addAndGet(entry.bytes()) > bytesMax) {
      bytes.addAndGet(-entry.bytes());
      return;
    }
    tags[victim] = tag(entry.hash);
    Entry raced = slots.getAndSet(victim, entry);
    bytes.addAndGet(raced == null ? 0 : -raced.bytes());
  }

  /** Where keys are long, bytes run out before slots: entries give way in turn. */
  private void makeRoom(long wanted) {
    for (int i = 0; i < slots.length() && bytes.get() + wanted > bytesMax; i++) {
      remove(Math.floorMod(hand.getAndIncrement(), slots.length()));
    }
  }

  private void remove(int slot) {
    Entry removed = slots.getAndSet(slot, null);
    bytes.addAndGet(removed == null ? 0 : -removed.bytes());
  }

  private static Entry sum(
      long engine, Version version, @Nullable Entry known, byte[] timeline, long hash)
      throws IOException {
    byte[] internalKey = InternalKey.of(InternalKey.TIMELINES, timeline);
    long covered = known == null ? 0 : known.generation;
    TimelineHead head = known == null ? Heads.NONE : known.head;
    FirstRow first = known == null ? null : known.first;
    for (Run run : version.runs().reversed()) {
      if (run.generation() > covered && run.rows().mayContain(internalKey, hash)) {
        head = Heads.merge(run.rows().head(internalKey), head);
        first = null; // A row that was deleted in the memtable that had it leaves no trace here.
      }
    }
    for (Memtable immutable : version.immutables().reversed()) {
      if (immutable.generation() > covered) {
        head = Heads.merge(immutable.head(hash, timeline, EngineView.NO_LIMIT), head);
        first = immutable.hasEdits(hash, timeline) ? null : first;
      }
    }
    byte[] key = known == null ? timeline.clone() : known.timeline;
    return new Entry(engine, hash, key, head, version.frozenGeneration(), first);
  }

  /** Hash of a timeline as {@link #frozen} wants it. */
  static long hash(byte[] timeline, long seed) {
    return KeyHash.of(InternalKey.TIMELINES, timeline, seed);
  }
}
