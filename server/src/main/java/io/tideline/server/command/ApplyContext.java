package io.tideline.server.command;

import io.tideline.lsm.Direction;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.RememberedUpdate;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.format.ByteKey;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.DedupRecord;
import io.tideline.server.command.format.DeletedMetas;
import io.tideline.server.command.format.InsertCount;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.SealRecord;
import io.tideline.server.command.ids.TimeIds;
import io.tideline.server.identifier.PartitionKeys;
import io.tideline.server.receipt.Receipts;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state as the commands of one log entry see it: the engine's content before the entry,
 * overlaid with what earlier commands of the same entry did. Maps are only looked up, never walked.
 */
final class ApplyContext implements AutoCloseable {

  /**
   * What commands need of a timeline's head.
   *
   * @param lastMillis the time of its last append
   */
  record Head(
      boolean exists,
      long lastSequenceId,
      long trimmedThrough,
      long epoch,
      long lastMillis,
      long appendedCount) {

    static final Head NONE = new Head(false, 0, TimelineHead.NOTHING_TRIMMED, 0, 0, 0);

    static Head of(TimelineHead stored) {
      return new Head(
          true,
          stored.lastSequenceId(),
          stored.trimmedThrough(),
          stored.epoch(),
          stored.lastAppendMillis(),
          stored.appendedCount());
    }

    /** Whether the timeline has not come as far as this id. */
    boolean isBelow(long sequenceId) {
      return !exists || lastSequenceId < sequenceId;
    }

    Head withLast(long sequenceId) {
      return isBelow(sequenceId) ? withAppend(sequenceId, lastMillis) : this;
    }

    /** After an append. */
    Head withAppend(long sequenceId, long millis) {
      return new Head(true, sequenceId, trimmedThrough, epoch, millis, appendedCount + 1);
    }

    /** After the timeline was deleted: nothing up to its last id is left. */
    Head withoutRows() {
      return exists ? withTrim(lastSequenceId).withEpoch(epoch + 1) : this;
    }

    Head withTrim(long through) {
      return new Head(
          exists,
          lastSequenceId,
          Math.max(trimmedThrough, through),
          epoch,
          lastMillis,
          appendedCount);
    }

    Head withEpoch(long newEpoch) {
      return new Head(exists, lastSequenceId, trimmedThrough, newEpoch, lastMillis, appendedCount);
    }
  }

  /** A timeline whose head was looked up, so that a command need not do so again. */
  static final class Timeline {
    /** Before the entry. */
    final Head before;

    private final byte[] key;
    private Head head;

    /** The place in the entry of the last command that appended to it. */
    private int appendOrdinal = -1;

    private Timeline(byte[] key, Head head) {
      this.key = key;
      this.before = head;
      this.head = head;
    }

    /** After the commands so far. */
    Head head() {
      return head;
    }
  }

  /** A readable row. */
  record Row(long timestampMillis, int kind, byte[] value) {}

  private record RowKey(ByteKey timeline, long sequenceId) implements Comparable<RowKey> {
    @Override
    public int compareTo(RowKey other) {
      int order = timeline.compareTo(other.timeline);
      return order != 0 ? order : Long.compare(sequenceId, other.sequenceId);
    }
  }

  final LogPosition position;

  /** The partition's time: what has expired by it is gone. */
  final long now;

  /** What is written bears this time, which may be ahead of {@link #now}. */
  final long stamp;

  final WriteBatch out;

  /** The state before the entry. */
  final ReadView view;

  final Receipts receipts;
  final TimeIds timeIds;

  /** What {@link Retention} has read for this entry, in bytes. */
  long countedBytes;

  /** How many messages {@link Expiries} has looked at for this entry. */
  int expiredCount;

  /** The bytes of the rows in which this entry has counted loaded reactions. */
  long recountedBytes;

  private final Map<ByteKey, Timeline> timelines;
  private final Map<ByteKey, DedupRecord> dedups = new HashMap<>();
  private final Map<ByteKey, RememberedUpdate> updates = new HashMap<>();
  private final Map<ByteKey, Optional<MetaRecord>> metas = new HashMap<>();
  private final Map<ByteKey, CursorRecord> cursors = new HashMap<>();
  private final Map<ByteKey, InsertCount> inserts = new HashMap<>();
  private final Map<ByteKey, SkippedIds> skipped = new HashMap<>();
  private final Set<ByteKey> loaded = new HashSet<>();
  private final Map<ByteKey, Long> oldestMillis = new HashMap<>();

  /**
   * The last change in {@link #out} of each row that has one, as far as {@link #rowChangesEnd}.
   * Filled when a command asks for a row: appends alone need no such map.
   */
  private final Map<RowKey, Integer> rowChanges = new HashMap<>();

  private int rowChangesEnd;

  /** Null until a command asks for it. */
  private @Nullable DeletedMetas deletedMetas;

  /** Null until a command asks for it. */
  private @Nullable SealRecord seal;

  /** Null until a command asks for it. */
  private ErasureMarks.@Nullable Salt salt;

  /** Null until a command asks for it. */
  private @Nullable Conversations conversations;

  private @Nullable PartitionState state;
  private IdFloor floor;
  private int ordinal;

  /**
   * @param commands how many the entry has
   */
  ApplyContext(
      LogPosition position,
      long now,
      long stamp,
      ReadView view,
      WriteBatch out,
      @Nullable PartitionState state,
      IdFloor floor,
      Receipts receipts,
      int commands) {
    this.timelines = HashMap.newHashMap(commands);
    this.position = position;
    this.now = now;
    this.stamp = stamp;
    this.view = view;
    this.receipts = receipts;
    this.timeIds = new TimeIds(view);
    this.out = out;
    this.state = state;
    this.floor = floor;
  }

  /** Moves on to the command at {@code index} of the entry. */
  void startCommand(int index) {
    ordinal = index;
  }

  /** A number that rises over all commands of the log; at least 1. */
  long commandNumber() {
    return floor.commandNumber(position.index(), ordinal);
  }

  @Nullable PartitionState stateOrNull() {
    return state;
  }

  PartitionState state() {
    PartitionState present = state;
    if (present == null) {
      throw new IllegalStateException(
          "log entry " + position.index() + " came before the partition got its options");
    }
    return present;
  }

  void setState(PartitionState newState) {
    state = newState;
    out.putRecord(
        RecordTables.PARTITION, PartitionState.RECORD_KEY, newState.encode(), WriteBatch.NEVER);
  }

  Conversations conversations() {
    if (conversations == null) {
      conversations = new Conversations(this);
    }
    return conversations;
  }

  IdFloor floor() {
    return floor;
  }

  void raiseFloor(long timeMillis) {
    if (timeMillis > floor.timeMillis()) {
      floor = floor.raised(timeMillis, position.index(), state().options().store());
      out.putRecord(RecordTables.PARTITION, IdFloor.RECORD_KEY, floor.encode(), WriteBatch.NEVER);
    }
  }

  /** Has this and all later commands get higher numbers than a loaded id. */
  void liftNumbersAbove(long sequenceId) {
    if (sequenceId >= commandNumber()) {
      floor = floor.lifted(sequenceId, position.index());
      out.putRecord(RecordTables.PARTITION, IdFloor.RECORD_KEY, floor.encode(), WriteBatch.NEVER);
    }
  }

  void noteLoaded(byte[] timeline) {
    loaded.add(new ByteKey(timeline));
  }

  boolean hasLoaded() {
    return !loaded.isEmpty();
  }

  /** Whether a load in this log entry has named the timeline. */
  boolean isLoaded(ByteKey timeline) {
    return loaded.contains(timeline);
  }

  void setSkipped(byte[] timeline, SkippedIds ids) {
    skipped.put(new ByteKey(timeline), ids);
    out.putRecord(RecordTables.SKIPPED_IDS, timeline, ids.encode(), WriteBatch.NEVER);
  }

  SkippedIds skipped(byte[] timeline) throws IOException {
    SkippedIds known = skipped.get(new ByteKey(timeline));
    return known == null ? SkippedIds.read(view, timeline) : known;
  }

  SealRecord seal() throws IOException {
    SealRecord known = seal;
    if (known == null) {
      Optional<byte[]> stored = view.record(RecordTables.PARTITION, SealRecord.RECORD_KEY);
      known = stored.isPresent() ? SealRecord.decode(stored.get()) : SealRecord.NONE;
      seal = known;
    }
    return known;
  }

  void setSeal(SealRecord newSeal) {
    seal = newSeal;
    out.putRecord(
        RecordTables.PARTITION, SealRecord.RECORD_KEY, newSeal.encode(), WriteBatch.NEVER);
  }

  /** Null if no command has asked. */
  @Nullable SealRecord sealOrNull() {
    return seal;
  }

  Timeline timeline(byte[] timeline) throws IOException {
    ByteKey key = new ByteKey(timeline);
    Timeline known = timelines.get(key);
    if (known == null) {
      known = new Timeline(timeline, view.head(timeline).map(Head::of).orElse(Head.NONE));
      timelines.put(key, known);
    }
    return known;
  }

  Head head(byte[] timeline) throws IOException {
    return timeline(timeline).head;
  }

  void setHead(byte[] timeline, Head head) throws IOException {
    timeline(timeline).head = head;
  }

  /** Whether the present command has appended to a timeline. */
  boolean hasAppended(Timeline timeline) {
    return timeline.appendOrdinal == ordinal;
  }

  /** What an append to a timeline bears: times rise with the ids. */
  long appendMillis(Timeline timeline) {
    return Math.max(stamp, timeline.head.lastMillis());
  }

  /** As above, of an append with its own time, which is never ahead of the {@link #stamp}. */
  long appendMillis(Timeline timeline, long ownMillis) {
    return Math.max(Math.min(ownMillis, stamp), timeline.head.lastMillis());
  }

  /** As below, at the present time. */
  long append(Timeline timeline, int kind, byte[] value) throws IOException {
    return append(timeline, appendMillis(timeline), kind, value);
  }

  /**
   * Adds a row at the end of a timeline whose store gives ids.
   *
   * @param millis its time, from {@code appendMillis}
   * @return the id given to it
   */
  long append(Timeline timeline, long millis, int kind, byte[] value) throws IOException {
    Head head = timeline.head;
    long last = head.lastSequenceId();
    long erasedAtMillis = head.exists() ? 0 : erasedAtMillis(timeline.key);
    long given = Math.max(floor.throughSequenceId(), erasedAtMillis * IdFloor.IDS_PER_MILLI);
    long sequenceId = nextId(timeline.key, last, given);
    if (sequenceId <= last) {
      throw new IllegalStateException(
          "sequence id " + sequenceId + " is not above the last, " + last);
    }
    if (last < floor.throughSequenceId() && erasedAtMillis == 0) {
      setSkipped(
          timeline.key, skipped(timeline.key).with(new SkippedIds.Gap(last, sequenceId - 1)));
    }
    if (head.lastMillis() == 0 && millis < stamp) {
      OldestTime.note(this, timeline.key, millis);
    }
    out.append(timeline.key, sequenceId, millis, kind, value);
    timeline.head = head.withAppend(sequenceId, millis);
    timeline.appendOrdinal = ordinal;
    if (erasedAtMillis != 0) {
      // As after a deletion, readers are told that all before this entry is gone.
      out.trim(timeline.key, sequenceId - 1, sequenceId - 1);
      timeline.head =
          beginAfterErasure(timeline.key, timeline.head.withTrim(sequenceId - 1), erasedAtMillis);
      TrimTime.note(this, timeline.key);
    }
    return sequenceId;
  }

  /**
   * @param given the highest id that lost or erased entries may have had
   */
  private long nextId(byte[] timeline, long last, long given) throws IOException {
    StoreOptions store = state().options().store();
    if (store.getTimeIds()) {
      long earliest = Math.max(stamp * IdFloor.IDS_PER_MILLI, given + 1);
      long previous = sharesTimeIds(timeline) ? Math.max(last, timeIds.highest()) : last;
      long id = TimeIds.next(timeline, previous, earliest, commandNumber());
      noteTimeId(timeline, id);
      return id;
    }
    return store.getSequenceMode() == SequenceMode.SEQUENCE_MODE_DENSE
        ? Math.max(last, given) + 1
        : commandNumber();
  }

  /** Has the partition's later time ids lie above one that a timeline has got. */
  void noteTimeId(byte[] timeline, long id) throws IOException {
    if (sharesTimeIds(timeline)) {
      timeIds.raise(id);
    }
  }

  private boolean sharesTimeIds(byte[] timeline) {
    return isActive(ClusterVersion.V0_6) && PartitionKeys.isShared(timeline);
  }

  /** Whether a time is below the {@link OldestTime} of a timeline, which it then replaces. */
  boolean lowerOldestMillis(byte[] timeline, long millis) throws IOException {
    ByteKey key = new ByteKey(timeline);
    Long known = oldestMillis.get(key);
    long before = known == null ? OldestTime.read(view, timeline).millis() : known;
    oldestMillis.put(key, Math.min(before, millis));
    return millis < before;
  }

  /** As {@link ErasureMarks#erasedAtMillis}. */
  long erasedAtMillis(byte[] timeline) throws IOException {
    ErasureMarks.Salt known = salt;
    if (known == null) {
      known = ErasureMarks.Salt.read(view);
      salt = known;
    }
    return ErasureMarks.erasedAtMillis(view, known, timeline);
  }

  /** Gives a timeline that has just got its first row an epoch that it never had before. */
  Head beginAfterErasure(byte[] timeline, Head head, long erasedAtMillis) {
    if (erasedAtMillis == 0) {
      return head;
    }
    out.raiseEpoch(timeline, erasedAtMillis);
    return head.withEpoch(erasedAtMillis);
  }

  /** Whether the partition applies commands by the rules of a version, at this place in its log. */
  boolean isActive(ClusterVersion version) {
    return state().options().version().isAtLeast(version);
  }

  /** Counts a new row at or below the last id of its timeline. */
  void countInsert(byte[] timeline) throws IOException {
    if (isActive(ClusterVersion.V0_3)) {
      setInserts(timeline, new InsertCount(inserts(timeline).entries() + 1));
    }
  }

  InsertCount inserts(byte[] timeline) throws IOException {
    InsertCount known = inserts.get(new ByteKey(timeline));
    return known == null ? InsertCount.read(view, timeline) : known;
  }

  void setInserts(byte[] timeline, InsertCount count) {
    inserts.put(new ByteKey(timeline), count);
    out.putRecord(RecordTables.INSERT_COUNT, timeline, count.encode(), WriteBatch.NEVER);
  }

  /** The record of a message key, null if there is none at {@link #now}. */
  @Nullable DedupRecord dedup(byte[] dedupKey) throws IOException {
    DedupRecord known = dedups.get(new ByteKey(dedupKey));
    if (known == null) {
      Optional<byte[]> stored = view.record(RecordTables.DEDUP, dedupKey);
      known = stored.isPresent() ? DedupRecord.decode(stored.get()) : null;
    }
    return known != null && now < known.expiresAtMillis() ? known : null;
  }

  void putDedup(byte[] dedupKey, DedupRecord dedup) {
    dedups.put(new ByteKey(dedupKey), dedup);
    out.putRecord(RecordTables.DEDUP, dedupKey, dedup.encode(), dedup.expiresAtMillis());
  }

  /** As {@link #dedup}, of an update of fields. */
  @Nullable RememberedUpdate rememberedUpdate(byte[] key) throws IOException {
    RememberedUpdate known = updates.get(new ByteKey(key));
    if (known == null) {
      byte[] stored = view.record(RecordTables.DEDUP, key).orElse(null);
      known =
          stored == null
              ? null
              : ProtoFormat.parse(RememberedUpdate.parser(), stored, "a remembered update");
    }
    return known != null && now < known.getExpiresAtMs() ? known : null;
  }

  void putRememberedUpdate(byte[] key, RememberedUpdate update) {
    updates.put(new ByteKey(key), update);
    out.putRecord(RecordTables.DEDUP, key, ProtoFormat.encode(update), update.getExpiresAtMs());
  }

  @Nullable MetaRecord meta(byte[] timeline) throws IOException {
    Optional<MetaRecord> overlaid = metas.get(new ByteKey(timeline));
    if (overlaid != null) {
      return overlaid.orElse(null);
    }
    return view.record(RecordTables.META, timeline).map(MetaRecord::decode).orElse(null);
  }

  /**
   * Writes the next revision of a timeline's meta.
   *
   * @param present the meta that the timeline has; null for none
   */
  MetaRecord putNextMeta(byte[] timeline, @Nullable MetaRecord present, byte[] value)
      throws IOException {
    long before = present == null ? deletedMetas().revision() : present.revision();
    long revision = 1 + Math.max(before, floor.throughRevision());
    MetaRecord meta = new MetaRecord(revision, commandNumber(), stamp, value);
    putMeta(timeline, meta);
    return meta;
  }

  void putMeta(byte[] timeline, MetaRecord meta) {
    metas.put(new ByteKey(timeline), Optional.of(meta));
    out.putRecord(RecordTables.META, timeline, meta.encode(), WriteBatch.NEVER);
  }

  /**
   * @param present the meta that the timeline has
   */
  void deleteMeta(byte[] timeline, MetaRecord present) throws IOException {
    metas.put(new ByteKey(timeline), Optional.empty());
    out.deleteRecord(RecordTables.META, timeline);
    noteDeletedMeta(present.revision());
  }

  /** Has new metas begin above a revision. */
  void noteDeletedMeta(long revision) throws IOException {
    if (revision > deletedMetas().revision()) {
      DeletedMetas higher = new DeletedMetas(revision);
      deletedMetas = higher;
      out.putRecord(
          RecordTables.PARTITION, DeletedMetas.RECORD_KEY, higher.encode(), WriteBatch.NEVER);
    }
  }

  /** What new metas begin above. */
  DeletedMetas deletedMetas() throws IOException {
    DeletedMetas known = deletedMetas;
    if (known == null) {
      Optional<byte[]> stored = view.record(RecordTables.PARTITION, DeletedMetas.RECORD_KEY);
      known = stored.isPresent() ? DeletedMetas.decode(stored.get()) : DeletedMetas.NONE;
      deletedMetas = known;
    }
    return known;
  }

  /**
   * A cursor, null if there is none. One of an earlier epoch of its timeline is for the caller to
   * disregard.
   */
  @Nullable CursorRecord cursor(byte[] key) throws IOException {
    CursorRecord known = cursors.get(new ByteKey(key));
    if (known != null) {
      return known;
    }
    Optional<byte[]> stored = view.record(RecordTables.CURSOR, key);
    return stored.isPresent() ? CursorRecord.decode(stored.get()) : null;
  }

  void putCursor(byte[] key, CursorRecord cursor) {
    cursors.put(new ByteKey(key), cursor);
    out.putRecord(RecordTables.CURSOR, key, cursor.encode(), WriteBatch.NEVER);
  }

  /** Cursors of a timeline, as they were before this entry. */
  RecordCursor cursors(byte[] timeline) throws IOException {
    return view.records(RecordTables.CURSOR, timeline, CursorRecord.end(timeline));
  }

  void deleteCursor(byte[] key) {
    out.deleteRecord(RecordTables.CURSOR, key);
  }

  /** The row of this id, null if it is deleted, expired, trimmed, or never was. */
  @Nullable Row row(byte[] timeline, long sequenceId) throws IOException {
    if (sequenceId <= head(timeline).trimmedThrough()) {
      return null;
    }
    Integer change = rowChange(timeline, sequenceId);
    if (change != null) {
      return out.type(change) != WriteBatch.Type.DELETE && isAlive(out.timestampMillis(change))
          ? new Row(out.timestampMillis(change), out.tag(change), out.value(change))
          : null;
    }
    try (RowCursor row = view.scan(timeline, sequenceId, sequenceId + 1, Direction.FORWARD)) {
      return row.next() && isAlive(row.timestampMillis())
          ? new Row(row.timestampMillis(), row.kind(), row.value())
          : null;
    }
  }

  private boolean isAlive(long timestampMillis) {
    return timestampMillis >= state().expireBeforeMillis(now);
  }

  /** Place in {@link #out} of the last change of a row, null if this entry has not changed it. */
  private @Nullable Integer rowChange(byte[] timeline, long sequenceId) {
    for (; rowChangesEnd < out.size(); rowChangesEnd++) {
      switch (out.type(rowChangesEnd)) {
        case APPEND, PUT, DELETE ->
            rowChanges.put(
                new RowKey(new ByteKey(out.key(rowChangesEnd)), out.sequenceId(rowChangesEnd)),
                rowChangesEnd);
        case TRIM, DELETE_TIMELINE, RAISE_EPOCH, PUT_RECORD, DELETE_RECORD, ERASE -> {}
      }
    }
    return rowChanges.get(new RowKey(new ByteKey(timeline), sequenceId));
  }

  @Override
  public void close() {
    view.close();
  }
}
