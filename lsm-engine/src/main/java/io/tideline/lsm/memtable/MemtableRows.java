package io.tideline.lsm.memtable;

import io.tideline.lsm.memory.SlabArena;
import io.tideline.lsm.row.RowSource;
import io.tideline.lsm.row.RowType;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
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

  /** Fewer elements are fetched one by one: jumps would save no wait. */
  private static final int FETCHED_TOGETHER_MIN = 2 * Layout.JUMP_ELEMENTS;

  /** Of usual size, so many stay in the processor's nearest cache until they are read. */
  private static final int FETCHED_TOGETHER_MAX = 32;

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

  // Of the present row: a reader asks for each several times.
  private long rowId;
  private long rowMillis;
  private int rowMeta;
  private int rowValueSize;

  /** Whether the node is a record, whose only row is its newest element. */
  private boolean isRecord;

  /**
   * Whether ids rise along the chain. The flag is set before the first row that breaks the order is
   * linked, so if it is unset every element below the limit is in order.
   */
  private boolean isOrdered;

  /** Elements that were walked over along the chain, and how many of the chain were fetched. */
  private int walked;

  private int fetched;

  /** What {@link #walked} is expected to come to; 0 if nothing is known. */
  private int expected;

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
    walked = 0;
    fetched = 0;
    expected = 0;
    index = arena.acquireInt(SlabArena.address(node) + Layout.NODE_INDEX);
    uncollected = index == 0 ? NodeReader.newest(arena, node, limit) : 0;
    int flags = arena.getUnsignedShort(SlabArena.address(node) + Layout.NODE_FLAGS);
    isRecord = (flags & Layout.FLAG_RECORD) != 0;
    isOrdered = (flags & Layout.FLAG_UNORDERED) == 0;
    if (!isOrdered) {
      has(Integer.MAX_VALUE);
    }
  }

  /** Collects until there is a row at a position of {@link #rows}; false if there are fewer. */
  private boolean has(int position) {
    while (count <= position && uncollected != 0) {
      fetch(uncollected, count == 0 ? 0 : rows[count - 1]);
      if (NodeReader.isRow(arena, uncollected)) {
        insertInOrder(uncollected);
      }
      uncollected = isRecord ? 0 : NodeReader.previous(arena, uncollected);
    }
    return position < count;
  }

  /**
   * Has the processor fetch the next element of a walk along the chain, and those that are likely
   * to follow.
   *
   * @param lastRow that the walk has met, 0 if none
   */
  private void fetch(int next, int lastRow) {
    if (walked++ < fetched) {
      return;
    }
    int wanted = Math.min(expected - fetched, FETCHED_TOGETHER_MAX);
    if (wanted >= FETCHED_TOGETHER_MIN && lastRow != 0 && isOrdered) {
      touched += NodeReader.touchBefore(arena, lastRow, wanted);
      fetched += wanted;
    } else {
      touched += NodeReader.touch(arena, next);
      fetched++;
    }
  }

  @Override
  public void expectBackward(int rowCount) {
    expected = rowCount;
  }

  /** Inserts an element older than all collected ones, unless its id is there already. */
  private void insertInOrder(int candidate) {
    int i = count;
    if (!isOrdered) {
      long sequenceId = NodeReader.sequence(arena, candidate);
      for (; i > 0 && NodeReader.sequence(arena, rows[i - 1]) <= sequenceId; i--) {
        if (NodeReader.sequence(arena, rows[i - 1]) == sequenceId) {
          return;
        }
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
    if (has(0) && NodeReader.sequence(arena, rows[0]) >= sequenceId) {
      // The walk goes to the first row below the id. Ids that are far apart tell no count of rows.
      long ids = NodeReader.sequence(arena, rows[0]) - sequenceId;
      expected = ids >= 0 && ids < Layout.ELEMENTS_MAX ? (int) ids + 2 : 0;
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
    return standOn(at >= 0 && has(at) ? rows[at] : 0);
  }

  /** Makes a row the present one; false if it is 0. */
  private boolean standOn(int row) {
    element = row;
    if (row == 0) {
      return false;
    }
    // The fixed part of an element lies within one slab.
    MemorySegment memory = arena.memory();
    long offset = arena.offset(SlabArena.address(row));
    rowId = memory.get(ValueLayout.JAVA_LONG_UNALIGNED, offset + Layout.SEQUENCE);
    rowMillis = memory.get(ValueLayout.JAVA_LONG_UNALIGNED, offset + Layout.MILLIS);
    rowMeta = memory.get(ValueLayout.JAVA_INT_UNALIGNED, offset + Layout.META);
    rowValueSize = memory.get(ValueLayout.JAVA_INT_UNALIGNED, offset + Layout.VALUE_LENGTH);
    return true;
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
    if (!isOrdered) {
      return settleBackward(RowIndex.seekLT(arena, index, sequenceId()));
    }
    int before = NodeReader.previous(arena, element);
    for (; before != 0; before = NodeReader.previous(arena, before)) {
      fetch(before, element);
      if (NodeReader.isRow(arena, before)) {
        break;
      }
    }
    return standOn(before);
  }

  private boolean settleForward(int from) {
    entry = from;
    while (entry != 0) {
      if (standOn(visibleVersion(entry))) {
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
      if (standOn(visibleVersion(entry))) {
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
      version = older(version);
    }
    return version;
  }

  /** The version that an indexed row has replaced, 0 if none. An append is the first of its id. */
  private int older(int row) {
    boolean isAppend = RowType.type(metaOf(row)) == RowType.APPEND;
    return isAppend ? 0 : arena.getInt(SlabArena.address(row) + Layout.OLDER);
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
      version = index == 0 ? NodeReader.previous(arena, version) : older(version);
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
    return rowId;
  }

  @Override
  public long timestampMillis() {
    return rowMillis;
  }

  @Override
  public int meta() {
    return rowMeta & Layout.ROW_META;
  }

  private int metaOf(int row) {
    return arena.getInt(SlabArena.address(row) + Layout.META) & Layout.ROW_META;
  }

  @Override
  public int valueSize() {
    return rowValueSize;
  }

  @Override
  public void copyValue(byte[] dst, int offset) {
    boolean inline = (rowMeta & Layout.INLINE_HEAD) != 0;
    int header = inline ? Layout.HEAD_ELEMENT_BYTES : Layout.ELEMENT_BYTES;
    arena.copyOut(SlabArena.address(element) + header, dst, offset, rowValueSize);
  }

  @Override
  public void close() {
    element = 0;
  }
}
