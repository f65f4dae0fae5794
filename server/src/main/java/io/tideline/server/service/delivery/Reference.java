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

/** How an inbox entry names its original's conversation and id, as filters. */
record Reference(CheckDeliveryRequest request, Original original) {

  /** Matches the original's copy or notice. */
  Filter toOriginal() {
    List<Filter> all = new ArrayList<>();
    for (int i = 0; i < request.getConversationFieldsCount(); i++) {
      all.add(names(request.getConversationFields(i), request.getTimeline().getFields(i)));
    }
    all.add(isNumber(request.getSequenceIdField(), original.id()));
    return and(all);
  }

  /** Matches the entries whose fields would show it if they were the original's. */
  Filter recognizable() {
    List<Filter> all = new ArrayList<>(List.of(exists(request.getSequenceIdField())));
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

  private static Filter and(List<Filter> filters) {
    return Filter.newBuilder().setAnd(FilterList.newBuilder().addAllFilters(filters)).build();
  }

  private static Filter or(List<Filter> filters) {
    return Filter.newBuilder().setOr(FilterList.newBuilder().addAllFilters(filters)).build();
  }
}
