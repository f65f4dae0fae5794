package io.tideline.server.command;

import io.tideline.lsm.Direction;
import io.tideline.lsm.EditMark;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineBounds;
import io.tideline.lsm.TimelineCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.WriteBatch;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.format.BinaryReader;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.RecordTables;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The ids that a partition must not give, because it may have given them in writes that it has
 * lost: after a restore, or after most of its disks were lost. One record in {@link
 * RecordTables#PARTITION}.
 *
 * <p>The lost writes are unknown, so the floor follows from time alone. It therefore also covers
 * timelines that the partition has never heard of, and what followed any earlier restore.
 *
 * <p>A load of MONOTONIC ids sets only the offset: it <i>lifts</i> the numbers above those ids.
 *
 * @param timeMillis when the partition went on; 0 if it never lost writes
 * @param throughSequenceId no id up to this one is given
 * @param indexOffset added to the log index in MONOTONIC ids and meta versions
 */
public record IdFloor(long timeMillis, long throughSequenceId, long indexOffset) {

  public static final IdFloor NONE = new IdFloor(0, 0, 0);

  static final byte[] RECORD_KEY = {5};

  private static final int VERSION = 1;

  /**
   * More than one timeline can take. DENSE ids and time ids stay below 2^53 until the year 2255.
   */
  static final long IDS_PER_MILLI = 1_000;

  /** More than a partition commits on average, for each log entry waits for a sync. */
  private static final long LOG_ENTRIES_PER_MILLI = 16;

  /** Numbers that are ahead of the time by less are behind it again once a node has restarted. */
  private static final long LEAD_MILLIS_MAX = 100;

  /** Above a floor: just enough for {@link CommandBatch#COMMANDS_MAX}, to leave room for time. */
  private static final int ORDINAL_BITS = 17;

  /** The year 2107. A clock beyond it must leave room for further entries. */
  private static final long INDEX_BY_TIME_MAX = (Long.MAX_VALUE >>> ORDINAL_BITS) - (1L << 40);

  /** More deletions than a timeline can have; as a time, the year 2004. */
  private static final long DELETIONS_MAX = 1L << 40;

  /** The floor of the partition that a reader's view shows. Reads nothing. */
  public static IdFloor of(ReadView view) {
    return view instanceof FlooredView floored ? floored.floor() : NONE;
  }

  /** A number that rises with the views of a timeline, also through splits and restores. */
  public static long versionOf(ReadView view) throws IOException {
    return read(view).commandNumber(view.state().position().index(), 0);
  }

  /** The view that {@link #attachTo} was given. */
  public static ReadView detached(ReadView view) {
    return view instanceof FlooredView floored ? floored.view() : view;
  }

  /** The view for a reader, who finds this floor with {@link #of}. */
  public ReadView attachTo(ReadView view) {
    return isRaised() ? new FlooredView(view, this) : view;
  }

  public boolean isRaised() {
    return timeMillis != 0;
  }

  /** Whether numbers follow the log index as they do in a new partition. */
  boolean isNone() {
    return !isRaised() && indexOffset == 0;
  }

  /** A floor that is raised at this time is above all ids up to this one. */
  public static long idsThrough(long timeMillis, StoreOptions store) {
    return NONE.raised(timeMillis, 0, store).throughSequenceId;
  }

  /** Whether a timeline of this {@link #epoch} skips an id above its last, once it goes on. */
  public static boolean willSkip(long sequenceId, long epoch, StoreOptions store) {
    return store.getSequenceMode() != SequenceMode.SEQUENCE_MODE_MANUAL
        && epoch > DELETIONS_MAX
        && sequenceId <= idsThrough(epoch, store);
  }

  /** The floor whose numbers, from a log entry on, are above an id that this one's are not. */
  IdFloor lifted(long sequenceId, long logIndex) {
    long index = Math.max(indexAfter(logIndex), (sequenceId >>> ORDINAL_BITS) + 1);
    return new IdFloor(timeMillis, throughSequenceId, index - logIndex);
  }

  /** The epoch that callers see: higher than any before the loss, so that they notice it. */
  public long epoch(long deletions) {
    return timeMillis + deletions;
  }

  /** No revision of a meta up to this one is given. */
  long throughRevision() {
    return timeMillis * IDS_PER_MILLI;
  }

  /** The MONOTONIC id or meta version of a command: it rises over all commands of the log. */
  long commandNumber(long logIndex, int ordinal) {
    int bits = isNone() ? CommandBatch.ORDINAL_BITS : ORDINAL_BITS;
    long index = logIndex + indexOffset;
    if (index > Long.MAX_VALUE >>> bits) {
      throw new IllegalStateException("log index " + index + " leaves no room for command numbers");
    }
    return (index << bits) | ordinal;
  }

  /** The lowest index with offset whose numbers, above a floor, follow those of a log entry. */
  private long indexAfter(long logIndex) {
    return commandNumber(logIndex + 1, 0) >>> ORDINAL_BITS;
  }

  /**
   * The floor after a {@link Command.RaiseIdFloor}.
   *
   * @param logIndex of that command
   */
  IdFloor raised(long nowMillis, long logIndex, StoreOptions store) {
    long byTime = Math.min(nowMillis * LOG_ENTRIES_PER_MILLI, INDEX_BY_TIME_MAX);
    long index = Math.max(byTime, indexAfter(logIndex));
    long through =
        store.getSequenceMode() == SequenceMode.SEQUENCE_MODE_DENSE || store.getTimeIds()
            ? nowMillis * IDS_PER_MILLI
            : (index << ORDINAL_BITS) - 1;
    return new IdFloor(nowMillis, through, index - logIndex);
  }

  /**
   * The floor of the partition that two become. Its numbers go on just above theirs: if they ran
   * ahead of the time, the next floor would be too low.
   *
   * @param lastIndex of this partition's log; the merged log goes on from the higher one
   */
  IdFloor merged(long lastIndex, IdFloor other, long otherLastIndex) {
    if (isNone() && other.isNone()) {
      return NONE;
    }
    long index = Math.max(indexAfter(lastIndex), other.indexAfter(otherLastIndex));
    return new IdFloor(
        Math.max(timeMillis, other.timeMillis),
        Math.max(throughSequenceId, other.throughSequenceId),
        index - Math.max(lastIndex, otherLastIndex));
  }

  /**
   * Prepares a floor that is raised after a leap in the log, so that its numbers do not leap too:
   * if they ran ahead of the time, the next floor would be too low. They do leap if the clock is
   * behind them, for then nothing else keeps them above the lost ones.
   *
   * @param indexes how many the log skips
   */
  public static void beforeLeap(Engine engine, long indexes, long nowMillis) throws IOException {
    IdFloor floor;
    try (ReadView view = engine.view()) {
      floor = read(view);
    }
    LogPosition last = engine.appliedState().position();
    long knownMillis = Math.max(floor.timeMillis, engine.appliedState().timeMillis());
    long byTime = (knownMillis + LEAD_MILLIS_MAX) * LOG_ENTRIES_PER_MILLI;
    if (floor.isRaised() && nowMillis > knownMillis && floor.indexAfter(last.index()) <= byTime) {
      IdFloor lowered =
          new IdFloor(floor.timeMillis, floor.throughSequenceId, floor.indexOffset - indexes);
      WriteBatch batch = new WriteBatch().clear(new LogPosition(last.index() + 1, last.term()));
      batch.putRecord(RecordTables.PARTITION, RECORD_KEY, lowered.encode(), WriteBatch.NEVER);
      engine.apply(batch);
    }
  }

  /** As stored, for a view of the engine itself. */
  public static IdFloor read(ReadView view) throws IOException {
    Optional<byte[]> stored = view.record(RecordTables.PARTITION, RECORD_KEY);
    return stored.isPresent() ? decode(stored.get()) : NONE;
  }

  /** Version u8, then the numbers as i64. */
  byte[] encode() {
    return new BinaryWriter()
        .putByte(VERSION)
        .putLong(timeMillis)
        .putLong(throughSequenceId)
        .putLong(indexOffset)
        .toByteArray();
  }

  static IdFloor decode(byte[] bytes) throws FormatException {
    BinaryReader in = new BinaryReader(bytes);
    int version = in.readByte();
    if (version != VERSION) {
      throw new FormatException(
          "id floor version " + version + " is unknown, this program reads " + VERSION);
    }
    IdFloor floor = new IdFloor(in.readLong(), in.readLong(), in.readLong());
    in.expectEnd();
    return floor;
  }

  /** A view that carries its partition's floor, so that no poll has to look that record up. */
  private record FlooredView(ReadView view, IdFloor floor) implements ReadView {

    @Override
    public EngineState state() {
      return view.state();
    }

    @Override
    public Optional<TimelineHead> head(byte[] timeline) throws IOException {
      return view.head(timeline);
    }

    @Override
    public Optional<Long> firstRetainedSequenceId(byte[] timeline) throws IOException {
      return view.firstRetainedSequenceId(timeline);
    }

    @Override
    public Optional<TimelineBounds> bounds(byte[] timeline) throws IOException {
      return view.bounds(timeline);
    }

    @Override
    public RowCursor scan(byte[] timeline, long low, long high, Direction direction)
        throws IOException {
      return view.scan(timeline, low, high, direction);
    }

    @Override
    public Optional<EditMark> editMark(byte[] timeline) {
      return view.editMark(timeline);
    }

    @Override
    public Optional<byte[]> record(int table, byte[] key) throws IOException {
      return view.record(table, key);
    }

    @Override
    public TimelineCursor timelines(
        byte @Nullable [] start, byte @Nullable [] end, Direction direction) throws IOException {
      return view.timelines(start, end, direction);
    }

    @Override
    public RecordCursor records(
        int table, byte @Nullable [] start, byte @Nullable [] end, Direction direction)
        throws IOException {
      return view.records(table, start, end, direction);
    }

    @Override
    public void close() {
      view.close();
    }
  }
}
