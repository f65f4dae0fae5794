package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IDENTIFIER_ARITY;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IDENTIFIER_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;

import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.identifier.IdentifierTooLargeException;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Texts;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.stream.Collectors;

/** Between the contract's identifiers and encoded ones, checked against a store's schema. */
public final class Identifiers {

  private Identifiers() {}

  /** The encoded form of a whole identifier. */
  public static byte[] encode(
      FieldPath path, boolean present, TimelineId timeline, List<IdentifierField> schema) {
    validate(path, present, timeline, schema);
    try {
      return IdentifierCodec.encode(timeline.getFieldsList());
    } catch (IdentifierTooLargeException e) {
      throw tooLarge(path, e);
    }
  }

  /** Refuses a whole identifier that has not the fields of the schema. */
  public static void validate(
      FieldPath path, boolean present, TimelineId timeline, List<IdentifierField> schema) {
    if (!present || timeline.getFieldsCount() == 0) {
      Check.required(false, path, "give " + describe(schema));
    }
    if (timeline.getFieldsCount() != schema.size()) {
      throw wrongArity(path, timeline.getFieldsCount(), schema, describe(schema));
    }
    validate(path.field("fields"), timeline.getFieldsList(), schema);
  }

  /** The encoded form of an identifier of one field, which a request gives by itself. */
  public static byte[] encodeField(
      FieldPath path, IdentifierValue field, IdentifierField expected) {
    validate(path, field, expected);
    try {
      return IdentifierCodec.encode(List.of(field));
    } catch (IdentifierTooLargeException e) {
      throw tooLarge(path, e);
    }
  }

  /** The encoded form of the leading fields of identifiers. */
  public static byte[] encodePrefix(
      FieldPath path, List<IdentifierValue> prefix, List<IdentifierField> schema) {
    if (prefix.size() > schema.size()) {
      throw wrongArity(path, prefix.size(), schema, "at most " + describe(schema));
    }
    validate(path, prefix, schema);
    try {
      return IdentifierCodec.encodePrefix(prefix);
    } catch (IdentifierTooLargeException e) {
      throw tooLarge(path, e);
    }
  }

  /**
   * The encoded form of a bound of a range: of an identifier, or of its leading fields. Only each
   * field is limited in size, so that there is a bound after the longest identifier.
   */
  public static byte[] encodeBound(FieldPath path, TimelineId bound, List<IdentifierField> schema) {
    int count = Math.clamp(bound.getFieldsCount(), 1, schema.size());
    validate(path, true, bound, schema.subList(0, count));
    ByteArrayOutputStream key = new ByteArrayOutputStream();
    try {
      for (IdentifierValue field : bound.getFieldsList()) {
        key.writeBytes(IdentifierCodec.encodePrefix(List.of(field)));
      }
    } catch (IdentifierTooLargeException e) {
      throw tooLarge(path, e);
    }
    return key.toByteArray();
  }

  /** The contract's form of an encoded identifier. */
  public static TimelineId decode(byte[] key) {
    return TimelineId.newBuilder().addAllFields(IdentifierCodec.decode(key)).build();
  }

  /** Refuses values that are not what the schema has in their place. */
  private static void validate(
      FieldPath path, List<IdentifierValue> fields, List<IdentifierField> schema) {
    for (int i = 0; i < fields.size(); i++) {
      validate(path.index(i), fields.get(i), schema.get(i));
    }
  }

  private static void validate(FieldPath path, IdentifierValue field, IdentifierField expected) {
    IdentifierType given =
        switch (field.getKindCase()) {
          case STRING_VALUE -> IdentifierType.IDENTIFIER_TYPE_STRING;
          case INT64_VALUE -> IdentifierType.IDENTIFIER_TYPE_INT64;
          case BYTES_VALUE -> IdentifierType.IDENTIFIER_TYPE_BYTES;
          case KIND_NOT_SET -> IdentifierType.IDENTIFIER_TYPE_UNSPECIFIED;
        };
    if (given == IdentifierType.IDENTIFIER_TYPE_UNSPECIFIED) {
      Check.required(false, path, "give the " + describe(expected));
    }
    if (given != expected.getType()) {
      throw Check.refuse(
          ERROR_REASON_IDENTIFIER_TYPE,
          path,
          Texts.of(given),
          Texts.of(expected.getType()),
          "has type "
              + Texts.of(given)
              + " where the store's schema has the "
              + describe(expected));
    }
    if (given == IdentifierType.IDENTIFIER_TYPE_STRING) {
      Check.required(!field.getStringValue().isEmpty(), path, "an identifier text is not empty");
    } else if (given == IdentifierType.IDENTIFIER_TYPE_BYTES) {
      Check.required(!field.getBytesValue().isEmpty(), path, "identifier bytes are not empty");
    }
  }

  private static FailureException wrongArity(
      FieldPath path, int count, List<IdentifierField> schema, String what) {
    return Check.refuse(
        ERROR_REASON_IDENTIFIER_ARITY,
        path,
        count + " fields",
        schema.size() + " fields",
        "has " + count + " fields; give " + what);
  }

  private static FailureException tooLarge(FieldPath path, IdentifierTooLargeException e) {
    return Check.refuse(
        ERROR_REASON_TOO_LARGE,
        path,
        e.encodedBytes() + " bytes",
        e.bytesMax() + " bytes",
        "encodes to "
            + e.encodedBytes()
            + " bytes, more than "
            + e.bytesMax()
            + "; use shorter identifiers");
  }

  private static String describe(List<IdentifierField> schema) {
    return schema.size()
        + " fields, ("
        + schema.stream().map(Identifiers::describe).collect(Collectors.joining(", "))
        + ")";
  }

  private static String describe(IdentifierField field) {
    return Texts.of(field.getType()) + " " + field.getName();
  }
}
