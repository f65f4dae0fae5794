package io.tideline.lsm.memtable;

import io.tideline.lsm.memory.SlabArena;
import io.tideline.lsm.row.RowSource;
import io.tideline.lsm.row.RowType;
import java.util.Arrays;

/**
 * The rows of one node at a snapshot. A cold timeline's few rows are collected along the chain: as
 * far as they are asked for if ids rise along it, else all at once, and put in order. A hot one is
 * walked through its {@link RowIndex}, backwards along the chain where ids rise along it.
 */
final class MemtableRows implements RowSource {

  private static final int[] NO_ROWS = new int[0];

  /** Most timelines have fewer in a memtable. */
  private static final int ROWS_INITIAL = 12;

  private final SlabArena arena;
  private final int limit;
  private int node;
  private int index;

  /** Without an index: the rows in descending order of ids, the first {@link #count}. */
  private int[] rows = NO_ROWS;

  private int count;
  private int at = -1;

  /** Without an index: the newest element that was not collected yet, 0 if none. */
  private int uncollected;

  /** With an index: the entry of the present row, 0 on the backward chain. */
  private int entry;

  /** The present row, 0 if none. */
  private int element;

  /** Keeps the reads of {@link NodeReader#touch} from being optimised away. */
  @SuppressWarnings("UnusedVariable")
  private int touched;

  /** Of no node yet: {@link #reset} comes first. */
  MemtableRows(SlabArena arena, int limit) {
    this.arena = arena;
    this.limit = limit;
  }

  MemtableRows(SlabArena arena, int node, int limit) {
    this(arena, limit);
    reset(node);
  }

  /** Becomes the rows of another node, not positioned. */
  void reset(int newNode) {
    node = newNode;
    at = -1;
    entry = 0;
    element = 0;
    count = 0;
    index = arena.acquireInt(SlabArena.address(node) + Layout.NODE_INDEX);
    uncollected = index == 0 ? NodeReader.newest(arena, node, limit) : 0;
    if (!isOrdered()) {
      has(Integer.MAX_VALUE);
    }
  }

  /** Collects until there is a row at a position of {@link #rows}; false if there are fewer. */
  private boolean has(int position) {
    while (count <= position && uncollected != 0) {
      touched += NodeReader.touch(arena, uncollected);
      if (NodeReader.isRow(arena, uncollected)) {
        insertInOrder(uncollected);
      }
      uncollected = NodeReader.isRecord(arena, node) ? 0 : NodeReader.previous(arena, uncollected);
    }
    return position < count;
  }

  /** Inserts an element older than all collected ones, unless its id is there already. */
  private void insertInOrder(int candidate) {
    long sequenceId = NodeReader.sequence(arena, candidate);
    int i = count;
    for (; i > 0 && NodeReader.sequence(arena, rows[i - 1]) <= sequenceId; i--) {
      if (NodeReader.sequence(arena, rows[i - 1]) == sequenceId) {
        return;
      }
    }
    if (count == rows.length) {
      rows = Arrays.copyOf(rows, Math.max(ROWS_INITIAL, count * 2));
    }
    if (i < count) {
      System.arraycopy(rows, i, rows, i + 1, count - i);
    }
    rows[i] = candidate;
    count++;
  }

  @Override
  public boolean seekGE(long sequenceId) {
    if (index != 0) {
      return settleForward(RowIndex.seekGE(arena, index, sequenceId));
    }
    at = firstBelow(sequenceId) - 1;
    return take();
  }

  @Override
  public boolean seekLT(long sequenceId) {
    if (index != 0) {
      return settleBackward(RowIndex.seekLT(arena, index, sequenceId));
    }
    at = firstBelow(sequenceId);
    return take();
  }

  private int firstBelow(long sequenceId) {
    int i = 0;
    while (has(i) && NodeReader.sequence(arena, rows[i]) >= sequenceId) {
      i++;
    }
    return i;
  }

  private boolean take() {
    element = at >= 0 && has(at) ? rows[at] : 0;
    return element != 0;
  }

  @Override
  public boolean next() {
    if (index != 0) {
      return settleForward(RowIndex.next(arena, entry));
    }
    at--;
    return take();
  }

  @Override
  public boolean prev() {
    if (index == 0) {
      at++;
      return take();
    }
    if (!isOrdered()) {
      return settleBackward(RowIndex.seekLT(arena, index, sequenceId()));
    }
    do {
      element = NodeReader.previous(arena, element);
    } while (element != 0 && !NodeReader.isRow(arena, element));
    return element != 0;
  }

  /**
   * The flag is set before the first row that breaks the order is linked, so while it is unset
   * every element below the limit is in order.
   */
  private boolean isOrdered() {
    return !NodeReader.hasFlag(arena, node, Layout.FLAG_UNORDERED);
  }

  private boolean settleForward(int from) {
    entry = from;
    while (entry != 0) {
      element = visibleVersion(entry);
      if (element != 0) {
        return true;
      }
      entry = RowIndex.next(arena, entry);
    }
    element = 0;
    return false;
  }

  private boolean settleBackward(int from) {
    entry = from;
    while (entry != 0) {
      element = visibleVersion(entry);
      if (element != 0) {
        return true;
      }
      entry = RowIndex.seekLT(arena, index, RowIndex.sequence(arena, entry));
    }
    element = 0;
    return false;
  }

  /** The newest version of an entry below the limit, 0 if the id is not in the snapshot. */
  private int visibleVersion(int from) {
    int version = RowIndex.element(arena, from);
    while (version != 0 && !NodeReader.isBelow(version, limit)) {
      version = arena.getInt(SlabArena.address(version) + Layout.OLDER);
    }
    return version;
  }

  @Override
  public boolean followsAppend(long sequenceId) {
    int before = index != 0 ? indexedBefore(sequenceId) : has(at + 1) ? rows[at + 1] : 0;
    return before != 0 && RowType.type(metaOf(before)) == RowType.APPEND;
  }

  /** The row with the largest id below one, 0 if none. */
  private int indexedBefore(long sequenceId) {
    int found = RowIndex.seekLT(arena, index, sequenceId);
    while (found != 0 && visibleVersion(found) == 0) {
      found = RowIndex.seekLT(arena, index, RowIndex.sequence(arena, found));
    }
    return found == 0 ? 0 : visibleVersion(found);
  }

  @Override
  public boolean skipOlder(long timestampMillis) {
    if (element == 0 || index == 0 || timestampMillis() >= timestampMillis) {
      return element != 0;
    }
    if (areTimesUnordered()) {
      return true;
    }
    int found = RowIndex.seekTime(arena, index, timestampMillis);
    // The search also meets rows beyond the limit. One that is out of order was linked after the
    // flag was set, and was acquired: so the flag shows now.
    return areTimesUnordered() || settleForward(found);
  }

  private boolean areTimesUnordered() {
    return NodeReader.hasFlag(arena, node, Layout.FLAG_TIMES_UNORDERED);
  }

  @Override
  public boolean wasAppended() {
    long id = sequenceId();
    int version = element;
    while (version != 0 && !isAppendOf(version, id)) {
      // Without an index, versions of an id are found among the few elements of the node.
      version =
          index == 0
              ? NodeReader.previous(arena, version)
              : arena.getInt(SlabArena.address(version) + Layout.OLDER);
    }
    return version != 0;
  }

  private boolean isAppendOf(int candidate, long id) {
    int meta = arena.getInt(SlabArena.address(candidate) + Layout.META);
    return NodeReader.isRow(arena, candidate)
        && NodeReader.sequence(arena, candidate) == id
        && RowType.type(meta & Layout.ROW_META) == RowType.APPEND;
  }

  @Override
  public boolean isValid() {
    return element != 0;
  }

  @Override
  public long sequenceId() {
    return NodeReader.sequence(arena, element);
  }

  @Override
  public long timestampMillis() {
    return arena.getLong(SlabArena.address(element) + Layout.MILLIS);
  }

  @Override
  public int meta() {
    return metaOf(element);
  }

  private int metaOf(int row) {
    return arena.getInt(SlabArena.address(row) + Layout.META) & Layout.ROW_META;
  }

  @Override
  public int valueSize() {
    return arena.getInt(SlabArena.address(element) + Layout.VALUE_LENGTH);
  }

  @Override
  public void copyValue(byte[] dst, int offset) {
    long address = SlabArena.address(element);
    boolean inline = (arena.getInt(address + Layout.META) & Layout.INLINE_HEAD) != 0;
    int header = inline ? Layout.HEAD_ELEMENT_BYTES : Layout.ELEMENT_BYTES;
    arena.copyOut(address + header, dst, offset, valueSize());
  }

  @Override
  public void close() {
    element = 0;
  }
}
