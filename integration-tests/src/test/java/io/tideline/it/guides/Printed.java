package io.tideline.it.guides;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What a command did, to be compared with what a page shows. Times, sizes, checksums and the width
 * of columns may differ. "…" stands for a part of a line, or alone for any lines.
 *
 * @param out standard output
 * @param both the same with standard error, in the order written
 */
record Printed(int exitCode, String out, String both) {

  /** What differs from one run to the next. */
  private static final Pattern VARYING =
      Pattern.compile(
          String.join(
              "|",
              "\\d{4}-\\d\\d-\\d\\d[ T][\\d:.]+Z",
              "(?<=_ms\":|_second\":)[\\d.]+",
              "[\\d.,]+ (ms|B|[KMGT]iB)\\b",
              "0x\\p{XDigit}+",
              "\\S*tideline-data"));

  private static final Pattern FIGURE = Pattern.compile("\\d[\\d.,]*");

  /** Output that goes with an exit code other than 0. */
  private static final Pattern FAILURE = Pattern.compile("(?m)^(error:|DEGRADED:|DAMAGED )");

  /**
   * @param figures whether any number may be another one
   */
  void isAsShown(Command command, boolean figures) {
    String told = "$ %s%n%s%nThe page has:%n%s%n".formatted(command, both, command.shown());
    assertThat(exitCode != 0)
        .withFailMessage("%sThe exit code is %d.", told, exitCode)
        .isEqualTo(FAILURE.matcher(command.shown()).find());
    List<String> shown = lines(command.shown(), figures);
    String expected =
        shown.stream().filter(line -> !line.equals("…")).collect(Collectors.joining("\n"));
    assertThat(String.join("\n", lines(both, figures)))
        .withFailMessage("%s", told)
        .containsPattern(Block.printed(expected));
    if (!shown.isEmpty() && !shown.contains("…")) {
      assertThat(lines(out, figures))
          .withFailMessage("%sIt leaves out lines, without a \"…\".", told)
          .hasSizeLessThanOrEqualTo(shown.size());
    }
  }

  private static List<String> lines(String text, boolean figures) {
    String steady = VARYING.matcher(text).replaceAll("#");
    return (figures ? FIGURE.matcher(steady).replaceAll("#") : steady)
        .lines()
        .map(line -> line.strip().replaceAll(" +", " "))
        .filter(line -> !line.isEmpty())
        .toList();
  }
}
