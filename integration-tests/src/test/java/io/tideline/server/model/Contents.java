package io.tideline.server.model;

import static io.tideline.proto.v1.ComparisonOperator.COMPARISON_OPERATOR_CONTAINS;
import static io.tideline.proto.v1.ComparisonOperator.COMPARISON_OPERATOR_EQUAL;
import static io.tideline.proto.v1.ComparisonOperator.COMPARISON_OPERATOR_GREATER_OR_EQUAL;
import static io.tideline.proto.v1.ComparisonOperator.COMPARISON_OPERATOR_LESS;
import static io.tideline.proto.v1.ComparisonOperator.COMPARISON_OPERATOR_NOT_EQUAL;

import io.tideline.proto.v1.Comparison;
import io.tideline.proto.v1.ComparisonOperator;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.FilterList;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.Value;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Draws fields, operations and filters, from so few names and values that they often meet. */
final class Contents {

  /** Written as {@link JsonValues} writes them, so that updates can be compared byte for byte. */
  private static final List<String> TOOLS =
      List.of(
          "{'status':'v0','error':null,'cost':0,'args':{'city':'v0','days':1}}",
          "{'args':{'days':1.0,'city':'v0'},'status':'v1','error':'v2','tags':['v0','v1']}",
          "{'calls':[{'name':'v0','ms':1},{'name':'v1'},7],'cost':0.25,'args':null}",
          "{'status':'v2','error':{'days':1,'city':'v0'},'calls':[],'args':1,'tags':null}",
          "[{'status':'v0','cost':1},{'cost':null}]",
          "{}");

  private static final List<String> TEXTS =
      List.of("text", "text", "tool.status", "tool.status", "tool.args.city", "tool.calls.name");
  private static final List<String> COUNTERS = List.of("score", "tool.cost", "tool.calls.ms");
  private static final List<String> SETS = List.of("fans", "tool.tags");
  private static final List<String> ERRORS = List.of("error", "tool.error");
  private static final List<List<String>> KINDS = List.of(TEXTS, COUNTERS, SETS, ERRORS);

  private static final List<String> JSON_OPERANDS =
      List.of("null", "null", "{'city':'v0','days':1}", "{ 'days': 1, 'city': 'v0' }", "'v2'");

  private static final List<ComparisonOperator> EQUALITIES =
      List.of(COMPARISON_OPERATOR_EQUAL, COMPARISON_OPERATOR_NOT_EQUAL);
  private static final List<ComparisonOperator> ORDERS =
      List.of(
          COMPARISON_OPERATOR_EQUAL,
          COMPARISON_OPERATOR_NOT_EQUAL,
          COMPARISON_OPERATOR_LESS,
          COMPARISON_OPERATOR_GREATER_OR_EQUAL);

  private final Random random;

  Contents(Random random) {
    this.random = random;
  }

  /** What an agent's message has beside its text. */
  Map<String, Value> toolCall() {
    return Map.of("tool", json(any(TOOLS)), "error", error(), "score", number());
  }

  /** Only sets and removals, as {@code set_fields} and {@code remove_fields} can state them. */
  Map<String, FieldOperation> assignments() {
    return some(this::assignment);
  }

  Map<String, FieldOperation> operations() {
    return some(this::operation);
  }

  private Map<String, FieldOperation> some(Supplier<Map.Entry<String, FieldOperation>> one) {
    Map<String, FieldOperation> all = new LinkedHashMap<>();
    Stream.generate(one)
        .limit(1 + random.nextInt(2))
        .forEach(named -> all.put(named.getKey(), named.getValue()));
    return all;
  }

  private Map.Entry<String, FieldOperation> assignment() {
    FieldOperation.Builder one = FieldOperation.newBuilder();
    return switch (random.nextInt(8)) {
      case 0 -> Map.entry("tool", one.setSet(json(any(TOOLS))).build());
      case 1 -> Map.entry(any(ERRORS), one.setSet(error()).build());
      case 2, 3 -> Map.entry(mostly(TEXTS), one.setRemove(true).build());
      default -> Map.entry(mostly(TEXTS), one.setSet(text()).build());
    };
  }

  private Map.Entry<String, FieldOperation> operation() {
    FieldOperation.Builder one = FieldOperation.newBuilder();
    StringList word = StringList.newBuilder().addValues(text().getStringValue()).build();
    return switch (random.nextInt(8)) {
      case 0, 1, 2 -> Map.entry(mostly(COUNTERS), one.setIncrement(number()).build());
      case 3, 4 -> Map.entry(mostly(SETS), one.setAddToSet(word).build());
      case 5 -> Map.entry(mostly(SETS), one.setRemoveFromSet(word).build());
      case 6 -> Map.entry(any(any(KINDS)), one.setSetIfAbsent(text()).build());
      default -> assignment();
    };
  }

  /** The fields that a recall keeps, in order; often none. */
  List<String> kept() {
    return random.nextBoolean()
        ? List.of()
        : Stream.of("likes", "score", "text", "tool").filter(_ -> random.nextBoolean()).toList();
  }

  Filter filter() {
    return switch (random.nextInt(8)) {
      case 0, 1 -> Filter.newBuilder().setNot(condition()).build();
      case 2 -> Filter.newBuilder().setAnd(twoConditions()).build();
      case 3 -> Filter.newBuilder().setOr(twoConditions()).build();
      default -> condition();
    };
  }

  private FilterList twoConditions() {
    return FilterList.newBuilder().addFilters(condition()).addFilters(condition()).build();
  }

  private Filter condition() {
    return switch (random.nextInt(10)) {
      case 0 -> Filter.newBuilder().setExists(any(any(KINDS))).build();
      case 1 -> compare(mostly(SETS), COMPARISON_OPERATOR_CONTAINS, text());
      case 2 -> compare(mostly(COUNTERS), any(ORDERS), number());
      case 3 -> compare(any(COUNTERS), any(EQUALITIES), json(any(List.of("0", "1.0", "25e-2"))));
      case 4, 5 -> compare(mostly(ERRORS), any(EQUALITIES), json(any(JSON_OPERANDS)));
      case 6 -> compare("tool.args", any(EQUALITIES), json(any(JSON_OPERANDS)));
      default -> compare(mostly(TEXTS), any(ORDERS), text());
    };
  }

  private static Filter compare(String name, ComparisonOperator operator, Value operand) {
    return Filter.newBuilder()
        .setComparison(
            Comparison.newBuilder().setFieldName(name).setOperator(operator).setValue(operand))
        .build();
  }

  /** One of these names, or sometimes that of a field of another type. */
  private String mostly(List<String> names) {
    return any(random.nextInt(6) == 0 ? any(KINDS) : names);
  }

  private Value text() {
    return Value.newBuilder().setStringValue("v" + random.nextInt(3)).build();
  }

  private Value number() {
    return random.nextInt(3) == 0
        ? Value.newBuilder().setDoubleValue(0.25).build()
        : Value.newBuilder().setInt64Value(random.nextInt(2)).build();
  }

  private Value error() {
    return random.nextBoolean() ? text() : json("null");
  }

  private static Value json(String singleQuoted) {
    return JsonValues.json(singleQuoted.replace('\'', '"'));
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
