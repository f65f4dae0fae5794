package io.tideline.server.service.changes;

import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_CURSOR;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_CURSOR_DELETED;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_GONE;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_META;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.v1.ChangeEvent;
import io.tideline.proto.v1.ChangeEventKind;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.service.validate.Identifiers;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Encodes the events of one timeline. Messages and meta stay in their wire format. */
final class Events {

  private final ReadView view;
  private final ChangeRange.Builder range;
  private final byte[] timeline;
  private final TimelineId identifier;

  /**
   * @param range notes the entries for {@link Expiry}
   */
  Events(ReadView view, ChangeRange.Builder range, byte[] timeline) {
    this.range = range;
    this.view = view;
    this.timeline = timeline;
    this.identifier = Identifiers.decode(timeline);
  }

  /** An event without content. */
  ByteString plain(ChangeEventKind kind, long sequenceId, long timeMillis) {
    return event(kind, timeMillis).setSequenceId(sequenceId).build().toByteString();
  }

  /** Of an entry as it is now, or GONE. */
  ByteString entry(ChangeEventKind kind, long sequenceId, long timeMillis) throws IOException {
    try (RowCursor row = view.scan(timeline, sequenceId, sequenceId + 1, Direction.FORWARD)) {
      return row.next()
          ? entry(kind, row, timeMillis)
          : plain(CHANGE_EVENT_KIND_GONE, sequenceId, timeMillis);
    }
  }

  ByteString entry(ChangeEventKind kind, RowCursor row, long timeMillis) {
    Expiry.noteSent(range, row.timestampMillis());
    Entry head =
        Entry.newBuilder()
            .setSequenceId(row.sequenceId())
            .setAppendTimeMs(row.timestampMillis())
            .build();
    ByteString entry = head.toByteString().concat(UnsafeByteOperations.unsafeWrap(row.value()));
    return event(kind, timeMillis)
        .setSequenceId(row.sequenceId())
        .setUnknownFields(field(ChangeEvent.ENTRY_FIELD_NUMBER, List.of(entry)))
        .build()
        .toByteString();
  }

  /** Of the meta as it is now. */
  ByteString meta(long timeMillis) throws IOException {
    Optional<byte[]> stored = view.record(RecordTables.META, timeline);
    return stored.isPresent()
        ? meta(MetaRecord.decode(stored.get()), timeMillis)
        : plain(CHANGE_EVENT_KIND_META, 0, timeMillis);
  }

  ByteString meta(MetaRecord meta, long timeMillis) {
    ByteString fields = UnsafeByteOperations.unsafeWrap(meta.value());
    return event(CHANGE_EVENT_KIND_META, timeMillis)
        .setUnknownFields(field(ChangeEvent.META_FIELD_NUMBER, List.of(fields)))
        .build()
        .toByteString();
  }

  /** Of a cursor as it is now. */
  ByteString cursor(ByteString reader, long timeMillis) throws IOException {
    Optional<byte[]> stored =
        view.record(RecordTables.CURSOR, CursorRecord.key(timeline, reader.toByteArray()));
    CursorRecord cursor = stored.isPresent() ? CursorRecord.decode(stored.get()) : null;
    return cursor != null && isLive(cursor)
        ? cursor(reader, cursor, timeMillis)
        : event(CHANGE_EVENT_KIND_CURSOR_DELETED, timeMillis)
            .setReaderBytes(reader)
            .build()
            .toByteString();
  }

  ByteString cursor(ByteString reader, CursorRecord cursor, long timeMillis) {
    return event(CHANGE_EVENT_KIND_CURSOR, timeMillis)
        .setReaderBytes(reader)
        .setSequenceId(cursor.sequenceId())
        .build()
        .toByteString();
  }

  /** False if the timeline was deleted after the cursor was written. */
  boolean isLive(CursorRecord cursor) throws IOException {
    return view.head(timeline).filter(head -> head.epoch() == cursor.epoch()).isPresent();
  }

  private ChangeEvent.Builder event(ChangeEventKind kind, long timeMillis) {
    return ChangeEvent.newBuilder().setKind(kind).setTimeline(identifier).setTimeMs(timeMillis);
  }

  /** Lets a builder take encoded messages without parsing them. */
  static UnknownFieldSet field(int number, List<ByteString> messages) {
    UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
    messages.forEach(field::addLengthDelimited);
    return UnknownFieldSet.newBuilder().addField(number, field.build()).build();
  }
}
