package io.tideline.it;

import io.tideline.it.harness.ChatLog;
import io.tideline.it.harness.Launcher;
import io.tideline.it.harness.Programs;
import io.tideline.server.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The console in headless Chromium; the tests are in {@code src/test/console}. */
@Tag("slow")
final class ConsoleIT {

  private static final Path PROGRAM = Path.of("src", "test", "console");
  private static final String NODES = System.getProperty("tideline.console.nodes", "3");
  private static final String PAGES = System.getProperty("tideline.console.pages", "");

  /** Just below the limit at which the watchdog ends this JVM. */
  private static final Duration PATIENCE = Duration.ofMinutes(19);

  private static final int TESTS_MIN = 10;
  private static final int CHAT_LINES = 1_000;

  /** The menu needs only that the stores exist. */
  private static final int MENU_CHAT_LINES = 20;

  /** Three for each node, also for those that single tests start. */
  private static final int PORTS = 30;

  @TempDir private Path directory;

  @Test
  @Tag("long")
  void open() throws IOException {
    passTests("open", "long", NODES, PAGES);
  }

  @Test
  void theMenuOfAnOpenNode() throws IOException {
    passTests("open", "gate", "1", "menu");
  }

  @Test
  void secured() throws IOException {
    passTests("secured", "gate", NODES, PAGES);
  }

  @Test
  @Tag("long")
  void securedInAllLooksAndWithStoppedNodes() throws IOException {
    passTests("secured", "long", NODES, PAGES);
  }

  private void passTests(String mode, String tier, String nodes, String chosen) throws IOException {
    Programs programs = new Programs(directory, PATIENCE);
    programs.requireNodeJs();
    String chromium = programs.requireChromium();
    programs.install(PROGRAM);
    Path pages = Files.createDirectory(directory.resolve("pages"));
    try (Stream<Path> files = Files.list(PROGRAM.resolve("pages"))) {
      for (Path file : files.toList()) {
        Files.copy(file, pages.resolve(file.getFileName()));
      }
    }
    programs.passNodeTests(
        Map.of(
            "MODE",
            mode,
            "TIER",
            tier,
            "NODES",
            nodes,
            "PAGES",
            chosen,
            "PORTS",
            freePorts(),
            "CHAT_LOGS",
            chatLogs(chosen.equals("menu") ? MENU_CHAT_LINES : CHAT_LINES),
            "CHROMIUM",
            chromium,
            "TIDELINE",
            Launcher.ofThisCheckout(directory).script().toString(),
            "TIDELINE_NO_BUILD",
            "1",
            "TIDELINE_JAVA_OPTS",
            "-Xmx512m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC"),
        chosen.isEmpty() ? TESTS_MIN : 1,
        "console.test.mjs");
  }

  private static String freePorts() {
    return Stream.generate(() -> Integer.toString(FreePorts.take()))
        .limit(PORTS)
        .collect(Collectors.joining(","));
  }

  private String chatLogs(int lines) {
    return Stream.of(ChatLog.Source.UBUNTU_IRC, ChatLog.Source.KDCONV)
        .map(source -> ChatLog.slice(source, lines, directory).file().toString())
        .collect(Collectors.joining(":"));
  }
}
