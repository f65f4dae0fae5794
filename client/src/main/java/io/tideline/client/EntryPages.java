package io.tideline.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SyncResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the replies of Scan and Sync straight into the client's entries. To make protobuf's objects
 * first, with a map in each, and ours from those took most of a client's time for a page.
 *
 * <p>What is rare is left to the generated parsers. {@code EntryPagesTest} compares the two ways.
 */
final class EntryPages {

  /** Entries of one timeline; the error is null unless that is one of a Sync that has failed. */
  record Part(List<Entry> entries, Coverage coverage, @Nullable ItemError error) {}

  /** A reply; one of Scan has one part. */
  record Reply(List<Part> parts, ByteString sessionToken) {}

  static final MethodDescriptor.Marshaller<ByteString> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(ByteString reply) {
          return reply.newInput();
        }

        @Override
        public ByteString parse(InputStream reply) {
          try {
            if (!(reply instanceof KnownLength)) {
              return UnsafeByteOperations.unsafeWrap(reply.readAllBytes());
            }
            byte[] bytes = new byte[reply.available()];
            if (reply.readNBytes(bytes, 0, bytes.length) < bytes.length) {
              throw new IOException("a reply is shorter than its length");
            }
            return UnsafeByteOperations.unsafeWrap(bytes);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  private static final int VARINT = WireFormat.WIRETYPE_VARINT;
  private static final int DELIMITED = WireFormat.WIRETYPE_LENGTH_DELIMITED;

  // Tags: a field's number, then three bits of its type.
  private static final int SCAN_ENTRY = ScanResponse.ENTRIES_FIELD_NUMBER << 3 | DELIMITED;
  private static final int SCAN_COVERAGE = ScanResponse.COVERAGE_FIELD_NUMBER << 3 | DELIMITED;
  private static final int SCAN_TOKEN = ScanResponse.SESSION_TOKEN_FIELD_NUMBER << 3 | DELIMITED;
  private static final int SYNC_RESULT = SyncResponse.RESULTS_FIELD_NUMBER << 3 | DELIMITED;
  private static final int SYNC_TOKEN = SyncResponse.SESSION_TOKEN_FIELD_NUMBER << 3 | DELIMITED;
  private static final int RESULT_ENTRY =
      io.tideline.proto.v1.SyncResult.ENTRIES_FIELD_NUMBER << 3 | DELIMITED;
  private static final int RESULT_COVERAGE =
      io.tideline.proto.v1.SyncResult.COVERAGE_FIELD_NUMBER << 3 | DELIMITED;
  private static final int RESULT_ERROR =
      io.tideline.proto.v1.SyncResult.ERROR_FIELD_NUMBER << 3 | DELIMITED;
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

  private final ByteString reply;
  private final CodedInputStream in;
  private final ReadFields.Collector fields = new ReadFields.Collector();

  /** Whether the value that was read last is the text of JSON. */
  private boolean isJson;

  private EntryPages(ByteString reply) {
    this.reply = reply;
    this.in = reply.newCodedInput();
  }

  static Reply scan(ByteString reply) {
    try {
      return new EntryPages(reply).scan();
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  static Reply sync(ByteString reply) {
    try {
      return new EntryPages(reply).sync();
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private static TidelineException unreadable(IOException e) {
    return Failure.local(
            ErrorCode.INTERNAL,
            Status.Code.INTERNAL,
            "the server sent a reply that cannot be read: " + e.getMessage())
        .toException();
  }

  private Reply scan() throws IOException {
    List<Entry> entries = new ArrayList<>();
    var coverage = io.tideline.proto.v1.Coverage.newBuilder();
    ByteString token = ByteString.EMPTY;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case SCAN_ENTRY -> entries.add(entry());
        case SCAN_COVERAGE -> in.readMessage(coverage, ExtensionRegistryLite.getEmptyRegistry());
        case SCAN_TOKEN -> token = in.readBytes();
        default -> skip(tag);
      }
    }
    return new Reply(
        List.of(new Part(entries, WireEntries.fromWire(coverage.build()), null)), token);
  }

  private Reply sync() throws IOException {
    List<Part> parts = new ArrayList<>();
    ByteString token = ByteString.EMPTY;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case SYNC_RESULT -> parts.add(result());
        case SYNC_TOKEN -> token = in.readBytes();
        default -> skip(tag);
      }
    }
    return new Reply(parts, token);
  }

  private Part result() throws IOException {
    int outer = enter();
    List<Entry> entries = new ArrayList<>();
    var coverage = io.tideline.proto.v1.Coverage.newBuilder();
    ItemError error = null;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case RESULT_ENTRY -> entries.add(entry());
        case RESULT_COVERAGE -> in.readMessage(coverage, ExtensionRegistryLite.getEmptyRegistry());
        case RESULT_ERROR ->
            error = in.readMessage(ItemError.parser(), ExtensionRegistryLite.getEmptyRegistry());
        default -> skip(tag);
      }
    }
    in.popLimit(outer);
    return new Part(entries, WireEntries.fromWire(coverage.build()), error);
  }

  private Entry entry() throws IOException {
    int outer = enter();
    long sequenceId = 0;
    long appendMillis = 0;
    int kind = 0;
    Message message = Message.empty();
    int revision = 0;
    boolean recalled = false;
    long target = 0;
    int change = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case SEQUENCE_ID -> sequenceId = in.readSInt64();
        case APPEND_TIME -> appendMillis = in.readInt64();
        case KIND -> kind = in.readEnum();
        case MESSAGE -> message = message();
        case REVISION -> revision = in.readUInt32();
        case RECALLED -> recalled = in.readBool();
        case TARGET -> target = in.readSInt64();
        case CHANGE -> change = in.readEnum();
        default -> skip(tag);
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
        WireEntries.fromWire(ChangeType.forNumber(change)));
  }

  private Message message() throws IOException {
    int outer = enter();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == FIELD) {
        field();
      } else {
        skip(tag);
      }
    }
    in.popLimit(outer);
    return fields.take();
  }

  private void field() throws IOException {
    int outer = enter();
    String name = "";
    Value value = null;
    isJson = false;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case FIELD_NAME -> name = name();
        case FIELD_VALUE -> value = value();
        default -> skip(tag);
      }
    }
    in.popLimit(outer);
    fields.put(name, value, isJson);
  }

  /** The messages of a page mostly have the same names in the same order: each is made once. */
  private String name() throws IOException {
    int length = in.readRawVarint32();
    int start = in.getTotalBytesRead();
    in.skipRawBytes(length);
    String expected = fields.expectedName();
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

  private int enter() throws IOException {
    return in.pushLimit(in.readRawVarint32());
  }

  private void skip(int tag) throws IOException {
    if (!in.skipField(tag)) {
      throw new IOException("a group ends that has not begun");
    }
  }
}
