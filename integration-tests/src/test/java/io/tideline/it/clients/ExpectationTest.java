package io.tideline.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The table proves nothing unless a wrong reply fails it. */
class ExpectationTest {

  private static final YAMLMapper YAML = new YAMLMapper();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {id: 1}               | {id: 1, revision: 0}    | {id: 2}
          {id: null}            | {id: null}              | {}
          9007199254740993      | 9007199254740993        | 9007199254740992
          1                     | 1                       | 1.0
          1.0                   | 1                       | "1.0"
          [1, 2]                | [1, 2]                  | [2, 1]
          [1]                   | [1]                     | [1, 1]
          []                    | []                      | {}
          {message: {a: 1}}     | {message: {a: 1}}       | {message: {a: 1, b: 2}}
          {message: {a: {}}}    | {message: {a: {}}}      | {message: {a: {b: 2}}}
          {meta: {$has: {a: 1}}}| {meta: {a: 1, b: 2}}    | {meta: {b: 2}}
          {$oneOf: [a, b]}      | b                       | c
          {$contains: b}        | abc                     | ac
          {$anyOrder: [1, 2]}   | [2, 1]                  | [1, 1]
          {$anyOrder: [1, 2]}   | [1, 2]                  | [1, 2, 2]
          """)
  void acceptsOneReplyAndRejectsAnother(String expected, String right, String wrong)
      throws IOException {
    assertThat(Expectation.matches(YAML.readTree(expected), YAML.readTree(right), false)).isTrue();
    assertThat(Expectation.matches(YAML.readTree(expected), YAML.readTree(wrong), false)).isFalse();
  }
}
