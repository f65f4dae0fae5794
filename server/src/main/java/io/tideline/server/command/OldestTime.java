package io.tideline.server.command;

import io.tideline.lsm.ReadView;
import io.tideline.lsm.WriteBatch;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.command.format.BinaryReader;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.RecordTables;
import java.io.IOException;
import java.util.Optional;

/**
 * How far back a timeline goes whose entries came with their own times. They can be older than
 * their store, and so expire before the store is as old as its TTL. One record per timeline in
 * {@link RecordTables#OLDEST_TIME}. DENSE stores have none: their ids show what is missing.
 *
 * @param millis no entry of the timeline was older
 */
public record OldestTime(long millis) {

  private static final int VERSION = 1;

  /** Of a timeline without a record, which is no older than its store. */
  private static final OldestTime NONE = new OldestTime(Long.MAX_VALUE);

  public static OldestTime read(ReadView view, byte[] timeline) throws IOException {
    Optional<byte[]> stored = view.record(RecordTables.OLDEST_TIME, timeline);
    return stored.isPresent() ? decode(stored.get()) : NONE;
  }

  /** Notes that a timeline has or had an entry of this time. */
  static void note(ApplyContext context, byte[] timeline, long millis) throws IOException {
    if (context.state().options().sequenceMode() != SequenceMode.SEQUENCE_MODE_DENSE
        && context.lowerOldestMillis(timeline, millis)) {
      byte[] value = new OldestTime(millis).encode();
      context.out.putRecord(RecordTables.OLDEST_TIME, timeline, value, WriteBatch.NEVER);
    }
  }

  /** Version u8, then the time as i64. */
  byte[] encode() {
    return new BinaryWriter().putByte(VERSION).putLong(millis).toByteArray();
  }

  static OldestTime decode(byte[] bytes) throws FormatException {
    BinaryReader in = new BinaryReader(bytes);
    int version = in.readByte();
    if (version != VERSION) {
      throw new FormatException(
          "oldest time version " + version + " is unknown, this program reads " + VERSION);
    }
    OldestTime time = new OldestTime(in.readLong());
    in.expectEnd();
    return time;
  }
}
