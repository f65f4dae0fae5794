package io.tideline.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import io.grpc.Status;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.TimelineId;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Reads the entries and messages of one encoded reply, without protobuf's objects. Not thread-safe.
 */
final class EntryReader {

  static final int VARINT = WireFormat.WIRETYPE_VARINT;
  static final int DELIMITED = WireFormat.WIRETYPE_LENGTH_DELIMITED;

  // Tags: a field's number, then three bits of its type.
  private static final int SEQUENCE_ID =
      io.tideline.proto.v1.Entry.SEQUENCE_ID_FIELD_NUMBER << 3 | VARINT;
  private static final int APPEND_TIME =
      io.tideline.proto.v1.Entry.APPEND_TIME_MS_FIELD_NUMBER << 3 | VARINT;
  private static final int KIND = io.tideline.proto.v1.Entry.KIND_FIELD_NUMBER << 3 | VARINT;
  private static final int MESSAGE =
      io.tideline.proto.v1.Entry.MESSAGE_FIELD_NUMBER << 3 | DELIMITED;
  private static final int REVISION =
      io.tideline.proto.v1.Entry.REVISION_FIELD_NUMBER << 3 | VARINT;
  private static final int RECALLED =
      io.tideline.proto.v1.Entry.RECALLED_FIELD_NUMBER << 3 | VARINT;
  private static final int TARGET =
      io.tideline.proto.v1.Entry.TARGET_SEQUENCE_ID_FIELD_NUMBER << 3 | VARINT;
  private static final int CHANGE =
      io.tideline.proto.v1.Entry.CHANGE_TYPE_FIELD_NUMBER << 3 | VARINT;
  private static final int FIELD =
      io.tideline.proto.v1.Message.FIELDS_FIELD_NUMBER << 3 | DELIMITED;
  private static final int FIELD_NAME = 1 << 3 | DELIMITED;
  private static final int FIELD_VALUE = 2 << 3 | DELIMITED;
  private static final int TEXT_VALUE =
      io.tideline.proto.v1.Value.STRING_VALUE_FIELD_NUMBER << 3 | DELIMITED;
  private static final int INT64_VALUE =
      io.tideline.proto.v1.Value.INT64_VALUE_FIELD_NUMBER << 3 | VARINT;
  private static final int BYTES_VALUE =
      io.tideline.proto.v1.Value.BYTES_VALUE_FIELD_NUMBER << 3 | DELIMITED;

  private static final int IDENTIFIER_FIELD = TimelineId.FIELDS_FIELD_NUMBER << 3 | DELIMITED;
  private static final int IDENTIFIER_TEXT =
      IdentifierValue.STRING_VALUE_FIELD_NUMBER << 3 | DELIMITED;

  private final ByteString reply;
  private final CodedInputStream in;
  private final ReadFields.Collector entryFields = new ReadFields.Collector();

  /** Whether the value that was read last is the text of JSON. */
  private boolean isJson;

  EntryReader(ByteString reply) {
    this.reply = reply;
    this.in = reply.newCodedInput();
  }

  /** For the fields around entries and messages. */
  CodedInputStream in() {
    return in;
  }

  static TidelineException unreadable(IOException e) {
    return Failure.local(
            ErrorCode.INTERNAL,
            Status.Code.INTERNAL,
            "the server sent a reply that cannot be read: " + e.getMessage())
        .toException();
  }

  Entry entry() throws IOException {
    int outer = enter();
    long sequenceId = 0;
    long appendMillis = 0;
    int kind = 0;
    Message message = Message.empty();
    int revision = 0;
    boolean recalled = false;
    long target = 0;
    int change = 0;
    io.tideline.proto.v1.Entry.Builder extras = null;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case SEQUENCE_ID -> sequenceId = in.readSInt64();
        case APPEND_TIME -> appendMillis = in.readInt64();
        case KIND -> kind = in.readEnum();
        case MESSAGE -> message = message(entryFields);
        case REVISION -> revision = in.readUInt32();
        case RECALLED -> recalled = in.readBool();
        case TARGET -> target = in.readSInt64();
        case CHANGE -> change = in.readEnum();
        default -> {
          extras = extras == null ? io.tideline.proto.v1.Entry.newBuilder() : extras;
          extras.mergeFrom(wholeField(tag));
        }
      }
    }
    in.popLimit(outer);
    return new Entry(
        sequenceId,
        Instant.ofEpochMilli(appendMillis),
        WireEntries.fromWire(EntryKind.forNumber(kind)),
        message,
        revision,
        recalled,
        target,
        WireEntries.fromWire(ChangeType.forNumber(change)),
        extras == null ? Entry.NO_EXTRAS : extras.build());
  }

  /** The field whose tag was just read, for the generated parser. Few entries have such fields. */
  private ByteString wholeField(int tag) throws IOException {
    int start = in.getTotalBytesRead() - CodedOutputStream.computeUInt32SizeNoTag(tag);
    skip(tag);
    return reply.substring(start, in.getTotalBytesRead());
  }

  /** Reads a TimelineId if it is one short text, as most are. Else null, and nothing is read. */
  @Nullable String shortName() throws IOException {
    // Length, tag, length, tag, length, text.
    int at = in.getTotalBytesRead();
    int size = at + 4 < reply.size() ? reply.byteAt(at + 4) : 0;
    if (size <= 0
        || reply.byteAt(at) != size + 4
        || reply.byteAt(at + 1) != IDENTIFIER_FIELD
        || reply.byteAt(at + 2) != size + 2
        || reply.byteAt(at + 3) != IDENTIFIER_TEXT) {
      return null;
    }
    in.skipRawBytes(4);
    return in.readStringRequireUtf8();
  }

  <T extends MessageLite> T parse(Parser<T> parser) throws IOException {
    return in.readMessage(parser, ExtensionRegistryLite.getEmptyRegistry());
  }

  /**
   * @param fields one for all messages of a kind, which mostly have the same names
   */
  Message message(ReadFields.Collector fields) throws IOException {
    int outer = enter();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == FIELD) {
        field(fields);
      } else {
        skip(tag);
      }
    }
    in.popLimit(outer);
    return fields.take();
  }

  private void field(ReadFields.Collector fields) throws IOException {
    int outer = enter();
    String name = "";
    Value value = null;
    isJson = false;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case FIELD_NAME -> name = name(fields.expectedName());
        case FIELD_VALUE -> value = value();
        default -> skip(tag);
      }
    }
    in.popLimit(outer);
    fields.put(name, value, isJson);
  }

  /** The messages of a page mostly have the same names in the same order: each is made once. */
  private String name(String expected) throws IOException {
    int length = in.readRawVarint32();
    int start = in.getTotalBytesRead();
    in.skipRawBytes(length);
    if (isAscii(expected, start, length)) {
      return expected;
    }
    ByteString name = reply.substring(start, start + length);
    if (!name.isValidUtf8()) {
      throw new IOException("the name of a field is not UTF-8");
    }
    return name.toStringUtf8();
  }

  private boolean isAscii(String text, int start, int length) {
    boolean isSame = text.length() == length;
    for (int i = 0; isSame && i < length; i++) {
      isSame = reply.byteAt(start + i) == text.charAt(i);
    }
    return isSame;
  }

  /** Null if it is of a kind that this client does not know. */
  private @Nullable Value value() throws IOException {
    int outer = enter();
    int start = in.getTotalBytesRead();
    int end = start + in.getBytesUntilLimit();
    Value value =
        switch (in.readTag()) {
          case TEXT_VALUE -> Value.of(in.readStringRequireUtf8());
          case INT64_VALUE -> Value.of(in.readSInt64());
          case BYTES_VALUE -> Value.of(in.readByteArray());
          default -> null;
        };
    isJson = false;
    if (value == null || !in.isAtEnd()) {
      in.skipRawBytes(in.getBytesUntilLimit());
      var wire = io.tideline.proto.v1.Value.parseFrom(reply.substring(start, end));
      value = WireValues.fromWire(wire);
      isJson = WireValues.isJson(wire);
    }
    in.popLimit(outer);
    return value;
  }

  int enter() throws IOException {
    return in.pushLimit(in.readRawVarint32());
  }

  void skip(int tag) throws IOException {
    if (!in.skipField(tag)) {
      throw new IOException("a group ends that has not begun");
    }
  }
}
