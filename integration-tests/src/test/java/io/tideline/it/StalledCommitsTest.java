package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.Transient;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.raft.ThinLink;
import io.tideline.tools.cli.ExitCode;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs 127.0.0.3")
class StalledCommitsTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String HIDDEN = "127.0.0.3";

  @Test
  void healthNamesAPartitionWhoseCommitsStandStill(@TempDir Path directory) throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3).manual()) {
      TestNode leader = cluster.node(0);
      leader.createStore(
          "chat",
          StoreOptions.newBuilder()
              .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
              .setReplicas(3)
              .build());
      ClusterHealthTest.awaitHealthy(cluster);
      cluster.stop(2);
      cluster.configure(2, "network.bind_address=" + HIDDEN);
      int raftPort = cluster.config(2).count(ConfigKey.RAFT_PORT);
      try (Relay _ = new Relay(cluster.config(2).count(ConfigKey.GRPC_PORT), HIDDEN);
          ThinLink link = new ThinLink(raftPort, new InetSocketAddress(HIDDEN, raftPort))) {
        cluster.start(2);
        ClusterHealthTest.awaitHealthy(cluster);
        // Now each commit needs the member behind the link.
        cluster.stop(1);
        await()
            .atMost(PATIENCE)
            .ignoreExceptionsMatching(Transient.FAILOVER)
            .until(() -> ClusterHealthTest.leadsAll(leader));
        link.limit(10_000);

        var _ = CompletableFuture.runAsync(() -> leader.append("chat", "a", "x".repeat(1_000_000)));

        await()
            .atMost(PATIENCE)
            .untilAsserted(
                () ->
                    assertThat(ClusterHealthTest.health(cluster, ExitCode.FAILED))
                        .containsPattern(
                            "node n1: partition \\d+ of store chat has committed nothing for"));
        assertThat(leader.metrics().lines()).contains("tideline_partitions_stalled 1.0");

        link.limit(0);
        cluster.start(1);
        ClusterHealthTest.awaitHealthy(cluster);
        assertThat(leader.metrics().lines()).contains("tideline_partitions_stalled 0.0");
      }
    }
  }
}
