package io.tideline.server.json;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.Value;
import io.tideline.server.json.JsonPath.Reach;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class JsonPathTest {

  @ParameterizedTest(name = "{0} of {1} in {2}")
  @CsvSource(
      delimiter = '|',
      emptyValue = "",
      textBlock =
          """
          ELEMENTS | f       | 7                                     | 7
          ELEMENTS | f       | null                                  | ''
          ELEMENTS | f       | [1, [2.5, "x"], null, true]           | 1 2.5 x true
          ELEMENTS | f       | [{"a": [1]} , 2]                      | <{"a": [1]}> 2
          ELEMENTS | f.a     | {"ab": 1, "a": 2, "b": {"a": 3}}      | 2
          ELEMENTS | f.ab    | {"a": {"b": 1}, "a.b": 2}             | ''
          ELEMENTS | f.a.b   | {"a": {"b": 1}, "a.b": 2}             | 1 2
          ELEMENTS | f.a.b   | [{"a": [{"b": 1}, 5]}, {"a": {"b": [2]}}] | 1 2
          ELEMENTS | f.a.b   | {"a": "b"}                            | ''
          ELEMENTS | f..a    | {"": {"a": 1}, "a": 2}                | 1
          ELEMENTS | f.      | {"": 1}                               | 1
          ELEMENTS | f.0     | ["x"]                                 | ''
          ELEMENTS | f.é     | {"\\u00e9": "\\u4f60"}                | 你
          ELEMENTS | f       | [9007199254740993, 18446744073709551616, 1e2] | 9007199254740993 1.8446744073709552E19 100.0
          STRINGS  | f.a     | {"a": [{"b": "x", "n": 1}, "y"], "c": "z"} | x y
          STRINGS  | f       | {"": "x", "a": {"b": null}}           | x
          WHOLE    | f       | ' 1.50 '                              | <1.50>
          WHOLE    | f.a     | [{"a": null}, {"a" : "q\\"" }, {"a":[ ]}] | <null> <"q\\""> <[ ]>
          """)
  void findsWhatItsNameSpells(Reach reach, String name, String json, String expected) {
    List<Value> values = new JsonPath(name).values(Map.of("f", JsonValues.of(json)), reach, 10);

    assertThat(shown(values)).isEqualTo(expected);
  }

  @Test
  void everyFieldOnItsWayCountsUpToTheLimit() {
    Map<String, Value> fields =
        Map.of(
            "a", JsonValues.of("{\"b\": {\"c\": [2, 3]}}"),
            "a.b", JsonValues.of("{\"c\": 4}"),
            "a.b.c", Value.newBuilder().setInt64Value(1).build());

    assertThat(shown(new JsonPath("a.b.c").values(fields, Reach.ELEMENTS, 9))).isEqualTo("1 2 3 4");
    assertThat(shown(new JsonPath("a.b.c").values(fields, Reach.ELEMENTS, 2))).isEqualTo("1 2");
  }

  @Test
  void itsJsonFieldsAreTheSameAmongFewFieldsAndAmongMany() {
    Map<String, Value> fields = new HashMap<>();
    for (String name : List.of("a.b.c.d", "a.b.", "a.", "a", "a.b.c.d.e", "a.b.c", "b")) {
      fields.put(name, JsonValues.of("{}"));
    }
    fields.put("a.b", Value.newBuilder().setStringValue("{}").build());

    for (int more = 0; more < 100; more++) {
      assertThat(new JsonPath("a.b.c.d").jsonFieldNames(fields))
          .containsExactly("a", "a.b.c", "a.b.c.d");
      fields.put("other" + more, JsonValues.of("{}"));
    }
  }

  @Test
  void aStringThatLooksLikeJsonIsNotEntered() {
    Map<String, Value> fields = Map.of("a", Value.newBuilder().setStringValue("{\"b\":1}").build());

    assertThat(new JsonPath("a.b").values(fields, Reach.ELEMENTS, 9)).isEmpty();
  }

  @Test
  void aValueFarInsideALongTextIsCutOutExactly() {
    String json = "{\"%s\": 0, \"a\": {\"b\": \"好\"}}".formatted("n".repeat(100_000));

    assertThat(new JsonPath("f.a").values(Map.of("f", JsonValues.of(json)), Reach.WHOLE, 9))
        .containsExactly(JsonValues.of("{\"b\": \"好\"}"));
  }

  private static String shown(List<Value> values) {
    return values.stream()
        .map(
            value ->
                value.getIsJson()
                    ? "<" + value.getStringValue() + ">"
                    : value.getAllFields().values().iterator().next().toString())
        .collect(Collectors.joining(" "));
  }
}
