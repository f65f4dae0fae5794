package io.tideline.it.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.server.config.ConfigException;
import io.tideline.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What can be checked of the documents without a node. {@link PagesIT} runs their blocks. */
@Tag("slow") // The pages name commands of the lab.
class PagesTest {

  /** Any command; one that a contributor might add; an option of the launcher's script. */
  private static final Set<String> NO_COMMANDS =
      Set.of("tideline COMMAND", "tideline store rename OLD NEW", "tideline --make-cache");

  /**
   * Programs other than {@code tideline} and {@code mvn} that a page might tell its reader to run.
   */
  private static final String PROGRAMS =
      "apt|apt-get|bash|cat|cd|chmod|cp|curl|docker|git|go|java|jcmd|journalctl|jq|mkdir|npm|npx|openssl|podman|python3?|rm|scp|sh|ssh|sudo|systemctl|tar|wget";

  /** Such commands in prose, and what runs them. All others belong into a block. */
  private static final Map<String, String> IN_PROSE =
      Map.of(
          "bash .ci/run", "continuous integration",
          "npm ci", "NodeJsClientIT",
          "npm run check:released -- VERSION", ".ci/lint-clients, without a version",
          "npm test", "NodeJsClientIT",
          "journalctl -u tideline", "PackagesIT",
          "sudo -u tideline tideline doctor", "PackagesIT");

  /** Of the launcher's script. */
  private static final Set<String> OPTIONS_OF_OTHERS = Set.of("--make-cache");

  private static final List<String> REMOVED =
      Page.read("integration-tests/src/test/resources/released/commands.breaks.txt")
          .text()
          .lines()
          .toList();

  private static final Pattern GUIDE_MARK =
      Pattern.compile("|setup|serves|crashes|long|on=[\\d,]+");

  /** Other blocks would be written into a file that nothing reads. */
  private static final Set<String> GUIDE_FILES =
      Set.of("csv", "html", "java", "js", "json", "properties", "python", "txt", "xml", "yaml");

  private final Tideline tideline = new Tideline(Map.of());
  private final List<Executable> checks = new ArrayList<>();

  @Test
  void everyBlockHasAKindOrATestOfItsOwn() throws IOException {
    Page.all().forEach(this::checkBlocks);
    checkAll();
  }

  private void checkBlocks(Page page) {
    assertThat(page.text().lines().filter(line -> line.matches("[\\s>]*(```|~~~).*")))
        .as("the fences of %s, each ``` at the beginning of a line", page)
        .hasSize(2 * page.blocks().size());
    assertThat(page.prose())
        .as("code of %s that is neither fenced nor between single backticks", page)
        .doesNotContainPattern("(?m)\\n\\n( {4}|\\t)\\s*\\S|<(pre|code)\\b|``");
    for (Block block : page.blocks()) {
      if (page.ownTest(block).equals(Optional.of(GuidesIT.class.getSimpleName()))) {
        checks.add(() -> isOfAGuide(page, block));
      }
      block.ownTest().ifPresent(test -> checks.add(() -> isNamedBy(page, block, test)));
      checks.add(
          () ->
              page.ownTest(block)
                  .ifPresentOrElse(test -> isReadBy(page, test), () -> hasKind(page, block)));
    }
  }

  private static void isReadBy(Page page, String test) {
    String source = Checkout.test(test);
    if (test.equals(GuidesIT.class.getSimpleName())) {
      source += Checkout.test(ClusterGuidesIT.class.getSimpleName());
    }
    assertThat(source.contains(Path.of(page.name()).getFileName() + "\""))
        .as("%s reads %s", test, page)
        .isTrue();
  }

  /** A block right after a file of the same test runs that file, and needs no name. */
  private static void isNamedBy(Page page, Block block, String test) {
    List<Block> blocks = page.blocks();
    String which =
        "%s takes this block of %s (CONTRIBUTING.md, \"by=\"):%n%s"
            .formatted(test, page, block.text());
    assertThat(blocks)
        .as(which)
        .filteredOn(other -> nameOf(other).equals(nameOf(block)))
        .hasSize(1);
    Block before = blocks.get(Math.max(0, blocks.indexOf(block) - 1));
    boolean runsAFile =
        block.file().isEmpty()
            && !before.file().isEmpty()
            && before.ownTest().equals(block.ownTest());
    assertThat(runsAFile || Checkout.test(test).contains('"' + nameOf(block) + '"'))
        .as(which)
        .isTrue();
  }

  private static String nameOf(Block block) {
    return block.file().isEmpty() ? block.text().lines().findFirst().orElse("") : block.file();
  }

  private static void hasKind(Page page, Block block) {
    assertThat(Kind.of(block))
        .as(
            "the kind (CONTRIBUTING.md, \"Documents\") of this block of %s:%n%s",
            page, block.text())
        .isPresent();
    if (Kind.of(block).orElseThrow() == Kind.TEXT) {
      hasNoCommand(page, block);
    }
  }

  private static void hasNoCommand(Page page, Block text) {
    assertThat(text.text())
        .as("text of %s, whose commands would not be run", page)
        .doesNotContainPattern("(?m)^ *(\\$|(\\S*/)?tideline|mvn|" + PROGRAMS + ") ");
  }

  private void isOfAGuide(Page page, Block block) {
    String which =
        "this block of %s (CONTRIBUTING.md, \"Guides\"):%n%s".formatted(page, block.text());
    assertThat(block.marks()).as(which).allMatch(GUIDE_MARK.asMatchPredicate());
    if (block.marks().contains("long")) {
      for (Command command : Command.of(block)) {
        assertThat(command.program()).as(which).matches("tideline|mvn|" + PROGRAMS);
        if (command.program().equals("tideline")) {
          tideline.parse(command);
        }
      }
    }
    if (block.language().equals("text")) {
      assertThat(block.text()).as(which).containsPattern("[^…\\s]");
    } else if (!block.language().equals("sh")) {
      assertThat(block.language()).as(which).isIn(GUIDE_FILES);
    } else if (block.marks().contains("serves")) {
      assertThat(Command.of(block))
          .as("what follows the first is never run in " + which)
          .hasSize(1);
    } else if (block.marks().contains("setup")) {
      for (Command command : Command.of(block)) {
        assertThat(command.program()).as(which).isIn("mvn", "npm", "export");
        if (command.program().equals("mvn")) {
          Checkout.check(Sizes.smaller(command));
        }
      }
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
    Page.all().forEach(this::checkUsages);
    checkAll();
  }

  private void checkUsages(Page page) {
    for (Block block : page.blocks(Kind.USAGE)) {
      String lines = block.text().replaceAll("\n +", " ").replaceAll("[\\[\\]|]", " ");
      lines.lines().forEach(line -> mention(page, line));
    }
  }

  /** Also without "tideline" before it, like {@code node drain}, and {@code meta get\|list}. */
  @Test
  void everyCommandInProseExistsWithItsOptions() throws IOException {
    Page.all().forEach(this::checkProse);
    checkAll();
  }

  private void checkProse(Page page) {
    for (String code : page.inlineCode()) {
      if (namesRemoval(page, code)) {
        continue;
      }
      if (code.matches("([A-Z_]+=\\S+ )*((\\S*/)?tideline|mvn) .*")) {
        mention(page, code);
      } else if (code.matches("(\\$|" + PROGRAMS + ") .*")) {
        checks.add(
            () -> assertThat(IN_PROSE).as("%s: put it into a block", page).containsKey(code));
      } else if (code.matches("--[a-z].*")) {
        checks.add(() -> hasOptions(page, code));
      } else if (code.contains(" ") && tideline.has(code.split(" ")[0])) {
        int last = code.lastIndexOf(' ') + 1;
        for (String word : code.substring(last).split("\\\\\\|")) {
          mention(page, "tideline " + code.substring(0, last) + word);
        }
      }
    }
  }

  /** The changelog and the upgrade steps name the commands and options that are gone. */
  private static boolean namesRemoval(Page page, String code) {
    return Set.of("CHANGELOG.md", "docs/operating/upgrades.md").contains(page.name())
        && REMOVED.stream().anyMatch(removed -> removed.endsWith(" " + code));
  }

  /** Options without their command: some command has each. */
  private void hasOptions(Page page, String code) {
    assertThat(code.split("[ =]"))
        .as("%s: %s", page, code)
        .filteredOn(word -> word.startsWith("--") && !OPTIONS_OF_OTHERS.contains(word))
        .allMatch(tideline::hasOption, "is an option of a command");
  }

  private void mention(Page page, String line) {
    for (Command command : Command.of(line, "")) {
      checks.add(
          () -> assertThat(command.program()).as("%s: %s", page, line).isIn("tideline", "mvn"));
      if (command.program().equals("mvn")) {
        checks.add(() -> Assertions.assertAll(page.name(), () -> Checkout.check(command)));
      } else if (!NO_COMMANDS.contains(command.toString())) {
        checks.add(() -> Assertions.assertAll(page.name(), () -> tideline.parseMention(command)));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Run:\n\n    tideline stor list\n",
        "<pre>tideline stor list</pre>",
        "Run `sudo tideline stor list`.",
        "Run `./tideline stor list`.",
        "Run `TIDELINE_ENDPOINT=a:1 tideline stor list`.",
        "Run `curl localhost:7422/nothing`.",
        "| `--no-such-option` | does nothing |",
        "```text\n  tideline stor list\n```",
        "```text\ncurl localhost:7422/nothing\n```",
        "```text usage\ntidelin store list\n```",
        "<!-- Run by GuidesIT -->\n```sh setup\ntideline stor list\n```",
        "<!-- Run by GuidesIT -->\n```sh skip\ntideline stor list\n```",
        "<!-- Run by GuidesIT -->\n```sh serves\ntideline dev\ntideline stor list\n```",
        "<!-- Run by GuidesIT -->\nIn `bash`:\n\n```bash\ntideline stor list\n```",
        "<!-- Run by GuidesIT -->\n```text\n…\n```",
        "<!-- Run by GuidesIT -->\n```sh long\ntideline stor list\n```",
        "<!-- Run by GuidesIT -->\n```sh long\ntidelin store list\n```",
        "<!-- Run by GuidesIT -->\n```sh serves long\ntideline dev --set http.origin=*\n```",
        "```sh by=GuidesIT\ntideline stor list\n```",
      })
  void nothingOnAPageEscapes(String text) {
    Page page = new Page("docs/coding/http.md", text);
    assertThatThrownBy(
            () -> {
              checkBlocks(page);
              checkUsages(page);
              checkProse(page);
              Assertions.assertAll(checks);
            })
        .isInstanceOf(AssertionError.class);
  }

  @ParameterizedTest
  @CsvSource({
    "docs/operating/upgrades.md, PackagesIT, sudo systemctl frobnicate tideline",
    "docs/operating/upgrades.md, PackagesIT, sudo apt-get install ./tideline_*.deb",
    "docs/coding/end-users.md, UserTokenLibrariesIT, node other.mjs"
  })
  void aBlockCannotBeLeftToATestThatDoesNotKnowIt(String name, String test, String command) {
    checkBlocks(
        new Page(name, Page.read(name).text() + "\n```sh by=" + test + "\n" + command + "\n```\n"));
    assertThatThrownBy(this::checkAll).hasMessageContaining(command);
  }

  private void checkAll() {
    assertThat(checks).isNotEmpty();
    Assertions.assertAll(checks);
  }
}
