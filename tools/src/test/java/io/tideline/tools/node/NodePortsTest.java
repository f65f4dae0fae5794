package io.tideline.tools.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodePortsTest {

  /** As when {@code demo} and {@code dev} start together: neither node listens yet. */
  @Test
  void portsThatWereGivenOutAreNotGivenOutAgainBeforeTheirNodeListens() {
    List<NodePorts> given = new ArrayList<>(NodePorts.usualOrFree(1));
    given.addAll(NodePorts.usualOrFree(3));
    for (int cluster = 0; cluster < 15; cluster++) {
      given.addAll(NodePorts.free(9));
    }

    assertThat(given)
        .flatMap(NodePorts::grpc, NodePorts::raft, NodePorts::http)
        .doesNotHaveDuplicates();
  }
}
