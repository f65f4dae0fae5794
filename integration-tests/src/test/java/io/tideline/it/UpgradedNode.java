package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.TidelineClient;
import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.it.harness.ReleasedCli;
import io.tideline.tools.Main;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** One data directory, served by a process of an earlier release and then of this program. */
final class UpgradedNode {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final Path directory;
  private final List<NodePorts> ports = NodePorts.free(1);
  private final JavaLaunch current =
      JavaLaunch.likeThisProcess(Main.class.getName(), "384m").withQuickCompiler();

  UpgradedNode(Path directory) {
    this.directory = directory;
  }

  String endpoint() {
    return "127.0.0.1:" + ports.getFirst().grpc();
  }

  /** Runs commands of the release's own command line. */
  void runRelease(PreviousRelease release, String... commands) throws Exception {
    String jar = release.toolsJar().toString();
    try (ChildProcess node =
        start(
            "old",
            new JavaLaunch(current.java(), current.jvmOptions(), jar, current.mainClass()))) {
      node.awaitOutput("ready: gRPC", TIMEOUT);
      for (String command : commands) {
        var _ = ReleasedCli.run(release, command + " --timeout 2m --endpoint " + endpoint());
      }
      stop(node);
    }
  }

  void runUpgraded(Consumer<TidelineClient> application) {
    try (ChildProcess node = start("new", current)) {
      node.awaitOutput("ready: gRPC", TIMEOUT);
      try (TidelineClient client = TidelineClient.builder().addresses(endpoint()).build()) {
        application.accept(client);
      }
      stop(node);
    }
  }

  private ChildProcess start(String name, JavaLaunch program) {
    List<String> arguments =
        new ArrayList<>(List.of("server", "--data", directory.resolve("data").toString()));
    List<String> settings =
        new ArrayList<>(LocalCluster.place(0, LocalCluster.Hosts.loopback(1), ports));
    settings.addAll(
        List.of(
            "memory.off_heap_bytes=256MiB", "log.segment_bytes=4MiB", "disk.reserve_bytes=1MiB"));
    settings.forEach(setting -> arguments.addAll(List.of("--set", setting)));
    return ChildProcess.start(
        name, program.command(arguments), Map.of(), directory.resolve(name + ".log"));
  }

  private static void stop(ChildProcess node) {
    node.terminate();
    assertThat(node.awaitExit(TIMEOUT)).as(node.output()).isZero();
  }
}
