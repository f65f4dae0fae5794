package io.tideline.it;

import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.Programs;
import io.tideline.it.harness.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The contract through clients that are not ours, by gRPC and by HTTP: Node.js programs that know
 * of it only what the server's reflection says. Their tests are in {@code src/test/node}.
 */
@Tag("slow")
class NodeJsClientIT {

  private static final Path PROGRAM = Path.of("src", "test", "node");
  private static final int TESTS_MIN = 23;

  @RegisterExtension final Nodes nodes = new Nodes();

  @Test
  void h2OtherClientsOfGrpcAndOfConnectFindTheContractKept() throws IOException {
    Programs programs = new Programs(nodes.directory());
    programs.requireNodeJs();
    programs.install(PROGRAM);
    ServerProcess node = nodes.start(NodeConfig.shortLived());

    programs.passNodeTests(
        Map.of(
            "TIDELINE_ADDRESS",
            node.endpoint(),
            "TIDELINE_HTTP_ADDRESS",
            "127.0.0.1:" + node.httpPort()),
        TESTS_MIN,
        "contract.test.mjs",
        "connect.test.mjs");

    node.stop();
  }
}
