package io.tideline.server.fields;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REQUIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;

import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.internal.v1.FieldUpdateOutcome.Refusal;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.Value;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Applies validated operations to fields. Pure: every replica must get the same result. */
public final class FieldOperations {

  /** Each change writes the whole set again. As many as a fan-out has inboxes. */
  static final int SET_ELEMENTS_MAX = 10_000;

  /** The limit of an appended message, fixed here because the log depends on it. */
  static final int FIELDS_MAX = 1_024;

  /** A double holds every integer up to this. */
  private static final long EXACT_MAX = 1L << 53;

  /** The operations do not fit the fields that they met. */
  public static final class Refused extends Exception {
    private static final long serialVersionUID = 1;

    private final transient Refusal refusal;

    Refused(ErrorReason reason, String name, Object value, Object limit) {
      super(reason.name(), null, false, false);
      this.refusal =
          Refusal.newBuilder()
              .setReason(reason)
              .setFieldName(name)
              .setValue(value.toString())
              .setLimit(limit.toString())
              .build();
    }

    public Refusal refusal() {
      return refusal;
    }
  }

  private FieldOperations() {}

  /**
   * The fields after all operations.
   *
   * @throws Refused for the first operation, by field name, that does not fit
   */
  public static Message apply(Message present, FieldUpdate update) throws Refused {
    Message result = applyToAny(present, update);
    if (result.getFieldsCount() == 0) {
      throw new Refused(ERROR_REASON_REQUIRED, "", "", "required");
    }
    return result;
  }

  /** As {@link #apply(Message, FieldUpdate)}, but no field need be left. */
  public static Message applyToAny(Message present, FieldUpdate update) throws Refused {
    Message result = merge(present, update);
    int bytesMax = update.getBytesMax();
    if (result.getFieldsCount() > FIELDS_MAX) {
      throw new Refused(ERROR_REASON_TOO_MANY, "", result.getFieldsCount(), FIELDS_MAX);
    }
    if (result.getSerializedSize() > bytesMax) {
      throw new Refused(
          ERROR_REASON_TOO_LARGE, "", result.getSerializedSize() + " bytes", bytesMax + " bytes");
    }
    return result;
  }

  /** As {@link #apply(Message, FieldUpdate)}, but the caller checks the limits of a message. */
  public static Message merge(Message present, FieldUpdate update) throws Refused {
    Map<String, Value> fields = new HashMap<>(present.getFieldsMap());
    PathOperations paths = new PathOperations(fields, update.getBytesMax());
    boolean widens = update.getFollowsPaths() && !update.getMode().getKeepTypes();
    for (Map.Entry<String, FieldOperation> one :
        new TreeMap<>(update.getOperationsMap()).entrySet()) {
      String name = one.getKey();
      if (update.getFollowsPaths() && !PathOperations.holders(fields, name).isEmpty()) {
        paths.apply(name, one.getValue());
        if (!fields.containsKey(name)) {
          continue;
        }
      }
      Value value = apply(name, fields.get(name), one.getValue(), widens);
      if (value == null) {
        fields.remove(name);
      } else {
        fields.put(name, value);
      }
    }
    return present.toBuilder().clearFields().putAllFields(fields).build();
  }

  /** The values that the operations of some kind name. */
  public static Map<String, Value> named(
      Message fields, FieldUpdate update, Predicate<FieldOperation> kind) {
    Map<String, Value> named = new HashMap<>();
    PathOperations paths = new PathOperations(fields.getFieldsMap(), update.getBytesMax());
    for (Map.Entry<String, FieldOperation> one :
        new TreeMap<>(update.getOperationsMap()).entrySet()) {
      String name = one.getKey();
      if (!kind.test(one.getValue())) {
        continue;
      }
      if (fields.containsFields(name)) {
        named.put(name, fields.getFieldsOrThrow(name));
      } else if (update.getFollowsPaths()
          // Values inside each other would make a reply many times as large as the message.
          && (one.getValue().hasIncrement() || PathOperations.holders(named, name).isEmpty())) {
        paths.first(name).ifPresent(value -> named.put(name, value));
      }
    }
    return named;
  }

  /**
   * Null stands for an absent field.
   *
   * @param widens whether an int64 takes a double
   */
  static @Nullable Value apply(
      String name, @Nullable Value found, FieldOperation operation, boolean widens) throws Refused {
    return switch (operation.getOperationCase()) {
      case SET -> operation.getSet();
      case REMOVE -> null;
      case SET_IF_ABSENT -> found == null ? operation.getSetIfAbsent() : found;
      case INCREMENT ->
          found == null
              ? operation.getIncrement()
              : sum(name, found, operation.getIncrement(), widens);
      case ADD_TO_SET ->
          union(name, found == null ? List.of() : elements(name, found), operation.getAddToSet());
      case REMOVE_FROM_SET ->
          found == null ? null : difference(elements(name, found), operation.getRemoveFromSet());
      case OPERATION_NOT_SET ->
          throw new IllegalArgumentException("an empty operation was not refused");
    };
  }

  private static Value sum(String name, Value found, Value amount, boolean widens) throws Refused {
    if (found.hasInt64Value() && amount.hasInt64Value()) {
      try {
        long sum = Math.addExact(found.getInt64Value(), amount.getInt64Value());
        return Value.newBuilder().setInt64Value(sum).build();
      } catch (ArithmeticException _) {
        throw new Refused(
            ERROR_REASON_OUT_OF_RANGE,
            name,
            amount.getInt64Value(),
            Long.MIN_VALUE + ".." + Long.MAX_VALUE);
      }
    }
    if (widens && found.hasInt64Value()) {
      long whole = found.getInt64Value();
      if (whole < -EXACT_MAX || whole > EXACT_MAX) {
        throw new Refused(
            ERROR_REASON_OUT_OF_RANGE,
            name,
            amount.getDoubleValue(),
            -EXACT_MAX + ".." + EXACT_MAX);
      }
      return sum(name, Value.newBuilder().setDoubleValue((double) whole).build(), amount, false);
    }
    if (!found.hasDoubleValue()) {
      String fitting = widens || amount.hasInt64Value() ? "int64 or double" : "double";
      throw new Refused(ERROR_REASON_FIELD_TYPE, name, typeOf(found), fitting);
    }
    double added =
        amount.hasInt64Value() ? (double) amount.getInt64Value() : amount.getDoubleValue();
    double sum = found.getDoubleValue() + added;
    if (!Double.isFinite(sum)) {
      throw new Refused(
          ERROR_REASON_OUT_OF_RANGE, name, added, -Double.MAX_VALUE + ".." + Double.MAX_VALUE);
    }
    return Value.newBuilder().setDoubleValue(sum).build();
  }

  private static List<String> elements(String name, Value found) throws Refused {
    if (!found.hasStringListValue()) {
      throw new Refused(ERROR_REASON_FIELD_TYPE, name, typeOf(found), "string list");
    }
    return found.getStringListValue().getValuesList();
  }

  private static Value union(String name, List<String> present, StringList operand) throws Refused {
    Set<String> missing = new LinkedHashSet<>(operand.getValuesList());
    present.forEach(missing::remove);
    int count = present.size() + missing.size();
    if (!missing.isEmpty() && count > SET_ELEMENTS_MAX) {
      throw new Refused(ERROR_REASON_TOO_MANY, name, count, SET_ELEMENTS_MAX);
    }
    return Value.newBuilder()
        .setStringListValue(StringList.newBuilder().addAllValues(present).addAllValues(missing))
        .build();
  }

  private static Value difference(List<String> present, StringList operand) {
    Set<String> removed = new HashSet<>(operand.getValuesList());
    List<String> left = present.stream().filter(element -> !removed.contains(element)).toList();
    return Value.newBuilder()
        .setStringListValue(StringList.newBuilder().addAllValues(left))
        .build();
  }

  /** The type of a value, as errors name it. */
  public static String typeOf(Value value) {
    return switch (value.getKindCase()) {
      case STRING_VALUE -> value.getIsJson() ? "JSON" : "string";
      case JSON_VALUE -> "JSON";
      case INT64_VALUE -> "int64";
      case DOUBLE_VALUE -> "double";
      case BOOL_VALUE -> "bool";
      case BYTES_VALUE -> "bytes";
      case STRING_LIST_VALUE -> "string list";
      case GEO_POINT_VALUE -> "geo point";
      case KIND_NOT_SET -> "none";
    };
  }
}
