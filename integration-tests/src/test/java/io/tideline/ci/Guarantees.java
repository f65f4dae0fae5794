package io.tideline.ci;

import io.tideline.ci.Result.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Holds the rows of {@code docs/concepts/guarantees.md} against the results of a run. */
final class Guarantees {

  private static final Pattern HEADER = Pattern.compile("\\| guarantee \\|.*|[-|: ]+");
  private static final Pattern TEST = Pattern.compile("`([^`]+)`");

  private Guarantees() {}

  /** Each row must name test methods in its last cell, and each of them must have passed. */
  static List<String> problems(String page, List<Result> results) {
    List<String> rows =
        page.lines()
            .map(String::strip)
            .filter(line -> line.contains("|") && !HEADER.matcher(line).matches())
            .toList();
    if (rows.isEmpty()) {
      return List.of("the page of guarantees has no rows");
    }
    List<String> problems = new ArrayList<>();
    for (String row : rows) {
      String lastCell = List.of(row.split("\\|")).getLast();
      List<String> tests = TEST.matcher(lastCell).results().map(test -> test.group(1)).toList();
      if (tests.isEmpty()) {
        problems.add("no test is named for the guarantee " + row);
      }
      for (String test : tests) {
        if (!test.contains("#")) {
          problems.add(
              test + " names no method; write " + test + "#method for the guarantee " + row);
        } else if (!hasPassed(test, results)) {
          problems.add(test + " has not passed in this run, for the guarantee " + row);
        }
      }
    }
    return problems;
  }

  private static boolean hasPassed(String test, List<Result> results) {
    List<Result> named = results.stream().filter(result -> result.isNamedBy(test)).toList();
    return !named.isEmpty()
        && named.stream().allMatch(result -> result.outcome() == Outcome.PASSED);
  }
}
