package io.tideline.it.guides;

import static io.tideline.it.guides.Reader.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Every command and option that the product names exists: in errors, advice, help, the console, the
 * clients and alerts. It reads their sources, so it also covers errors that no test provokes. A
 * name that is computed escapes it.
 */
@Tag("slow") // Some texts name commands of the lab.
final class HintsTest {

  private static final List<String> SOURCES =
      List.of(
          "client/kafka-connect/src/main",
          "client/python/src",
          "client/spring-boot-starter/src/main",
          "client/src/main",
          "client/testing/src/main",
          "client/typescript/src",
          "conf",
          "lsm-engine/src/main",
          "partition-manager/src/main",
          "proto/src/main",
          "server/src/main",
          "tools/bin",
          "tools/lab/src/main",
          "tools/src/main");

  /** Only some builds have them, and they repeat the other sources. */
  private static final List<String> GENERATED =
      List.of(
          "client/python/src/tideline/_sync",
          "client/python/src/tideline/v1",
          "client/typescript/src/gen");

  private static final Pattern FILE =
      Pattern.compile("tideline|.*\\.(java|js|ts|py|html|proto|json|ya?ml|txt)");

  /** Between quotes or tags, with or without "tideline". */
  private static final Pattern QUOTED =
      Pattern.compile("(?:['`]|<code>)(?<!\\w['`])((?:--)?[a-z][^'`<]*)");

  /** Elsewhere, a command reaches to the end of its line or clause. */
  private static final Pattern UNQUOTED =
      Pattern.compile("tideline(?<![^\\s\"(]tideline) (?:(?!tideline )[^\\n;|&)])+");

  private static final Pattern OPTION =
      Pattern.compile("--(?<![\\w-]--)[a-z][a-z0-9-]*+(?![A-Z%])");

  /** Of the launcher's script. */
  private static final Set<String> LAUNCHER_OPTIONS = Set.of("--make-cache", "--pin");

  /** These pass or name the options of other programs. */
  private static final Set<String> WITH_OTHER_OPTIONS =
      Set.of(
          "BackupSteps.java",
          "JavaCheck.java",
          "JavaLaunch.java",
          "MongoPeer.java",
          "PostgresCluster.java",
          "PostgresPrograms.java",
          "TableDialect.java",
          "TortureCluster.java",
          "WildUser.java");

  /** Labels from which keys are derived, and "tideline" in a sentence. */
  private static final Set<String> NO_COMMANDS =
      Set.of(
          "AccessKeys.java: tideline access key",
          "MasterKey.java: tideline fingerprint",
          "RepositoryKey.java: tideline key",
          "RepositoryKey.java: tideline object",
          "DumpReader.java: tideline that",
          "ImportCommand.java: tideline for");

  private static final Tideline TIDELINE = new Tideline(Map.of());
  private static final Set<String> NAMES = TIDELINE.root().getSubcommands().keySet();

  private final List<String> mistakes = new ArrayList<>();
  private final Map<String, Boolean> exists = new HashMap<>();
  private int commands;

  @Test
  void everyCommandAndOptionThatIsNamedExists() throws IOException {
    List<Path> files = new ArrayList<>();
    for (String source : SOURCES) {
      try (Stream<Path> below = Files.walk(CHECKOUT.resolve(source))) {
        for (Path file : below.filter(Files::isRegularFile).toList()) {
          if (FILE.matcher(file.getFileName().toString()).matches()
              && GENERATED.stream().noneMatch(CHECKOUT.relativize(file)::startsWith)
              && mayNameACommand(Files.readString(file))) {
            files.add(file);
          }
        }
      }
    }

    SourceTexts.of(files).forEach(this::check);

    assertThat(mistakes).filteredOn(mistake -> !NO_COMMANDS.contains(mistake)).isEmpty();
    assertThat(commands).isGreaterThan(500);
  }

  @Test
  void mistakesAreFoundAcrossLinesInEveryLanguage(@TempDir Path directory) throws IOException {
    Map<String, String> sources =
        Map.of(
            "A.java",
                "class A { String a = \"run 'tideline store\" + \" list \" + b() + \" --ttl'\"; }",
            "B.java", "class B { String b = \"see `cluster helth`, or add --no-such\"; }",
            "C.java", "class C { String c = \"  tideline store list | tideline stor list\"; }",
            "d.js", "html`<code\n  >tideline\n  append ${store}</code\n>`",
            "e.py", "raise Error(\"run 'tideline store \"\n    f\"make {name}'\")",
            "f.yml", "description: Run `tideline node\n  drian {{ $labels.node }}`.");
    List<Path> files = new ArrayList<>();
    for (Map.Entry<String, String> source : sources.entrySet()) {
      files.add(Files.writeString(directory.resolve(source.getKey()), source.getValue()));
    }

    SourceTexts.of(files).forEach(this::check);

    assertThat(mistakes)
        .containsOnly(
            "A.java: tideline store list --ttl",
            "B.java: tideline cluster helth",
            "B.java: --no-such",
            "C.java: tideline stor",
            "d.js: tideline append",
            "e.py: tideline store make",
            "f.yml: tideline node drian");
  }

  /** Spares most files the parser. */
  private static boolean mayNameACommand(String source) {
    return Stream.of(
            "tideline ", "tideline\"", "tideline\n", " --", "\"--", "(--", "`", " '", "\"'")
        .anyMatch(source::contains);
  }

  private void check(SourceTexts.Text source) {
    String file = source.file().getFileName().toString();
    for (MatchResult quoted : QUOTED.matcher(source.text()).results().toList()) {
      String text = quoted.group(1).replaceAll("\\s+", " ");
      String first = text.split(" ", 2)[0];
      if (first.equals("tideline") || NAMES.contains(first)) {
        checkCommands(file, first.equals("tideline") ? text : "tideline " + text);
      } else if (OPTION.matcher(first).matches() && file.matches(".*\\.(js|ts)|alerts\\.yaml")) {
        checkOptions(file, text);
      }
    }
    checkCommands(file, source.text());
    // Elsewhere, most unquoted ones are decrements, CSS variables or options of other programs.
    if (file.matches(".*\\.(java|py|proto)") && !WITH_OTHER_OPTIONS.contains(file)) {
      checkOptions(file, source.text());
    }
  }

  /** Options without their command: some command has each. */
  private void checkOptions(String file, String text) {
    options(text)
        .filter(option -> !exists.computeIfAbsent(option, TIDELINE::hasOption))
        .forEach(option -> mistakes.add(file + ": " + option));
  }

  private void checkCommands(String file, String text) {
    UNQUOTED.matcher(text).results().forEach(line -> checkCommand(file, line.group()));
  }

  private void checkCommand(String file, String line) {
    commands++;
    CommandLine command = TIDELINE.root();
    for (String word : Stream.of(line.split("[\\s.,:\"\\\\]+")).skip(1).toList()) {
      CommandLine below = command.getSubcommands().get(word);
      if (below == null) {
        if (word.matches("[a-z][a-z-]*") && takesOnlyCommands(command)) {
          mistakes.add(file + ": " + command.getCommandSpec().qualifiedName() + " " + word);
          return;
        }
        break;
      }
      command = below;
    }
    for (String option : options(line).toList()) {
      if (!Tideline.hasOption(command, option)) {
        mistakes.add(file + ": " + command.getCommandSpec().qualifiedName() + " " + option);
      }
    }
  }

  private static boolean takesOnlyCommands(CommandLine command) {
    return !command.getSubcommands().isEmpty()
        && command.getCommandSpec().positionalParameters().isEmpty();
  }

  private static Stream<String> options(String text) {
    return OPTION
        .matcher(text)
        .results()
        .map(MatchResult::group)
        .filter(option -> !LAUNCHER_OPTIONS.contains(option));
  }
}
