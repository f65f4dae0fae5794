package io.tideline.it.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.Nodes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The blocks of all documents but the guides are run against real nodes, in the order of their
 * page. {@link Scenes} has what a page presumes, {@link Sizes} what is run smaller, and {@link
 * Choice} says when the commands that take long are run.
 */
@Tag("slow")
class PagesIT {

  private static final Tally TALLY = new Tally();

  @RegisterExtension final Nodes nodes = new Nodes();

  /** Short, for tables cut long paths. */
  @TempDir Path directory;

  static Stream<Page> withCommands() throws IOException {
    return Page.all().stream()
        .filter(page -> !page.blocks(Kind.COMMANDS, Kind.SESSION).isEmpty())
        .filter(Choice::has);
  }

  @AfterAll
  static void count() {
    TALLY.print("commands");
  }

  static Stream<Page> withJava() throws IOException {
    return Page.all().stream().filter(page -> !page.blocks(Kind.JAVA).isEmpty());
  }

  @ParameterizedTest
  @MethodSource("withCommands")
  void commandsSucceedAndPrintWhatIsShown(Page page) throws Exception {
    try (Terminal terminal = new Terminal(directory)) {
      new Scenes(terminal, nodes.cli()).set(page);
      terminal.follow(page, TALLY);
    }
  }

  static Stream<Page> ofOperators() throws IOException {
    return withCommands().filter(page -> page.name().startsWith("docs/operating/"));
  }

  @ParameterizedTest
  @MethodSource("ofOperators")
  @Tag("long")
  void commandsOfOperatorsWorkOnFiveSecuredNodesThroughOneWithoutReplicas(Page page)
      throws Exception {
    try (Terminal terminal = new Terminal(directory)) {
      terminal.widen();
      new Scenes(terminal, nodes.cli()).set(page);
      terminal.follow(page, TALLY);
    }
  }

  @ParameterizedTest
  @MethodSource("withJava")
  void javaCompilesAndRuns(Page page) throws Exception {
    try (Terminal terminal = new Terminal(directory)) {
      assertThat(Snippets.run(page, directory, terminal.endpoint()))
          .as("what the application was to be given, and was not")
          .isEmpty();
    }
  }
}
