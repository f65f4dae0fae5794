package io.tideline.server.access;

import static io.tideline.proto.v1.HealthProblem.Topic.TOPIC_JOB;
import static io.tideline.proto.v1.HealthProblem.Topic.TOPIC_RESTORE;
import static io.tideline.proto.v1.Right.RIGHT_MONITOR;
import static io.tideline.proto.v1.Right.RIGHT_READ;
import static io.tideline.server.access.Callers.on;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Identifier;
import io.tideline.client.InPlaceRestore;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TlsOptions;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.GetHealthRequest;
import io.tideline.proto.v1.GetHealthResponse;
import io.tideline.proto.v1.HealthProblem;
import io.tideline.proto.v1.HealthState;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.tools.dump.ConversationRestore;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** What health says of frozen conversations and of erasures, through each of five secured nodes. */
@NullMarked
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SecuredHealthTest {

  private static final int NODES = 5;
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final GetHealthRequest NOW = GetHealthRequest.getDefaultInstance();

  private Callers callers;
  private TestCluster cluster;
  private TidelineClient client;
  private String monitor;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    callers = new Callers(directory);
    cluster =
        TestCluster.startSecure(
                directory, NODES, callers.certificates(), "health.patience_ms=300ms")
            .manual();
    client =
        TidelineClient.builder()
            .addresses(cluster.grpcAddress(NODES - 1))
            .tls(TlsOptions.folder(callers.certificates().account("admin")))
            .deadline(PATIENCE)
            .build();
    monitor = Callers.service(cluster.node(0), "monitor", on("", RIGHT_MONITOR));
  }

  @AfterAll
  void stop() {
    client.close();
    callers.close();
    cluster.close();
  }

  @Test
  void aFrozenConversationAndTheErasureThatItHoldsUpAreProblemsUntilTheRestoreEnds()
      throws Exception {
    Messenger chat = messenger("held");
    InPlaceRestore steps = freeze(chat);
    CompletableFuture<?> erasure = CompletableFuture.runAsync(() -> chat.eraseUser("zed", true));
    String reader =
        Callers.service(
            cluster.node(0), "reader", on("", RIGHT_MONITOR), on(chat.store(), RIGHT_READ));

    for (TestNode node : cluster.nodes()) {
      // The admin first: the others may get the same verdict from the node's cache.
      awaitProblem(
          node, TOPIC_RESTORE, "conversation secret-team of " + chat.store(), "--in-place");
      awaitProblem(node, TOPIC_JOB, "erasure in store " + chat.store(), "is being restored");
      GetHealthRequest cached = NOW.toBuilder().setMaxAgeMs(10_000).build();
      await()
          .atMost(PATIENCE)
          .ignoreExceptionsMatching(e -> String.valueOf(e).contains("UNAUTHENTICATED"))
          .until(() -> health(node, reader, cached).toString().contains("--timeline secret-team"));
      GetHealthResponse monitored = health(node, monitor, cached);
      assertThat(monitored.getState()).isEqualTo(HealthState.HEALTH_STATE_DEGRADED);
      assertThat(monitored.toString())
          .contains("a conversation in partition")
          .doesNotContain("secret-team", "zed");
      assertThat(health(node, monitor, NOW.toBuilder().setSelfOnly(true).build()).toString())
          .doesNotContain("secret-team", "zed");
    }

    steps.finish();
    erasure.get();
    awaitHealthy();
  }

  @Test
  @Tag("long")
  void aFrozenConversationStaysAProblemThroughASplitAndARestartOfAllNodes() throws Exception {
    Messenger chat = messenger("split");
    InPlaceRestore steps = freeze(chat);
    steps.clear();
    long partition =
        client.admin().replicas(chat.store()).replicas().getFirst().partition().partitionId();

    var _ = client.admin().splitPartition(partition, Identifier.of("m"));
    int[] all = IntStream.range(0, NODES).toArray();
    cluster.stop(all);
    cluster.start(all);

    for (TestNode node : cluster.nodes()) {
      awaitProblem(node, TOPIC_RESTORE, "secret-team of " + chat.store(), "may lack messages");
    }
    steps.finish();
    awaitHealthy();
  }

  @Test
  @Tag("long")
  void anErasureThatLacksAStoreIsAProblemUntilTheStoreIsRecovered() {
    Messenger chat = messenger("dropped");
    InPlaceRestore steps = freeze(chat);
    CompletableFuture<?> erasure = CompletableFuture.runAsync(() -> chat.eraseUser("zed", true));
    awaitProblem(cluster.node(0), TOPIC_JOB, "is being restored");

    var _ = client.stores().drop(chat.store());
    assertThatThrownBy(erasure::join).hasCauseInstanceOf(TidelineException.class);
    for (TestNode node : cluster.nodes()) {
      awaitProblem(node, TOPIC_JOB, "erasure in store " + chat.store(), "was dropped");
    }

    var _ = client.stores().recover(chat.store());
    awaitProblem(cluster.node(0), TOPIC_JOB, "is being restored");
    steps.finish();
    awaitHealthy();
    assertThat(chat.members("secret-team")).containsExactly("ana");
  }

  @Test
  @Tag("long")
  void theCommandTakesStepsWhileItWaitsForItsBackup() {
    Messenger chat = messenger("running");
    InPlaceRestore steps = freeze(chat);
    Set<Long> stepTimes = new HashSet<>();
    ConversationRestore command =
        new ConversationRestore(client, chat.store(), Identifier.of("secret-team"));

    assertThatThrownBy(
            () ->
                command.run(
                    _ -> {
                      // Of the freeze, of the command's first look, and of at least one beat.
                      await()
                          .atMost(PATIENCE)
                          .until(
                              () -> {
                                cluster
                                    .node(0)
                                    .admin()
                                    .getHealth(NOW)
                                    .getInterruptedRestoresList()
                                    .forEach(one -> stepTimes.add(one.getLastStepMs()));
                                return stepTimes.size() >= 3;
                              });
                      throw new CancellationException();
                    },
                    _ -> {}))
        .isInstanceOf(CancellationException.class);

    steps.finish();
    awaitHealthy();
  }

  private Messenger messenger(String prefix) {
    Messenger chat = client.messenger(prefix).createStores();
    var _ = chat.join("secret-team", "ana", "zed");
    var _ = chat.send("secret-team", "zed", Message.of("text", "hello"));
    return chat;
  }

  private InPlaceRestore freeze(Messenger chat) {
    InPlaceRestore steps =
        client.history().conversations(chat.store()).inPlace(Identifier.of("secret-team"));
    steps.freeze(Instant.now().plusSeconds(60));
    return steps;
  }

  private GetHealthResponse health(TestNode node, String token, GetHealthRequest request) {
    return AdminServiceGrpc.newBlockingStub(callers.bearer(node, token)).getHealth(request);
  }

  private static void awaitProblem(TestNode node, HealthProblem.Topic topic, String... parts) {
    await()
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .untilAsserted(
            () ->
                assertThat(node.admin().getHealth(NOW).getProblemsList())
                    .filteredOn(problem -> problem.getTopic() == topic)
                    .map(problem -> problem.getWhat() + " " + problem.getAdvice())
                    .anyMatch(text -> List.of(parts).stream().allMatch(text::contains)));
  }

  private void awaitHealthy() {
    for (TestNode node : cluster.nodes()) {
      await()
          .atMost(PATIENCE)
          .pollDelay(Duration.ZERO)
          .untilAsserted(() -> assertThat(node.admin().getHealth(NOW).getProblemsList()).isEmpty());
    }
  }
}
