package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tideline.it.harness.ChatLog;
import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.Cli;
import io.tideline.it.harness.Nodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The demo when it is interrupted, and with a real log. {@code PagesIT} runs it as in the README.
 */
@Tag("long")
class DemoIT {

  @RegisterExtension final Nodes nodes = new Nodes();

  @Test
  void anInterruptedDemoLeavesNoNodeAndNoTemporaryData() throws IOException {
    Path temporary = Files.createDirectories(nodes.directory().resolve("tmp"));
    // Enough messages to be at work for long.
    try (ChildProcess demo =
        nodes
            .cli()
            .startWith(List.of("-Djava.io.tmpdir=" + temporary), "demo", "--messages", "200000")) {
      demo.awaitOutput("(pid ", Duration.ofSeconds(90));
      ProcessHandle node =
          ProcessHandle.of(Long.parseLong(match("\\(pid (\\d+)\\)", demo.output()))).orElseThrow();

      demo.terminate();
      demo.awaitExit(Duration.ofSeconds(60));

      node.onExit().orTimeout(10, TimeUnit.SECONDS).join();
      assertThat(demo.output()).contains("Interrupted");
    }
    try (Stream<Path> left = Files.list(temporary)) {
      assertThat(left.filter(file -> file.getFileName().toString().startsWith("tideline-demo")))
          .isEmpty();
    }
  }

  private static String match(String pattern, String output) {
    Matcher matcher = Pattern.compile(pattern).matcher(output);
    assertThat(matcher.find()).as("%s in:%n%s", pattern, output).isTrue();
    return matcher.group(1);
  }

  @Test
  void theDemoTakesARealLog() throws IOException {
    ChatLog log = ChatLog.slice(ChatLog.Source.KDCONV, 1_000, nodes.directory());
    Path home = nodes.directory().resolve("demo");

    Cli.Result demo =
        nodes
            .cli()
            .run(
                "demo",
                "--exit",
                "--data",
                log.file().toString(),
                "--dir",
                home.toString(),
                "--output",
                "json");

    assertThat(demo.exitCode()).as(demo.output()).isZero();
    JsonNode report = lastLine(demo);
    assertThat(report.path("ok").asBoolean()).as(demo.output()).isTrue();
    assertThat(report.path("problems")).isEmpty();
    assertThat(report.path("listed_conversations").asInt()).isPositive();
    assertThat(Files.exists(home.resolve("data/IDENTITY"))).as("a node's data").isTrue();
    assertThat(Files.exists(home.resolve("data/tideline.ready")))
        .as("a node that still runs")
        .isFalse();
  }

  private static JsonNode lastLine(Cli.Result result) throws IOException {
    return new ObjectMapper().readTree(result.output().lines().toList().getLast());
  }
}
