package io.tideline.server.command.ids;

import io.tideline.lsm.ReadView;
import io.tideline.lsm.WriteBatch;
import io.tideline.server.command.format.BinaryReader;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.RecordTables;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;

/**
 * The ids of a store with {@code time_ids}, during one log entry.
 *
 * <p>Timelines that begin with the same field need one rising sequence. A record for each such
 * field would cost every append a read and a write. So the partition keeps one {@link #highest} id,
 * which splits copy and merges raise.
 */
public final class TimeIds {

  private static final byte[] RECORD_KEY = {6};
  private static final int FORMAT = 1;

  /** Time ids begin within this many microseconds; the rest is room for further appends. */
  private static final int SPREAD_MICROS = 900;

  /** 2^64 divided by the golden ratio, for Fibonacci hashing. Replayed logs depend on it. */
  private static final long SPREAD_FACTOR = 0x9E3779B97F4A7C15L;

  private static final long UNREAD = -1;

  private final ReadView view;
  private long highest = UNREAD;
  private boolean isRaised;

  /**
   * @param view the state before the log entry
   */
  public TimeIds(ReadView view) {
    this.view = view;
  }

  /** An id above {@code last}, and at least {@code earliest}. */
  public static long next(byte[] timeline, long last, long earliest, long commandNumber) {
    if (last >= earliest) {
      return last + 1;
    }
    // Stands in for the microseconds that stamps lack, so that timelines rarely share an id.
    long hash = (Arrays.hashCode(timeline) + last) * SPREAD_FACTOR;
    return earliest + (((hash ^ commandNumber) * SPREAD_FACTOR) >>> Integer.SIZE) % SPREAD_MICROS;
  }

  /** Lets a merged partition go on above the ids of both parts. */
  public static void merge(ReadView left, ReadView right, WriteBatch out) throws IOException {
    long id = Math.max(read(left), read(right));
    if (id > 0) {
      put(out, id);
    }
  }

  /** Of all that were ever passed to {@link #raise}; 0 if there were none. */
  public long highest() throws IOException {
    if (highest == UNREAD) {
      highest = read(view);
    }
    return highest;
  }

  public void raise(long id) throws IOException {
    if (id > highest()) {
      highest = id;
      isRaised = true;
    }
  }

  /** After the last append of the log entry. */
  public void write(WriteBatch out) {
    if (isRaised) {
      put(out, highest);
    }
  }

  private static long read(ReadView view) throws IOException {
    Optional<byte[]> stored = view.record(RecordTables.PARTITION, RECORD_KEY);
    if (stored.isEmpty()) {
      return 0;
    }
    BinaryReader in = new BinaryReader(stored.get());
    int format = in.readByte();
    if (format != FORMAT) {
      throw new FormatException(
          "record of time ids has format " + format + ", this program reads " + FORMAT);
    }
    long id = in.readLong();
    in.expectEnd();
    return id;
  }

  private static void put(WriteBatch out, long id) {
    byte[] value = new BinaryWriter().putByte(FORMAT).putLong(id).toByteArray();
    out.putRecord(RecordTables.PARTITION, RECORD_KEY, value, WriteBatch.NEVER);
  }
}
