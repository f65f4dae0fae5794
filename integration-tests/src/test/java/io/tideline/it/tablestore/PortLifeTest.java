package io.tideline.it.tablestore;

import static io.tideline.it.tablestore.RawRequest.listTable;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.server.config.ConfigException;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.StartException;
import io.tideline.server.node.TestNode;
import io.tideline.server.node.TidelineServer;
import io.tideline.server.tls.TestCertificates;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How the Tablestore port is opened, secured and closed. */
final class PortLifeTest {

  @TempDir Path directory;

  @Test
  void itIsOffUnlessItIsSet() throws Exception {
    assertThat(NodeConfig.defaults().tablestorePort()).isEmpty();
    assertThatThrownBy(() -> NodeConfig.defaults().with("tablestore.port=65536"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("tablestore.port is \"65536\", but must be a port up to 65535");
  }

  @Test
  void aPortInUseIsNamedWithItsKey() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      NodeConfig config =
          TestNode.config(directory).with("tablestore.port=" + taken.getLocalPort());

      assertThatThrownBy(() -> TidelineServer.start(config))
          .isInstanceOf(StartException.class)
          .hasMessageContaining("set tablestore.port");
    }
  }

  @ParameterizedTest
  @CsvSource({"observe, OK", "enforce, OTSAuthFailed: The AccessKeyID does not exist."})
  void aSecuredNodeSpeaksTls(String mode, String ofDevelopmentKey) throws Exception {
    TestCertificates certificates = new TestCertificates(directory.resolve("certs"));
    NodeConfig config =
        TestNode.config(directory.resolve("data"))
            .with(
                "tablestore.port=0",
                "security.mode=" + mode,
                "tls.directory=" + certificates.node("node-1"));
    try (TestNode node = TestNode.start(config, InstantSource.system())) {
      String endpoint = "https://" + node.server().tablestoreAddress().orElseThrow();
      try (RawConnection secure =
          new RawConnection(endpoint, certificates.clientContext(null).getSocketFactory())) {
        assertThat(secure.call(listTable()).outcome()).isEqualTo(ofDevelopmentKey);
      }
      if (mode.equals("observe")) {
        assertSlowSendersDelayNobody(endpoint);
      } else {
        assertThatThrownBy(() -> RawConnection.call(endpoint, listTable()))
            .isInstanceOf(IOException.class);
      }
    }
  }

  /** They are more than Jetty has threads. */
  private static void assertSlowSendersDelayNobody(String endpoint) throws IOException {
    RawRequest begun = RawRequest.deflated("ListTable", new byte[0]);
    List<RawConnection> slow = new ArrayList<>();
    try {
      while (slow.size() < 20 + 3 * Runtime.getRuntime().availableProcessors()) {
        slow.add(new RawConnection(endpoint));
        slow.getLast().send(begun.head());
      }
      assertThat(RawConnection.call(endpoint, listTable()).outcome()).isEqualTo("OK");
      for (RawConnection connection : slow) {
        connection.send(new String(begun.body(), ISO_8859_1));
        assertThat(connection.reply().outcome()).isEqualTo("OK");
      }
    } finally {
      for (RawConnection connection : slow) {
        connection.close();
      }
    }
  }

  @Test
  void aStopServesRequestsInFlightAndRefusesNewOnes() throws Exception {
    GatewayNodes nodes = GatewayNodes.start(directory, 1, "grpc.stop_grace_ms=60s");
    String endpoint = nodes.endpoint();
    RawRequest begun = RawRequest.deflated("ListTable", new byte[0]);
    Thread stopping = Thread.ofPlatform().name("stopping").unstarted(nodes::close);
    try (nodes;
        RawConnection connection = new RawConnection(endpoint)) {
      connection.send(begun.head());
      await().until(() -> nodes.metric("tideline_http_calls_bytes") > 0);
      stopping.start();
      await()
          .until(
              () -> RawConnection.call(endpoint, listTable()).outcome(),
              outcome -> outcome.startsWith("OTSPartitionUnavailable: the node is shutting down"));

      connection.send(new String(begun.body(), ISO_8859_1));
      RawConnection.Reply reply = connection.reply();

      assertThat(reply.outcome()).isEqualTo("OK");
      assertThat(reply.closes()).isTrue();
      stopping.join();
    }
  }
}
