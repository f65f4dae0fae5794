package io.tideline.lsm.memtable;

import io.tideline.lsm.memory.SlabArena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The hash of nodes: open addressing with linear probing in the memtable's arena, slots of {@code
 * [fingerprint 4][node 4]}, at most three quarters full. The fingerprint is the upper half of the
 * hash and its uppermost bits are the home slot, so that growing reads slots only. It doubles by
 * building a new table; readers on the old one still find every node their snapshot can contain.
 *
 * <p>Threading: one writer, wait-free readers.
 */
final class NodeTable {

  /** 2 KiB: the memtable of an idle partition should be small. */
  private static final int SLOTS_INITIAL = 256;

  /** Slots and their number belong together and change together. */
  private record Slots(long address, int count) {

    int home(int fingerprint) {
      return fingerprint >>> (1 + Integer.numberOfLeadingZeros(count));
    }

    long at(int slot) {
      return address + (long) slot * Long.BYTES;
    }
  }

  private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG_UNALIGNED;
  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());

  private final SlabArena arena;
  private volatile Slots slots = new Slots(0, 0);

  private final AtomicInteger nodes = new AtomicInteger();

  NodeTable(SlabArena arena) {
    this.arena = arena;
  }

  /** Bytes that adding {@code more} nodes may allocate, doubled tables included. */
  long growthBytes(int more) {
    long bytes = 0;
    long count = slots.count;
    while (nodeCount() + (long) more > count / 4 * 3) {
      count = count == 0 ? SLOTS_INITIAL : count * 2;
      bytes += count * Long.BYTES;
    }
    return bytes;
  }

  int nodeCount() {
    return nodes.get();
  }

  /** The node of a key, 0 if there is none. */
  int find(long hash, int space, byte[] key) {
    Slots table = slots;
    if (table.count == 0) {
      return 0;
    }
    int mask = table.count - 1;
    int fingerprint = (int) (hash >>> 32);
    for (int i = table.home(fingerprint); ; i = (i + 1) & mask) {
      long slot = arena.acquireLong(table.at(i));
      if (slot == 0) {
        return 0;
      }
      if ((int) (slot >>> 32) == fingerprint) {
        int node = (int) slot;
        if (hasKey(SlabArena.address(node), space, key)) {
          return node;
        }
      }
    }
  }

  private boolean hasKey(long node, int space, byte[] key) {
    if (arena.getUnsignedShort(node + Layout.NODE_KEY_LENGTH) != key.length + 1
        || arena.getByte(node + Layout.NODE_KEY) != space) {
      return false;
    }
    // A node lies within one slab.
    long from = arena.offset(node) + Layout.NODE_KEY + 1;
    MemorySegment memory = arena.memory();
    int i = 0;
    for (; i + Long.BYTES <= key.length; i += Long.BYTES) {
      if (memory.get(LONG, from + i) != (long) LONGS.get(key, i)) {
        return false;
      }
    }
    for (; i < key.length; i++) {
      if (memory.get(ValueLayout.JAVA_BYTE, from + i) != key[i]) {
        return false;
      }
    }
    return true;
  }

  /** See {@link Memtable#touch}. The loops are short, so that many of their reads are under way. */
  long touch(long[] hashes, int count) {
    Slots table = slots;
    if (table.count == 0) {
      return 0;
    }
    long sum = 0;
    for (int i = 0; i < count; i++) {
      sum += arena.getLong(table.at(table.home((int) (hashes[i] >>> 32))));
    }
    long[] offsets = new long[count];
    int found = 0;
    for (int i = 0; i < count; i++) {
      int node = likelyNode(table, (int) (hashes[i] >>> 32));
      if (node != 0) {
        offsets[found++] = arena.offset(SlabArena.address(node));
      }
    }
    MemorySegment memory = arena.memory();
    for (int i = 0; i < found; i++) {
      sum += memory.get(ValueLayout.JAVA_BYTE, offsets[i]);
      sum += memory.get(ValueLayout.JAVA_BYTE, offsets[i] + Layout.NODE_KEY);
    }
    return sum;
  }

  /** The first node with a fingerprint, 0 if there is none. */
  private int likelyNode(Slots table, int fingerprint) {
    int mask = table.count - 1;
    for (int i = table.home(fingerprint); ; i = (i + 1) & mask) {
      long slot = arena.acquireLong(table.at(i));
      if (slot == 0 || (int) (slot >>> 32) == fingerprint) {
        return (int) slot;
      }
    }
  }

  /** Adds a node whose key is not there yet and whose fields are written. */
  void add(long hash, int node) {
    int count = nodeCount();
    if (count == slots.count / 4 * 3) {
      grow();
    }
    nodes.setRelease(count + 1);
    put(slots, (int) (hash >>> 32), node);
  }

  private void grow() {
    Slots old = slots;
    int count = old.count == 0 ? SLOTS_INITIAL : old.count * 2;
    long bytes = (long) count * Long.BYTES;
    long address = arena.allocateSpanning(bytes, 0);
    arena.zero(address, bytes);
    Slots wider = new Slots(address, count);
    for (int i = 0; i < old.count; i++) {
      long slot = arena.getLong(old.at(i));
      if (slot != 0) {
        put(wider, (int) (slot >>> 32), (int) slot);
      }
    }
    slots = wider;
  }

  private void put(Slots table, int fingerprint, int node) {
    int mask = table.count - 1;
    int i = table.home(fingerprint);
    while (arena.getLong(table.at(i)) != 0) {
      i = (i + 1) & mask;
    }
    arena.releaseLong(table.at(i), (long) fingerprint << 32 | (node & 0xFFFF_FFFFL));
  }
}
