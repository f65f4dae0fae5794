package io.tideline.it.guides;

import static io.tideline.it.guides.Reader.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The manual, the examples and the demo teach no call that a client marks as deprecated. */
final class DeprecatedCallsTest {

  /** Earlier releases are their subject. */
  private static final Set<String> ABOUT_OLDER_CALLS =
      Set.of("CHANGELOG.md", "docs/operating/upgrades.md", "docs/reference/older-calls.md");

  private static DeprecatedCalls deprecated;

  @BeforeAll
  static void readTheClients() throws Exception {
    deprecated = new DeprecatedCalls();
  }

  @Test
  void noPageUsesOne() throws IOException {
    List<Page> pages = new ArrayList<>(Page.all());
    pages.add(Page.read("client/python/README.md"));
    pages.add(Page.read("client/typescript/README.md"));
    pages.removeIf(page -> ABOUT_OLDER_CALLS.contains(page.name()));

    assertThat(pages).flatMap(DeprecatedCallsTest::usedBy).isEmpty();
  }

  /** The compiler refuses a deprecated call in these sources, unless they suppress its warning. */
  @Test
  void theDemoAndTheCommandsUseOneOnlyToServeOlderClusters() throws IOException {
    List<String> suppressing = new ArrayList<>();
    for (Path file : DeprecatedCalls.files("tools/src/main/java", ".java")) {
      if (Files.readString(file).contains("\"deprecation\"")) {
        suppressing.add(file.getFileName().toString());
      }
    }

    assertThat(suppressing)
        .as("only those that serve older nodes, or stores without delivery")
        .containsExactly("CursorCommands.java", "InboxFeed.java");
  }

  @Test
  void noProgramAroundThePagesExamplesUsesOne() throws IOException {
    List<Path> programs =
        DeprecatedCalls.files("integration-tests/src/test/resources/pages", ".java");
    assertThat(programs).isNotEmpty();

    for (Path program : programs) {
      assertThat(deprecated.usedBy(Files.readString(program)))
          .as("%s", CHECKOUT.relativize(program))
          .isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          react                    | chat.react("team", id, "bob", "like");
          withFilter               | HistorySpec.newest().withFilter(thread)
          Filter.prefix            | Filter.prefix("text", "a")
          Messenger.unread         | chat.unread("bob", Filter.exists("pinned"))
          ScanSpec.filter          | ScanSpec.builder(room).filter(Filter.exists("text"))
          DeviceEvent.kind         | for (DeviceEvent event : events) show(event.kind());
          DeviceEvent.Kind         | DeviceEvent.Kind.MESSAGE
          inboxSync                | tideline.inboxSync(options)
          filter.includes          | filter.includes("mentions", "bob")
          where of roster          | chat.roster("team", { unread: true, where })
          where of around          | chat.around("ana", "team", 1, { where: thread })
          where of conversations   | rooms.conversations({ memberships: { store, user, where: pinned } })
          members of change        | chat.change("team", { join: ["ana"], members: { ana: {} } })
          inbox_sync               | inboxes.inbox_sync("ana")
          message_where of tail    | chat.tail("bob", state=True, message_where=roots)
          update of change         | chat.change("team", join=["a", "b"], update=Delete(1))
          where of Recall          | chat.change("team", recall=Recall(1, where=draft))
          """)
  void aPlantedUseIsFoundInABlockAndInProse(String name, String code) {
    assertThat(usedBy(new Page("planted.md", "```ts\n" + code + "\n```\n")))
        .containsExactly("planted.md: " + name);
    assertThat(usedBy(new Page("planted.md", "Call `" + code + "`.")))
        .containsExactly("planted.md: " + name);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "rooms.scan('team', { where: filter.contains('tags', 'a') })",
        "rooms.scan('team', where=draft)",
        "chat.change('team', { meta: { set: { members: 3 } } })",
        "chat.eraseUser('ana', { withMessages: true })",
        "chat.unread(user, ListOptions.defaults().whereMember(Filter.exists(pinned)))",
        "for (ChangeEvent event : events) show(event.kind());"
      })
  void aNamesakeIsNotFound(String code) {
    assertThat(deprecated.usedBy(code)).isEmpty();
  }

  /** Prose may leave out the receiver of a call. */
  private static List<String> usedBy(Page page) {
    return Stream.concat(
            page.blocks().stream().map(Block::text),
            page.inlineCode().stream().map(code -> code.contains("(") ? "." + code : code))
        .flatMap(code -> deprecated.usedBy(code).stream())
        .map(name -> page + ": " + name)
        .toList();
  }
}
