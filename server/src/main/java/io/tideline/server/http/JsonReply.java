package io.tideline.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import io.tideline.server.command.format.WireFields;
import java.io.ByteArrayOutputStream;
import java.io.IOException;

/**
 * Tells a reply in protobuf's JSON form, straight from its wire form: neither its objects nor its
 * text are ever in memory, so a slow reader holds no more than one of gRPC.
 *
 * <p>Replies are composed of stored pieces, so fields may come in any order and more than once. As
 * in every parser of protobuf, the last one counts, and messages are merged.
 */
final class JsonReply {

  private final JsonGenerator json;

  private JsonReply(JsonGenerator json) {
    this.json = json;
  }

  static Json.Value of(Descriptor type, byte[] wire) {
    return json -> new JsonReply(json).message(type, new WireFields(wire));
  }

  private void message(Descriptor type, WireFields fields) throws IOException {
    // By field, the bytes from its first occurrence to the end of its last; no end if it has none.
    int[] starts = new int[type.getFields().size()];
    int[] ends = new int[starts.length];
    for (int start = fields.position(); fields.next(); start = fields.position()) {
      FieldDescriptor field = type.findFieldByNumber(fields.number());
      if (field == null) {
        continue; // From a node of a later version.
      }
      if (ends[field.getIndex()] == 0) {
        starts[field.getIndex()] = start;
        OneofDescriptor oneof = field.getRealContainingOneof();
        if (oneof != null) {
          oneof.getFields().forEach(other -> ends[other.getIndex()] = 0);
        }
      }
      ends[field.getIndex()] = fields.position();
    }
    json.writeStartObject();
    for (FieldDescriptor field : type.getFields()) {
      int index = field.getIndex();
      if (ends[index] != 0) {
        json.writeFieldName(field.getJsonName());
        field(field, new WireFields(fields.bytes(), starts[index], ends[index]), ends[index]);
      }
    }
    json.writeEndObject();
  }

  /**
   * @param fields begin and end with an occurrence of the field
   */
  private void field(FieldDescriptor field, WireFields fields, int end) throws IOException {
    if (field.isMapField()) {
      json.writeStartObject();
      while (next(field, fields)) {
        mapEntry(field.getMessageType(), fields);
      }
      json.writeEndObject();
    } else if (field.isRepeated()) {
      json.writeStartArray();
      while (next(field, fields)) {
        elements(field, fields);
      }
      json.writeEndArray();
    } else {
      single(field, fields, end);
    }
  }

  private static boolean next(FieldDescriptor field, WireFields fields) {
    while (fields.next()) {
      if (fields.number() == field.getNumber()) {
        return true;
      }
    }
    return false;
  }

  private void single(FieldDescriptor field, WireFields fields, int end) throws IOException {
    fields.next();
    if (fields.position() < end && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
      ByteArrayOutputStream merged = new ByteArrayOutputStream();
      do {
        merged.write(fields.bytes(), fields.valueStart(), fields.valueSize());
      } while (next(field, fields));
      message(field.getMessageType(), new WireFields(merged.toByteArray()));
      return;
    }
    while (fields.position() < end) {
      fields.next();
    }
    value(field, fields);
  }

  private void elements(FieldDescriptor field, WireFields fields) throws IOException {
    if (field.isPackable() && fields.hasLength()) {
      WireFields packed = fields.inner();
      while (packed.nextValue(field.getLiteType().getWireType())) {
        value(field, packed);
      }
    } else {
      value(field, fields);
    }
  }

  /** The maps of the contract lead from strings to messages, bytes or int64s. */
  private void mapEntry(Descriptor entry, WireFields at) throws IOException {
    String key = "";
    int start = 0;
    int size = 0;
    long bits = 0;
    for (WireFields parts = at.inner(); parts.next(); ) {
      if (parts.number() == 1) {
        key = new String(parts.bytes(), parts.valueStart(), parts.valueSize(), UTF_8);
      } else if (parts.number() == 2) {
        start = parts.valueStart();
        size = parts.valueSize();
        bits = parts.bits();
      }
    }
    json.writeFieldName(key);
    FieldDescriptor field = entry.findFieldByNumber(2);
    if (field.getType() == FieldDescriptor.Type.BYTES) {
      json.writeBinary(at.bytes(), start, size);
    } else if (field.getType() == FieldDescriptor.Type.INT64) {
      json.writeString(Long.toString(bits));
    } else {
      message(field.getMessageType(), new WireFields(at.bytes(), start, start + size));
    }
  }

  private void value(FieldDescriptor field, WireFields at) throws IOException {
    long bits = at.bits();
    switch (field.getType()) {
      case MESSAGE, GROUP -> message(field.getMessageType(), at.inner());
      case STRING -> json.writeUTF8String(at.bytes(), at.valueStart(), at.valueSize());
      case BYTES -> json.writeBinary(at.bytes(), at.valueStart(), at.valueSize());
      case BOOL -> json.writeBoolean(bits != 0);
      case INT32, SFIXED32 -> json.writeNumber((int) bits);
      case UINT32, FIXED32 -> json.writeNumber(Integer.toUnsignedLong((int) bits));
      case SINT32 -> json.writeNumber(CodedInputStream.decodeZigZag32((int) bits));
      case INT64, SFIXED64 -> json.writeString(Long.toString(bits));
      case UINT64, FIXED64 -> json.writeString(Long.toUnsignedString(bits));
      case SINT64 -> json.writeString(Long.toString(CodedInputStream.decodeZigZag64(bits)));
      case DOUBLE -> json.writeNumber(Double.longBitsToDouble(bits));
      case FLOAT -> json.writeNumber(Float.intBitsToFloat((int) bits));
      case ENUM -> {
        EnumValueDescriptor known = field.getEnumType().findValueByNumber((int) bits);
        if (known == null) {
          json.writeNumber((int) bits);
        } else {
          json.writeString(known.getName());
        }
      }
    }
  }
}
