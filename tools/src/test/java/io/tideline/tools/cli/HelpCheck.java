package io.tideline.tools.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;

/** What the help of every command has to say. */
public final class HelpCheck {
  private static final Pattern WORD = Pattern.compile("('[^']*'|\"[^\"]*\"|[^\\s'\"])+");

  private HelpCheck() {}

  /** The words of each command that is not hidden; none for the top. */
  public static Stream<List<String>> commandsOf(CommandLine top) {
    List<List<String>> paths = new ArrayList<>();
    collect(top, List.of(), paths);
    return paths.stream();
  }

  private static void collect(CommandLine command, List<String> path, List<List<String>> paths) {
    paths.add(path);
    command
        .getSubcommands()
        .forEach(
            (name, subcommand) -> {
              if (!subcommand.getCommandSpec().usageMessage().hidden() && !name.equals("help")) {
                List<String> longer = new ArrayList<>(path);
                longer.add(name);
                collect(subcommand, longer, paths);
              }
            });
  }

  /** Asks for the help of a command and reads it. */
  public static void check(CommandLine top, List<String> path) {
    StringWriter out = new StringWriter();
    top.setOut(new PrintWriter(out, true));
    List<String> arguments = new ArrayList<>(path);
    arguments.add("--help");

    assertThat(top.execute(arguments.toArray(String[]::new))).isEqualTo(ExitCode.OK);
    String help = out.toString();
    assertThat(help)
        .contains("Usage: tideline")
        .contains("Exit codes:")
        .containsAnyOf("Examples:", "First steps:")
        .contains("  tideline " + String.join(" ", path));
    assertThat(help.lines()).allMatch(line -> line.length() <= 100);
    for (String example : examples(help)) {
      assertThatCode(() -> top.parseArgs(words(example))).as(example).doesNotThrowAnyException();
    }
  }

  /** Without the program's name. */
  private static List<String> examples(String help) {
    return help.replace("\\\n", "")
        .lines()
        .dropWhile(line -> !line.equals("Examples:") && !line.equals("First steps:"))
        .filter(line -> line.startsWith("  tideline "))
        .map(line -> line.substring("  tideline ".length()))
        .map(line -> line.replaceFirst(" {3,}[a-z].*", "")) // What it does, in a second column.
        .toList();
  }

  /** As a shell would pass them, up to a comment, a pipe or a redirection. */
  private static String[] words(String line) {
    return WORD.matcher(line)
        .results()
        .map(MatchResult::group)
        .takeWhile(word -> "#|<>&".indexOf(word.charAt(0)) < 0)
        .map(word -> word.replaceAll("'([^']*)'|\"([^\"]*)\"", "$1$2"))
        .toArray(String[]::new);
  }
}
