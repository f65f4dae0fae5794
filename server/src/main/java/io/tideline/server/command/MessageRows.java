package io.tideline.server.command;

import io.tideline.lsm.Direction;
import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.v1.EntryKind;
import io.tideline.server.command.format.ChangePage;
import io.tideline.server.command.format.ChangePage.Stretch;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.Revision;
import io.tideline.server.command.format.VacantIds;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a timeline without its CHANGE entries. It scans only between the long stretches and
 * vacant ids of the {@link ChangeIndex}, so it meets neither their rows nor their tombstones. Other
 * CHANGE entries are stepped over.
 *
 * <p>Threading and lifetime as {@link RowCursor}.
 */
public final class MessageRows implements RowCursor {

  /**
   * Hears of each CHANGE entry or stretch that is passed. It may wait, or throw to end the scan.
   */
  public interface Pacer {
    void passRow() throws IOException;
  }

  private final ReadView view;
  private final ChangeIndex index;
  private final Direction direction;

  // The ids [low, high) are left after the present scan.
  private long low;
  private long high;

  private @Nullable RowCursor rows;
  private Pacer pacer = () -> {};
  private int expectedRows;
  private long passedChanges;

  private MessageRows(ReadView view, ChangeIndex index, long low, long high, Direction direction) {
    this.view = view;
    this.index = index;
    this.low = low;
    this.high = high;
    this.direction = direction;
  }

  /** As {@link ReadView#scan}. */
  public static MessageRows scan(
      ReadView view, byte[] timeline, long low, long high, Direction direction) throws IOException {
    return new MessageRows(view, ChangeIndex.read(view, timeline), low, high, direction);
  }

  /** For a call, which may meet any number of CHANGE entries that no index has. */
  public MessageRows pacedBy(Pacer newPacer) {
    pacer = newPacer;
    return this;
  }

  /** Whether a list of conversations may show a row as the last message. */
  public static boolean isListed(int kind, byte[] value) {
    try {
      return !isChange(kind) && !Revision.isRecalled(value);
    } catch (FormatException _) {
      return true; // A list ends here too, and reports the damage.
    }
  }

  static boolean isChange(int kind) {
    return kind == EntryKind.ENTRY_KIND_CHANGE_VALUE;
  }

  @Override
  public boolean next() throws IOException {
    while (true) {
      while (rows != null && rows.next()) {
        if (!isChange(rows.kind())) {
          return true;
        }
        pass(1);
      }
      close();
      if (low >= high) {
        return false;
      }
      if (direction == Direction.FORWARD) {
        openLowest();
      } else {
        openHighest();
      }
    }
  }

  /** Scans up to the next vacant ids or long stretch, or to the end of a page. */
  private void openLowest() throws IOException {
    long from = low;
    VacantIds.Range vacant = index.vacant.atOrAfter(from);
    if (vacant.after() < from) {
      pass(1);
      low = vacant.through() + 1;
      return;
    }
    ChangePage page = index.pageOf(from);
    for (Stretch stretch : page.stretches()) {
      if (stretch.isLong() && stretch.through() >= from && stretch.after() < vacant.after()) {
        pass(stretch.entries());
        low = stretch.through() + 1;
        open(from, Math.min(high, stretch.after() + 1));
        return;
      }
    }
    low = page.through() == index.through() ? high : Math.min(high, page.through() + 1);
    low = vacant.after() < low ? vacant.after() + 1 : low;
    open(from, low);
  }

  private void openHighest() throws IOException {
    long to = high;
    VacantIds.Range vacant = index.vacant.atOrBefore(to - 1);
    if (vacant.after() < vacant.through() && vacant.through() >= to - 1) {
      pass(1);
      high = vacant.after() + 1;
      return;
    }
    ChangePage page = index.pageOf(to - 1);
    for (Stretch stretch : page.stretches().reversed()) {
      if (stretch.isLong() && stretch.after() < to - 1 && stretch.through() > vacant.through()) {
        pass(stretch.entries());
        high = stretch.after() + 1;
        open(Math.max(low, stretch.through() + 1), to);
        return;
      }
    }
    boolean isOldest = page.after() == ChangePage.FIRST || page.after() >= to - 1;
    high = isOldest ? low : Math.max(low, page.after() + 1);
    high = vacant.through() > high ? vacant.through() + 1 : high;
    open(high, to);
  }

  private void open(long from, long to) throws IOException {
    if (from < to) {
      rows = view.scan(index.timeline, from, to, direction);
      rows.expect(expectedRows);
    }
  }

  private void pass(int changes) throws IOException {
    pacer.passRow();
    passedChanges += changes;
    MemoryOnly.skipsRow();
  }

  /** What the CHANGE entries have cost so far, in rows. It is the same on all replicas. */
  long passedChanges() {
    return passedChanges;
  }

  private RowCursor row() {
    if (rows == null) {
      throw new IllegalStateException("the cursor does not stand on a row");
    }
    return rows;
  }

  @Override
  public long sequenceId() {
    return row().sequenceId();
  }

  @Override
  public long timestampMillis() {
    return row().timestampMillis();
  }

  @Override
  public int kind() {
    return row().kind();
  }

  @Override
  public int valueSize() {
    return row().valueSize();
  }

  @Override
  public void copyValue(byte[] dst, int offset) {
    row().copyValue(dst, offset);
  }

  @Override
  public void expect(int count) {
    expectedRows = count;
  }

  @Override
  public void close() {
    if (rows != null) {
      rows.close();
      rows = null;
    }
  }
}
