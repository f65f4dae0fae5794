package io.tideline.it.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Pages with commands that fail, or that nothing would run, do not pass. */
@Tag("long") // Its terminal has the commands of the lab.
class TerminalTest {

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "TOKEN=$(false) | $ TOKEN=$(false)",
        "export TOKEN=$(false) | $ export TOKEN=$(false)",
        "cd nowhere | $ cd nowhere",
        "wget localhost | No test runs",
        "tideline timeline tail inbox ana | No test runs",
        "tideline bench new | Give it a row in Sizes",
        "mvn -Pslow verify | Give it a row in Sizes",
      })
  void thisLineFails(String line, String message) {
    try (Terminal terminal = new Terminal(directory)) {
      assertThatThrownBy(() -> terminal.follow(page(line), new Tally()))
          .hasMessageContaining(message);
    }
  }

  @Test
  void aSceneCannotDropACommand() {
    try (Terminal terminal = new Terminal(directory)) {
      terminal.instead("tideline version", terminal::parse);
      assertThatThrownBy(() -> terminal.follow(page("tideline version"), new Tally()))
          .hasMessageContaining("Scenes has not run");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"false | cat", "false && true # comment\ntrue", "echo $(false)"})
  void aScriptFailsWithAnyOfItsCommands(String script) throws IOException {
    Shell shell = new Shell(directory, new HashMap<>());
    assertThat(shell.run(script, directory, Map.of()).exitCode()).isNotZero();
    assertThat(shell.run(script.replace("false", "true"), directory, Map.of()).exitCode()).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '!',
      quoteCharacter = '^',
      value = {
        "tideline search chat a | jq . ! true",
        "tideline search chat a ; b ! true",
        "A=b tideline search chat a ! true",
        "tideline search chat \"$A\" ! true",
        "tideline search chat 'a | $b' \"(c)\" > hits ! false",
      })
  void whatOnlyAShellUnderstandsIsNotTakenForArguments(String line, boolean needsShell) {
    assertThat(Command.of(line, "").getFirst().needsShell()).isEqualTo(needsShell);
  }

  private static Page page(String line) {
    return new Page("page.md", "```sh\n" + line + "\n```\n");
  }
}
