package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.ChangePosition;
import io.tideline.client.EntryUpdate;
import io.tideline.client.ErasureSpec;
import io.tideline.client.ErrorCode;
import io.tideline.client.Filter;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.MessengerRules;
import io.tideline.client.MetaUpdate;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.TimelineListSpec;
import io.tideline.client.search.IndexField;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchScope;
import io.tideline.client.search.SearchSpec;
import io.tideline.client.search.TextFolding;
import io.tideline.it.harness.InProcessCli;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.tools.cli.ExitCode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What nodes of this program do before and after their cluster version is activated. */
@Tag("slow")
class FinalizeTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String BY_HAND = "cluster.auto_finalize=false";
  private static final IndexSchema TEXT = IndexSchema.builder().text("text").build();
  private static final Query BOX = Query.searchBox("text", "hello");

  @TempDir Path directory;

  @Test
  void aClusterRefusesNewFeaturesByNameUntilAllNodesAnswerAndItIsFinalized() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3, null, BY_HAND);
        TidelineClient client = connect(cluster.grpcAddress(0))) {
      String endpoint = cluster.grpcAddress(0);
      createStores(client, 3);
      assertNewFeaturesAreRefused(client);
      assertThat(run(endpoint, "store recover chat", ExitCode.FAILED))
          .contains("store recover needs cluster version 0.3", "'tideline cluster status'");
      assertThat(countAfterAnInsert(client, "before")).isEqualTo(1);
      assertThat(run(endpoint, "node upgrade-check n3 --wait 60s", ExitCode.OK))
          .contains("n3 can be stopped.", "run 'tideline cluster finalize'")
          .doesNotContain("Unavailable");
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(run(endpoint, "cluster status", ExitCode.OK))
                      .containsPattern("VERSION +0\\.2")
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
      assertThat(client.admin().versions().active()).isEqualTo("0.2");
      assertThat(identity(cluster.config(0))).content().startsWith("tideline-data 1\n");

      cluster.start(2);
      assertThat(run(cluster.grpcAddress(2), "cluster finalize", ExitCode.OK))
          .contains("Cluster version 0.8 is active.");

      assertThat(client.search().messages(SearchSpec.builder("chat", BOX).build()).hits())
          .hasSize(1);
      assertThat(countAfterAnInsert(client, "after")).isEqualTo(2);
      assertThat(textField(client, "chat").folding()).isEqualTo(TextFolding.CASE);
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
          .contains("Unavailable while it is stopped: the catalog, store chat, store numbered.");
      assertThat(identity(config)).content().startsWith("tideline-data 1\n");
    }
    try (TestNode node = TestNode.start(config, InstantSource.system());
        TidelineClient client = connect(endpoint(node))) {
      assertThat(client.admin().versions().active()).isEqualTo("0.8");
      assertThat(identity(config)).content().startsWith("tideline-data 7\n");
      assertThat(countAfterAnInsert(client, "after")).isEqualTo(2);
    }
  }

  @Test
  void theLongestIdentifiersWaitForTheVersionAndThenWorkEverywhere() throws Exception {
    NodeConfig config = TestNode.config(directory);
    String part = "x".repeat(1_086);
    TimelineKey longest = TimelineKey.of("long", part, part, part, part);
    AppendItem item =
        AppendItem.of(longest, Message.of("text", "hi")).withMessageKey("k".repeat(128));
    try (TestNode node = TestNode.start(config.with(BY_HAND), InstantSource.system());
        TidelineClient client = connect(endpoint(node))) {
      StoreSpec.Builder store =
          StoreSpec.builder("long").messageIndex(IndexSchema.builder().text("text").build());
      List.of("a", "b", "c", "d")
          .forEach(name -> store.identifierField(name, IdentifierType.STRING));
      client.stores().create(store.build());
      assertThatThrownBy(() -> client.append(item))
          .hasMessageContaining("needs cluster version 0.7");
      assertThatThrownBy(
              () -> client.appendAll(List.of(item, item)).forEach(AppendOutcome::orThrow))
          .hasMessageContaining("needs cluster version 0.7");

      assertThat(client.admin().finalizeUpgrade()).isEqualTo("0.8");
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

  @Test
  void aNewClusterStartsAtTheNewestVersion() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3);
        TidelineClient client = connect(cluster.grpcAddress(0))) {
      createStores(client, 3);

      assertThat(client.admin().versions().active()).isEqualTo("0.8");
      assertThat(textField(client, "chat").folding()).isEqualTo(TextFolding.DEFAULT);
      assertThat(countAfterAnInsert(client, "new")).isEqualTo(2);
    }
  }

  private static void assertNewFeaturesAreRefused(TidelineClient client) {
    IndexField field = textField(client, "chat");
    assertThat(field.folding()).isEqualTo(TextFolding.CASE);
    assertRefused("folding FULL", () -> alter(client, field.withFolding(TextFolding.FULL)));
    assertRefused("language", () -> alter(client, field.withLanguage("en")));
    assertRefused(
        "loading a store", () -> client.stores().create(spec("half", 1).loading("a").build()));
    assertRefused(
        "loading a store",
        () -> client.stores().alter("chat", StoreAlteration.builder().loading("").build()));
    AppendItem history =
        AppendItem.of(TimelineKey.of("chat", "old"), Message.of("text", "hi"))
            .withAppendTime(Instant.ofEpochMilli(1));
    assertRefused("its own time", () -> client.append(history));
    StoreSpec timed = spec("timed", 1).sequenceMode(SequenceMode.MONOTONIC).timeIds(true).build();
    assertThatThrownBy(() -> client.stores().create(timed))
        .hasMessageContainingAll("FEATURE_NOT_ACTIVE", "time_ids needs cluster version 0.5");
    Duration month = Duration.ofDays(30);
    for (ThrowingCallable cooling :
        List.<ThrowingCallable>of(
            () -> client.stores().create(spec("cool", 1).coldAfter(month).build()),
            () ->
                client
                    .stores()
                    .alter("chat", StoreAlteration.builder().coldAfter(month).build()))) {
      assertThatThrownBy(cooling)
          .hasMessageContainingAll("FEATURE_NOT_ACTIVE", "cold_after_ms needs cluster version 0.5");
    }
    for (ThrowingCallable owning :
        List.<ThrowingCallable>of(
            () -> client.stores().create(spec("owned", 1).ownedConsumers(true).build()),
            () ->
                client
                    .stores()
                    .alter("chat", StoreAlteration.builder().ownedConsumers(false).build()))) {
      assertThatThrownBy(owning)
          .hasMessageContainingAll(
              "FEATURE_NOT_ACTIVE", "owned_consumers needs cluster version 0.7");
    }
    MessengerRules rules = MessengerRules.none().ifMeta(Filter.exists("open"));
    for (ThrowingCallable newer :
        List.<ThrowingCallable>of(
            () -> client.stores().create(spec("ruled", 1).rules(rules).build()),
            () -> client.messengerOn("chat").setRules(rules),
            () -> client.history().conversations("chat").requireMemberExtras())) {
      assertThatThrownBy(newer)
          .hasMessageContainingAll("FEATURE_NOT_ACTIVE", "cluster version 0.7");
    }

    TimelineKey chat = TimelineKey.of("chat", "a");
    for (ThrowingCallable update :
        List.<ThrowingCallable>of(
            () -> client.update(chat, 1, EntryUpdate.builder().increment("n", 1).build()),
            () ->
                client
                    .meta()
                    .update(chat, MetaUpdate.builder().set("n", 1).createIfAbsent().build()))) {
      assertThatThrownBy(update)
          .hasMessageContainingAll("FEATURE_NOT_ACTIVE", "operations needs cluster version 0.4");
    }
    for (SearchSpec search :
        List.of(
            SearchSpec.builder("chat", BOX).build(),
            SearchSpec.builder("chat", Query.and(Query.all(), Query.not(BOX))).build(),
            SearchSpec.builder("chat", Query.all()).scope(SearchScope.meta(BOX)).build())) {
      assertRefused("search_box", () -> client.search().messages(search));
    }
  }

  private static void assertRefused(String feature, ThrowingCallable call) {
    assertThatThrownBy(call)
        .hasMessageContainingAll(feature, "needs cluster version 0.3", "tideline cluster finalize")
        .isInstanceOfSatisfying(
            TidelineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.FEATURE_NOT_ACTIVE));
  }

  private static void createStores(TidelineClient client, int copies) {
    var _ = client.stores().create(spec("chat", copies).messageIndex(TEXT).metaIndex(TEXT).build());
    var _ =
        client.stores().create(spec("numbered", copies).sequenceMode(SequenceMode.MANUAL).build());
    var _ = client.append(TimelineKey.of("chat", "a"), Message.of("text", "hello"));
  }

  private static StoreSpec.Builder spec(String name, int copies) {
    return StoreSpec.builder(name).identifierField("name", IdentifierType.STRING).replicas(copies);
  }

  private static void alter(TidelineClient client, IndexField field) {
    var _ =
        client
            .stores()
            .alter("chat", StoreAlteration.builder().messageIndex(TEXT.with(field)).build());
  }

  private static IndexField textField(TidelineClient client, String store) {
    IndexSchema schema =
        client.stores().describe(store).store().options().messageIndex().orElseThrow();
    return schema.field("text").orElseThrow();
  }

  /** Only a partition that has applied version 0.3 counts an entry below the last one. */
  private static long countAfterAnInsert(TidelineClient client, String name) {
    TimelineKey timeline = TimelineKey.of("numbered", name);
    var _ = client.putOrReplace(timeline, 2, Message.of("text", "second"));
    var _ = client.putOrReplace(timeline, 1, Message.of("text", "first"));
    return client.head(timeline).appendedCount();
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
