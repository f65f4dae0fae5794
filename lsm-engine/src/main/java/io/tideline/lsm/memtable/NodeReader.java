package io.tideline.lsm.memtable;

import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.memory.SlabArena;
import io.tideline.lsm.row.Heads;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

/** Reads nodes and elements at a snapshot limit. */
final class NodeReader {

  /** From the first byte of an element to the last that is touched: a value of the usual size. */
  private static final int TOUCH_BYTES = 256;

  private static final int CACHE_LINE_BYTES = 64;

  /** Keys that are touched together. */
  private static final int TOUCH_KEYS = 64;

  private NodeReader() {}

  /**
   * Has the processor fetch an element with its value, as far as that is of the usual size.
   *
   * @return a number to keep, or the reads are optimised away
   */
  static int touch(SlabArena arena, int element) {
    return touch(arena, element, TOUCH_BYTES);
  }

  /** The same for the first {@code bytes} of an element. */
  static int touch(SlabArena arena, int element, int bytes) {
    MemorySegment memory = arena.memory();
    long from = arena.offset(SlabArena.address(element));
    long last = memory.byteSize() - 1;
    int sum = 0;
    for (int at = 0; at <= bytes; at += CACHE_LINE_BYTES) {
      sum += memory.get(ValueLayout.JAVA_BYTE, Math.min(from + at, last));
    }
    return sum;
  }

  /**
   * Has the processor fetch {@code count} elements before one, in a chain of appends and marks.
   * Jumps cut the chain into parts that are followed side by side, so that twenty links take about
   * eight waits for memory. The values are then fetched together.
   *
   * @return a number to keep, or the reads are optimised away
   */
  static int touchBefore(SlabArena arena, int element, int count) {
    int parts = 1 + Math.ceilDiv(count, Layout.JUMP_ELEMENTS);
    int[] places = new int[parts];
    places[0] = element;
    for (int i = 1; i < parts && places[i - 1] != 0; i++) {
      places[i] = arena.getInt(SlabArena.address(places[i - 1]) + Layout.JUMP);
    }
    for (int step = 0; step < Layout.JUMP_ELEMENTS; step++) {
      for (int i = 0; i < parts; i++) {
        places[i] = places[i] == 0 ? 0 : previous(arena, places[i]);
      }
    }
    int sum = 0;
    for (int place : places) {
      sum += place;
    }
    int at = previous(arena, element);
    for (int i = 0; i < count && at != 0; i++) {
      sum += touch(arena, at);
      at = previous(arena, at);
    }
    return sum;
  }

  /**
   * Called at each position of a pass over the nodes in {@code [from, to)}. Now and then it has the
   * processor fetch the first bytes of the next keys side by side.
   *
   * @return a number to keep, or the reads are optimised away
   */
  static int touchKeys(SlabArena arena, int[] nodes, int from, int at, int to) {
    if ((at - from) % TOUCH_KEYS != 0) {
      return 0;
    }
    MemorySegment memory = arena.memory();
    long last = memory.byteSize() - 1;
    int sum = 0;
    for (int i = at, end = Math.min(to, at + TOUCH_KEYS); i < end; i++) {
      long length = arena.offset(SlabArena.address(nodes[i])) + Layout.NODE_KEY_LENGTH;
      sum += memory.get(ValueLayout.JAVA_BYTE, length);
      sum += memory.get(ValueLayout.JAVA_BYTE, Math.min(length + CACHE_LINE_BYTES, last));
    }
    return sum;
  }

  static boolean isBelow(int reference, int limit) {
    return Integer.compareUnsigned(reference, limit) < 0;
  }

  /** The newest element below the limit, 0 if none. */
  static int newest(SlabArena arena, int node, int limit) {
    int at = arena.acquireInt(SlabArena.address(node) + Layout.NODE_LAST);
    while (at != 0 && !isBelow(at, limit)) {
      at = arena.getInt(SlabArena.address(at) + Layout.PREV);
    }
    return at;
  }

  static TimelineHead head(SlabArena arena, int node, int limit) {
    if (isRecord(arena, node)) {
      return Heads.NONE;
    }
    int newest = newest(arena, node, limit);
    if (newest == 0) {
      return Heads.NONE;
    }
    long element = SlabArena.address(newest);
    int mark = arena.getInt(element + Layout.MARK);
    long marked = SlabArena.address(mark);
    boolean inline = (arena.getInt(element + Layout.META) & Layout.INLINE_HEAD) != 0;
    return new TimelineHead(
        arena.getLong(element + (inline ? Layout.HEAD_LAST_SEQUENCE : Layout.SEQUENCE)),
        mark == 0 ? TimelineHead.NOTHING_TRIMMED : arena.getLong(marked + Layout.HEAD_TRIM),
        arena.getInt(element + Layout.APPENDED) & 0xFFFF_FFFFL,
        mark == 0 ? 0 : arena.getLong(marked + Layout.HEAD_EPOCH),
        arena.getLong(element + (inline ? Layout.HEAD_LAST_MILLIS : Layout.MILLIS)));
  }

  /** See {@link Memtable#wholeHead}. */
  static @Nullable TimelineHead wholeHead(SlabArena arena, int node, int limit) {
    long at = SlabArena.address(node);
    long base = arena.acquireLong(at + Layout.NODE_BASE);
    long lastId = arena.getLong(at + Layout.NODE_LAST_SEQUENCE);
    long lastMillis = arena.getLong(at + Layout.NODE_LAST_MILLIS);
    long appended = arena.getInt(at + Layout.NODE_APPENDED) & 0xFFFF_FFFFL;
    boolean onlyAppends = appended > 0 && arena.getInt(at + Layout.NODE_MARK) == 0;
    VarHandle.loadLoadFence();
    if (base == 0 || !onlyAppends || !isBelow(arena.acquireInt(at + Layout.NODE_LAST), limit)) {
      return null;
    }
    return new TimelineHead(
        lastId, TimelineHead.NOTHING_TRIMMED, base - 1 + appended, 0, lastMillis);
  }

  static boolean isRecord(SlabArena arena, int node) {
    return hasFlag(arena, node, Layout.FLAG_RECORD);
  }

  static boolean hasFlag(SlabArena arena, int node, int flag) {
    return (arena.getUnsignedShort(SlabArena.address(node) + Layout.NODE_FLAGS) & flag) != 0;
  }

  static byte[] key(SlabArena arena, int node) {
    long address = SlabArena.address(node);
    byte[] key = new byte[arena.getUnsignedShort(address + Layout.NODE_KEY_LENGTH)];
    arena.copyOut(address + Layout.NODE_KEY, key, 0, key.length);
    return key;
  }

  static boolean isRow(SlabArena arena, int element) {
    return (arena.getInt(SlabArena.address(element) + Layout.META) & Layout.MARK_ONLY) == 0;
  }

  static long sequence(SlabArena arena, int element) {
    return arena.getLong(SlabArena.address(element) + Layout.SEQUENCE);
  }

  static int previous(SlabArena arena, int element) {
    return arena.getInt(SlabArena.address(element) + Layout.PREV);
  }
}
