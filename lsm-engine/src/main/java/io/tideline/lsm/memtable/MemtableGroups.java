package io.tideline.lsm.memtable;

import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.memory.SlabArena;
import io.tideline.lsm.row.GroupSource;
import io.tideline.lsm.row.RowSink;
import io.tideline.lsm.row.RowSource;
import io.tideline.lsm.row.RowType;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The groups of a memtable at a snapshot, in key order. */
final class MemtableGroups implements GroupSource {

  /** Limit of a memtable that is not written to any more. */
  private static final int NO_LIMIT = -1;

  /** Groups whose memory is touched together before the first of them is read. */
  private static final int TOUCH_AHEAD = 16;

  /** Rows of each of them that a flush touches ahead: all fit the processor's second cache. */
  private static final int TOUCH_ROWS_MAX = 48;

  /** From the first byte of a record's element to the last that is touched: values are short. */
  private static final int TOUCH_RECORD_BYTES = 64;

  private final SlabArena arena;
  private final NodeList list;
  private final NodeList.Reader nodes;
  private final int size;
  private final int limit;
  private final MemtableRows rows;
  private int at = -1;

  /** The present group's newest element. */
  private int newest;

  private int touchedTo;
  private int rowsTouchedTo;

  /** Where {@link #touchRows} stands in each chain. */
  private final int[] chains = new int[TOUCH_AHEAD];

  /** Keeps the reads of {@link #touch} from being optimised away. */
  @SuppressWarnings("UnusedVariable")
  private int touched;

  private byte[] key = new byte[64];
  private int keyLength;

  /** Elements of the present plain group, newest first. */
  private final int[] plain = new int[Memtable.PLAIN_ROWS_MAX];

  private int plainRows;
  private byte[] split = new byte[0];

  MemtableGroups(SlabArena arena, NodeList list, int limit) {
    this.arena = arena;
    this.list = list;
    this.nodes = list.reader();
    this.size = list.size();
    this.limit = limit;
    rows = new MemtableRows(arena, limit);
  }

  @Override
  public boolean seek(byte @Nullable [] target) {
    at = target == null ? 0 : firstAtOrAfter(target);
    touchedTo = at;
    rowsTouchedTo = at;
    return settle();
  }

  @Override
  public byte @Nullable [] keyBefore(byte[] target) {
    int before = firstAtOrAfter(target) - 1;
    while (before >= 0 && NodeReader.newest(arena, nodes.get(before), limit) == 0) {
      before--;
    }
    return before < 0 ? null : NodeReader.key(arena, nodes.get(before));
  }

  private int firstAtOrAfter(byte[] target) {
    return list.firstThat(node -> Arrays.compareUnsigned(NodeReader.key(arena, node), target) >= 0);
  }

  @Override
  public boolean next() {
    at++;
    return settle();
  }

  /** Skips nodes that have no element in this snapshot. */
  private boolean settle() {
    while (at < size) {
      if (at >= touchedTo) {
        touch();
      }
      newest = NodeReader.newest(arena, nodes.get(at), limit);
      if (newest != 0) {
        takeKey();
        return true;
      }
      at++;
    }
    return false;
  }

  /**
   * Reads what the next groups will read, without waiting for any of it: the processor fetches from
   * memory side by side what a walk would fetch one after the other.
   */
  private void touch() {
    touchedTo = Math.min(size, at + TOUCH_AHEAD);
    for (int i = at; i < touchedTo; i++) {
      long node = SlabArena.address(nodes.get(i));
      touched += arena.acquireInt(node + Layout.NODE_LAST) + arena.getByte(node + Layout.NODE_KEY);
    }
  }

  /** The same for the rows of these groups, whose chains are followed side by side. */
  private void touchRows() {
    rowsTouchedTo = touchedTo;
    int count = 0;
    for (int i = at; i < touchedTo; i++) {
      chains[count] = arena.getInt(SlabArena.address(nodes.get(i)) + Layout.NODE_LAST);
      count += chains[count] == 0 ? 0 : 1;
    }
    int sum = 0;
    for (int depth = 0; depth < TOUCH_ROWS_MAX && count > 0; depth++) {
      for (int i = 0; i < count; i++) {
        sum += NodeReader.touch(arena, chains[i]);
      }
      int going = 0;
      for (int i = 0; i < count; i++) {
        int previous = NodeReader.previous(arena, chains[i]);
        chains[going] = previous;
        going += previous == 0 ? 0 : 1;
      }
      count = going;
    }
    touched += sum;
  }

  private void takeKey() {
    long node = SlabArena.address(nodes.get(at));
    keyLength = arena.getUnsignedShort(node + Layout.NODE_KEY_LENGTH);
    if (key.length < keyLength) {
      key = new byte[keyLength * 2];
    }
    arena.copyOut(node + Layout.NODE_KEY, key, 0, keyLength);
  }

  @Override
  public boolean isValid() {
    return at >= 0 && at < size;
  }

  @Override
  public byte[] keyBuffer() {
    return key;
  }

  @Override
  public int keyLength() {
    return keyLength;
  }

  @Override
  public TimelineHead head() {
    return NodeReader.head(arena, nodes.get(at), limit);
  }

  @Override
  public RowSource rows() {
    rows.reset(nodes.get(at));
    rows.seekGE(Long.MIN_VALUE);
    return rows;
  }

  @Override
  public int plainBytes(long expireBeforeMillis) {
    long node = SlabArena.address(nodes.get(at));
    int flags = arena.getUnsignedShort(node + Layout.NODE_FLAGS);
    if (limit != NO_LIMIT
        || (flags & (Layout.FLAG_RECORD | Layout.FLAG_UNORDERED)) != 0
        || arena.getInt(node + Layout.NODE_MARK) != 0
        || flags >>> Layout.ELEMENTS_SHIFT > plain.length) {
      return NOT_PLAIN;
    }
    if (at >= rowsTouchedTo) {
      touchRows();
    }
    int n = 0;
    long bytes = 0;
    for (int e = arena.getInt(node + Layout.NODE_LAST); e != 0; n++) {
      long element = SlabArena.address(e);
      boolean append = RowType.type(arena.getInt(element + Layout.META)) == RowType.APPEND;
      if (!append || arena.getLong(element + Layout.MILLIS) < expireBeforeMillis) {
        return NOT_PLAIN;
      }
      plain[n] = e;
      bytes += PLAIN_ROW_BYTES + arena.getInt(element + Layout.VALUE_LENGTH);
      e = arena.getInt(element + Layout.PREV);
    }
    plainRows = n;
    return bytes > Integer.MAX_VALUE ? NOT_PLAIN : (int) bytes;
  }

  @Override
  public void copyPlain(RowSink sink) throws IOException {
    for (int i = plainRows - 1; i >= 0; i--) {
      long element = SlabArena.address(plain[i]);
      long id = arena.getLong(element + Layout.SEQUENCE);
      long millis = arena.getLong(element + Layout.MILLIS);
      int meta = arena.getInt(element + Layout.META) & Layout.ROW_META;
      int length = arena.getInt(element + Layout.VALUE_LENGTH);
      if (isInOneSlab(element, length)) {
        long offset = arena.offset(element) + Layout.ELEMENT_BYTES;
        sink.append(id, millis, meta, arena.memory(), offset, length);
      } else {
        sink.append(id, millis, meta, joinedValue(element, length), 0, length);
      }
    }
  }

  private static boolean isInOneSlab(long element, int valueLength) {
    return valueLength <= SlabArena.leftInSlab(element) - Layout.ELEMENT_BYTES;
  }

  /** A copy of a value that crosses a slab's border, valid until the next call. */
  private MemorySegment joinedValue(long element, int length) {
    if (split.length < length) {
      split = new byte[length];
    }
    arena.copyOut(element + Layout.ELEMENT_BYTES, split, 0, length);
    return MemorySegment.ofArray(split);
  }

  @Override
  public boolean isLiveRecord(long timeMillis) {
    if (at >= rowsTouchedTo) {
      touchRecords();
    }
    long element = SlabArena.address(newest);
    return RowType.type(arena.getInt(element + Layout.META)) != RowType.DELETE
        && arena.getLong(element + Layout.MILLIS) > timeMillis;
  }

  /** As {@link #touchRows}, for records: only their newest version is read. */
  private void touchRecords() {
    rowsTouchedTo = touchedTo;
    int sum = 0;
    for (int i = at; i < touchedTo; i++) {
      int last = arena.acquireInt(SlabArena.address(nodes.get(i)) + Layout.NODE_LAST);
      sum += NodeReader.touch(arena, last, TOUCH_RECORD_BYTES);
    }
    touched += sum;
  }

  @Override
  public void copyRecord(RowSink sink) {
    long element = SlabArena.address(newest);
    long expiresAtMillis = arena.getLong(element + Layout.MILLIS);
    int length = arena.getInt(element + Layout.VALUE_LENGTH);
    if (isInOneSlab(element, length)) {
      long offset = arena.offset(element) + Layout.ELEMENT_BYTES;
      sink.putRecord(expiresAtMillis, arena.memory(), offset, length);
    } else {
      sink.putRecord(expiresAtMillis, joinedValue(element, length), 0, length);
    }
  }

  @Override
  public void close() {}
}
