package io.tideline.it.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.GeneratedPage;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.tools.Main;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Generates the pages of the reference that need no node. */
@NullMarked
final class ReferenceTest {

  /** A heading of a group of reasons, or a reason with the comment above it. */
  private static final Pattern REASON =
      Pattern.compile("(?m)^  // --- (.*) ---$|((?:^  // .*\\n)+)  ERROR_REASON_(\\w+) =");

  /** A section, or a setting with the comment above it and its value. */
  private static final Pattern SETTING =
      Pattern.compile("(?m)^(\\w+):$|((?:^  #.*\\n)*)^  (\\w+): (.*?)(?: # live)?$");

  @Test
  void commandsAreThoseOfTheHelp() throws IOException {
    GeneratedPage page = new GeneratedPage("commands.md", ReferenceTest.class);
    page.add(
        """
        # Commands

        This is the help of every shipped command. [The command line](cli.md) has the conventions.

        ## Common options
        """);
    CommandLine top = Main.commandLine(ToolContext.ofProcess(), List.of());
    // This command calls a node, and has no option of its own.
    List<List<String>> common =
        arguments(top.getSubcommands().get("access").getSubcommands().get("whoami"));
    page.table(List.of("option", "meaning"));
    common.forEach(page::row);
    page.add("## Exit codes");
    page.table(List.of("code", "meaning"));
    top.getCommandSpec()
        .usageMessage()
        .exitCodeList()
        .forEach((code, meaning) -> page.row(List.of(code.strip(), meaning)));
    describe(top, common, page);
    page.assertIsCurrent();
  }

  private static void describe(CommandLine command, List<List<String>> common, GeneratedPage page) {
    CommandSpec spec = command.getCommandSpec();
    spec.usageMessage().width(120); // It would follow the terminal.
    Help help = new Help(spec, Help.defaultColorScheme(Help.Ansi.OFF));
    String text = help.synopsis(0) + "\n" + help.header() + help.description() + help.footer();
    page.add("## " + spec.qualifiedName());
    page.add("```text\n" + text.strip().replaceAll(" +\n", "\n") + "\n```");

    List<List<String>> own = new ArrayList<>(arguments(command));
    List<String> shared = common.stream().filter(own::contains).map(List::getFirst).toList();
    own.removeAll(common);
    if (!own.isEmpty()) {
      page.table(List.of("argument", "meaning"));
      own.forEach(page::row);
    }
    if (shared.size() == common.size()) {
      page.add("It takes all [common options](#common-options).");
    } else if (!shared.isEmpty()) {
      page.add("Its common options are " + String.join("; ", shared) + ".");
    }
    for (CommandLine below : command.getSubcommands().values()) {
      if (!below.getCommandSpec().usageMessage().hidden()) {
        describe(below, common, page);
      }
    }
  }

  private static List<List<String>> arguments(CommandLine command) {
    List<ArgSpec> all = new ArrayList<>(command.getCommandSpec().positionalParameters());
    all.addAll(command.getCommandSpec().options());
    return all.stream()
        .filter(argument -> !argument.hidden())
        .map(argument -> List.of(name(argument), prose(String.join(" ", argument.description()))))
        .toList();
  }

  private static String name(ArgSpec argument) {
    if (argument instanceof OptionSpec option) {
      String value = option.arity().max() == 0 ? "" : " " + option.paramLabel();
      return "`" + String.join("`, `", option.names()) + value + "`";
    }
    return "`" + argument.paramLabel() + "`";
  }

  @Test
  void errorsAreThoseOfTheProto() throws IOException {
    GeneratedPage page = new GeneratedPage("errors.md", ReferenceTest.class);
    page.add(
        """
        # Errors

        These are the values of `ErrorDetail.reason`, without their prefix `ERROR_REASON_`.
        [The API](../coding/api.md#errors) says how to handle them.
        """);
    List<ErrorReason> missing = new ArrayList<>(List.of(ErrorReason.values()));
    for (MatchResult found : find(REASON, "proto/src/main/proto/tideline/v1/error.proto")) {
      if (found.group(1) != null) {
        page.add("**" + found.group(1) + "**");
        page.table(List.of("reason", "gRPC status", "cause"));
      } else {
        ErrorReason reason = ErrorReason.valueOf("ERROR_REASON_" + found.group(3));
        String status = ErrorMapper.code(reason).name();
        String cause = prose(found.group(2)).replaceFirst("^" + status + "[:.] ?", "");
        page.row(List.of(found.group(3), status, cause));
        missing.remove(reason);
      }
    }
    assertThat(missing)
        .as("reasons without a comment")
        .containsOnly(ErrorReason.ERROR_REASON_UNSPECIFIED, ErrorReason.UNRECOGNIZED);
    page.assertIsCurrent();
  }

  @Test
  void settingsAreThoseOfTheDefaultFile() throws IOException {
    GeneratedPage page = new GeneratedPage("settings.md", ReferenceTest.class);
    page.add(
        """
        # Settings

        [`conf/tideline.yaml`](../../conf/tideline.yaml) has these settings, and explains their syntax.
        [A reload](../operating/configuration.md) applies the live ones. All others need a restart.
        """);
    List<String> missing = new ArrayList<>(ConfigKey.names());
    String section = "";
    for (MatchResult found : find(SETTING, "conf/tideline.yaml")) {
      if (found.group(1) != null) {
        section = found.group(1);
        page.add("## " + section);
        page.table(List.of("setting", "default", "live", "meaning"));
      } else {
        String name = section + "." + found.group(3);
        String live = ConfigKey.find(name).orElseThrow().isLive() ? "yes" : "no";
        page.row(List.of("`" + name + "`", found.group(4), live, prose(found.group(2))));
        missing.remove(name);
      }
    }
    assertThat(missing).as("settings that the file lacks").isEmpty();
    page.assertIsCurrent();
  }

  private static List<MatchResult> find(Pattern pattern, String file) throws IOException {
    return pattern.matcher(Files.readString(Path.of("..", file))).results().toList();
  }

  /** A comment or a description as one line of Markdown. */
  private static String prose(String text) {
    return text.replaceAll("(?m)^  (//|#)", "")
        .replaceAll("\\s+", " ")
        .replaceAll("[\\\\*<]", "\\\\$0")
        .strip();
  }
}
