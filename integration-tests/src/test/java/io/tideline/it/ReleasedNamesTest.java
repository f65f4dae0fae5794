package io.tideline.it;

import com.google.common.collect.Sets;
import io.tideline.it.harness.Lab;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.formats.ReleasedList;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.node.TestNode;
import io.tideline.server.tls.TestCertificates;
import io.tideline.tools.Main;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Scripts, configuration files and dashboards keep working: no released command, flag, setting,
 * metric or label disappears unannounced. The files in {@code released} have one line for each.
 */
final class ReleasedNamesTest {

  private static final Path RELEASED = Path.of("src/test/resources/released");

  private static final Pattern LABEL = Pattern.compile("[{,](\\w+)=\"");

  private final ToolContext context = ToolContext.ofProcess();

  @Test
  void commandsAndFlagsAreKept() throws IOException {
    assertKept("commands.txt", commandsAndFlags(Main.commandLine(context, List.of())));
  }

  @Tag("slow")
  @Test
  void commandsAndFlagsOfTheLabAreKept() throws IOException {
    Set<String> names = commandsAndFlags(Lab.commandLine(context));
    names.removeAll(commandsAndFlags(Main.commandLine(context, List.of())));
    assertKept("lab-commands.txt", names);
  }

  @Test
  void settingsAreKept() throws IOException {
    Set<String> names = new TreeSet<>(ConfigKey.names());
    for (ConfigKey key : ConfigKey.values()) {
      names.add(key.environmentName());
    }
    assertKept("settings.txt", names);
  }

  @Test
  void metricsAndLabelsAreKept(@TempDir Path directory) throws Exception {
    try (TestNode node = TestNode.start(directory.resolve("data"));
        NodeMetrics ofTls = new NodeMetrics()) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      node.append("im", "c", "hello");
      // Only a secured node has these.
      new TestCertificates(directory.resolve("certs")).tls("node-1").bindTo(ofTls);
      assertKept("metrics.txt", metricsAndLabels(node.metrics() + ofTls.scrape()));
    }
  }

  private static Set<String> commandsAndFlags(CommandLine top) {
    Set<String> names = new TreeSet<>();
    collect("tideline", top.getCommandSpec(), names);
    return names;
  }

  private static void collect(String path, CommandSpec command, Set<String> names) {
    names.add(path);
    Sets.union(command.optionsMap().keySet(), command.negatedOptionsMap().keySet())
        .forEach(flag -> names.add(path + " " + flag));
    // Aliases are keys of this map, too.
    command
        .subcommands()
        .forEach((name, below) -> collect(path + " " + name, below.getCommandSpec(), names));
  }

  private static Set<String> metricsAndLabels(String page) {
    Set<String> names = new TreeSet<>();
    for (String sample : page.lines().toList()) {
      String name = sample.replaceFirst("[ {].*", "");
      // The garbage collector decides which of its metrics there are, and from when on.
      if (!name.equals("#") && !name.matches("jvm_.*gc_.*")) {
        names.add(name);
        LABEL.matcher(sample).results().forEach(label -> names.add(name + " " + label.group(1)));
      }
    }
    return names;
  }

  private static void assertKept(String fileName, Set<String> present) throws IOException {
    ReleasedList.check(RELEASED.resolve(fileName), present);
  }
}
