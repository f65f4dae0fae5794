package io.tideline.server.command;

import com.google.common.primitives.Bytes;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.DedupRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.CommandResult;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * The records whose keys hold a reader's name: its cursors, and what is remembered of setting them.
 * Finds and removes them. Immutable.
 */
public final class ReaderRecords {

  /** The record tables that have them. */
  public static final List<Integer> TABLES = List.of(RecordTables.CURSOR, RecordTables.DEDUP);

  /** Records that one command removes, so that its batch fits into the smallest memory. */
  static final int REMOVED_MAX = 4_000;

  private static final byte DEVICE_SEPARATOR = '/';

  private final byte[] reader;
  private final boolean withDevices;

  public ReaderRecords(byte[] reader, boolean withDevices) {
    this.reader = reader;
    this.withDevices = withDevices;
  }

  /** Of any key in one of the {@link #TABLES}. */
  public static byte[] timelineOf(byte[] key) {
    return Arrays.copyOf(key, DedupRecord.timelineLength(key));
  }

  /** Whether a key in one of the {@link #TABLES} is the reader's. */
  public boolean has(int table, byte[] key) {
    int start = DedupRecord.timelineLength(key);
    if (table == RecordTables.DEDUP) {
      int edit = DedupRecord.editOf(key);
      if (edit != DedupRecord.CURSOR_SET && edit != DedupRecord.CURSOR_LAST_SET) {
        return false;
      }
      start += 2 + Long.BYTES;
    }
    // A zero follows each name: before a request id, or as the first byte of a length below 256.
    int end = start + reader.length;
    return end <= key.length - 2
        && Arrays.equals(key, start, end, reader, 0, reader.length)
        && (key[end] == 0 || (withDevices && key[end] == DEVICE_SEPARATOR));
  }

  /** Differs after each removal from a timeline, for tails; 0 for none in the dedup window. */
  public static long lastRemoval(ReadView view, byte[] timeline) throws IOException {
    Optional<byte[]> stored = view.record(RecordTables.DEDUP, removalKey(timeline));
    return stored.isPresent() ? DedupRecord.decode(stored.get()).sequenceId() : 0;
  }

  private static byte[] removalKey(byte[] timeline) {
    return DedupRecord.editKey(timeline, DedupRecord.CURSORS_REMOVED, 0);
  }

  static CommandResult remove(ApplyContext context, Command.RemoveCursors command)
      throws IOException {
    ReaderRecords records = new ReaderRecords(command.reader(), command.withDevices());
    int count = 0;
    int room = REMOVED_MAX;
    for (byte[] timeline : command.timelines()) {
      int cursors = records.removeCursors(context, timeline, room);
      count += cursors;
      room -= cursors;
      room -= records.removeSets(context, timeline, room);
      if (room == 0) {
        break;
      }
    }
    return new CommandResult.CursorsRemoved(count, room == 0);
  }

  private int removeCursors(ApplyContext context, byte[] timeline, int max) throws IOException {
    byte[] start = CursorRecord.lowestKey(timeline, reader);
    byte[] end = Bytes.concat(start, new byte[] {DEVICE_SEPARATOR + 1});
    int removed = removeRange(context, RecordTables.CURSOR, start, end, max);
    if (removed > 0) {
      long removal = Math.max(context.stamp, lastRemoval(context.view, timeline) + 1);
      Edits.remember(context, removalKey(timeline), removal, 0, 0);
    }
    return removed;
  }

  private int removeSets(ApplyContext context, byte[] timeline, int max) throws IOException {
    byte[] start = DedupRecord.editPrefix(timeline, DedupRecord.CURSOR_SET);
    byte[] end = DedupRecord.editPrefix(timeline, DedupRecord.CURSOR_LAST_SET + 1);
    return removeRange(context, RecordTables.DEDUP, start, end, max);
  }

  private int removeRange(ApplyContext context, int table, byte[] start, byte[] end, int max)
      throws IOException {
    int removed = 0;
    try (RecordCursor records = context.view.records(table, start, end)) {
      while (removed < max && records.next()) {
        byte[] key = records.key();
        if (has(table, key)) {
          context.out.deleteRecord(table, key);
          removed++;
        }
      }
    }
    return removed;
  }
}
