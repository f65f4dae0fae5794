package io.tideline.server.command;

import com.google.common.primitives.Bytes;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.ReactionCount;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.InsertCount;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.Revision;
import io.tideline.server.command.result.LoadResult;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Applies one {@link Command.Load}. Every step only moves a timeline forward, so a load that is
 * repeated changes nothing.
 *
 * <p>Threading: confined to the apply thread.
 */
final class Loader {

  private static final byte[] NO_VALUE = {};

  private final ApplyContext context;
  private final SequenceMode mode;
  private final boolean isManual;
  private int written;
  private int leftOutRows;
  private int leftOutCursors;
  private int removedCursors;

  private Loader(ApplyContext context) {
    this.context = context;
    this.mode = context.state().options().sequenceMode();
    this.isManual = mode == SequenceMode.SEQUENCE_MODE_MANUAL;
  }

  static LoadResult apply(ApplyContext context, Command.Load load) throws IOException {
    Loader loader = new Loader(context);
    for (LoadedPiece piece : load.pieces()) {
      loader.load(piece);
    }
    return new LoadResult(loader.written, loader.leftOutRows, loader.leftOutCursors);
  }

  private void load(LoadedPiece piece) throws IOException {
    byte[] timeline = piece.timeline();
    context.noteLoaded(timeline);
    for (long sequenceId : piece.deletedIds()) {
      if (context.row(timeline, sequenceId) != null) {
        context.out.delete(timeline, sequenceId);
      }
    }
    LoadedPiece.Head head = piece.head();
    for (LoadedPiece.Row row : piece.rows()) {
      loadRow(timeline, row, head);
    }
    if (head != null) {
      loadHead(timeline, head);
    }
    if (context.state().options().store().getTimeIds()) {
      context.noteTimeId(timeline, context.head(timeline).lastSequenceId());
    } else if (mode == SequenceMode.SEQUENCE_MODE_MONOTONIC) {
      context.liftNumbersAbove(context.head(timeline).lastSequenceId());
    }
    loadMeta(piece);
    for (LoadedPiece.Cursor cursor : piece.cursors()) {
      loadCursor(timeline, cursor);
    }
  }

  private void loadRow(byte[] timeline, LoadedPiece.Row row, LoadedPiece.@Nullable Head source)
      throws IOException {
    long id = row.sequenceId();
    ApplyContext.Head head = context.head(timeline);
    if (head.isBelow(id)) {
      if (isManual && source != null && source.lastSequenceId() == id) {
        // The head has the time of the first put at this id, and the row that of the latest.
        addLast(timeline, id, source.lastMillis(), row.kind(), NO_VALUE);
        context.out.put(timeline, id, row.timeMillis(), row.kind(), row.value());
      } else {
        addLast(timeline, id, row.timeMillis(), row.kind(), row.value());
      }
      count(isManual ? row.timeMillis() : context.head(timeline).lastMillis());
      return;
    }
    ApplyContext.Row present = context.row(timeline, id);
    if (present == null && !(isManual && id > head.trimmedThrough())) {
      leftOutRows++;
    } else if (present != null && changesKind(row, present)) {
      leftOutRows++;
    } else if (present == null || isNewer(row, present)) {
      long millis = present == null || isManual ? row.timeMillis() : present.timestampMillis();
      context.out.put(timeline, id, millis, row.kind(), withCounts(row.value(), present));
      OldestTime.note(context, timeline, millis);
      count(millis);
    }
  }

  /** The counts of reactions belong to this store's records. Protobuf appends to a list. */
  private static byte[] withCounts(byte[] loaded, ApplyContext.@Nullable Row present)
      throws IOException {
    if (present == null || !Revision.hasReactions(present.value()) || Revision.isRecalled(loaded)) {
      return loaded;
    }

    List<ReactionCount> counts =
        parse(present).map(Entry.Builder::getReactionsList).orElse(List.of());
    return Bytes.concat(loaded, Entry.newBuilder().addAllReactions(counts).build().toByteArray());
  }

  static Optional<Entry.Builder> parse(ApplyContext.Row row) {
    try {
      return Optional.of(Entry.newBuilder().mergeFrom(row.value()));
    } catch (InvalidProtocolBufferException _) {
      return Optional.empty(); // It must not stop every replica. The row's readers report it.
    }
  }

  /** The {@link ChangeIndex} relies on an id keeping its kind. */
  private boolean changesKind(LoadedPiece.Row row, ApplyContext.Row present) {
    return row.kind() != present.kind() && !isManual && context.isActive(ClusterVersion.V0_5);
  }

  /** What an earlier, shorter TTL has expired stays hidden, although the present one keeps it. */
  private void count(long rowMillis) {
    if (rowMillis < context.view.state().expireBeforeMillis()
        && rowMillis >= context.state().expireBeforeMillis(context.now)) {
      leftOutRows++;
    } else {
      written++;
    }
  }

  /** What is put where an entry was deleted long ago begins at revision 0 again. */
  private boolean isNewer(LoadedPiece.Row row, ApplyContext.Row present) throws IOException {
    return Revision.of(row.value()) > Revision.of(present.value())
        || (isManual && row.timeMillis() > present.timestampMillis());
  }

  private void addLast(byte[] timeline, long id, long timeMillis, int kind, byte[] value)
      throws IOException {
    ApplyContext.Head head = context.head(timeline);
    if (isManual || !head.exists()) {
      OldestTime.note(context, timeline, timeMillis);
    }
    if (isManual) {
      context.out.put(timeline, id, timeMillis, kind, value);
      context.setHead(timeline, head.withLast(id));
    } else {
      long millis = Math.max(timeMillis, head.lastMillis());
      context.out.append(timeline, id, millis, kind, value);
      context.setHead(timeline, head.withAppend(id, millis));
    }
  }

  /** Moves a timeline's head up to that of a source, without its epoch. */
  static void raiseHead(
      ApplyContext context,
      byte[] timeline,
      long lastSequenceId,
      long lastMillis,
      long appendedCount)
      throws IOException {
    new Loader(context)
        .loadHead(
            timeline,
            new LoadedPiece.Head(
                lastSequenceId,
                lastMillis,
                appendedCount,
                0,
                TimelineHead.NOTHING_TRIMMED,
                OptionalLong.empty(),
                SkippedIds.NONE));
  }

  private void loadHead(byte[] timeline, LoadedPiece.Head source) throws IOException {
    long last = source.lastSequenceId();
    if (context.head(timeline).isBelow(last)) {
      // The source's last entry is gone, and only a row moves the engine's head.
      addLast(timeline, last, source.lastMillis(), EntryKind.ENTRY_KIND_MESSAGE_VALUE, NO_VALUE);
      context.out.delete(timeline, last);
    }
    ApplyContext.Head head = context.head(timeline);
    if (source.trimmedThrough() > head.trimmedThrough()) {
      context.out.trim(timeline, head.trimmedThrough(), source.trimmedThrough());
      head = head.withTrim(source.trimmedThrough());
      if (source.trimmedUntilMillis().isPresent()) {
        TrimTime time =
            new TrimTime(source.trimmedThrough(), source.trimmedUntilMillis().getAsLong());
        context.out.putRecord(RecordTables.TRIM_TIME, timeline, time.encode(), WriteBatch.NEVER);
      }
    }
    long epochsBehind = source.epoch() - context.floor().epoch(head.epoch());
    if (epochsBehind > 0) {
      context.out.raiseEpoch(timeline, epochsBehind);
      removedCursors += Cursors.remove(context, timeline, Cursors.REMOVED_MAX - removedCursors);
      head = head.withEpoch(head.epoch() + epochsBehind);
    }
    context.setHead(timeline, head);
    long uncounted = source.appendedCount() - head.appendedCount();
    if (uncounted > 0 && uncounted > context.inserts(timeline).entries()) {
      context.setInserts(timeline, new InsertCount(uncounted));
      if (context.state().options().store().getTtlMs() != 0) {
        // They may have expired, and none that a trim has spared is older than the trimmed ones.
        OldestTime.note(context, timeline, source.trimmedUntilMillis().orElse(0));
      }
    }
    int gaps = source.skipped().gaps().size();
    if (gaps > 0 && gaps > context.skipped(timeline).gaps().size()) {
      context.setSkipped(timeline, source.skipped());
    }
  }

  private void loadMeta(LoadedPiece piece) throws IOException {
    LoadedPiece.Meta meta = piece.meta();
    if (meta == null && !piece.deletesMeta()) {
      return;
    }
    MetaRecord present = context.meta(piece.timeline());
    if (meta == null) {
      if (present != null) {
        context.deleteMeta(piece.timeline(), present);
      }
    } else if (present == null || meta.revision() > present.revision()) {
      context.putMeta(
          piece.timeline(),
          new MetaRecord(
              meta.revision(), context.commandNumber(), meta.updateTimeMillis(), meta.value()));
    }
  }

  private void loadCursor(byte[] timeline, LoadedPiece.Cursor cursor) throws IOException {
    ApplyContext.Head head = context.head(timeline);
    if (head.isBelow(cursor.sequenceId())) {
      leftOutCursors++;
      return;
    }
    byte[] key = CursorRecord.key(timeline, cursor.reader());
    CursorRecord present = context.cursor(key);
    if (present == null
        || present.epoch() != head.epoch()
        || present.sequenceId() < cursor.sequenceId()
        || isSetBack(present, cursor)) {
      context.putCursor(
          key, new CursorRecord(head.epoch(), cursor.sequenceId(), cursor.updateTimeMillis()));
    }
  }

  private boolean isSetBack(CursorRecord present, LoadedPiece.Cursor loaded) {
    return loaded.sequenceId() < present.sequenceId()
        && loaded.updateTimeMillis() > present.updateTimeMillis()
        && context.isActive(ClusterVersion.V0_4);
  }
}
