package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.ChangePosition;
import io.tideline.client.EntryUpdate;
import io.tideline.client.ErasureSpec;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.TimelineListSpec;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.it.harness.InProcessCli;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.tools.cli.ExitCode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What nodes of this program do before and after their cluster version is activated. */
@Tag("slow")
class FinalizeTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String BY_HAND = "cluster.auto_finalize=false";
  private static final IndexSchema TEXT = IndexSchema.builder().text("text").build();

  @TempDir Path directory;

  @Test
  void aClusterRefusesNewFeaturesByNameUntilAllNodesAnswerAndItIsFinalized() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3, null, BY_HAND);
        TidelineClient client = connect(cluster.grpcAddress(0))) {
      String endpoint = cluster.grpcAddress(0);
      String forget = "backup forget " + directory.resolve("gone") + " --yes";
      createStores(client, 3);
      assertThat(run(endpoint, forget, ExitCode.FAILED))
          .contains("forgetting a backup target needs cluster version 0.8", "cluster finalize");
      assertThat(rowsAfterAnEdit(client, "before")).isEqualTo(1);
      assertThat(run(endpoint, "node upgrade-check n3 --wait 60s", ExitCode.OK))
          .contains("n3 can be stopped.", "run 'tideline cluster finalize'")
          .doesNotContain("Unavailable");
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(run(endpoint, "cluster status", ExitCode.OK))
                      .containsPattern("VERSION +0\\.7")
                      .containsPattern("n2 +up +0\\.8"));
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(run(endpoint, "cluster health", ExitCode.OK))
                      .contains("HEALTHY", "run 'tideline cluster finalize'"));

      cluster.stop(2);
      assertThat(run(endpoint, "cluster finalize", ExitCode.FAILED)).contains("n3 does not answer");
      assertThat(run(endpoint, "node upgrade-check n2", ExitCode.FAILED))
          .contains("n2 should not be stopped now", "node n3 does not answer", "waiting for n3");
      assertThat(run(endpoint, "node upgrade-check n3 --wait 60s", ExitCode.OK))
          .contains("n3 can be stopped.");
      assertThat(run(endpoint, "node upgrade-check n9", ExitCode.FAILED)).contains("no node n9");
      assertThat(client.admin().versions().active()).isEqualTo("0.7");
      assertThat(identity(cluster.config(0))).content().startsWith("tideline-data 6\n");

      cluster.start(2);
      assertThat(run(cluster.grpcAddress(2), "cluster finalize", ExitCode.OK))
          .contains("Cluster version 0.8 is active.");

      assertThat(rowsAfterAnEdit(client, "after")).isEqualTo(2);
      assertThat(client.admin().finalizeUpgrade()).isEqualTo("0.8");
      assertThat(run(endpoint, "cluster status", ExitCode.OK))
          .containsPattern("VERSION +0\\.8")
          .doesNotContain("UPGRADE");
      for (int i = 0; i < 3; i++) {
        Path identity = identity(cluster.config(i));
        await()
            .atMost(PATIENCE)
            .untilAsserted(() -> assertThat(identity).content().startsWith("tideline-data 7\n"));
      }
    }
  }

  @Test
  void aSingleNodeActivatesTheVersionAtItsStart() throws Exception {
    NodeConfig config = TestNode.config(directory);
    try (TestNode node = TestNode.start(config.with(BY_HAND), InstantSource.system());
        TidelineClient client = connect(endpoint(node))) {
      createStores(client, 1);
      assertThat(client.admin().versions().isFinalizeDue()).isTrue();
      assertThat(run(endpoint(node), "node upgrade-check node-1", ExitCode.OK))
          .contains("Unavailable while it is stopped: the catalog, store chat.");
      assertThat(identity(config)).content().startsWith("tideline-data 6\n");
    }
    try (TestNode node = TestNode.start(config, InstantSource.system());
        TidelineClient client = connect(endpoint(node))) {
      assertThat(client.admin().versions().active()).isEqualTo("0.8");
      assertThat(identity(config)).content().startsWith("tideline-data 7\n");
      assertThat(rowsAfterAnEdit(client, "after")).isEqualTo(2);
    }
  }

  @Test
  void theLongestIdentifiersWorkEverywhere() throws Exception {
    NodeConfig config = TestNode.config(directory);
    String part = "x".repeat(1_086);
    TimelineKey longest = TimelineKey.of("long", part, part, part, part);
    AppendItem item =
        AppendItem.of(longest, Message.of("text", "hi")).withMessageKey("k".repeat(128));
    try (TestNode node = TestNode.start(config, InstantSource.system());
        TidelineClient client = connect(endpoint(node))) {
      StoreSpec.Builder store =
          StoreSpec.builder("long").messageIndex(IndexSchema.builder().text("text").build());
      List.of("a", "b", "c", "d")
          .forEach(name -> store.identifierField(name, IdentifierType.STRING));
      client.stores().create(store.build());
      client.stores().alter("long", StoreAlteration.builder().changes(Duration.ofHours(1)).build());
      client
          .appendAll(List.of(item, AppendItem.of(longest, item.message())))
          .forEach(AppendOutcome::orThrow);
      client.meta().put(longest, item.message());
      client.cursors().commit(longest, "r".repeat(128), 1);
      assertThatThrownBy(
              () ->
                  client.append(
                      TimelineKey.of("long", part + "x", part, part, part), item.message()))
          .hasMessageContaining("4353 bytes, more than 4352");
      assertThat(client.timelines(TimelineListSpec.of("long"))).hasSize(1);
      assertThat(
              client.search().allMessages(SearchSpec.builder("long", Query.all()).limit(1).build()))
          .hasSize(2);
      assertThat(client.changes("long").read(ChangePosition.SNAPSHOT).events()).isNotEmpty();
      String dump = directory.resolve("long.dump").toString();
      run(endpoint(node), "store dump long " + dump, ExitCode.OK);
      run(endpoint(node), "store load " + dump + " --as copy", ExitCode.OK);
      assertThat(client.head(new TimelineKey("copy", longest.identifier())).lastSequenceId())
          .isEqualTo(2);
      client.stores().erase(ErasureSpec.of("long").withTimeline(part, part, part, part));
      assertThat(client.meta().get(longest)).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({"true, 0.8", "false, 0.7"})
  void aNewClusterHasItsVersionBeforeItsFirstCaller(boolean finalizes, String version)
      throws Exception {
    TestCluster.Machine machine =
        new TestCluster.Machine(
            InstantSource.system(), MonotonicClock.SYSTEM, new RealFileSystem());
    try (TestCluster cluster =
        TestCluster.stoppedOn(directory, 3, _ -> machine, "cluster.auto_finalize=" + finalizes)) {
      cluster.start(0, 1, 2);
      for (TestNode node : cluster.nodes()) {
        assertThat(
                node.admin().listNodes(ListNodesRequest.getDefaultInstance()).getClusterVersion())
            .isEqualTo(version);
        assertThatThrownBy(() -> node.timelines().append(TestNode.appending("none", "a", "hi")))
            .hasMessageContaining("there is no store");
      }
    }
  }

  private static void createStores(TidelineClient client, int copies) {
    var _ = client.stores().create(spec("chat", copies).messageIndex(TEXT).metaIndex(TEXT).build());
    var _ = client.append(TimelineKey.of("chat", "a"), Message.of("text", "hello"));
  }

  private static StoreSpec.Builder spec(String name, int copies) {
    return StoreSpec.builder(name).identifierField("name", IdentifierType.STRING).replicas(copies);
  }

  /** Only a partition that has applied version 0.8 announces an edit unasked. */
  private static long rowsAfterAnEdit(TidelineClient client, String name) {
    TimelineKey timeline = TimelineKey.of("chat", name);
    var _ = client.append(timeline, Message.of("text", "first"));
    var _ = client.update(timeline, 1, EntryUpdate.builder().set("text", "second").build());
    return client.head(timeline).lastSequenceId();
  }

  private static Path identity(NodeConfig config) {
    return config.dataDirectory().resolve("IDENTITY");
  }

  private static String endpoint(TestNode node) {
    return node.server().info().address().grpcAddress();
  }

  private static TidelineClient connect(String endpoint) {
    return TidelineClient.builder().addresses(endpoint).deadline(PATIENCE).build();
  }

  private static String run(String endpoint, String command, int exitCode) {
    return InProcessCli.run(exitCode, command + " --timeout 60s --endpoint " + endpoint);
  }
}
