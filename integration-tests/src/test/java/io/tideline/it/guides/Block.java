package io.tideline.it.guides;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A fenced block of a page. In a guide it is commands ({@code sh}), what the last ones print
 * ({@code text}), or a file, which the text before names as {@code `path`:}. {@link Kind} says what
 * it is on other pages.
 *
 * @param marks words after the language, which readers do not see. In a guide: {@code setup} for
 *     Maven, npm and {@code export} in a checkout; {@code crashes} for commands during which the
 *     node is killed and started again; {@code serves} for a command that stays running; {@code
 *     long} for those that {@link Choice} may leave out; {@code on=1,2} for the machines. Anywhere:
 *     {@code by=NameTest}
 * @param file empty unless it is one
 */
public record Block(String language, List<String> marks, String file, String text) {

  private static final Pattern FENCED =
      Pattern.compile("(?ms)(?:`([^`\\n]+)`:\\n\\n)?^```(\\w*)([^\\n]*)\\n(.*?)^```$");

  private static final String ON = "on=";
  private static final String BY = "by=";

  /** Those of this Markdown, in its order. */
  public static List<Block> of(String page) {
    List<Block> blocks = new ArrayList<>();
    for (Matcher found = FENCED.matcher(page); found.find(); ) {
      blocks.add(
          new Block(
              found.group(2),
              List.of(found.group(3).strip().split(" ")),
              found.group(1) == null ? "" : found.group(1),
              found.group(4)));
    }
    return blocks;
  }

  /** The test that this block alone is left to. */
  Optional<String> ownTest() {
    return marks.stream()
        .filter(mark -> mark.startsWith(BY))
        .map(mark -> mark.substring(BY.length()))
        .findFirst();
  }

  /** Their numbers; "0" is the reader's own. */
  List<String> machines() {
    return marks.stream()
        .filter(mark -> mark.startsWith(ON))
        .findFirst()
        .map(mark -> List.of(mark.substring(ON.length()).split(",")))
        .orElse(List.of("0"));
  }

  /** Matches output that has these lines in this order; "…" stands for any part of a line. */
  public Pattern printed() {
    return printed(text);
  }

  static Pattern printed(String text) {
    return Pattern.compile(
        text.lines()
            .map(line -> Arrays.stream(line.split("…", -1)).map(Pattern::quote))
            .map(parts -> parts.collect(Collectors.joining(".*", "^", "$")))
            .collect(Collectors.joining("(?s:.*?)")),
        Pattern.MULTILINE);
  }
}
