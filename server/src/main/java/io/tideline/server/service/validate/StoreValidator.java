package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVERTED_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;

import com.google.common.base.Utf8;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.Annotations;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.DropStoreRequest;
import io.tideline.proto.v1.EstimateRemovalRequest;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.MessengerRules;
import io.tideline.proto.v1.RecoverStoreRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StorageType;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Rules for requests about stores. */
public final class StoreValidator {

  /** Each send checks them, on the thread that applies the log. */
  private static final int RULES_BYTES_MAX = 4 << 10;

  private static final Set<String> FIXED_FIELDS =
      Set.of("sequence_mode", "time_ids", "delivery_id");

  /** Names of options that can be altered. */
  private static final Set<String> ALTERABLE_FIELDS =
      StoreOptions.getDescriptor().getFields().stream()
          .map(FieldDescriptor::getName)
          .filter(name -> !FIXED_FIELDS.contains(name))
          .collect(Collectors.toUnmodifiableSet());

  private static final Pattern STORE_NAME = Pattern.compile(Limits.STORE_NAME_FORM);
  private static final Pattern IDENTIFIER_FIELD_NAME =
      Pattern.compile(Limits.IDENTIFIER_FIELD_NAME_FORM);

  private static final Pattern ANNOTATION_NAME = Pattern.compile(Limits.ANNOTATION_NAME_FORM);

  private StoreValidator() {}

  public static void validateName(FieldPath path, String name) {
    Check.required(!name.isEmpty(), path, "name a store, " + Limits.STORE_NAME_FORM);
    if (!STORE_NAME.matcher(name).matches()) {
      throw Check.refuse(
          ERROR_REASON_INVALID_NAME,
          path,
          name,
          Limits.STORE_NAME_FORM,
          "is not a store name; use lower-case letters, digits, '_' and '-', beginning with a"
              + " letter, at most 63 characters");
    }
  }

  public static void validate(DropStoreRequest request) {
    validateName(FieldPath.of("name"), request.getName());
    validateRequestId(request.getRequestId());
  }

  public static void validate(RecoverStoreRequest request) {
    validateName(FieldPath.of("name"), request.getName());
    validateRequestId(request.getRequestId());
  }

  public static void validate(EstimateRemovalRequest request) {
    validateName(FieldPath.of("name"), request.getName());
    validateOptions(
        FieldPath.of("options"),
        request.getOptions(),
        Set.of("ttl_ms", "retention_max_entries", "retention_max_bytes"));
  }

  public static void validate(CreateStoreRequest request) {
    validateName(FieldPath.of("name"), request.getName());
    validateRequestId(request.getRequestId());
    validateSchema(FieldPath.of("identifier_schema"), request.getIdentifierSchemaList());
    FieldPath options = FieldPath.of("options");
    validateOptions(options, request.getOptions(), ALTERABLE_FIELDS);
    IndexSchemas.validateIdentifiers(request.getOptions(), request.getIdentifierSchemaCount());
    Check.known(
        options.field("sequence_mode"),
        request.getOptions().getSequenceMode(),
        request.getOptions().getSequenceModeValue(),
        SequenceMode.SEQUENCE_MODE_MANUAL_VALUE);
    SequenceMode mode = request.getOptions().getSequenceMode();
    if (request.getOptions().getTimeIds() && mode != SequenceMode.SEQUENCE_MODE_MONOTONIC) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          options.field("time_ids"),
          "true",
          "MONOTONIC stores",
          "is true, which is only for MONOTONIC stores; set that sequence_mode, or leave it out");
    }
    validateRetention(request.getOptions(), mode);
    Check.countAtMost(
        splitPointsPath(),
        request.getInitialPartitions().getSplitPointsCount(),
        Limits.SPLIT_POINTS_MAX,
        "begin with fewer partitions");
  }

  /** The encoded split points of a new store; they ascend strictly. */
  public static List<byte[]> encodeSplitPoints(
      CreateStoreRequest request, List<IdentifierField> schema) {
    List<byte[]> encoded = new ArrayList<>();
    FieldPath path = splitPointsPath();
    for (int i = 0; i < request.getInitialPartitions().getSplitPointsCount(); i++) {
      byte[] point =
          Identifiers.encode(
              path.index(i), true, request.getInitialPartitions().getSplitPoints(i), schema);
      if (i > 0 && Arrays.compareUnsigned(encoded.getLast(), point) >= 0) {
        throw Check.refuse(
            ERROR_REASON_INVERTED_RANGE,
            path.index(i),
            "",
            "strictly ascending",
            "is not after the split point before it; sort the split points and drop equal ones");
      }
      encoded.add(point);
    }
    // Each is told twice of a store, as the end of a partition and the start of the next.
    Check.bytes(
        path,
        encoded.stream().mapToLong(point -> point.length).sum(),
        Limits.TIMELINES_BYTES_MAX,
        "begin with fewer partitions, or shorter identifiers to cut at");
    return encoded;
  }

  public static void validate(AlterStoreRequest request) {
    validateName(FieldPath.of("name"), request.getName());
    validateRequestId(request.getRequestId());
    FieldPath path = FieldPath.of("update_fields");
    Check.required(
        request.getUpdateFieldsCount() > 0, path, "name the options to change: " + alterable());
    Set<String> named = new HashSet<>();
    for (int i = 0; i < request.getUpdateFieldsCount(); i++) {
      String field = request.getUpdateFields(i);
      if (!ALTERABLE_FIELDS.contains(field)) {
        throw Check.refuse(
            ERROR_REASON_INVALID_NAME,
            path.index(i),
            field,
            alterable(),
            "is not an option that can be changed; those are " + alterable());
      }
      named.add(field);
    }
    Check.required(
        !named.contains("delivery") || request.getOptions().hasDelivery(),
        DeliverySchemas.DELIVERY,
        "give it, for delivery cannot be switched off: recalls, TTLs and erasures depend on it");
    Check.required(
        named.contains("annotations")
            || (!request.hasExpectedAnnotations() && request.getStoreId() == 0),
        path.index(request.getUpdateFieldsCount()),
        "with expected_annotations or store_id, name annotations too");
    validateOptions(FieldPath.of("options"), request.getOptions(), named);
    validateExpected(FieldPath.of("expected_message_index"), request.getExpectedMessageIndex());
    validateExpected(FieldPath.of("expected_meta_index"), request.getExpectedMetaIndex());
    validateAnnotations(FieldPath.of("expected_annotations"), request.getExpectedAnnotations());
  }

  private static void validateExpected(FieldPath path, IndexSchema schema) {
    if (schema.getFieldsCount() > 0) {
      IndexSchemas.validate(path, schema);
    }
  }

  private static void validateAnnotations(FieldPath path, Annotations annotations) {
    Check.countAtMost(
        path, annotations.getValuesCount(), Limits.ANNOTATIONS_MAX, "use fewer annotations");
    long bytes = 0;
    for (Map.Entry<String, ByteString> annotation : annotations.getValuesMap().entrySet()) {
      String name = annotation.getKey();
      if (!ANNOTATION_NAME.matcher(name).matches()) {
        throw Check.refuse(
            ERROR_REASON_INVALID_NAME,
            path.field("values").key(name),
            name,
            Limits.ANNOTATION_NAME_FORM,
            "is not an annotation's name; use lower-case letters, digits, '_', '.' and '-',"
                + " beginning with a letter, at most 63 characters");
      }
      bytes += name.length() + annotation.getValue().size();
    }
    Check.bytes(path, bytes, Limits.ANNOTATIONS_BYTES_MAX, "note less about the store");
  }

  static void validateRequestId(String id) {
    Check.bytes(
        FieldPath.of("request_id"),
        Utf8.encodedLength(id),
        Limits.REQUEST_ID_BYTES_MAX,
        "a random number in text will do");
  }

  private static void validateSchema(FieldPath path, List<IdentifierField> schema) {
    Check.count(path, schema.size(), Limits.IDENTIFIER_FIELDS_MAX, "use fewer fields");
    Set<String> names = new HashSet<>();
    for (int i = 0; i < schema.size(); i++) {
      FieldPath field = path.index(i);
      String name = schema.get(i).getName();
      Check.required(!name.isEmpty(), field.field("name"), "name every identifier field");
      if (!IDENTIFIER_FIELD_NAME.matcher(name).matches()) {
        throw Check.refuse(
            ERROR_REASON_INVALID_NAME,
            field.field("name"),
            name,
            Limits.IDENTIFIER_FIELD_NAME_FORM,
            "is not an identifier field name; use letters, digits and '_', at most 255");
      }
      if (!names.add(name)) {
        throw Check.refuse(
            ERROR_REASON_INVALID_NAME,
            field.field("name"),
            name,
            "unique in the schema",
            "repeats \"" + Texts.shorten(name, 64) + "\"; give every field its own name");
      }
      Check.knownAndSet(
          field.field("type"),
          schema.get(i).getType(),
          schema.get(i).getTypeValue(),
          IdentifierType.IDENTIFIER_TYPE_BYTES_VALUE);
    }
  }

  /**
   * @param named the options that count
   */
  private static void validateOptions(FieldPath path, StoreOptions options, Set<String> named) {
    if (named.contains("ttl_ms") && options.getTtlMs() != 0) {
      Check.range(
          path.field("ttl_ms"),
          options.getTtlMs(),
          Limits.TTL_MILLIS_MIN,
          Limits.TTL_MILLIS_MAX,
          "give milliseconds, or 0 to keep entries for ever");
    }
    if (named.contains("cold_after_ms") && options.getColdAfterMs() != 0) {
      Check.range(
          path.field("cold_after_ms"),
          options.getColdAfterMs(),
          Limits.TTL_MILLIS_MIN,
          Limits.TTL_MILLIS_MAX,
          "give milliseconds, or 0 to switch cooling off");
    }
    if (named.contains("dedup_window_ms") && options.getDedupWindowMs() != 0) {
      Check.range(
          path.field("dedup_window_ms"),
          options.getDedupWindowMs(),
          Limits.DEDUP_WINDOW_MILLIS_MIN,
          Limits.DEDUP_WINDOW_MILLIS_MAX,
          "give milliseconds, or 0 for the default of 24 hours");
    }
    if (named.contains("retention_max_entries")) {
      Check.range(
          path.field("retention_max_entries"),
          options.getRetentionMaxEntries(),
          0,
          Long.MAX_VALUE,
          "0 sets no limit");
    }
    if (named.contains("retention_max_bytes")) {
      Check.range(
          path.field("retention_max_bytes"),
          options.getRetentionMaxBytes(),
          0,
          Limits.RETENTION_BYTES_MAX,
          "0 sets no limit");
    }
    if (named.contains("storage_type")) {
      Check.known(
          path.field("storage_type"),
          options.getStorageType(),
          options.getStorageTypeValue(),
          StorageType.STORAGE_TYPE_HDD_VALUE);
    }
    if (named.contains("message_index") && options.hasMessageIndex()) {
      IndexSchemas.validate(path.field("message_index"), options.getMessageIndex());
    }
    if (named.contains("meta_index") && options.hasMetaIndex()) {
      IndexSchemas.validate(path.field("meta_index"), options.getMetaIndex());
    }
    if (named.contains("loading")) {
      Check.bytes(
          path.field("loading"),
          Utf8.encodedLength(options.getLoading()),
          Limits.LOADING_BYTES_MAX,
          "use a shorter note");
    }
    if (named.contains("annotations")) {
      validateAnnotations(path.field("annotations"), options.getAnnotations());
    }
    if (named.contains("replicas")) {
      validateReplicas(path.field("replicas"), options.getReplicas());
    }
    if (named.contains("changes") && options.hasChanges()) {
      Check.range(
          path.field("changes").field("retention_ms"),
          options.getChanges().getRetentionMs(),
          Limits.TTL_MILLIS_MIN,
          Limits.CHANGES_RETENTION_MILLIS_MAX,
          "give milliseconds, or leave changes unset for no stream");
    }
    if (named.contains("rules")) {
      validateRules(path.field("rules"), options.getRules());
    }
    if (named.contains("delivery") && options.hasDelivery()) {
      validateDelivery(path.field("delivery"), options.getDelivery());
    }
  }

  private static void validateRules(FieldPath path, MessengerRules rules) {
    FilterValidator.validate(
        path.field("member_filter"), rules.hasMemberFilter(), rules.getMemberFilter());
    FilterValidator.validate(
        path.field("meta_filter"), rules.hasMetaFilter(), rules.getMetaFilter());
    Check.bytes(path, rules.getSerializedSize(), RULES_BYTES_MAX, "use fewer conditions");
  }

  private static void validateDelivery(FieldPath path, DeliveryOptions delivery) {
    validateName(path.field("inbox_store"), delivery.getInboxStore());
    validateName(path.field("membership_store"), delivery.getMembershipStore());
    if (!delivery.getSenderField().isEmpty()) {
      Check.fieldName(path.field("sender_field"), delivery.getSenderField());
    }
    Check.range(
        path.field("fan_out_members_max"),
        delivery.getFanOutMembersMax(),
        0,
        Limits.FAN_OUT_INBOXES_MAX,
        "0 takes the default");
    Check.range(
        path.field("backlog_entries_max"),
        delivery.getBacklogEntriesMax(),
        0,
        Limits.BACKLOG_ENTRIES_MAX,
        "0 takes the default");
  }

  /**
   * Refuses more entries than a store can count.
   *
   * @param mode of the store; only ids of DENSE stores tell a number of entries by themselves
   */
  public static void validateRetention(StoreOptions options, SequenceMode mode) {
    if (mode == SequenceMode.SEQUENCE_MODE_DENSE
        || mode == SequenceMode.SEQUENCE_MODE_UNSPECIFIED) {
      return;
    }
    Check.range(
        FieldPath.of("options").field("retention_max_entries"),
        options.getRetentionMaxEntries(),
        0,
        Limits.RETENTION_ENTRIES_COUNTED_MAX,
        "0 sets no limit; more entries can be kept in DENSE stores only");
  }

  static void validateReplicas(FieldPath path, int replicas) {
    if (replicas != 0 && replicas != 1 && replicas != 3 && replicas != 5) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          path,
          replicas,
          "0, 1, 3 or 5",
          "is " + replicas + "; use 1, 3 or 5 copies, or 0 for the cluster's default");
    }
  }

  /** Each copy is on a node of its own. */
  public static void validateReplicasFit(int replicas, int nodes) {
    if (replicas > nodes) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          FieldPath.of("options").field("replicas"),
          replicas,
          Integer.toString(nodes),
          "asks for "
              + replicas
              + " copies, but the cluster has "
              + nodes
              + (nodes == 1 ? " node" : " nodes")
              + " that may have them; ask for fewer, or 0 for the default");
    }
  }

  private static FieldPath splitPointsPath() {
    return FieldPath.of("initial_partitions").field("split_points");
  }

  private static String alterable() {
    return String.join(", ", ALTERABLE_FIELDS.stream().sorted().toList());
  }
}
