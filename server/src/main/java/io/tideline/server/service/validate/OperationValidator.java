package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;

import com.google.common.base.Utf8;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.UpdateMetaRequest;
import io.tideline.proto.v1.UpdateMode;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.fields.FieldOperations;
import io.tideline.server.fields.UpdateModes;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import java.util.List;
import java.util.Map;

/** Rules for what an update changes, as far as they hold whatever the fields are. */
final class OperationValidator {

  private static final FieldPath OPERATIONS = FieldPath.of("operations");

  /** Each costs a look-up while the log is applied. */
  private static final int LATER_IDS_MAX = 200;

  private OperationValidator() {}

  static void validate(MessageValidator messages, UpdateRequest request) {
    validateLaterIds(request.getLaterRequestIdsList(), request.hasMode());
    if (request.hasMode()) {
      validateMode(
          request.getMode(),
          request.getOperationsCount(),
          request.hasCondition() || request.hasExpectedRevision());
    }
    validate(
        messages,
        request.hasMode(),
        request.getOperationsMap(),
        request.getSetFieldsMap(),
        request.getRemoveFieldsList());
  }

  static void validate(MessageValidator messages, UpdateMetaRequest request) {
    validateLaterIds(request.getLaterRequestIdsList(), request.hasMode());
    if (request.hasMode()) {
      validateMode(
          request.getMode(),
          request.getOperationsCount(),
          request.hasCondition() || request.hasExpectedRevision());
      if (request.getCreateIfAbsent()) {
        throw Check.refuse(
            ERROR_REASON_OUT_OF_RANGE,
            FieldPath.of("create_if_absent"),
            true,
            "false beside mode",
            "is set beside mode; use mode.existence");
      }
    }
    Check.required(
        request.getOperationsCount() > 0
            || request.hasMode()
            || (!request.getCreateIfAbsent() && request.getRequestId().isEmpty()),
        OPERATIONS,
        "with create_if_absent or request_id, give the changes as operations");
    validate(
        messages,
        request.hasMode(),
        request.getOperationsMap(),
        request.getSetFieldsMap(),
        request.getRemoveFieldsList());
    StoreValidator.validateRequestId(request.getRequestId());
    if (request.getCreateIfAbsent() && (request.hasCondition() || request.hasExpectedRevision())) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          FieldPath.of("create_if_absent"),
          true,
          "false in a conditional update",
          "is set beside condition or expected_revision, which need present meta; leave one out");
    }
  }

  private static void validateLaterIds(List<String> ids, boolean hasMode) {
    FieldPath path = FieldPath.of("later_request_ids");
    Check.required(
        hasMode || ids.isEmpty(), FieldPath.of("mode"), "give one with later_request_ids");
    Check.countAtMost(path, ids.size(), LATER_IDS_MAX, "send a shorter series");
    for (int i = 0; i < ids.size(); i++) {
      Check.bytes(
          path.index(i),
          Utf8.encodedLength(ids.get(i)),
          Limits.REQUEST_ID_BYTES_MAX,
          "give the request_id of an update");
    }
  }

  private static void validateMode(UpdateMode mode, int operations, boolean isConditional) {
    FieldPath existence = FieldPath.of("mode").field("existence");
    Check.known(
        FieldPath.of("mode").field("effect"),
        mode.getEffect(),
        mode.getEffectValue(),
        UpdateMode.Effect.EFFECT_DELETE_VALUE);
    Check.known(
        existence,
        mode.getExistence(),
        mode.getExistenceValue(),
        UpdateMode.Existence.EXISTENCE_FORBIDDEN_VALUE);
    if (!UpdateModes.deletes(mode)) {
      Check.required(operations > 0, OPERATIONS, "with a mode, give the changes as operations");
    } else if (operations > 0) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          OPERATIONS,
          operations,
          "0 in a deletion",
          "has %d elements, but must have 0 in a deletion; leave them out".formatted(operations));
    }
    if (isConditional && UpdateModes.allowsAbsent(mode)) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          existence,
          mode.getExistence(),
          "EXISTENCE_REQUIRED in a conditional update",
          "is %s beside condition or expected_revision, which need EXISTENCE_REQUIRED; leave one out"
              .formatted(mode.getExistence()));
    }
  }

  /** Either operations, or fields to set and to remove. */
  private static void validate(
      MessageValidator messages,
      boolean hasMode,
      Map<String, FieldOperation> operations,
      Map<String, Value> setFields,
      List<String> removeFields) {
    if (operations.isEmpty() && !hasMode) {
      messages.validateChange(setFields, removeFields);
      return;
    }
    requireEmpty("set_fields", setFields.size(), "set");
    requireEmpty("remove_fields", removeFields.size(), "remove");
    validate(messages, OPERATIONS, operations);
  }

  static void validate(
      MessageValidator messages, FieldPath path, Map<String, FieldOperation> operations) {
    Check.countAtMost(path, operations.size(), Limits.FIELDS_MAX, "change fewer fields");
    long bytes = operations.values().stream().mapToLong(FieldOperation::getSerializedSize).sum();
    Check.bytes(path, bytes, messages.bytesMax(), "shorten their values");
    operations.forEach((name, operation) -> validate(messages, path, name, operation));
  }

  private static void requireEmpty(String field, int count, String operation) {
    if (count > 0) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          FieldPath.of(field),
          count,
          "0 beside operations",
          "has %d elements, but must have 0 beside operations; use the operation %s"
              .formatted(count, operation));
    }
  }

  private static void validate(
      MessageValidator messages, FieldPath all, String name, FieldOperation operation) {
    Check.fieldName(all, name);
    FieldPath path = all.key(name);
    switch (operation.getOperationCase()) {
      case SET -> messages.validateFields(all, Map.of(name, operation.getSet()));
      case SET_IF_ABSENT -> messages.validateFields(all, Map.of(name, operation.getSetIfAbsent()));
      case REMOVE -> Check.required(operation.getRemove(), path.field("remove"), "set it to true");
      case INCREMENT -> validateAmount(path.field("increment"), operation.getIncrement());
      case ADD_TO_SET ->
          validateElements(path.field("add_to_set"), operation.getAddToSet().getValuesCount());
      case REMOVE_FROM_SET ->
          validateElements(
              path.field("remove_from_set"), operation.getRemoveFromSet().getValuesCount());
      case OPERATION_NOT_SET -> Check.required(false, path, "set exactly one operation");
    }
  }

  private static void validateAmount(FieldPath path, Value amount) {
    MessageValidator.validateOperand(path, amount);
    if (!amount.hasInt64Value() && !amount.hasDoubleValue()) {
      String type = FieldOperations.typeOf(amount);
      throw Check.refuse(
          ERROR_REASON_FIELD_TYPE,
          path,
          type,
          "int64 or double",
          "has the type " + type + "; give an int64 or a double");
    }
  }

  private static void validateElements(FieldPath path, int count) {
    Check.count(path, count, Limits.OPERATION_ELEMENTS_MAX, "send several updates");
  }
}
