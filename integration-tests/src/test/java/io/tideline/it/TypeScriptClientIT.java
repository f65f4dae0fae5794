package io.tideline.it;

import io.tideline.it.harness.ClosedNode;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.Programs;
import io.tideline.it.harness.ServerProcess;
import io.tideline.it.harness.TypeScriptPackage;
import io.tideline.server.FreePorts;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tests in {@code client/typescript/test}, in Node.js and in Chromium. */
@Tag("slow")
class TypeScriptClientIT {

  private static final int TESTS_MIN = 24;

  @RegisterExtension final Nodes nodes = new Nodes();

  @Test
  void itsOwnTestsPass(@TempDir Path ofSecured) throws Exception {
    Path tests = TypeScriptPackage.tests();
    Programs programs = new Programs(nodes.directory());
    String chromium = programs.requireChromium();
    int sitePort = FreePorts.take();
    ServerProcess node =
        nodes.start(NodeConfig.shortLived().with("http.origins", "http://127.0.0.1:" + sitePort));

    try (ClosedNode secured = new ClosedNode(ofSecured, InstantSource.system())) {
      Map<String, String> environment = new HashMap<>(secured.admitEndUser());
      environment.putAll(
          Map.of(
              "CHROMIUM", chromium,
              "SITE_PORT", Integer.toString(sitePort),
              "TIDELINE_ADDRESS", node.endpoint(),
              "TIDELINE_HTTP_PORT", Integer.toString(node.httpPort())));
      programs.passNodeTests(environment, TESTS_MIN, "'" + tests + "'/*.test.js");
    }
    node.stop();
  }
}
