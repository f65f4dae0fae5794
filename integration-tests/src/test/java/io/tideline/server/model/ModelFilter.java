package io.tideline.server.model;

import static io.tideline.proto.v1.ComparisonOperator.COMPARISON_OPERATOR_CONTAINS;

import com.fasterxml.jackson.databind.JsonNode;
import io.tideline.proto.v1.Comparison;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;
import java.util.Map;

/** Whether a filter holds by the contract, for the filters that {@link Contents} draws. */
final class ModelFilter {

  private ModelFilter() {}

  /** A filter that is unset holds. */
  static boolean holds(Filter filter, Message message) {
    Map<String, Value> fields = message.getFieldsMap();
    return switch (filter.getConditionCase()) {
      case CONDITION_NOT_SET -> true;
      case NOT -> !holds(filter.getNot(), message);
      case AND -> filter.getAnd().getFiltersList().stream().allMatch(one -> holds(one, message));
      case OR -> filter.getOr().getFiltersList().stream().anyMatch(one -> holds(one, message));
      case EXISTS ->
          fields.containsKey(filter.getExists())
              || !JsonValues.inside(fields, filter.getExists()).isEmpty();
      case COMPARISON -> {
        Comparison comparison = filter.getComparison();
        Value field = fields.get(comparison.getFieldName());
        yield (field != null && holdsForField(comparison, field))
            || JsonValues.inside(fields, comparison.getFieldName()).stream()
                .anyMatch(value -> holdsForJson(comparison, value));
      }
    };
  }

  private static boolean holdsForField(Comparison comparison, Value field) {
    Value operand = comparison.getValue();
    boolean fits =
        comparison.getOperator() == COMPARISON_OPERATOR_CONTAINS
            ? field.hasStringListValue()
            : !field.hasStringListValue();
    return (fits || field.getIsJson() || operand.getIsJson())
        && holdsForJson(comparison, JsonValues.tree(field));
  }

  private static boolean holdsForJson(Comparison comparison, JsonNode value) {
    JsonNode operand = JsonValues.tree(comparison.getValue());
    if (comparison.getValue().getIsJson()) {
      return accepts(comparison, value.equals(ModelFilter::order, operand) ? 0 : 1);
    }
    return JsonValues.elements(value)
        .filter(one -> one.getNodeType() == operand.getNodeType())
        .anyMatch(one -> accepts(comparison, order(one, operand)));
  }

  private static int order(JsonNode left, JsonNode right) {
    return left.isNumber() && right.isNumber()
        ? left.decimalValue().compareTo(right.decimalValue())
        : left.toString().compareTo(right.toString());
  }

  private static boolean accepts(Comparison comparison, int order) {
    return switch (comparison.getOperator()) {
      case COMPARISON_OPERATOR_EQUAL, COMPARISON_OPERATOR_CONTAINS -> order == 0;
      case COMPARISON_OPERATOR_NOT_EQUAL -> order != 0;
      case COMPARISON_OPERATOR_LESS -> order < 0;
      case COMPARISON_OPERATOR_GREATER_OR_EQUAL -> order >= 0;
      default -> throw new IllegalArgumentException("not drawn: " + comparison);
    };
  }
}
