package io.tideline.server.search.index;

import io.tideline.lsm.WriteBatch;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.IndexKind;
import io.tideline.server.command.format.RecordTables;
import org.jspecify.annotations.Nullable;

/**
 * What happened to a row or a meta, as an index needs to know it.
 *
 * @param sequenceId 0 for meta
 * @param previousMark of a trim, which removes the ids above it through {@code sequenceId}
 * @param timeMillis of a row; that of a meta is in its value
 * @param value as the engine has it; not copied
 */
record Change(
    Action action,
    byte[] timeline,
    long sequenceId,
    long previousMark,
    long timeMillis,
    byte[] value) {

  /** What a change takes beside its timeline and value. */
  private static final int OBJECT_BYTES = 96;

  enum Action {
    /** The index cannot have it yet. */
    ADD,
    REPLACE,
    REMOVE,
    TRIM,
    /** All messages of the timeline. */
    REMOVE_TIMELINE,
    /** All documents of the timelines that begin with these bytes. */
    ERASE
  }

  /**
   * The change {@code i} of a batch; null if it is nothing to this kind of index. Commands never
   * change their arrays, so those are kept. Repeated appends and announcements need no care here:
   * the former make no row, the latter no message.
   */
  static @Nullable Change of(IndexKind kind, WriteBatch batch, int i) {
    Action action = kind == IndexKind.INDEX_KIND_META ? ofMeta(batch, i) : ofMessages(batch, i);
    return action == null
        ? null
        : new Change(
            action,
            batch.key(i),
            batch.sequenceId(i),
            action == Action.TRIM ? batch.previousMark(i) : 0,
            batch.timestampMillis(i),
            batch.value(i));
  }

  private static @Nullable Action ofMessages(WriteBatch batch, int i) {
    return switch (batch.type(i)) {
      case APPEND -> isMessage(batch.tag(i)) ? Action.ADD : null;
      case PUT -> isMessage(batch.tag(i)) ? Action.REPLACE : Action.REMOVE;
      case DELETE -> Action.REMOVE;
      case DELETE_TIMELINE -> Action.REMOVE_TIMELINE;
      case TRIM -> Action.TRIM;
      case ERASE -> Action.ERASE;
      case RAISE_EPOCH, PUT_RECORD, DELETE_RECORD -> null;
    };
  }

  private static @Nullable Action ofMeta(WriteBatch batch, int i) {
    return switch (batch.type(i)) {
      case PUT_RECORD -> batch.tag(i) == RecordTables.META ? Action.REPLACE : null;
      case DELETE_RECORD -> batch.tag(i) == RecordTables.META ? Action.REMOVE : null;
      case ERASE -> Action.ERASE;
      case APPEND, PUT, DELETE, TRIM, DELETE_TIMELINE, RAISE_EPOCH -> null;
    };
  }

  static boolean isMessage(int rowKind) {
    return rowKind == EntryKind.ENTRY_KIND_MESSAGE_VALUE;
  }

  long heapBytes() {
    return (long) OBJECT_BYTES + timeline.length + value.length;
  }
}
