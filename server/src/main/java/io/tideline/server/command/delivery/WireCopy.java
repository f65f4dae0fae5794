package io.tideline.server.command.delivery;

import static com.google.protobuf.CodedOutputStream.computeMessageSize;
import static com.google.protobuf.CodedOutputStream.computeStringSize;
import static com.google.protobuf.CodedOutputStream.computeUInt32SizeNoTag;
import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.Value;
import java.io.IOException;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/** Adds fields and an origin to a stored entry in wire form. Names stay in order. */
final class WireCopy {
  // A map is a repeated message of these two.
  private static final int NAME = 1;
  private static final int VALUE = 2;

  // Each takes one byte.
  private static final int KIND_TAG = Entry.KIND_FIELD_NUMBER << 3;
  private static final int MESSAGE_TAG =
      Entry.MESSAGE_FIELD_NUMBER << 3 | WIRETYPE_LENGTH_DELIMITED;
  private static final int FIELD_TAG = Message.FIELDS_FIELD_NUMBER << 3 | WIRETYPE_LENGTH_DELIMITED;
  private static final int NAME_TAG = NAME << 3 | WIRETYPE_LENGTH_DELIMITED;

  private WireCopy() {}

  /**
   * Null if the entry has more than a kind and a message, or has one of the fields already.
   *
   * @param added is used up
   */
  static byte @Nullable [] of(byte[] stored, NavigableMap<String, Value> added, Origin origin)
      throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(stored);
    if (in.readTag() != KIND_TAG || !in.skipField(KIND_TAG) || in.readTag() != MESSAGE_TAG) {
      return null;
    }
    int prefixSize = in.getTotalBytesRead();
    int size = in.readRawVarint32();
    if (in.getTotalBytesRead() + size != stored.length) {
      return null;
    }
    for (Map.Entry<String, Value> field : added.entrySet()) {
      size += 1 + withLength(sizeOf(field));
    }
    byte[] copy =
        new byte
            [prefixSize + withLength(size) + computeMessageSize(Entry.ORIGIN_FIELD_NUMBER, origin)];
    CodedOutputStream out = CodedOutputStream.newInstance(copy);
    out.writeRawBytes(stored, 0, prefixSize);
    out.writeUInt32NoTag(size);
    if (!mergeFields(stored, in, added, out)) {
      return null;
    }
    out.writeMessage(Entry.ORIGIN_FIELD_NUMBER, origin);
    out.checkNoSpaceLeft();
    return copy;
  }

  private static boolean mergeFields(
      byte[] stored, CodedInputStream in, NavigableMap<String, Value> added, CodedOutputStream out)
      throws IOException {
    String previous = "";
    while (!in.isAtEnd()) {
      int start = in.getTotalBytesRead();
      if (in.readTag() != FIELD_TAG) {
        return false;
      }
      int size = in.readRawVarint32();
      int end = in.getTotalBytesRead() + size;
      String name = size > 0 && in.readTag() == NAME_TAG ? in.readString() : "";
      if (name.compareTo(previous) <= 0 || added.containsKey(name)) {
        return false;
      }
      while (!added.isEmpty() && added.firstKey().compareTo(name) < 0) {
        write(added.pollFirstEntry(), out);
      }
      in.skipRawBytes(end - in.getTotalBytesRead());
      out.writeRawBytes(stored, start, end - start);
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
