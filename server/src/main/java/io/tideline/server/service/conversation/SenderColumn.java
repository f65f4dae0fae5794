package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import io.tideline.lsm.EditMark;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Who has sent the newest messages of a DENSE timeline: all that a count of unread messages needs
 * of their rows, in four bytes for each id. It is the same for all readers.
 *
 * <p>A <i>sender</i> is an encoded message with only the field that the unread filter compares.
 *
 * <p>It holds for all views with its {@link EditMark}, from their first retained id on. Immutable.
 */
final class SenderColumn {

  /** The code of an id without a message. */
  static final int NO_MESSAGE = 0;

  static final int RECALLED = 1;

  /** Enough for a thousand unread messages among as many own ones. */
  static final int IDS_MAX = 2_048;

  /** Fewer rows are read as fast as they are looked up here. */
  static final int IDS_MIN = 4;

  /** A shorter scan that does not reach the known column is not worth its loss. */
  private static final int REPLACING_IDS_MIN = 32;

  private static final int FIRST_SENDER = 2;
  private static final int CODE_BITS = 11;
  private static final int CODES_MAX = 1 << CODE_BITS;
  private static final int FILTERED_BYTES_MAX = -1 >>> CODE_BITS;
  private static final int SENDER_BYTES_MAX = 128;

  /** Heap of a sender, but for its bytes. */
  private static final int SENDER_OVERHEAD_BYTES = 28;

  private final EditMark mark;
  private final long top;

  /** From {@link #top} down: the bytes that the row costs a filter, then its code. */
  private final int[] cells;

  // By code. Later columns share them until a new sender comes.
  private final byte[][] senders;
  private final int[] hashes;

  private SenderColumn(EditMark mark, long top, int[] cells, byte[][] senders, int[] hashes) {
    this.mark = mark;
    this.top = top;
    this.cells = cells;
    this.senders = senders;
    this.hashes = hashes;
  }

  static SenderColumn empty(EditMark mark) {
    return new SenderColumn(mark, 0, new int[0], new byte[FIRST_SENDER][0], new int[FIRST_SENDER]);
  }

  EditMark mark() {
    return mark;
  }

  /** It covers the ids above this one, through its top. */
  long after() {
    return top - cells.length;
  }

  boolean covers(long id) {
    return id > after() && id <= top;
  }

  int code(long id) {
    return cells[(int) (top - id)] & (CODES_MAX - 1);
  }

  int filteredBytes(long id) {
    return cells[(int) (top - id)] >>> CODE_BITS;
  }

  /** All codes are smaller. */
  int codes() {
    return senders.length;
  }

  byte[] sender(int code) {
    return senders[code];
  }

  int heapBytes() {
    int bytes = Integer.BYTES * cells.length;
    for (byte[] sender : senders) {
      bytes += SENDER_OVERHEAD_BYTES + sender.length;
    }
    return bytes;
  }

  /**
   * Extends a column by the messages that one backward scan meets. The scan may leave out only what
   * the column covers.
   */
  static final class Builder {
    private final SenderColumn known;
    private byte[][] senders;
    private int[] hashes;
    private int codes;

    // Of the first message and the last that were met; 0 before the first.
    private long top;
    private long bottom;

    /** From {@link #top} down; empty while nothing is new. */
    private int[] cells = {};

    /** Whether a message did not fit a cell. */
    private boolean isSpoilt;

    Builder(SenderColumn known) {
      this.known = known;
      this.senders = known.senders;
      this.hashes = known.hashes;
      this.codes = known.codes();
    }

    SenderColumn known() {
      return known;
    }

    /** Moves down to a message. If true is returned, the caller adds it. */
    boolean lacks(long id) {
      top = Math.max(top, id);
      bottom = id;
      return !isSpoilt && !known.covers(id) && top - id < IDS_MAX;
    }

    void addRecalled() {
      set(RECALLED);
    }

    void add(ByteString sender, int filteredBytes) {
      if (sender.size() > SENDER_BYTES_MAX
          || filteredBytes > FILTERED_BYTES_MAX
          || codes == CODES_MAX) {
        isSpoilt = true;
      } else {
        set(filteredBytes << CODE_BITS | codeOf(sender.toByteArray()));
      }
    }

    private void set(int cell) {
      int index = (int) (top - bottom);
      if (index >= cells.length) {
        cells = Arrays.copyOf(cells, Math.min(IDS_MAX, 2 * index + IDS_MIN));
      }
      cells[index] = cell;
    }

    private int codeOf(byte[] sender) {
      int hash = Arrays.hashCode(sender);
      for (int code = FIRST_SENDER; code < codes; code++) {
        if (hashes[code] == hash && Arrays.equals(senders[code], sender)) {
          return code;
        }
      }
      // The arrays of a column are full, so they are never written.
      if (codes == senders.length) {
        senders = Arrays.copyOf(senders, 2 * codes);
        hashes = Arrays.copyOf(hashes, 2 * codes);
      }
      senders[codes] = sender;
      hashes[codes] = hash;
      return codes++;
    }

    /** Null if the known column should stay. */
    @Nullable SenderColumn build() {
      if (isSpoilt) {
        return empty(known.mark);
      }
      // A top below the known one is that of an older view.
      if (cells.length == 0 || top < known.top) {
        return null;
      }
      boolean joins = bottom - 1 <= known.top;
      long ids = top - (joins ? Math.min(bottom - 1, known.after()) : bottom - 1);
      if (ids < Math.min(known.cells.length, REPLACING_IDS_MIN)) {
        return null;
      }
      int[] all = Arrays.copyOf(cells, (int) Math.min(ids, IDS_MAX));
      if (top - known.top < all.length) {
        int from = (int) (top - known.top);
        System.arraycopy(
            known.cells, 0, all, from, Math.min(known.cells.length, all.length - from));
      }
      return codes == senders.length
          ? new SenderColumn(known.mark, top, all, senders, hashes)
          : new SenderColumn(
              known.mark, top, all, Arrays.copyOf(senders, codes), Arrays.copyOf(hashes, codes));
    }
  }
}
