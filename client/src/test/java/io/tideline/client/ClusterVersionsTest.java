package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.ListNodesResponse;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
final class ClusterVersionsTest {

  @Test
  void aMemberThatNamesNoVersionIsToldFromASilentOne() {
    ListNodesResponse.Builder reply = ListNodesResponse.newBuilder().setClusterVersion("0.2");
    reply.addNodesBuilder().setNodeId("new").setAlive(true).setSupportedClusterVersion("0.8");
    reply.addNodesBuilder().setNodeId("old").setAlive(true);
    reply.addNodesBuilder().setNodeId("silent");

    assertThat(ClusterVersions.fromWire(reply.build()).nodes())
        .extracting(ClusterVersions.Node::supported)
        .containsExactly("0.8", "0.2", "");
  }
}
