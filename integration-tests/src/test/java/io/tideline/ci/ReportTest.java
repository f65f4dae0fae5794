package io.tideline.ci;

import static io.tideline.ci.Result.Outcome.FAILED;
import static io.tideline.ci.Result.Outcome.PASSED;
import static io.tideline.ci.Result.Outcome.SKIPPED;
import static io.tideline.ci.Result.Outcome.STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ReportTest {

  private static final List<Result> RUN =
      List.of(
          result("GoodTest", "", STARTED),
          result("DeadTest", "", STARTED),
          result("GoodTest", "works", PASSED),
          result("GoodTest", "", PASSED),
          result("MixedTest", "works", PASSED),
          result("MixedTest", "breaks", FAILED),
          result("NeedyTest", "works", SKIPPED),
          result("EmptyTest", "", PASSED));

  @Test
  void failuresSkipsAndDeadJvmsAreAllNamed() {
    assertThat(Report.problems(RUN))
        .containsExactly(
            "FAILED MixedTest#breaks: two lines",
            "SKIPPED NeedyTest#works: two lines",
            "DeadTest did not come to its end");
  }

  @Test
  void aRunWithoutTestsOrGuaranteesFails() {
    assertThat(Report.problems(List.of())).containsExactly("no test has passed");
    assertThat(Guarantees.problems("# Guarantees", RUN)).hasSize(1);
  }

  @Test
  void aGuaranteeHoldsIfItsTestsHavePassed() {
    assertThat(Guarantees.problems(page("`GoodTest#works`, `MixedTest#works`"), RUN)).isEmpty();
  }

  @Test
  void aClassAloneIsRefusedThoughAllItsTestsHavePassed() {
    assertThat(Guarantees.problems(page("`GoodTest`"), RUN))
        .singleElement()
        .asString()
        .startsWith("GoodTest names no method");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "`Test#works`",
        "`GoodTest#absent`",
        "`GoodTest#works`, `AbsentTest#works`",
        "`MixedTest#breaks`",
        "`NeedyTest#works`",
        "`EmptyTest#`",
        "`DeadTest#works`"
      })
  void anyOtherGuaranteeIsNamed(String tests) {
    assertThat(Guarantees.problems(page(tests), RUN))
        .singleElement()
        .asString()
        .contains("It bears `kill -9`.");
  }

  private static String page(String tests) {
    return "| guarantee | tests |\n| --- | --- |\n| It bears `kill -9`. | " + tests + " |\n";
  }

  private static Result result(String className, String method, Result.Outcome outcome) {
    Result written = new Result("io.tideline." + className, method, outcome, 1, 2, "two\n\tlines");
    return Result.parse(written.toLine().stripTrailing());
  }
}
