package io.tideline.server.service.read;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.Message;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.Revision;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.json.JsonValues;
import java.nio.file.Path;

/**
 * The value of a row: the wire bytes of an {@link Entry} without {@code sequence_id} and {@code
 * append_time_ms}, which the row carries itself. A reply puts those two before the bytes and so
 * never encodes a message again.
 *
 * <p>Encoded with map fields in key order: equal messages give equal bytes, which is how a reused
 * message key is recognised.
 */
public final class StoredEntry {

  /** Tag of rows with entries of kind MESSAGE; on disk. */
  public static final int KIND_MESSAGE = EntryKind.ENTRY_KIND_MESSAGE_VALUE;

  /** Tag of rows with entries of kind CHANGE; on disk. */
  public static final int KIND_CHANGE = EntryKind.ENTRY_KIND_CHANGE_VALUE;

  private StoredEntry() {}

  /** The row value of a message as it was appended. */
  public static byte[] ofMessage(Message message) {
    return encode(
        Entry.newBuilder().setKind(EntryKind.ENTRY_KIND_MESSAGE).setMessage(message).build());
  }

  /** The row value of a notice that another entry was changed. */
  public static byte[] ofChange(long targetSequenceId, ChangeType type) {
    return encode(
        Entry.newBuilder()
            .setKind(EntryKind.ENTRY_KIND_CHANGE)
            .setTargetSequenceId(targetSequenceId)
            .setChangeType(type)
            .build());
  }

  /** The same bytes for the same content, whatever the order of its fields or the form of JSON. */
  public static byte[] encode(MessageLite content) {
    MessageLite message =
        switch (content) {
          case Message fields -> JsonValues.stored(fields);
          case Entry entry -> stored(entry);
          default -> content;
        };
    return ProtoFormat.encode(message);
  }

  private static Entry stored(Entry entry) {
    Message fields = JsonValues.stored(entry.getMessage());
    return fields.equals(entry.getMessage()) ? entry : entry.toBuilder().setMessage(fields).build();
  }

  /** Whether the present row was recalled. Its fields are not decoded. */
  public static boolean isRecalled(RowCursor row) throws CorruptionException {
    return isRecalled(row.value(), row.sequenceId());
  }

  /** The same of a row's value. */
  public static boolean isRecalled(byte[] value, long sequenceId) throws CorruptionException {
    try {
      return Revision.isRecalled(value);
    } catch (FormatException e) {
      throw damaged(sequenceId, e);
    }
  }

  /** Reads a row value. */
  public static Entry decode(byte[] value, long sequenceId) throws CorruptionException {
    try {
      return Entry.parseFrom(value);
    } catch (InvalidProtocolBufferException e) {
      throw damaged(sequenceId, e);
    }
  }

  /** The same without parsing its message. */
  static WireEntry view(byte[] value, long sequenceId) throws CorruptionException {
    try {
      return WireEntry.of(value);
    } catch (InvalidProtocolBufferException e) {
      throw damaged(sequenceId, e);
    }
  }

  private static CorruptionException damaged(long sequenceId, Exception why) {
    return new CorruptionException(
        Path.of("entry " + sequenceId), 0, "an encoded entry", String.valueOf(why.getMessage()));
  }
}
