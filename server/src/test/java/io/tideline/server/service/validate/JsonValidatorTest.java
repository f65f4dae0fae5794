package io.tideline.server.service.validate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.tideline.proto.v1.Value;
import io.tideline.server.json.JsonValues;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonValidatorTest {

  private static final FieldPath PATH = FieldPath.of("call");

  static Stream<String> valid() {
    return Stream.of(
        "null",
        " \t\r\n-0.0e+1 ",
        "\"\\ud83d\\uDE00 😀 \\u0000 \\\\ud800\"",
        "[{\"a\":1},{\"a\":{\"a\":[]}},{\"\":0,\"__proto__\":0}]",
        "1e-99999999999",
        "9".repeat(308),
        "0." + "1".repeat(998),
        "{\"" + "n".repeat(60_000) + "\":0}",
        nested(64));
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("valid")
  void everyValueWithinTheLimitsIsTaken(String text) {
    assertThatCode(() -> JsonValidator.validate(PATH, JsonValues.of(text)))
        .doesNotThrowAnyException();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        " ",
        "NaN",
        "-Infinity",
        "01",
        "+1",
        "1.",
        ".5",
        "1e",
        "nul",
        "True",
        "1 2",
        "{}x",
        "[1]]",
        "[1,]",
        "[1",
        "[}",
        "{a:1}",
        "{\"a\"}",
        "'a'",
        "\"a",
        "[\"a\nb\"]",
        "[\"\\x\"]",
        "[\"\\u12\"]",
        "[\"\\u00\u0131\u0131\"]",
        "{\"\\u00\u0131\u0131\":1}",
        "{\"\\ud800\":1}",
        "{\"\\udc00\":1}",
        "/**/1",
        "\ufeff1",
        "[1,\u00a02]",
        "{\"a\":1,\"b\":2,\"c\":3,\"\\u0061\":4}",
        "[{\"b\":{\"a\":1,\"a\":1}}]"
      })
  void whatIsNoJsonIsRefused(String text) {
    Failure failure = refusal(text, "MALFORMED_REQUEST", "one JSON value");

    assertThat(failure.message())
        .startsWith("call is not JSON: ")
        .doesNotContain("Feature", "Source", "\n");
  }

  @Test
  void eachLimitIsNamed() {
    refusal(nested(65), "TOO_DEEP", "64 levels");
    refusal("[".repeat(1_000_000), "TOO_DEEP", "64 levels");
    refusal("[0." + "1".repeat(999) + "]", "TOO_LARGE", "1000 characters");
    for (String number : List.of("1e309", "[-1.8E308]", "9".repeat(309))) {
      refusal(number, "NOT_FINITE", "a finite number");
    }
    for (String half : List.of("\"\\ud800\"", "{\"a\":\"\\udc00\\ud800\"}", "[\"\\ud83d😀\"]")) {
      refusal(half, "INVALID_UTF8", "whole characters");
    }
  }

  @Test
  void onlyAStringCanBeMarkedAsJson() {
    Failure failure = refusal(Value.newBuilder().setInt64Value(1).setIsJson(true).build());

    assertThat(failure.field()).isEqualTo("call.is_json");
  }

  private static String nested(int levels) {
    return "[".repeat(levels - 1) + "{}" + "]".repeat(levels - 1);
  }

  private static Failure refusal(String text, String reason, String limit) {
    Failure failure = refusal(Value.newBuilder().setJsonValue(text).build());
    assertThat(failure.reason().name()).isEqualTo("ERROR_REASON_" + reason);
    assertThat(failure.field()).isEqualTo("call");
    assertThat(failure.limit()).isEqualTo(limit);
    assertThat(refusal(JsonValues.of(text))).isEqualTo(failure);
    return failure;
  }

  private static Failure refusal(Value value) {
    return catchThrowableOfType(FailureException.class, () -> JsonValidator.validate(PATH, value))
        .failure();
  }
}
