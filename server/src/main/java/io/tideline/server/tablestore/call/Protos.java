package io.tideline.server.tablestore.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import io.tideline.server.service.local.LocalCalls;
import io.tideline.server.tablestore.wire.OtsException;
import java.io.IOException;

/** Parses a caller's protobuf. Two bytes can become an object, so fields are counted first. */
public final class Protos {

  /** A batch that names 1,024 columns for each of its 200 rows has fewer. */
  private static final int FIELDS_MAX = 250_000;

  private static final int DEPTH_MAX = 32;

  /** Heap of a parsed field at worst: an unknown one, or a message with one. */
  private static final int FIELD_BYTES = 256;

  /** Up to this size the parsed form is not worth a pass of its own. */
  private static final int UNCOUNTED_BYTES_MAX = 256;

  private Protos() {}

  /**
   * Fields of bytes share the memory of {@code bytes}.
   *
   * @throws OtsException if it is no such message
   */
  @SuppressWarnings("unchecked") // A message's parser gives its own type.
  public static <M extends Message> M parse(M prototype, ByteString bytes, LocalCalls node) {
    Descriptor type = prototype.getDescriptorForType();
    try {
      if (bytes.size() > UNCOUNTED_BYTES_MAX) {
        // Texts are copied when they are read.
        node.reserve(bytes.size() + (long) FIELD_BYTES * countFields(type, bytes));
      }
      CodedInputStream in = bytes.newCodedInput();
      in.enableAliasing(true);
      M parsed = (M) prototype.getParserForType().parseFrom(in);
      in.checkLastTagWas(0);
      return parsed;
    } catch (IOException e) {
      throw OtsException.invalid(
          "Failed to parse the ProtoBuf message %s: %s"
              .formatted(
                  type.getName(),
                  Texts.shorten(String.valueOf(e.getMessage()), Limits.ERROR_VALUE_CHARS_MAX)));
    }
  }

  /** The fields of a message at all depths, without parsing it; refuses too many. */
  public static int countFields(Descriptor type, ByteString bytes) throws IOException {
    return count(bytes.newCodedInput(), type, 0);
  }

  private static int count(CodedInputStream in, Descriptor type, int depth) throws IOException {
    if (depth > DEPTH_MAX) {
      throw new InvalidProtocolBufferException("more than " + DEPTH_MAX + " levels");
    }
    int count = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      count += 1 + countWithin(in, tag, type, depth);
      if (count > FIELDS_MAX) {
        throw new InvalidProtocolBufferException("more than " + FIELDS_MAX + " fields");
      }
    }
    return count;
  }

  private static int countWithin(CodedInputStream in, int tag, Descriptor type, int depth)
      throws IOException {
    int wireType = WireFormat.getTagWireType(tag);
    if (wireType == WireFormat.WIRETYPE_START_GROUP || wireType == WireFormat.WIRETYPE_END_GROUP) {
      throw new InvalidProtocolBufferException("a group");
    }
    FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
    if (wireType != WireFormat.WIRETYPE_LENGTH_DELIMITED || field == null) {
      in.skipField(tag);
      return 0;
    }
    int length = in.readRawVarint32();
    if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
      in.skipRawBytes(length);
      return field.isPackable() ? length : 0;
    }
    int outer = in.pushLimit(length);
    int count = count(in, field.getMessageType(), depth + 1);
    in.popLimit(outer);
    return count;
  }
}
