package io.tideline.lsm.memtable;

import io.tideline.lsm.memory.SlabArena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/**
 * Sorts nodes by key. Puts the first bits of each key, behind those that all keys share, and the
 * node's ordinal into one long, sorts the longs, and looks closer only where those bits are equal.
 *
 * <p>Nodes are visited in the order of their addresses, and touched ahead.
 *
 * <p>Keys may be such that each closer look tells few apart: {@code b, aaaaaab, aaaaaaaaaaaab} and
 * so on. So one look ends before the next begins, which bounds the heap to 28 bytes a node, and
 * after {@link #LEVELS_MAX} of them the rest is compared, which bounds the time.
 */
final class NodeSort {

  /** Up to this many nodes are sorted by insertion. */
  private static final int INSERTION_MAX = 12;

  /**
   * More places at which many keys part than ordinary names have; about as many passes over the
   * keys as comparing them takes.
   */
  private static final int LEVELS_MAX = 16;

  private static final ValueLayout.OfLong BIG_ENDIAN =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

  /**
   * Nodes in the order of addresses whose keys, continued with zeros, share {@code depth} bytes.
   *
   * @param level how often they were looked at before
   */
  private record Range(int from, int to, int depth, int level) {}

  private final SlabArena arena;
  private final MemorySegment memory;
  private final int[] nodes;

  /** Keeps the reads of {@link NodeReader#touchKeys} from being optimised away. */
  @SuppressWarnings("UnusedVariable")
  private int touched;

  private NodeSort(SlabArena arena, int[] nodes) {
    this.arena = arena;
    this.nodes = nodes;
    memory = arena.memory();
  }

  /** Sorts nodes that come in the order of their addresses. */
  static void sort(SlabArena arena, int[] nodes) {
    NodeSort order = new NodeSort(arena, nodes);
    Deque<Range> unsorted = new ArrayDeque<>();
    unsorted.push(new Range(0, nodes.length, 0, 0));
    while (!unsorted.isEmpty()) {
      Range range = unsorted.pop();
      int count = range.to - range.from;
      if (count <= INSERTION_MAX) {
        order.insertionSort(range.from, range.to);
      } else if (range.level == LEVELS_MAX) {
        order.mergeSort(range.from, range.to, new int[count / 2]);
      } else {
        order.sortByPrefixes(range, unsorted);
      }
    }
  }

  /** Adds a few nodes, which come in the order of their addresses, to many sorted ones. */
  static NodeList insert(SlabArena arena, NodeList many, int[] few) {
    sort(arena, few);
    return many.with(few, new NodeSort(arena, few)::compare);
  }

  /** Sorts a range but for the parts that need a closer look, which go to {@code unsorted}. */
  private void sortByPrefixes(Range range, Deque<Range> unsorted) {
    int from = range.from;
    int to = range.to;
    int depth = range.depth;
    int count = to - from;
    // Keys that differ in nothing but how many zeros they end with are in order of length.
    boolean ended = endWithin(from, to, depth);
    int start = ended ? depth : commonPrefix(from, to, depth);
    int ordinalBits = 32 - Integer.numberOfLeadingZeros(count);
    long ordinalMask = (1L << ordinalBits) - 1;
    int[] old = Arrays.copyOfRange(nodes, from, to);
    long[] prefixes = new long[count];
    long[] packed = new long[count];
    for (int i = 0; i < count; i++) {
      touched += NodeReader.touchKeys(arena, old, 0, i, count);
      prefixes[i] =
          ended ? (long) keyLength(SlabArena.address(old[i])) << 48 : prefix(old[i], start);
      packed[i] = flip((prefixes[i] & ~ordinalMask) | i);
    }
    RadixSort.sort(packed, ordinalBits);
    for (int i = 0; i < count; i++) {
      nodes[from + i] = old[(int) (packed[i] & ordinalMask)];
    }
    for (int i = 0, end; i < count; i = end) {
      long bits = packed[i] & ~ordinalMask;
      end = i + 1;
      while (end < count && (packed[end] & ~ordinalMask) == bits) {
        end++;
      }
      if (end - i > INSERTION_MAX && !ended) {
        int shared = start + (Long.SIZE - ordinalBits) / Byte.SIZE;
        unsorted.push(new Range(from + i, from + end, shared, range.level + 1));
      } else if (end - i > 1) {
        resolve(from, i, end, packed, ordinalMask, prefixes, old);
      }
    }
  }

  /** Puts a few nodes whose packed bits are equal in order, by their whole prefixes first. */
  private void resolve(
      int from, int start, int end, long[] packed, long ordinalMask, long[] prefixes, int[] old) {
    if (prefixes[(int) (packed[start] & ordinalMask)]
        == prefixes[(int) (packed[end - 1] & ordinalMask)]) {
      // Their keys will be compared.
      touched += NodeReader.touchKeys(arena, nodes, from + start, from + start, from + end);
    }
    for (int i = start + 1; i < end; i++) {
      long moved = packed[i];
      int at = i;
      while (at > start && isAfter(packed[at - 1], moved, ordinalMask, prefixes, old)) {
        packed[at] = packed[at - 1];
        at--;
      }
      packed[at] = moved;
    }
    for (int i = start; i < end; i++) {
      nodes[from + i] = old[(int) (packed[i] & ordinalMask)];
    }
  }

  private boolean isAfter(long left, long right, long mask, long[] prefixes, int[] old) {
    int a = (int) (left & mask);
    int b = (int) (right & mask);
    int order = Long.compareUnsigned(prefixes[a], prefixes[b]);
    return order > 0 || (order == 0 && compare(old[a], old[b]) > 0);
  }

  /** Makes unsigned order the order of signed longs, and back. */
  private static long flip(long value) {
    return value ^ Long.MIN_VALUE;
  }

  private boolean endWithin(int from, int to, int depth) {
    for (int i = from; i < to; i++) {
      if (keyLength(SlabArena.address(nodes[i])) > depth) {
        return false;
      }
    }
    return true;
  }

  private int commonPrefix(int from, int to, int depth) {
    long first = SlabArena.address(nodes[from]);
    long firstKey = keyOffset(first);
    int common = keyLength(first);
    for (int i = from + 1; i < to && common > depth; i++) {
      touched += NodeReader.touchKeys(arena, nodes, from + 1, i, to);
      long node = SlabArena.address(nodes[i]);
      common = shared(firstKey, keyOffset(node), Math.min(common, keyLength(node)));
    }
    return Math.max(depth, common);
  }

  /** How many of {@code length} bytes at two offsets are equal. */
  private int shared(long left, long right, int length) {
    int i = 0;
    for (; i + Long.BYTES <= length; i += Long.BYTES) {
      long different = memory.get(BIG_ENDIAN, left + i) ^ memory.get(BIG_ENDIAN, right + i);
      if (different != 0) {
        return i + Long.numberOfLeadingZeros(different) / Byte.SIZE;
      }
    }
    while (i < length
        && memory.get(ValueLayout.JAVA_BYTE, left + i)
            == memory.get(ValueLayout.JAVA_BYTE, right + i)) {
      i++;
    }
    return i;
  }

  /** Eight bytes of a key as an unsigned number, zeros behind its end. */
  private long prefix(int node, int start) {
    long address = SlabArena.address(node);
    long from = keyOffset(address) + start;
    int length = keyLength(address) - start;
    if (length >= Long.BYTES) {
      return memory.get(BIG_ENDIAN, from);
    }
    long prefix = 0;
    for (int i = 0; i < Long.BYTES; i++) {
      prefix =
          prefix << Byte.SIZE
              | (i < length ? memory.get(ValueLayout.JAVA_BYTE, from + i) & 0xFF : 0);
    }
    return prefix;
  }

  /** Sorts by comparing, with {@code spare} room for half of the nodes. */
  private void mergeSort(int from, int to, int[] spare) {
    if (to - from <= INSERTION_MAX) {
      insertionSort(from, to);
      return;
    }
    int half = (to - from) / 2;
    int right = from + half;
    mergeSort(from, right, spare);
    mergeSort(right, to, spare);
    System.arraycopy(nodes, from, spare, 0, half);
    for (int left = 0, at = from; left < half; at++) {
      boolean isRightFirst = right < to && compare(nodes[right], spare[left]) < 0;
      nodes[at] = isRightFirst ? nodes[right++] : spare[left++];
    }
  }

  private void insertionSort(int from, int to) {
    for (int i = from + 1; i < to; i++) {
      int node = nodes[i];
      int at = i;
      while (at > from && compare(nodes[at - 1], node) > 0) {
        nodes[at] = nodes[at - 1];
        at--;
      }
      nodes[at] = node;
    }
  }

  private int compare(int a, int b) {
    long left = SlabArena.address(a);
    long right = SlabArena.address(b);
    int leftLength = keyLength(left);
    int rightLength = keyLength(right);
    int length = Math.min(leftLength, rightLength);
    int equal = shared(keyOffset(left), keyOffset(right), length);
    if (equal == length) {
      return Integer.compare(leftLength, rightLength);
    }
    return Integer.compare(
        memory.get(ValueLayout.JAVA_BYTE, keyOffset(left) + equal) & 0xFF,
        memory.get(ValueLayout.JAVA_BYTE, keyOffset(right) + equal) & 0xFF);
  }

  private int keyLength(long node) {
    return arena.getUnsignedShort(node + Layout.NODE_KEY_LENGTH);
  }

  private long keyOffset(long node) {
    return arena.offset(node) + Layout.NODE_KEY;
  }
}
