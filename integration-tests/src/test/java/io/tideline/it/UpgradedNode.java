package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.TidelineClient;
import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.tools.Main;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import java.io.IOException;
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

  void runRelease(PreviousRelease release, Consumer<TidelineClient> application)
      throws IOException {
    String jar = release.toolsJar().toString();
    run(
        "old",
        new JavaLaunch(current.java(), current.jvmOptions(), jar, current.mainClass()),
        true,
        application);
  }

  /** The application decides when to finalize. */
  void runUpgraded(Consumer<TidelineClient> application) {
    run("new", current, false, application);
  }

  private void run(
      String name, JavaLaunch program, boolean finalizes, Consumer<TidelineClient> application) {
    List<String> arguments =
        new ArrayList<>(List.of("server", "--data", directory.resolve("data").toString()));
    List<String> settings =
        new ArrayList<>(LocalCluster.place(0, LocalCluster.Hosts.loopback(1), ports));
    settings.addAll(
        List.of(
            "memory.off_heap_bytes=256MiB",
            "log.segment_bytes=4MiB",
            "disk.reserve_bytes=1MiB",
            "cluster.auto_finalize=" + finalizes));
    settings.forEach(setting -> arguments.addAll(List.of("--set", setting)));
    try (ChildProcess node =
        ChildProcess.start(
            name, program.command(arguments), Map.of(), directory.resolve(name + ".log"))) {
      node.awaitOutput("ready: gRPC", TIMEOUT);
      try (TidelineClient client = TidelineClient.builder().addresses(endpoint()).build()) {
        application.accept(client);
      }
      node.terminate();
      assertThat(node.awaitExit(TIMEOUT)).as(node.output()).isZero();
    }
  }
}
