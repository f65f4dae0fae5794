package io.tideline.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.Programs;
import io.tideline.it.harness.Seed;
import io.tideline.it.harness.ServerProcess;
import io.tideline.it.harness.TypeScriptPackage;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.SplitPartitionRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs {@code client/typescript/agents-test}: the packed adapters with the real frameworks. */
@Tag("long")
class TypeScriptAgentsIT {

  private static final int TESTS_MIN = 32;

  /** The 718 tests of LangGraph's default suite, and its 8 for delta channels. */
  private static final int CONFORMANCE_TESTS = 726;

  private static Programs programs;

  @RegisterExtension final Nodes nodes = new Nodes();

  @BeforeAll
  static void installAndLint() {
    Path tests = TypeScriptPackage.checkout().resolve("client/typescript/agents-test");
    programs = new Programs(tests, Duration.ofMinutes(15));
    run(
        """
        npm ci --ignore-scripts --no-audit --no-fund
        npm install --no-save --ignore-scripts --no-audit --no-fund ../../../tideline-client-*.tgz
        npm run check
        """,
        Map.of());
  }

  @Test
  void langGraphsOwnSuitePassesWhole() {
    ServerProcess node = nodes.start(NodeConfig.shortLived());
    assertThat(run("NO_COLOR=1 npm run conformance", environment(node)))
        .contains("Tests  %1$d passed (%1$d)".formatted(CONFORMANCE_TESTS));
    node.stop();
  }

  @Test
  void adaptersWorkWithTheirFrameworks() {
    ServerProcess node = nodes.start(NodeConfig.shortLived());
    programs.passNodeTests(environment(node), TESTS_MIN, "build/*.test.js");
    node.stop();
  }

  @Test
  void graphIsResumedAndForkedAfterASplitAndAKill() {
    ServerProcess node = nodes.start(NodeConfig.shortLived());
    programs.passNodeTests(environment(node), 1, "build/before-kill.js");
    splitStepsFromValues(node.wire());
    node.kill9();
    node.restart();
    programs.passNodeTests(environment(node), 1, "build/after-kill.js");
    node.stop();
  }

  private static void splitStepsFromValues(Wire wire) {
    DescribeStoreRequest store = DescribeStoreRequest.newBuilder().setName("reviews").build();
    SplitPartitionRequest split =
        SplitPartitionRequest.newBuilder()
            .setPartitionId(wire.stores().describeStore(store).getPartitions(0).getPartitionId())
            .setSplitPoint(Wire.id("report", "values"))
            .build();
    assertThat(wire.admin().splitPartition(split).hasRight()).isTrue();
  }

  private static Map<String, String> environment(ServerProcess node) {
    String seed = Long.toString(Seed.random("agent adapters").nextLong());
    return Map.of("TIDELINE_ADDRESS", node.endpoint(), "SEED", seed);
  }

  private static String run(String script, Map<String, String> environment) {
    Programs.Ran ran = programs.run(script, environment);
    assertThat(ran.exit()).as("$ %s%n%s", script, ran.output()).isZero();
    return ran.output();
  }
}
