package io.tideline.server.http;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_DEEP;
import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.util.BitSet;

/**
 * Turns a request in protobuf's JSON form into its wire form, token by token.
 *
 * <p>Protobuf's own {@code JsonFormat} first builds a tree of the text, then the message: for
 * hostile input a hundred times its size, before anybody could count it. It also takes what is not
 * JSON, and its errors name no path. Tests hold the two to the same results.
 *
 * <p>Unknown fields are refused: a misspelt condition must not become an unconditional write.
 */
final class JsonRequest {

  private final JsonParser json;
  private final WireWriter wire = new WireWriter();

  private JsonRequest(JsonParser json) {
    this.json = json;
  }

  /**
   * @throws FailureException if the text is not such a message
   */
  static byte[] toWire(Descriptor type, byte[] text) {
    try (JsonParser json = Json.FACTORY.createParser(JsonText.reader(text))) {
      if (json.nextToken() == null) {
        throw malformed(FieldPath.ROOT, "is empty; send {} for one without fields").toException();
      }
      JsonRequest request = new JsonRequest(json);
      request.message(type, FieldPath.ROOT, 1);
      if (json.nextToken() != null) {
        throw malformed(FieldPath.ROOT, "goes on after its end; send one object").toException();
      }
      return request.wire.toBytes();
    } catch (CharacterCodingException e) {
      throw JsonText.notUtf8(text);
    } catch (JsonProcessingException e) {
      JsonLocation at = e.getLocation();
      String where =
          at == null ? "" : " at line " + at.getLineNr() + ", column " + at.getColumnNr();
      // What follows names settings of the parser, which are not the caller's.
      String why = e.getOriginalMessage().replaceFirst("(?s)( \\(start marker|[:,] [^:,]*`).*", "");
      throw malformed(FieldPath.ROOT, "is not JSON" + where + ": " + why).toException();
    } catch (IOException e) {
      throw new UncheckedIOException("reading from memory failed", e);
    }
  }

  private void message(Descriptor type, FieldPath path, int depth) throws IOException {
    require(JsonToken.START_OBJECT, path, "an object");
    if (depth > Limits.WIRE_DEPTH_MAX) {
      throw Failure.of(
              ERROR_REASON_TOO_DEEP,
              "the request has more than " + Limits.WIRE_DEPTH_MAX + " levels; nest less")
          .withField(path.toString())
          .withLimit(Limits.WIRE_DEPTH_MAX + " levels")
          .toException();
    }
    BitSet given = new BitSet();
    BitSet chosen = new BitSet();
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      FieldDescriptor field = field(type, json.currentName(), path);
      FieldPath place = path.field(field.getName());
      if (given.get(field.getIndex())) {
        throw malformed(place, "is given twice; give it once").toException();
      }
      given.set(field.getIndex());
      if (json.nextToken() == JsonToken.VALUE_NULL) {
        continue;
      }
      choose(field, chosen, place);
      if (field.isMapField()) {
        map(field, place, depth);
      } else if (field.isRepeated()) {
        list(field, place, depth);
      } else {
        value(field, place, depth);
      }
    }
  }

  private static FieldDescriptor field(Descriptor type, String name, FieldPath path) {
    for (FieldDescriptor field : type.getFields()) {
      if (field.getJsonName().equals(name) || field.getName().equals(name)) {
        return field;
      }
    }
    String shown = Texts.shorten(name, Limits.ERROR_VALUE_CHARS_MAX);
    String known =
        type.getFields().stream().map(FieldDescriptor::getJsonName).collect(joining(", "));
    throw malformed(path, "has no field \"" + shown + "\"; its fields are: " + known)
        .withValue(shown)
        .toException();
  }

  /** Refuses a second member of a oneof. */
  private static void choose(FieldDescriptor field, BitSet chosen, FieldPath place) {
    OneofDescriptor oneof = field.getRealContainingOneof();
    if (oneof == null) {
      return;
    }
    if (chosen.get(oneof.getIndex())) {
      String all =
          oneof.getFields().stream().map(FieldDescriptor::getJsonName).collect(joining(", "));
      throw malformed(place, "is one too many; give only one of: " + all).toException();
    }
    chosen.set(oneof.getIndex());
  }

  private void map(FieldDescriptor field, FieldPath path, int depth) throws IOException {
    require(JsonToken.START_OBJECT, path, "an object");
    FieldDescriptor key = field.getMessageType().findFieldByName("key");
    FieldDescriptor value = field.getMessageType().findFieldByName("value");
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      FieldPath place = path.key(json.currentName());
      int entry = wire.begin(field);
      wire.bytes(key, JsonScalars.utf8(json.currentName(), place));
      json.nextToken();
      value(value, place, depth + 1);
      wire.end(entry);
    }
  }

  private void list(FieldDescriptor field, FieldPath path, int depth) throws IOException {
    require(JsonToken.START_ARRAY, path, "an array");
    for (int index = 0; json.nextToken() != JsonToken.END_ARRAY; index++) {
      value(field, path.index(index), depth);
    }
  }

  private void value(FieldDescriptor field, FieldPath path, int depth) throws IOException {
    if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
      int start = wire.begin(field);
      message(field.getMessageType(), path, depth + 1);
      wire.end(start);
    } else {
      JsonScalars.copy(json, field, path, wire);
    }
  }

  private void require(JsonToken token, FieldPath path, String form) throws IOException {
    if (json.currentToken() != token) {
      throw wrongForm(json, path, form);
    }
  }

  /** The refusal of the parser's present token. */
  static FailureException wrongForm(JsonParser json, FieldPath path, String form)
      throws IOException {
    String found = shown(json);
    return malformed(path, "is " + found + ", but must be " + form)
        .withValue(found)
        .withLimit(form)
        .toException();
  }

  /** The parser's present token, for an error. */
  static String shown(JsonParser json) throws IOException {
    String text = Texts.shorten(json.getText(), Limits.ERROR_VALUE_CHARS_MAX);
    return switch (json.currentToken()) {
      case START_OBJECT -> "an object";
      case START_ARRAY -> "an array";
      case VALUE_STRING -> "\"" + text + "\"";
      default -> text;
    };
  }

  private static Failure malformed(FieldPath path, String what) {
    String field = path.toString();
    return Failure.of(
            ERROR_REASON_MALFORMED_REQUEST, (field.isEmpty() ? "the request" : field) + " " + what)
        .withField(field.isEmpty() ? "request" : field);
  }
}
