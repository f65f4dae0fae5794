package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.proto.v1.GetNodeStatusRequest;
import io.tideline.server.config.ConfigException;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.tls.TestCertificates;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** With which settings a node starts. */
final class SecuritySetupTest {

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"0.0.0.0", "::", "10.9.8.7"})
  void s1ANodeIsNotOpenToANetworkByMistake(String address) throws Exception {
    Path data = directory.resolve("data");
    // Had it tried to open its first port, it would complain of that.
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      NodeConfig config =
          TestNode.config(data)
              .with("network.bind_address=" + address, "http.port=" + taken.getLocalPort());
      assertThatThrownBy(() -> TidelineServer.start(config))
          .isInstanceOf(StartException.class)
          .hasMessageContainingAll(address, "tideline certs create", "security.mode: open");
      assertThat(data).doesNotExist();

      assertThat(SecuritySetup.check(config.with("security.mode=open"), Instant.now())).isEmpty();
      Path own = new TestCertificates(directory.resolve("certs")).node("node-1");
      assertThat(SecuritySetup.check(config.with("tls.directory=" + own), Instant.now()))
          .isPresent();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "security.mode=enforce, tls.directory=, tls.directory is not set",
    "security.mode=open, tls.directory=certs, remove one",
    "tls.public_directory=public, tls.directory=, tls.directory is not",
  })
  void keysThatContradictEachOtherAreRefused(String one, String other, String told) {
    assertThatThrownBy(() -> TidelineServer.start(TestNode.config(directory).with(one, other)))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining(told);
  }

  @Test
  void forgettingToObserveClosesANodeOnlyOnceItServes(@TempDir Path data) throws Exception {
    NodeConfig open =
        TestNode.config(data)
            .with("node.id=n1", "cluster.members=n1=127.0.0.1:1/2", "raft.port=1", "grpc.port=2");
    NodeConfig enforcing = open.with("tls.directory=any");
    NodeConfig observing = enforcing.with("security.mode=observe");
    RealFileSystem files = new RealFileSystem();
    try (Closing first = new Closing(open, files);
        Closing slip = new Closing(enforcing, files)) {
      first.noteStart();
      slip.noteStart();
      assertThat(new Closing(observing, files).plainNodes().areTaken()).isTrue();

      slip.noteServing();
      assertThat(new Closing(observing, files).plainNodes().areTaken()).isFalse();
    }
  }

  @Test
  void aNodeThatWasOpenKeepsItsDataWithCertificatesOfItsCluster() throws Exception {
    NodeConfig open = TestNode.config(directory.resolve("data"));
    String clusterId;
    try (TestNode node = TestNode.start(open, InstantSource.system())) {
      clusterId = node.server().info().clusterId();
    }
    Path foreign = new TestCertificates(directory.resolve("foreign")).node("node-1");
    assertThatThrownBy(() -> TidelineServer.start(open.with("tls.directory=" + foreign)))
        .isInstanceOf(StartException.class)
        .hasMessageContaining("tideline certs create --cluster-id " + clusterId);

    Path own = new TestCertificates(directory.resolve("own"), clusterId).node("node-1");
    try (TestNode node =
        TestNode.start(open.with("tls.directory=" + own), InstantSource.system())) {
      assertThat(
              node.admin().getNodeStatus(GetNodeStatusRequest.getDefaultInstance()).getClusterId())
          .isEqualTo(clusterId);
    }
  }
}
