package io.tideline.server.json;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class JsonEqualityTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"a":1,"b":[{"c":2,"d":null}]} | { "b": [{"d":null, "c":2}], "a": 1 } | true
          {"\\u0061":"\\/"} | {"a":"/"} | true
          [100, 0.50, -0.0, 0.01] | [1E+2, 5e-1, 0e7, 1e-2] | true
          1e-99999999999 | 10e-100000000000 | true
          9007199254740993 | 9007199254740992.0 | false
          10 | 1 | false
          -1 | 1 | false
          [1,2] | [2,1] | false
          ["1"] | [1] | false
          ["a","b"] | ["a\\",\\"b"] | false
          {"a":null} | {} | false
          """)
  void onlyTheValueCounts(String a, String b, boolean areEqual) {
    assertThat(new JsonEquality(JsonValues.of(a)).isEqualTo(JsonValues.of(b))).isEqualTo(areEqual);
    assertThat(new JsonEquality(JsonValues.of(b)).isEqualTo(JsonValues.of(a))).isEqualTo(areEqual);
  }
}
