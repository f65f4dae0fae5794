package io.tideline.server.service.read;

import static io.tideline.server.service.Samples.number;
import static io.tideline.server.service.Samples.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import io.tideline.lsm.MemoryOnly;
import io.tideline.proto.v1.Comparison;
import io.tideline.proto.v1.ComparisonOperator;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.FilterList;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.Value;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.fields.FilterEvaluator;
import io.tideline.server.json.JsonValues;
import io.tideline.server.service.Samples;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.Pace;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class FilterEvaluatorTest {

  private static final Message FIELDS =
      Message.newBuilder()
          .putFields("s", text("banana"))
          .putFields("n", Value.newBuilder().setInt64Value(5).build())
          .putFields("d", number(-0.0))
          .putFields("j.s", text("flat"))
          .putFields(
              "j",
              JsonValues.of(
                  """
                  {"s": "deep", "n": [2, 2.5, 9007199254740993], "b": false, "z": null, "o": {}, "e": []}"""))
          .putFields("b", Value.newBuilder().setBoolValue(true).build())
          .putFields(
              "tags",
              Value.newBuilder()
                  .setStringListValue(StringList.newBuilder().addValues("red").addValues("blue"))
                  .build())
          .build();

  /** Counted work is what ends an attempt on the network's thread. */
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "CONDITION_NOT_SET")
  void everyKindOfConditionCountsAsWork(Filter.ConditionCase kind) {
    Filter present = Filter.newBuilder().setExists("s").build();
    Filter absent = Filter.newBuilder().setExists("absent").build();
    Filter unmet =
        switch (kind) {
          case COMPARISON ->
              Filter.newBuilder()
                  .setComparison(Comparison.newBuilder().setFieldName("absent"))
                  .build();
          case AND -> and(absent);
          case OR -> or(absent);
          case NOT -> Filter.newBuilder().setNot(present).build();
          case EXISTS -> absent;
          case CONDITION_NOT_SET -> throw new AssertionError(kind);
        };
    int conditions = unmet.hasComparison() || unmet.hasExists() ? 1 : 2;

    assertThat(attempt(unmet, 3_000 / conditions)).isFalse();
    assertThatThrownBy(() -> attempt(unmet, 5_000 / conditions))
        .isInstanceOf(MemoryOnly.Miss.class);
  }

  private static boolean attempt(Filter filter, int times) {
    Filter all = or(Collections.nCopies(times, filter).toArray(Filter[]::new));
    return new MemoryOnly().call(() -> matches(all, FIELDS));
  }

  @ParameterizedTest
  @CsvSource({
    "EQUAL, banana, true", "EQUAL, Banana, false", "NOT_EQUAL, x, true", "NOT_EQUAL, banana, false",
    "LESS, c, true", "LESS, banana, false", "LESS_OR_EQUAL, banana, true", "GREATER, a, true",
    "GREATER, c, false", "GREATER_OR_EQUAL, banana, true", "PREFIX, ban, true", "PREFIX, an, false"
  })
  void textCompares(String operator, String operand, boolean matches) {
    assertThat(matches("s", operator, text(operand))).isEqualTo(matches);
  }

  @Test
  void absentFieldsAndOtherKindsMatchNothing() {
    for (ComparisonOperator operator : ComparisonOperator.values()) {
      if (operator.name().startsWith("COMPARISON") && !operator.name().endsWith("UNSPECIFIED")) {
        String name = operator.name().substring("COMPARISON_OPERATOR_".length());
        assertThat(matches("absent", name, text("x"))).as(name).isFalse();
        assertThat(matches("n", name, text("5"))).as(name).isFalse();
      }
    }
  }

  /** Also of characters that Java has as two halves, which are not in their place among others. */
  @Test
  void textIsOrderedByCodePoints() {
    String[] letters = {
      "a", "z", "\u00e9", "\ud7ff", "\ue000", "\uffff", "\ud83d\ude00", "\ud83d\ude01"
    };
    Random random = new Random(7);
    for (int round = 0; round < 5_000; round++) {
      String a = word(letters, random);
      String b = word(letters, random);
      Message fields = Message.newBuilder().putFields("s", Samples.text(a)).build();
      Filter less =
          Filter.newBuilder()
              .setComparison(
                  Comparison.newBuilder()
                      .setFieldName("s")
                      .setOperator(ComparisonOperator.COMPARISON_OPERATOR_LESS)
                      .setValue(Samples.text(b)))
              .build();
      assertThat(matches(less, fields))
          .as("%s < %s", a, b)
          .isEqualTo(
              Arrays.compareUnsigned(
                      a.getBytes(StandardCharsets.UTF_8), b.getBytes(StandardCharsets.UTF_8))
                  < 0);
    }
  }

  private static String word(String[] letters, Random random) {
    StringBuilder text = new StringBuilder();
    for (int i = random.nextInt(5); i > 0; i--) {
      text.append(letters[random.nextInt(letters.length)]);
    }
    return text.toString();
  }

  @Test
  void numbersCompareAsNumbers() {
    assertThat(matches("n", "GREATER", Value.newBuilder().setInt64Value(-7).build())).isTrue();
    assertThat(matches("d", "EQUAL", number(0.0))).isTrue();
    assertThat(matches("d", "LESS", number(0.0))).isFalse();
    assertThat(matches("b", "EQUAL", Value.newBuilder().setBoolValue(true).build())).isTrue();
  }

  @Test
  void listsContainAndHaveNoOrder() {
    assertThat(matches("tags", "CONTAINS", text("blue"))).isTrue();
    assertThat(matches("tags", "CONTAINS", text("green"))).isFalse();
    Value list = FIELDS.getFieldsOrThrow("tags");
    assertThat(matches("tags", "EQUAL", list)).isTrue();
    assertThat(matches("tags", "LESS_OR_EQUAL", list)).isFalse();
    assertThat(matches("tags", "GREATER_OR_EQUAL", list)).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          j.s | EQUAL     | string_value: "deep"           | true
          j.s | EQUAL     | string_value: "flat"           | true
          j.s | PREFIX    | string_value: "de"             | true
          j.s | CONTAINS  | string_value: "deep"           | true
          j.s | CONTAINS  | string_value: "de"             | false
          j   | PREFIX    | string_value: "{"              | false
          j.o | EQUAL     | string_value: "{}"             | false
          j.n | EQUAL     | double_value: 2                | true
          j.n | EQUAL     | int64_value: 9007199254740993  | true
          j.n | EQUAL     | double_value: 9007199254740992 | false
          j.n | LESS      | int64_value: 2                 | false
          j.n | LESS      | double_value: 2.25             | true
          j.n | EQUAL     | string_value: "2"              | false
          j.b | EQUAL     | bool_value: false              | true
          j.z | NOT_EQUAL | int64_value: 0                 | false
          j.z | EQUAL     | json_value: " null"            | true
          j.z | NOT_EQUAL | json_value: "null"             | false
          j.z | LESS      | json_value: "1"                | false
          j.b | NOT_EQUAL | json_value: "null"             | true
          j.x | NOT_EQUAL | json_value: "null"             | false
          j.e | EQUAL     | string_value: "[]" is_json: true | true
          n   | EQUAL     | json_value: "5.0"              | true
          n   | LESS      | double_value: 5.25             | true
          d   | GREATER   | int64_value: -1                | true
          d   | EQUAL     | json_value: "0"                | true
          j.n | LESS      | json_value: "2"                | false
          s   | NOT_EQUAL | json_value: "null"             | true
          s   | EQUAL     | json_value: "null"             | false
          s   | EQUAL     | json_value: '"banana"'         | true
          tags | EQUAL    | json_value: '["red", "blue"]'  | true
          j.n | EQUAL     | json_value: "[2.0,25e-1,9007199254740993]" | true
          n   | EQUAL     | double_value: 5                | true
          """)
  void pathsCompareTheValuesInJson(String name, String operator, String operand, boolean matches)
      throws Exception {
    assertThat(matches(name, operator, TextFormat.parse(operand, Value.class))).isEqualTo(matches);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ["a", "b"]                       | string_list_value { values: ["a", "b"] }     | true  | false
          ["b", "a"]                       | string_list_value { values: ["a", "b"] }     | false | true
          []                               | string_list_value {}                         | true  | false
          ["a", 1]                         | string_list_value { values: "a" }            | false | false
          "a"                              | string_list_value { values: "a" }            | false | false
          {"longitude": 2, "latitude": 1}  | geo_point_value { latitude: 1 longitude: 2 } | true  | false
          [{"latitude": 1, "longitude": 3}] | geo_point_value { latitude: 1 longitude: 2 } | false | true
          {"latitude": 1}                  | geo_point_value { latitude: 1 longitude: 2 } | false | false
          """)
  void listsAndPointsInJsonCompareAsPlainOnes(
      String json, String operand, boolean isEqual, boolean differs) throws Exception {
    Message fields =
        Message.newBuilder()
            .putFields("top", JsonValues.of(json))
            .putFields("j", JsonValues.of("{\"v\":" + json + "}"))
            .build();
    for (String name : List.of("top", "j.v")) {
      String filter =
          "comparison { field_name: '%s' operator: COMPARISON_OPERATOR_%s value { %s } }";
      Filter equal = TextFormat.parse(filter.formatted(name, "EQUAL", operand), Filter.class);
      Filter other = TextFormat.parse(filter.formatted(name, "NOT_EQUAL", operand), Filter.class);
      assertThat(matches(equal, fields)).as(name).isEqualTo(isEqual);
      assertThat(matches(other, fields)).as(name).isEqualTo(differs);
    }
  }

  @ParameterizedTest
  @CsvSource({"j, true", "j.z, true", "j.e, true", "j.o, true", "j.o.x, false", "s.x, false"})
  void aMemberExistsWhateverItsValue(String name, boolean exists) {
    assertThat(matches(Filter.newBuilder().setExists(name).build(), FIELDS)).isEqualTo(exists);
  }

  @Test
  void readingJsonCountsAsWork() {
    Filter inJson = Filter.newBuilder().setExists("j.absent").build();

    assertThat(attempt(inJson, 100)).isFalse();
    assertThatThrownBy(() -> attempt(inJson, 1_500)).isInstanceOf(MemoryOnly.Miss.class);
  }

  @Test
  void connectivesFollowLogic() {
    Filter yes = Filter.newBuilder().setExists("s").build();
    Filter no = Filter.newBuilder().setExists("absent").build();
    assertThat(matches(and(), FIELDS)).isTrue();
    assertThat(matches(or(), FIELDS)).isFalse();
    assertThat(matches(and(yes, no), FIELDS)).isFalse();
    assertThat(matches(or(yes, no), FIELDS)).isTrue();
    assertThat(matches(Filter.newBuilder().setNot(no).build(), FIELDS)).isTrue();
  }

  private static boolean matches(String field, String operator, Value operand) {
    return matches(
        Filter.newBuilder()
            .setComparison(
                Comparison.newBuilder()
                    .setFieldName(field)
                    .setOperator(ComparisonOperator.valueOf("COMPARISON_OPERATOR_" + operator))
                    .setValue(operand))
            .build(),
        FIELDS);
  }

  private static Filter and(Filter... filters) {
    return Filter.newBuilder().setAnd(list(filters)).build();
  }

  private static Filter or(Filter... filters) {
    return Filter.newBuilder().setOr(list(filters)).build();
  }

  private static FilterList list(Filter... filters) {
    FilterList.Builder list = FilterList.newBuilder();
    for (Filter filter : filters) {
      list.addFilters(filter);
    }
    return list.build();
  }

  private static boolean matches(Filter filter, Message fields) {
    try (Pace pace =
        new Pace(new CallContext(null, 1_000, new CallMemory(0, MonotonicClock.SYSTEM)))) {
      return FilterEvaluator.matches(filter, fields, pace);
    } catch (InterruptedException e) {
      throw new AssertionError("nobody interrupts tests", e);
    }
  }
}
