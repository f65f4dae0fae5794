package io.tideline.server.command;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.command.format.BinaryReader;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.RecordTables;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Until when the trimmed entries of a timeline were appended. A scan from a later time misses none
 * of them. One record per timeline in {@link RecordTables#TRIM_TIME}.
 *
 * <p>A trim may leave the record out; scans then assume that entries are missing. {@link Retention}
 * does outside conversations, because the record would add a read and a write to each append.
 *
 * @param throughSequenceId the trim mark; under another one the time means nothing
 * @param newestMillis no trimmed entry is newer; 0 if trims have removed none
 */
public record TrimTime(long throughSequenceId, long newestMillis) {

  private static final int VERSION = 1;

  /** The {@link #newestMillis} of a timeline, empty if it is not known. */
  public static OptionalLong read(ReadView view, byte[] timeline, TimelineHead head)
      throws IOException {
    if (head.trimmedThrough() == TimelineHead.NOTHING_TRIMMED) {
      return OptionalLong.of(0);
    }
    Optional<byte[]> stored = view.record(RecordTables.TRIM_TIME, timeline);
    TrimTime time = stored.isPresent() ? decode(stored.get()) : null;
    return time != null && time.throughSequenceId == head.trimmedThrough()
        ? OptionalLong.of(time.newestMillis)
        : OptionalLong.empty();
  }

  /** Notes the time for the trim mark that a command has just set. */
  static void note(ApplyContext context, byte[] timeline) throws IOException {
    if (!context.isActive(ClusterVersion.V0_3)) {
      return;
    }
    if (context.state().options().sequenceMode() == SequenceMode.SEQUENCE_MODE_MANUAL) {
      return; // It has no scans by time.
    }
    long through = context.head(timeline).trimmedThrough();
    OptionalLong newest = newestThrough(context, timeline, through);
    if (newest.isPresent()) {
      byte[] value = new TrimTime(through, newest.getAsLong()).encode();
      context.out.putRecord(RecordTables.TRIM_TIME, timeline, value, WriteBatch.NEVER);
    }
  }

  private static OptionalLong newestThrough(ApplyContext context, byte[] timeline, long through)
      throws IOException {
    TimelineHead before = context.view.head(timeline).orElse(null);
    if (before == null || through > before.lastSequenceId()) {
      // The same entry of the log has appended it.
      return OptionalLong.of(context.appendMillis(context.timeline(timeline)));
    }
    try (RowCursor newest =
        context.view.scan(timeline, Long.MIN_VALUE, through + 1, Direction.BACKWARD)) {
      return newest.next()
          ? OptionalLong.of(newest.timestampMillis())
          : read(context.view, timeline, before);
    } catch (CorruptionException _) {
      return OptionalLong.empty(); // The trim may be there to get rid of just this damage.
    }
  }

  /** Version u8, then the numbers as i64. */
  byte[] encode() {
    return new BinaryWriter()
        .putByte(VERSION)
        .putLong(throughSequenceId)
        .putLong(newestMillis)
        .toByteArray();
  }

  static TrimTime decode(byte[] bytes) throws FormatException {
    BinaryReader in = new BinaryReader(bytes);
    int version = in.readByte();
    if (version != VERSION) {
      throw new FormatException(
          "trim time version " + version + " is unknown, this program reads " + VERSION);
    }
    TrimTime time = new TrimTime(in.readLong(), in.readLong());
    in.expectEnd();
    return time;
  }
}
