package io.tideline.server.fields;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;
import io.tideline.server.json.JsonPath;
import io.tideline.server.json.JsonTexts;
import io.tideline.server.json.JsonValues;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Operations on paths into the JSON field "j". The log depends on each character of a result. */
final class PathOperationsTest {

  private static final String SET = "set { int64_value: 7 }";
  private static final String ADD = "increment { int64_value: 1 }";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          { "a" : "x" , "b":1.10 } | j.a | set { string_value: 'y"' } | { "a" : "y\\"" , "b":1.10 }
          {"\\u0061":[1],"ab":2} | j.a | set { json_value: " null " } | {"\\u0061":null,"ab":2}
          {} | j.a.b | set { bool_value: true } | {"a":{"b":true}}
          {"a":null} | j.a.b | set { double_value: 1e21 } | {"a":{"b":1.0E21}}
          null | j.a | set { geo_point_value { latitude: 1 } } | {"a":{"latitude":1.0,"longitude":0.0}}
          [{"a":1},{"b":2},3,null] | j.a | set { int64_value: 7 } | [{"a":7},{"b":2,"a":7},3,null]
          {"a":{},"a.b":1} | j.a.b | set { int64_value: 7 } | {"a":{},"a.b":7}
          {"a":{"b":1},"a.b":2} | j.a.b | remove: true | {"a":{}}
          {"a":1 , "b":2} | j.a | remove: true | { "b":2}
          {"b":1, "a":{}, "c":3} | j.a | remove: true | {"b":1, "c":3}
          [{"7":1},{}] | j.7 | remove: true | [{},{}]
          {"a":1} | j.a.b | remove: true | {"a":1}
          {} | j.a.b | remove_from_set { values: "x" } | {}
          [{"a":null},{}] | j.a | set_if_absent { int64_value: 7 } | [{"a":null},{"a":7}]
          {"a":9007199254740992} | j.a | increment { int64_value: 1 } | {"a":9007199254740993}
          [{"a":0},{"a":null}] | j.a | increment { double_value: 0.25 } | [{"a":0.25},{"a":0.25}]
          [{"a":[ "x" ]},{"a":["y"]},{}] | j.a | add_to_set { values: "x" } | [{"a":[ "x" ]},{"a":["y","x"]},{"a":["x"]}]
          {"a":["x"]} | j.a | remove_from_set { values: "x" } | {"a":[]}
          """)
  void gives(String present, String name, String operation, String expected) throws Exception {
    assertThat(FieldOperations.apply(json(present), update(name, operation)))
        .isEqualTo(json(expected));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"a":1} | j.a.b | set { int64_value: 7 } | FIELD_TYPE
          [] | j.a | set { int64_value: 7 } | FIELD_TYPE
          [{"a":1}] | j.0.a | set { int64_value: 7 } | FIELD_TYPE
          [{"a":1}] | j.0.a | remove: true | FIELD_TYPE
          {"a":[1,2]} | j.a.1 | remove: true | FIELD_TYPE
          {} | j.a | set { bytes_value: "x" } | FIELD_TYPE
          {"a":"1"} | j.a | increment { int64_value: 1 } | FIELD_TYPE
          {"a":18446744073709551617} | j.a | increment { int64_value: 1 } | FIELD_TYPE
          {"a":9007199254740993} | j.a | increment { double_value: 1 } | OUT_OF_RANGE
          {"a":["x",1]} | j.a | add_to_set { values: "x" } | FIELD_TYPE
          [{"a":1} | j.a | remove: true | FIELD_TYPE
          {"a":1,"a":2} | j.a | remove: true | FIELD_TYPE
          """)
  void refuses(String present, String name, String operation, String reason) throws Exception {
    assertRefused(json(present), update(name, operation), reason);
  }

  @Test
  void aFlatFieldWithADotStaysOneAndGetsNoTwin() throws Exception {
    Message flat =
        json("{\"b\":1}").toBuilder()
            .putFields("j.a", number(1))
            .putFields("j.b", number(5))
            .build();

    assertThat(
            FieldOperations.apply(flat, update("j.a", ADD, "j.b", ADD, "k.a", ADD)).getFieldsMap())
        .isEqualTo(
            Map.of(
                "j",
                JsonValues.of("{\"b\":2}"),
                "j.a",
                number(2),
                "j.b",
                number(6),
                "k.a",
                number(1)));
  }

  @Test
  void oneUpdateCreatesAValueAndCountsInIt() throws Exception {
    FieldUpdate update = update("j.a", ADD, "j", "set_if_absent { json_value: '{}' }");

    Message fields = FieldOperations.apply(Message.getDefaultInstance(), update);

    assertThat(FieldOperations.named(fields, update, _ -> true))
        .isEqualTo(Map.of("j", JsonValues.of("{\"a\":1}"), "j.a", number(1)));
  }

  @Test
  void aCounterThatBeganWithZeroTakesAFractionUnlessItKeepsItsType() throws Exception {
    Message zero = Message.newBuilder().putFields("n", number(0)).build();
    FieldUpdate.Builder update = update("n", "increment { double_value: 0.25 }").toBuilder();

    assertThat(FieldOperations.apply(zero, update.build()).getFieldsOrThrow("n").getDoubleValue())
        .isEqualTo(0.25);
    update.getModeBuilder().setKeepTypes(true);
    assertRefused(zero, update.build(), "FIELD_TYPE");
  }

  @Test
  void aPathMayLeadIntoWhatARecallHasKept() {
    Entry recalled = Entry.newBuilder().setRecalled(true).setMessage(json("{}")).build();

    assertThat(Recalls.keeps(recalled, List.of("j.a"))).isTrue();
    assertThat(Recalls.keeps(recalled, List.of("k.a"))).isFalse();
    assertThat(Recalls.keeps(recalled, List.of("j", "j.a"))).isFalse();
  }

  @Test
  void depthGrowthAndWorkAreBounded() throws Exception {
    String deepest = "j" + ".a".repeat(64);
    Value deep = FieldOperations.apply(json("{}"), update(deepest, SET)).getFieldsOrThrow("j");
    assertThat(JsonTexts.depth(deep.getStringValue())).isEqualTo(64);
    assertRefused(json("{}"), update(deepest, "set { json_value: '[]' }"), "TOO_DEEP");

    String large = "set { string_value: '" + "x".repeat(100_000) + "' }";
    assertRefused(json("[" + "{},".repeat(100) + "{}]"), update("j.a", large), "TOO_LARGE");
    assertRefused(json("[" + "{},".repeat(70_000) + "{}]"), update("j.a", SET), "TOO_LARGE");

    Message full = json("{\"t\":\"" + "x".repeat(1_000_000) + "\"}");
    FieldUpdate.Builder many = FieldUpdate.newBuilder();
    for (int i = 0; i < 16; i++) {
      many.mergeFrom(update("j.n" + i, ADD));
    }
    assertThat(
            FieldOperations.named(
                FieldOperations.apply(full, many.build()), many.build(), _ -> true))
        .hasSize(16);
    assertRefused(full, many.mergeFrom(update("j.z", ADD)).build(), "TOO_LARGE");
  }

  @Test
  void aFilterFindsOnlyWhatWasSetAndNothingThatWasRemoved() throws Exception {
    Random random = new Random(Long.getLong("seed", 1));
    for (int i = 0; i < 1_000; i++) {
      Message present = json(randomJson(random, 4));
      String name = List.of("j.a", "j.a.b", "j.a.b.a").get(random.nextInt(3));

      Message removed = FieldOperations.apply(present, update(name, "remove: true"));

      assertThat(found(removed, name)).as("%s in %s", name, present).isEmpty();
      assertThat(found(removed, "j.b")).isEqualTo(found(present, "j.b"));
      if (found(present, name).isEmpty()) {
        assertThat(removed).isEqualTo(present);
      } else {
        assertThat(found(FieldOperations.apply(present, update(name, SET)), name))
            .as("%s in %s", name, present)
            .containsOnly(JsonValues.of("7"));
      }
    }
  }

  private static String randomJson(Random random, int depth) {
    String blank = List.of("", " ", "\r\n\t").get(random.nextInt(3));
    String value =
        switch (depth == 0 ? 0 : random.nextInt(4)) {
          case 0 -> List.of("null", "-0.10e1", "0", "true", "\"天,\\\"}\"").get(random.nextInt(5));
          case 1 ->
              Stream.generate(() -> randomJson(random, depth - 1))
                  .limit(random.nextInt(3))
                  .collect(Collectors.joining(",", "[", "]"));
          default ->
              Stream.of("a.b", "a", "b", "b.a")
                  .filter(_ -> random.nextBoolean())
                  .map(
                      name ->
                          blank + '"' + name + '"' + blank + ':' + randomJson(random, depth - 1))
                  .collect(Collectors.joining(",", "{", blank + "}"));
        };
    return blank + value + blank;
  }

  private static List<Value> found(Message fields, String name) {
    return new JsonPath(name).values(fields.getFieldsMap(), JsonPath.Reach.WHOLE, 1_000);
  }

  private static void assertRefused(Message present, FieldUpdate update, String reason) {
    assertThatThrownBy(() -> FieldOperations.apply(present, update))
        .isInstanceOf(FieldOperations.Refused.class)
        .hasMessage("ERROR_REASON_" + reason);
  }

  private static FieldUpdate update(String... namesAndOperations) throws Exception {
    FieldUpdate.Builder update =
        FieldUpdate.newBuilder().setFollowsPaths(true).setBytesMax(1 << 20);
    for (int i = 0; i < namesAndOperations.length; i += 2) {
      update.putOperations(
          namesAndOperations[i], TextFormat.parse(namesAndOperations[i + 1], FieldOperation.class));
    }
    return update.build();
  }

  private static Message json(String text) {
    return Message.newBuilder().putFields("j", JsonValues.of(text)).build();
  }

  private static Value number(long number) {
    return Value.newBuilder().setInt64Value(number).build();
  }
}
