package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import io.tideline.lsm.EditMark;
import io.tideline.server.command.format.WireFields;
import io.tideline.server.service.read.FieldSelection;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Who has sent the newest messages of a DENSE timeline: all that a count of unread messages needs
 * of their rows, in four bytes for each id. It is the same for all readers. It also has the newest
 * row, so a list reads no row of an unchanged timeline.
 *
 * <p>A <i>sender</i> is an encoded message with only the field that the unread filter compares.
 *
 * <p>It holds for all views with its {@link EditMark}, from their first retained id on. Immutable.
 */
final class SenderColumn {

  /** The cell of an id without a message. */
  static final int NO_MESSAGE = 0;

  private static final int RECALLED = 1;

  /** Enough for a thousand unread messages among as many own ones. */
  static final int IDS_MAX = 2_048;

  /** A usual chat message. A larger one would take the room of several timelines. */
  static final int NEWEST_BYTES_MAX = 512;

  /** Heap of the newest row, but for its value. */
  private static final int NEWEST_OVERHEAD_BYTES = 52;

  private static final int CELLS_INITIAL = 4;
  private static final int[] NO_CELLS = {};

  /** A shorter scan that does not reach the known column is not worth its loss. */
  private static final int REPLACING_IDS_MIN = 32;

  static final int FIRST_SENDER = 2;
  private static final int CODE_BITS = 11;
  private static final int CODES_MAX = 1 << CODE_BITS;
  private static final int FILTERED_BYTES_MAX = -1 >>> CODE_BITS;
  private static final int SENDER_BYTES_MAX = 128;

  /** Heap of a sender, but for its bytes. */
  private static final int SENDER_OVERHEAD_BYTES = 28;

  private static final byte[][] NO_SENDERS = new byte[FIRST_SENDER][0];
  private static final int[] NO_FINGERPRINTS = new int[FIRST_SENDER];

  private final EditMark mark;
  private final long top;

  /** From {@link #top} down: the bytes that the row costs a filter, then its code. */
  private final int[] cells;

  // By code. Later columns share them until a new sender comes.
  private final byte[][] senders;
  private final int[] fingerprints;

  /** The newest row that is no CHANGE, for as long as the timeline ends at {@link #lastId}. */
  private final NewestMessages.@Nullable Row newest;

  private final long lastId;

  private SenderColumn(
      EditMark mark,
      long top,
      int[] cells,
      byte[][] senders,
      int[] fingerprints,
      NewestMessages.@Nullable Row newest,
      long lastId) {
    this.mark = mark;
    this.top = top;
    this.cells = cells;
    this.senders = senders;
    this.fingerprints = fingerprints;
    this.newest = newest;
    this.lastId = lastId;
  }

  static SenderColumn empty(EditMark mark) {
    return new SenderColumn(mark, 0, NO_CELLS, NO_SENDERS, NO_FINGERPRINTS, null, 0);
  }

  /** What still holds under a later mark, if no row below an id was edited. */
  SenderColumn below(long editedId, EditMark later) {
    if (editedId <= after() + 1) {
      return empty(later);
    }
    long newTop = Math.min(top, editedId - 1);
    int[] kept =
        newTop == top ? cells : Arrays.copyOfRange(cells, (int) (top - newTop), cells.length);
    return new SenderColumn(later, newTop, kept, senders, fingerprints, null, 0);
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

  boolean hasSenderOf(long id) {
    return covers(id) && code(cell(id)) >= FIRST_SENDER;
  }

  int cell(long id) {
    return cells[(int) (top - id)];
  }

  static int code(int cell) {
    return cell & (CODES_MAX - 1);
  }

  static int filteredBytes(int cell) {
    return cell >>> CODE_BITS;
  }

  /** All codes are smaller. */
  int codes() {
    return senders.length;
  }

  byte[] sender(int code) {
    return senders[code];
  }

  /** As {@link WireEquality#fingerprintOf} the sender's value. */
  int fingerprint(int code) {
    return fingerprints[code];
  }

  int heapBytes() {
    int bytes =
        Integer.BYTES * cells.length
            + (newest == null ? 0 : NEWEST_OVERHEAD_BYTES + newest.value().length);
    for (int code = FIRST_SENDER; code < senders.length; code++) {
      bytes += SENDER_OVERHEAD_BYTES + senders[code].length;
    }
    return bytes;
  }

  /**
   * Extends a column by the messages that one backward scan meets. The scan may leave out only what
   * the column covers.
   */
  static final class Builder {
    private final SenderColumn known;
    private final long lastId;
    private NewestMessages.@Nullable Row newest;
    private byte[][] senders;
    private int[] fingerprints;
    private int codes;

    // Of the first message and the last that were met; 0 before the first.
    private long top;
    private long bottom;

    /** From {@link #top} down; empty while nothing is new. */
    private int[] cells = NO_CELLS;

    /** Whether a message did not fit a cell. */
    private boolean isSpoilt;

    /**
     * @param lastId of the timeline in the scanned view
     */
    Builder(SenderColumn known, long lastId) {
      this.known = known;
      this.lastId = lastId;
      this.newest = known.lastId == lastId ? known.newest : null;
      this.senders = known.senders;
      this.fingerprints = known.fingerprints;
      this.codes = known.codes();
    }

    SenderColumn known() {
      return known;
    }

    /** The row that the scan would meet first; null if it has to be read. */
    NewestMessages.@Nullable Row newest() {
      return newest;
    }

    /** Moves down to a message. If true is returned, the caller adds it. */
    boolean lacks(NewestMessages.Row row) {
      if (top == 0 && row.value().length <= NEWEST_BYTES_MAX) {
        newest = row;
      }
      long id = row.sequenceId();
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
        cells = Arrays.copyOf(cells, Math.min(IDS_MAX, 2 * index + CELLS_INITIAL));
      }
      cells[index] = cell;
    }

    private int codeOf(byte[] sender) {
      int fingerprint =
          WireEquality.fingerprintOf(FieldSelection.ALL.firstValue(new WireFields(sender)));
      for (int code = FIRST_SENDER; code < codes; code++) {
        if (fingerprints[code] == fingerprint && Arrays.equals(senders[code], sender)) {
          return code;
        }
      }
      // The arrays of a column are full, so they are never written.
      if (codes == senders.length) {
        senders = Arrays.copyOf(senders, 2 * codes);
        fingerprints = Arrays.copyOf(fingerprints, 2 * codes);
      }
      senders[codes] = sender;
      fingerprints[codes] = fingerprint;
      return codes++;
    }

    /** Null if the known column should stay. */
    @Nullable SenderColumn build() {
      if (isSpoilt) {
        return empty(known.mark);
      }
      // A top below the known one is that of an older view.
      if (cells.length == 0 || top < known.top) {
        return withNewest();
      }
      boolean joins = bottom - 1 <= known.top;
      long ids = top - (joins ? Math.min(bottom - 1, known.after()) : bottom - 1);
      if (ids < Math.min(known.cells.length, REPLACING_IDS_MIN)) {
        return withNewest();
      }
      int[] all = Arrays.copyOf(cells, (int) Math.min(ids, IDS_MAX));
      if (top - known.top < all.length) {
        int from = (int) (top - known.top);
        System.arraycopy(
            known.cells, 0, all, from, Math.min(known.cells.length, all.length - from));
      }
      if (codes < senders.length) {
        senders = Arrays.copyOf(senders, codes);
        fingerprints = Arrays.copyOf(fingerprints, codes);
      }
      return new SenderColumn(known.mark, top, all, senders, fingerprints, newest, lastId);
    }

    private @Nullable SenderColumn withNewest() {
      return newest == null || lastId <= known.lastId
          ? null
          : new SenderColumn(
              known.mark,
              known.top,
              known.cells,
              known.senders,
              known.fingerprints,
              newest,
              lastId);
    }
  }
}
