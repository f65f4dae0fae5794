package io.tideline.server.service.delivery;

import io.tideline.proto.v1.CheckDeliveryRequest;
import io.tideline.proto.v1.Comparison;
import io.tideline.proto.v1.ComparisonOperator;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.FilterList;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** How an inbox entry refers to the original, as filters. */
record Reference(CheckDeliveryRequest request, Original original) {

  /** Matches the original's copy or notice. */
  Filter toOriginal() {
    List<Filter> all = new ArrayList<>();
    for (int i = 0; i < request.getConversationFieldsCount(); i++) {
      all.add(names(request.getConversationFields(i), request.getTimeline().getFields(i)));
    }
    List<Filter> ways = new ArrayList<>();
    if (hasIdField()) {
      ways.add(isNumber(request.getSequenceIdField(), original.id()));
    }
    if (!content().isEmpty()) {
      ways.add(sameContent());
    }
    all.add(or(ways));
    return and(all);
  }

  /** Matches the entries whose fields would show it if they were the original's. */
  Filter recognizable() {
    List<Filter> ways = new ArrayList<>();
    if (hasIdField()) {
      ways.add(exists(request.getSequenceIdField()));
    }
    // A copy keeps the content that the original had before an update.
    Entry entry = original.entry();
    if (entry != null && entry.getRevision() == 0) {
      content().keySet().forEach(field -> ways.add(exists(field)));
    }
    List<Filter> all = new ArrayList<>(List.of(or(ways)));
    request.getConversationFieldsList().forEach(field -> all.add(exists(field)));
    return and(all);
  }

  boolean isNotice(Entry entry) {
    return entry.getMessage().getFieldsMap().keySet().stream()
        .allMatch(
            field ->
                field.equals(request.getSequenceIdField())
                    || request.getConversationFieldsList().contains(field));
  }

  private boolean hasIdField() {
    return !request.getSequenceIdField().isEmpty();
  }

  /** The match fields that the original has. */
  private Map<String, Value> content() {
    Entry entry = original.entry();
    return entry == null ? Map.of() : entry.getMessage().getFieldsMap();
  }

  private Filter sameContent() {
    List<Filter> all = new ArrayList<>();
    if (hasIdField()) {
      all.add(lacks(request.getSequenceIdField()));
    }
    for (String field : request.getMatchFieldsList()) {
      Value value = content().get(field);
      all.add(value == null ? lacks(field) : equal(field, value.toBuilder()));
    }
    return and(all);
  }

  private static Filter names(String field, IdentifierValue value) {
    return switch (value.getKindCase()) {
      case STRING_VALUE -> equal(field, Value.newBuilder().setStringValue(value.getStringValue()));
      case INT64_VALUE -> isNumber(field, value.getInt64Value());
      case BYTES_VALUE -> equal(field, Value.newBuilder().setBytesValue(value.getBytesValue()));
      case KIND_NOT_SET ->
          throw new IllegalArgumentException("an empty identifier field was not refused");
    };
  }

  private static Filter isNumber(String field, long number) {
    return or(
        List.of(
            equal(field, Value.newBuilder().setInt64Value(number)),
            equal(field, Value.newBuilder().setStringValue(Long.toString(number)))));
  }

  private static Filter equal(String field, Value.Builder value) {
    return Filter.newBuilder()
        .setComparison(
            Comparison.newBuilder()
                .setFieldName(field)
                .setOperator(ComparisonOperator.COMPARISON_OPERATOR_EQUAL)
                .setValue(value))
        .build();
  }

  private static Filter exists(String field) {
    return Filter.newBuilder().setExists(field).build();
  }

  private static Filter lacks(String field) {
    return Filter.newBuilder().setNot(exists(field)).build();
  }

  private static Filter and(List<Filter> filters) {
    return Filter.newBuilder().setAnd(FilterList.newBuilder().addAllFilters(filters)).build();
  }

  private static Filter or(List<Filter> filters) {
    return Filter.newBuilder().setOr(FilterList.newBuilder().addAllFilters(filters)).build();
  }
}
