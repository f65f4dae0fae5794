package io.tideline.ci;

/**
 * What became of a test, or of a class as a whole. It is one line in the file of results.
 *
 * @param method empty for the class as a whole
 * @param cpuMillis of the test's JVM, and of the processes that it has waited for
 * @param detail why it did not pass
 */
record Result(
    String className, String method, Outcome outcome, long millis, long cpuMillis, String detail) {

  private static final int DETAIL_CHARS_MAX = 300;

  enum Outcome {
    /** Of a class. If no other result of it follows, its JVM has died. */
    STARTED,
    PASSED,
    FAILED,
    SKIPPED
  }

  static Result parse(String line) {
    String[] cells = line.split("\t", -1);
    return new Result(
        cells[0],
        cells[1],
        Outcome.valueOf(cells[2]),
        Long.parseLong(cells[3]),
        Long.parseLong(cells[4]),
        cells[5]);
  }

  String toLine() {
    String text = detail.substring(0, Math.min(detail.length(), DETAIL_CHARS_MAX));
    return "%s\t%s\t%s\t%s\t%s\t%s\n"
        .formatted(
            className, method, outcome, millis, cpuMillis, text.replaceAll("\\p{Cntrl}+", " "));
  }

  boolean isOfClass() {
    return method.isEmpty();
  }

  String name() {
    return className.replace("io.tideline.", "") + (isOfClass() ? "" : "#" + method);
  }

  /** Whether {@code NameTest#method} means this test. */
  boolean isNamedBy(String reference) {
    return !isOfClass() && (className + "#" + method).endsWith("." + reference);
  }
}
