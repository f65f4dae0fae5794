package io.tideline.server.command.delivery;

import static com.google.protobuf.CodedOutputStream.computeMessageSize;
import static com.google.protobuf.CodedOutputStream.computeStringSize;
import static com.google.protobuf.CodedOutputStream.computeUInt32SizeNoTag;
import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.CodedOutputStream;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.command.format.WireFields;
import java.io.IOException;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/** Adds fields and an origin to a stored entry in wire form. Names stay in order. */
final class WireCopy {
  // A map is a repeated message of these two.
  private static final int NAME = 1;
  private static final int VALUE = 2;

  // It takes one byte.
  private static final int FIELD_TAG = Message.FIELDS_FIELD_NUMBER << 3 | WIRETYPE_LENGTH_DELIMITED;

  private WireCopy() {}

  /**
   * Null if the entry has more than a kind and a message, or has one of the fields already.
   *
   * @param added is used up
   */
  static byte @Nullable [] of(byte[] stored, NavigableMap<String, Value> added, Origin origin)
      throws IOException {
    WireEntry entry = WireEntry.of(stored);
    if (!entry.isPlain()) {
      return null;
    }
    int size = entry.message().remaining();
    for (Map.Entry<String, Value> field : added.entrySet()) {
      size += 1 + withLength(sizeOf(field));
    }
    byte[] copy =
        new byte[entry.restSize() + WireEntry.messageSize(size) + WireEntry.originSize(origin)];
    CodedOutputStream out = CodedOutputStream.newInstance(copy);
    entry.writeBeforeMessage(out);
    WireEntry.writeMessageHeader(size, out);
    if (!mergeFields(entry.message(), added, out)) {
      return null;
    }
    WireEntry.writeOrigin(origin, out);
    out.checkNoSpaceLeft();
    return copy;
  }

  private static boolean mergeFields(
      WireFields fields, NavigableMap<String, Value> added, CodedOutputStream out)
      throws IOException {
    String previous = "";
    for (int start = fields.position(); fields.next(); start = fields.position()) {
      if (fields.number() != Message.FIELDS_FIELD_NUMBER) {
        return false;
      }
      WireFields key = fields.inner().find(NAME);
      String name = new String(key.bytes(), key.valueStart(), key.valueSize(), UTF_8);
      if (name.compareTo(previous) <= 0 || added.containsKey(name)) {
        return false;
      }
      while (!added.isEmpty() && added.firstKey().compareTo(name) < 0) {
        write(added.pollFirstEntry(), out);
      }
      out.writeRawBytes(fields.bytes(), start, fields.position() - start);
      previous = name;
    }
    while (!added.isEmpty()) {
      write(added.pollFirstEntry(), out);
    }
    return true;
  }

  private static void write(Map.Entry<String, Value> field, CodedOutputStream out)
      throws IOException {
    out.writeUInt32NoTag(FIELD_TAG);
    out.writeUInt32NoTag(sizeOf(field));
    out.writeString(NAME, field.getKey());
    out.writeMessage(VALUE, field.getValue());
  }

  private static int sizeOf(Map.Entry<String, Value> field) {
    return computeStringSize(NAME, field.getKey()) + computeMessageSize(VALUE, field.getValue());
  }

  private static int withLength(int size) {
    return computeUInt32SizeNoTag(size) + size;
  }
}
