package io.tideline.ci;

import io.tideline.ci.Result.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Prints what the test classes of a run have cost, and everything that is wrong with the run. */
final class Report {

  /** Cheaper classes are only in the file of results. */
  private static final long LISTED_MILLIS_MIN = 3_000;

  private Report() {}

  /**
   * Exits with 1 if anything is wrong.
   *
   * @param arguments the file of results and, for the gate, the page of guarantees
   */
  public static void main(String[] arguments) throws IOException {
    List<Result> results =
        Files.readAllLines(Path.of(arguments[0])).stream().map(Result::parse).toList();
    List<String> problems = problems(results);
    if (arguments.length > 1) {
      problems.addAll(Guarantees.problems(Files.readString(Path.of(arguments[1])), results));
    }
    printCosts(results);
    problems.forEach(System.out::println);
    System.out.printf(
        "%n%d passed, %d failed, %d skipped%n",
        count(results, Outcome.PASSED),
        count(results, Outcome.FAILED),
        count(results, Outcome.SKIPPED));
    System.exit(problems.isEmpty() ? 0 : 1);
  }

  static List<String> problems(List<Result> results) {
    List<String> problems = new ArrayList<>();
    List<String> running = new ArrayList<>();
    for (Result result : results) {
      if (result.outcome() == Outcome.STARTED) {
        running.add(result.name());
        continue;
      }
      running.remove(result.name());
      if (result.outcome() != Outcome.PASSED) {
        problems.add(result.outcome() + " " + result.name() + ": " + result.detail());
      }
    }
    running.forEach(name -> problems.add(name + " did not come to its end"));
    if (count(results, Outcome.PASSED) == 0) {
      problems.add("no test has passed");
    }
    return problems;
  }

  private static void printCosts(List<Result> results) {
    System.out.printf("%n%8s %8s  %s%n", "seconds", "CPU", "class");
    results.stream()
        .filter(result -> result.isOfClass() && result.millis() >= LISTED_MILLIS_MIN)
        .sorted(Comparator.comparingLong(Result::cpuMillis))
        .forEach(
            result ->
                System.out.printf(
                    "%8d %8d  %s%n",
                    result.millis() / 1000, result.cpuMillis() / 1000, result.name()));
    System.out.println();
  }

  /** A class that fails or is skipped as a whole counts as one test. */
  private static long count(List<Result> results, Outcome outcome) {
    return results.stream()
        .filter(result -> result.outcome() == outcome)
        .filter(result -> !result.isOfClass() || outcome != Outcome.PASSED)
        .count();
  }
}
