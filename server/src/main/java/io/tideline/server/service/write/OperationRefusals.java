package io.tideline.server.service.write;

import static java.util.Objects.requireNonNull;

import io.tideline.proto.internal.v1.FieldUpdateOutcome.Refusal;
import io.tideline.proto.internal.v1.StepOutcome.Fault;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.RequestIds;
import io.tideline.server.service.error.RestoreRefusal;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Words for the refusals of operations that only the partition can find. */
public final class OperationRefusals {

  private OperationRefusals() {}

  static Failure of(Refusal refusal, Map<String, FieldOperation> operations) {
    if (refusal.getReason() == ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE) {
      return RestoreRefusal.failure();
    }
    if (refusal.getReason() == ErrorReason.ERROR_REASON_MESSAGE_KEY_REUSED) {
      return RequestIds.reused(refusal.getValue(), "other operations, or another edit");
    }
    if (refusal.getReason() == ErrorReason.ERROR_REASON_CONDITION_FAILED
        && !refusal.getFieldName().isEmpty()) {
      return RuleRefusals.of(Fault.valueOf(refusal.getLimit()), refusal.getValue());
    }
    return of(refusal, path(refusal, FieldPath.of("operations"), operations));
  }

  /** Of operations at this place in a request. */
  public static Failure of(Refusal refusal, FieldPath all, Map<String, FieldOperation> operations) {
    return of(refusal, path(refusal, all, operations));
  }

  /** Of operations that were made of set_fields and remove_fields. */
  static Failure ofFields(Refusal refusal, List<String> removeFields) {
    if (refusal.getReason() == ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE) {
      return RestoreRefusal.failure();
    }
    String name = refusal.getFieldName();
    if (removeFields.contains(name)) {
      return of(refusal, FieldPath.of("remove_fields").index(removeFields.indexOf(name)));
    }
    FieldPath set = FieldPath.of("set_fields");
    return of(refusal, name.isEmpty() ? set : set.key(name));
  }

  private static Failure of(Refusal refusal, FieldPath path) {
    return Failure.of(refusal.getReason(), path + " " + problem(refusal))
        .withField(path.toString())
        .withValue(refusal.getValue())
        .withLimit(refusal.getLimit());
  }

  private static FieldPath path(
      Refusal refusal, FieldPath all, Map<String, FieldOperation> operations) {
    if (refusal.getReason() == ErrorReason.ERROR_REASON_SEQUENCE_ID_EXISTS
        || refusal.getReason() == ErrorReason.ERROR_REASON_NOT_RETAINED) {
      return FieldPath.of("sequence_id");
    }
    if (refusal.getReason() == ErrorReason.ERROR_REASON_META_ALREADY_EXISTS) {
      return FieldPath.of("timeline");
    }
    if (refusal.getReason() == ErrorReason.ERROR_REASON_CONDITION_FAILED) {
      return FieldPath.of("later_request_ids");
    }
    String name = refusal.getFieldName();
    if (name.isEmpty()) {
      return all;
    }
    String operation = requireNonNull(operations.get(name)).getOperationCase().name();
    return all.key(name).field(operation.toLowerCase(Locale.ROOT));
  }

  private static String problem(Refusal refusal) {
    String value = refusal.getValue();
    String limit = refusal.getLimit();
    return switch (refusal.getReason()) {
      case ERROR_REASON_FIELD_TYPE ->
          "needs a field of type %s, but it has the type %s; set the field first, or use another"
              .formatted(limit, value);
      case ERROR_REASON_OUT_OF_RANGE ->
          "is %s, which gives a sum outside %s; add less, or set the field".formatted(value, limit);
      case ERROR_REASON_TOO_MANY ->
          refusal.getFieldName().isEmpty()
              ? "would give %s fields, more than %s; remove some".formatted(value, limit)
              : "would give %s elements, more than %s; keep a larger set as one meta per element"
                  .formatted(value, limit);
      case ERROR_REASON_TOO_LARGE ->
          refusal.getFieldName().isEmpty()
              ? "would give %s, more than %s; remove or shorten some values".formatted(value, limit)
              : "makes the update read %s of JSON; name fewer paths, or set the whole field"
                  .formatted(value);
      case ERROR_REASON_TOO_DEEP ->
          "would give JSON of %s, more than %s; flatten it".formatted(value, limit);
      case ERROR_REASON_CONDITION_FAILED ->
          "has %s, which was carried out already; skip this update".formatted(value);
      case ERROR_REASON_REQUIRED -> "would leave no field; keep one, or delete the entry or meta";
      case ERROR_REASON_SEQUENCE_ID_EXISTS ->
          "is %s, which has an entry, but the mode forbids one; use another id".formatted(value);
      case ERROR_REASON_META_ALREADY_EXISTS -> "has meta, but the mode forbids that; update it";
      case ERROR_REASON_NOT_RETAINED ->
          "is %s, which was trimmed and could not be read; use an id %s".formatted(value, limit);
      default -> throw new IllegalArgumentException("a refusal as " + refusal.getReason());
    };
  }
}
