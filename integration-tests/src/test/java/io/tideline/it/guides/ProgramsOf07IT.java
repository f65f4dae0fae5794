package io.tideline.it.guides;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Splitter;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.it.harness.ReleasedCli;
import io.tideline.it.harness.ReleasedFiles;
import io.tideline.it.harness.Rename;
import io.tideline.tools.cli.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The jars and commands of version 0.7.0 against today's nodes, and the programs of its manual,
 * from source, against today's nodes and clients.
 */
@Tag("slow")
final class ProgramsOf07IT {

  private static UnreadChats chats;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    // A first build can outlast the end user's token.
    var _ = PreviousRelease.V0_7.distribution();
    chats = new UnreadChats(directory);
    old("messenger create chat");
  }

  @AfterAll
  static void stop() {
    if (chats != null) {
      chats.close();
    }
  }

  @Test
  void itsMessengerKeepsADevicesState() throws Exception {
    old("messenger join chat team ana bob");
    old("messenger send chat team ana --field text=hidden");
    old("messenger send chat team ana --field text=shown --wait");
    old("messenger hide chat team bob 1");
    old("messenger update-member chat team bob --field muted:bool=true");

    assertThat(values("text", "messenger sync chat bob --state")).containsOnly("shown");
    assertThat(values("muted", "messenger roster chat team")).containsExactly("true");
    assertThat(values("unread", "messenger list chat bob")).containsExactly("1");
  }

  @Test
  void itsClientErasesAUserAndReadsHealth() throws Exception {
    old("messenger join chat club cem dan");

    old("messenger erase-user chat cem --yes");

    assertThat(values("user", "messenger members chat club")).containsExactly("dan");
    assertThat(values("nodes_alive", "cluster health")).containsExactly("1");
  }

  @Test
  void itsMessengerDeliversOnlyToMembers() throws Exception {
    old("messenger join chat deck eli fay");
    old("messenger send chat deck eli --field text=before --wait");
    old("messenger leave chat deck fay");
    old("messenger join chat deck gus");
    old("messenger send chat deck eli --field text=after --wait");

    assertThat(values("text", "messenger sync chat eli")).containsExactly("before", "after");
    assertThat(values("text", "messenger sync chat fay")).containsExactly("before");
    assertThat(values("text", "messenger sync chat gus")).containsExactly("after");
  }

  @ParameterizedTest
  @CsvSource({"dense, true", "dense, false", "monotonic, true", "manual, false"})
  void itsClientCountsTheMessagesOfOthers(String store, boolean isEndUser) throws Exception {
    String command = "cursor unread " + store + " room --reader ana --not-from sender=ana";

    assertThat(
            ReleasedCli.run(
                PreviousRelease.V0_7, isEndUser ? chats.asAna(command) : chats.asAdmin(command)))
        .contains("\"unread\":5,");
  }

  @Test
  void itsClientSearches() throws Exception {
    assertThat(values("total", "search monotonic --total lunch sender:bob")).containsExactly("5");
  }

  @ParameterizedTest
  @FieldSource("io.tideline.it.harness.Rename#SINCE_LAST_RELEASE")
  void theChangelogGivesEachRenameThatItsProgramsGet(Rename rename) {
    String newest = Splitter.on("\n## ").splitToList(Page.read("CHANGELOG.md").text()).get(1);

    assertThat(newest.lines())
        .as("a line of the changelog's newest section with both names in backticks")
        .anyMatch(line -> hasCode(line, rename.name()) && hasCode(line, rename.successor()));
  }

  private static boolean hasCode(String line, String name) {
    Pattern whole = Pattern.compile("(?<!\\w)" + Pattern.quote(name) + "(?!\\w)");
    return new Page("CHANGELOG.md", line).inlineCode().stream().anyMatch(whole.asPredicate());
  }

  @Test
  void itsGuideImportsAHistory(@TempDir Path directory) throws IOException {
    try (Reader reader = new Reader(directory, new Tally(), ProgramsOf07IT::released)) {
      reader.follow("install.md", page -> GuidesIT.withOnlyClient(page, "none"));
      reader.follow("history.md");
    }
  }

  @Nested
  @Tag("long")
  final class Guides extends GuidesIT {
    @Override
    Page page(String name) {
      return released(name);
    }
  }

  @Nested
  @Tag("long")
  final class Recipes extends RecipesIT {
    @Override
    Page read(String name) {
      return released(name);
    }
  }

  @ParameterizedTest
  @Tag("long")
  @ValueSource(strings = {"README.md", "docs/coding/im.md"})
  void theJavaOfItsPagesCompilesAndRuns(String name, @TempDir Path directory) throws Exception {
    try (Terminal terminal = new Terminal(directory)) {
      assertThat(Snippets.run(released(name), directory, terminal.endpoint())).isEmpty();
    }
  }

  /** Its reader has changed the version of their dependency, and made the changelog's renames. */
  private static Page released(String name) {
    return new Page(
        name,
        Rename.applyAll(ReleasedFiles.read(PreviousRelease.V0_7, name))
            .replace(">0.7.0<", ">" + System.getProperty("tideline.version") + "<"));
  }

  /** What the command prints under this key, at any depth. */
  private static List<String> values(String key, String command) throws Exception {
    return old(command)
        .lines()
        .flatMap(line -> Json.parseObject(line).findValues(key).stream())
        .map(JsonNode::asText)
        .toList();
  }

  private static String old(String command) throws Exception {
    return ReleasedCli.run(PreviousRelease.V0_7, chats.asAdmin(command));
  }
}
