package io.tideline.it.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.config.ConfigException;
import io.tideline.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** What can be checked of the documents without a node. {@link PagesIT} runs their blocks. */
class PagesTest {

  /** Any command; one that a contributor might add; an option of the launcher's script. */
  private static final Set<String> NO_COMMANDS =
      Set.of("tideline COMMAND", "tideline store rename OLD NEW", "tideline --make-cache");

  private final Tideline tideline = new Tideline(Map.of());
  private final List<Executable> checks = new ArrayList<>();

  @Test
  void everyBlockHasAKindOrATestOfItsOwn() throws IOException {
    for (Page page : Page.all()) {
      assertThat(page.text().lines().filter(line -> line.matches("[\\s>]*(```|~~~).*")))
          .as("the fences of %s, each ``` at the beginning of a line", page)
          .hasSize(2 * page.blocks().size());
      for (Block block : page.blocks()) {
        checks.add(
            () ->
                page.ownTest(block)
                    .ifPresentOrElse(test -> isReadBy(page, test), () -> hasKind(page, block)));
      }
    }
    checkAll();
  }

  private static void isReadBy(Page page, String test) {
    assertThat(Checkout.test(test).contains(Path.of(page.name()).getFileName() + "\""))
        .as("%s reads %s", test, page)
        .isTrue();
  }

  private static void hasKind(Page page, Block block) {
    assertThat(Kind.of(block))
        .as(
            "the kind (CONTRIBUTING.md, \"Documents\") of this block of %s:%n%s",
            page, block.text())
        .isPresent();
    if (Kind.of(block).orElseThrow() == Kind.TEXT) {
      assertThat(block.text())
          .as("text of %s, whose commands would not be run", page)
          .doesNotContainPattern("(?m)^(\\$|(\\S*/)?tideline|mvn) ");
    }
  }

  @Test
  void aNodeTakesEveryConfiguration(@TempDir Path directory) throws IOException {
    for (Page page : Page.all()) {
      for (Block block : page.blocks(Kind.CONFIGURATION)) {
        checks.add(() -> load(Files.writeString(directory.resolve("tideline.yaml"), block.text())));
      }
    }
    checkAll();
  }

  private static void load(Path file) throws ConfigException {
    NodeConfig config = NodeConfig.load(file, Map.of(), List.of());
    config.disks();
    config.members();
  }

  @Test
  void everyUsageHasOnlyOptionsThatExist() throws IOException {
    for (Page page : Page.all()) {
      for (Block block : page.blocks(Kind.USAGE)) {
        String lines = block.text().replaceAll("\n +", " ").replaceAll("[\\[\\]|]", " ");
        lines.lines().forEach(line -> mention(page, line));
      }
    }
    checkAll();
  }

  /** Also without "tideline" before it, like {@code node drain}, and {@code meta get\|list}. */
  @Test
  void everyCommandInProseExistsWithItsOptions() throws IOException {
    for (Page page : Page.all()) {
      for (String code : page.inlineCode()) {
        if (code.matches("((\\S*bin/)?tideline|mvn) .*")) {
          mention(page, code);
        } else if (code.contains(" ") && tideline.has(code.split(" ")[0])) {
          int last = code.lastIndexOf(' ') + 1;
          for (String word : code.substring(last).split("\\\\\\|")) {
            mention(page, "tideline " + code.substring(0, last) + word);
          }
        }
      }
    }
    checkAll();
  }

  private void mention(Page page, String line) {
    for (Command command : Command.of(line, "")) {
      if (command.program().equals("mvn")) {
        checks.add(() -> Assertions.assertAll(page.name(), () -> Checkout.check(command)));
      } else if (!NO_COMMANDS.contains(command.toString())) {
        checks.add(() -> Assertions.assertAll(page.name(), () -> tideline.parseMention(command)));
      }
    }
  }

  private void checkAll() {
    assertThat(checks).isNotEmpty();
    Assertions.assertAll(checks);
  }
}
