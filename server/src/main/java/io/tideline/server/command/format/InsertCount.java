package io.tideline.server.command.format;

import io.tideline.lsm.ReadView;
import java.io.IOException;
import java.util.Optional;

/**
 * How many entries of a timeline its head does not count: those that were put below the last id,
 * and those that were gone before the timeline was loaded. One record per timeline in {@link
 * RecordTables#INSERT_COUNT}.
 */
public record InsertCount(long entries) {

  private static final int VERSION = 1;

  public static InsertCount read(ReadView view, byte[] timeline) throws IOException {
    Optional<byte[]> stored = view.record(RecordTables.INSERT_COUNT, timeline);
    return stored.isPresent() ? decode(stored.get()) : new InsertCount(0);
  }

  /** Version u8, then the number as i64. */
  public byte[] encode() {
    return new BinaryWriter().putByte(VERSION).putLong(entries).toByteArray();
  }

  public static InsertCount decode(byte[] bytes) throws FormatException {
    BinaryReader in = new BinaryReader(bytes);
    int version = in.readByte();
    if (version != VERSION) {
      throw new FormatException(
          "insert count version " + version + " is unknown, this program reads " + VERSION);
    }
    InsertCount count = new InsertCount(in.readLong());
    in.expectEnd();
    return count;
  }
}
