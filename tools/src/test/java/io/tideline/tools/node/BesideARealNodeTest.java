package io.tideline.tools.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Who tries Tideline out may have a cluster too, which neither commands nor advice must touch. */
final class BesideARealNodeTest {

  @TempDir private Path directory;

  @Test
  void suggestedCommandsAreFreedOfTheVariablesForAnotherCluster() {
    assertThat(EndpointHint.lines(Map.of("TIDELINE_ENDPOINT", "db1:7420", "TIDELINE_CERTS", "c")))
        .containsExactly("  unset TIDELINE_ENDPOINT TIDELINE_CERTS");
  }

  @Test
  void aLoginIsWarnedOf() throws IOException {
    Map<String, String> home = Map.of("HOME", directory.toString());
    assertThat(EndpointHint.lines(home)).isEmpty();

    Path settings = Files.createDirectories(directory.resolve(".config/tideline"));
    Files.createFile(settings.resolve("logins"));

    assertThat(EndpointHint.lines(home)).singleElement().asString().contains("login");
  }

  @Test
  void aPortThatWasKeptAndIsAnothersNowIsRefused() throws IOException {
    NodePorts ports = NodePorts.free(1).getFirst();
    Path file = directory.resolve("ports");
    Files.writeString(file, ports.grpc() + " " + ports.raft() + " " + ports.http() + "\n");

    try (ServerSocket _ = new ServerSocket(ports.grpc(), 1, InetAddress.getLoopbackAddress())) {
      assertThatThrownBy(() -> NodePorts.kept(file, 1))
          .isInstanceOf(ToolException.class)
          .hasMessageContainingAll("in use", "" + ports.grpc(), file.toString());
    }
    assertThat(NodePorts.kept(file, 1)).containsExactly(ports);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyTheNodeOfTheDemoIsAdvisedToBeKilled(boolean isOfDemo) throws IOException {
    int port = NodePorts.free(1).getFirst().grpc();
    String option = isOfDemo ? ServerCommand.ONLY_OPTIONS : "--rejoin";
    // Has a node's arguments, and waits.
    Process node =
        new ProcessBuilder("sh", "-c", "read line", option, "--data", "d", "grpc.port=" + port)
            .start();
    try {
      await().until(() -> node.info().arguments().map(List::of).orElse(List.of()).contains(option));

      assertThat(LeftNodes.ofDemo(port).orElse("").endsWith("kill " + node.pid()))
          .isEqualTo(isOfDemo);
    } finally {
      node.destroy();
    }
  }
}
