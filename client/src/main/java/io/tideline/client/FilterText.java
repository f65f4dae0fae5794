package io.tideline.client;

import com.google.protobuf.TextFormat;
import io.tideline.proto.v1.Comparison;
import io.tideline.proto.v1.FilterList;
import java.util.stream.Collectors;

/** A filter for people to read, such as {@code NOT (role = "guest")}. */
final class FilterText {
  private FilterText() {}

  static String of(io.tideline.proto.v1.Filter filter) {
    return switch (filter.getConditionCase()) {
      case COMPARISON -> of(filter.getComparison());
      case EXISTS -> "EXISTS " + filter.getExists();
      case NOT -> "NOT (" + of(filter.getNot()) + ")";
      case AND -> of(filter.getAnd(), " AND ", "TRUE");
      case OR -> of(filter.getOr(), " OR ", "FALSE");
      case CONDITION_NOT_SET -> "?";
    };
  }

  private static String of(FilterList list, String operator, String ifEmpty) {
    return list.getFiltersCount() == 0
        ? ifEmpty
        : list.getFiltersList().stream()
            .map(one -> one.hasAnd() || one.hasOr() ? "(" + of(one) + ")" : of(one))
            .collect(Collectors.joining(operator));
  }

  private static String of(Comparison comparison) {
    String operator =
        switch (comparison.getOperator()) {
          case COMPARISON_OPERATOR_EQUAL -> "=";
          case COMPARISON_OPERATOR_NOT_EQUAL -> "!=";
          case COMPARISON_OPERATOR_LESS -> "<";
          case COMPARISON_OPERATOR_LESS_OR_EQUAL -> "<=";
          case COMPARISON_OPERATOR_GREATER -> ">";
          case COMPARISON_OPERATOR_GREATER_OR_EQUAL -> ">=";
          case COMPARISON_OPERATOR_PREFIX -> "BEGINS WITH";
          case COMPARISON_OPERATOR_CONTAINS -> "CONTAINS";
          case COMPARISON_OPERATOR_UNSPECIFIED, UNRECOGNIZED -> "?";
        };
    // The printer writes the kind of the value first, which its form tells too.
    String value =
        TextFormat.printer()
            .escapingNonAscii(false)
            .emittingSingleLine(true)
            .printToString(comparison.getValue())
            .replaceFirst("^\\w+:? ", "")
            .strip();
    return comparison.getFieldName() + " " + operator + " " + value;
  }
}
