package io.tideline.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.StatusRuntimeException;
import io.tideline.client.ChangeClient;
import io.tideline.client.ChangeEvent;
import io.tideline.client.ChangePosition;
import io.tideline.client.ChangeWorker;
import io.tideline.client.ConsumerStatus;
import io.tideline.client.ErrorCode;
import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.Grant;
import io.tideline.client.access.Role;
import io.tideline.it.harness.InProcessCli;
import io.tideline.proto.v1.ChangeStart;
import io.tideline.proto.v1.ConsumerServiceGrpc;
import io.tideline.proto.v1.LeaseSharesRequest;
import io.tideline.server.node.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * What an account that may only read can do to a store's consumers. They have three replicas on
 * five secured nodes, so each check meets a leader, followers and nodes that forward.
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class OwnedConsumersTest {

  private static final int NODES = 5;

  private Callers callers;
  private TestCluster cluster;
  private TidelineClient admin;
  private String stranger;
  private String pusher;
  private String writer;
  private String manager;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    callers = new Callers(directory);
    cluster =
        TestCluster.startSecure(directory, NODES, callers.certificates(), Callers.LONG_WAITS)
            .manual();
    admin = client().tls(TlsOptions.folder(callers.certificates().account("admin"))).build();
    stranger = token("stranger", Role.READER);
    pusher = token("pusher", Role.READER);
    writer = token("writer", Role.WRITER);
    manager = token("manager", Role.OWNER);
  }

  @AfterAll
  void stop() {
    admin.close();
    callers.close();
    cluster.close();
  }

  @Test
  void byDefaultNoOtherAccountWorksForTheApplicationsConsumer() {
    create("plain", "");
    admin.changes("plain").consumer("unowned").create();
    for (int node = 0; node < NODES; node++) {
      String name = "push" + node;
      for (String free : List.of(name, "unowned")) {
        assertDenied(
            node,
            stranger,
            request("plain", free).setAccountWrites(true),
            "consumer own plain " + free + " stranger");
      }
      lease(node, writer, request("plain", name));
      assertDenied(node, stranger, request("plain", name), "belongs to account writer");
      assertDenied(node, manager, request("plain", name), "belongs to account writer");
    }
    assertDenied(
        0,
        stranger,
        request("plain", "mirror").setStart(ChangeStart.CHANGE_START_SNAPSHOT),
        "consumer own plain mirror stranger --snapshot");
    lease(0, writer, request("plain", "unowned"));
    assertDenied(1, manager, request("plain", "unowned"), "belongs to account writer");
  }

  @Test
  void aSnapshotIsRefusedOfAConsumerThatHasBegunWithoutOne() {
    create("started", "");
    ChangeClient changes = admin.changes("started");
    changes.consume("now", _ -> {}).close();
    changes.consume("whole", ChangePosition.SNAPSHOT, _ -> {}).close();

    assertThatThrownBy(() -> changes.consume("now", ChangePosition.SNAPSHOT, _ -> {}))
        .isInstanceOfSatisfying(
            TidelineException.class,
            refused -> assertThat(refused.code()).isEqualTo(ErrorCode.CONDITION_FAILED))
        .hasMessageContaining("consumer delete started now");
    assertThat(tideline(1, "consumer own started now pusher --snapshot")).contains("without one");
    changes.consume("whole", ChangePosition.SNAPSHOT, _ -> {}).close();
    changes.consume("whole", _ -> {}).close();
  }

  @Test
  void aReaderWorksOnlyForItsOwnConsumersThroughEveryNode() {
    create("posts", "");
    admin.changes("posts").consumer("unowned").create();
    tideline(0, "consumer own posts push pusher");
    assertThat(tideline(2, "store alter posts --consumers owned")).contains("unowned", "--yes");
    assertThat(tideline(0, "store alter posts --consumers owned --yes --output json"))
        .contains("\"consumers\":\"owned\"");
    assertThat(tideline(0, "store alter posts --changes 2h")).containsPattern("CONSUMERS +owned");

    for (int node = 0; node < NODES; node++) {
      for (String name : List.of("new", "unowned")) {
        assertDenied(
            node, stranger, request("posts", name), "consumer own posts " + name + " stranger");
        assertDenied(
            node,
            stranger,
            request("posts", name).setAccount("manager").setAccountManages(true),
            "owned_consumers");
      }
      assertDenied(node, stranger, request("posts", "push"), "belongs to account pusher");
      assertDenied(node, writer, request("posts", "new"), "owned_consumers");
      lease(node, pusher, request("posts", "push"));
      lease(node, manager, request("posts", "managed" + node));
    }
    assertThat(admin.changes("posts").consumers())
        .map(ConsumerStatus::name)
        .hasSize(2 + NODES)
        .doesNotContain("new");

    assertThat(tideline(0, "store alter posts --consumers open")).doesNotContain("owned");
    for (int node = 0; node < NODES; node++) {
      lease(node, writer, request("posts", "new" + node));
    }
  }

  @Test
  void aReaderGetsTheSnapshotOfAConsumerThatWasMadeForIt() {
    assertThat(create("mirrored", " --consumers owned --output json")).contains("\"owned\"");
    admin.append(TimelineKey.of("mirrored", "a"), Message.of("text", "earlier"));
    tideline(0, "consumer own mirrored mirror pusher --snapshot");

    List<ChangeEvent> events = new CopyOnWriteArrayList<>();
    try (TidelineClient reader = client().token(pusher).build();
        ChangeWorker _ =
            reader.changes("mirrored").consume("mirror", page -> events.addAll(page.events()))) {
      await().until(() -> !events.isEmpty());
    }

    assertThat(events.getFirst().entry().orElseThrow().message().getString("text"))
        .contains("earlier");
  }

  @Test
  void concurrentCreationsGetNoMoreThanTheLimit() {
    create("crowded", "");
    List<Future<?>> creations;
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      creations =
          IntStream.range(0, 48)
              .<Future<?>>mapToObj(
                  i -> threads.submit(() -> admin.changes("crowded").consumer("c" + i).create()))
              .toList();
    }

    assertThat(admin.changes("crowded").consumers()).hasSize(32);
    assertThat(creations)
        .filteredOn(creation -> creation.state() == Future.State.FAILED)
        .map(creation -> ((TidelineException) creation.exceptionNow()).code())
        .hasSize(16)
        .containsOnly(ErrorCode.QUOTA_EXCEEDED);
  }

  private TidelineClientBuilder client() {
    return TidelineClient.builder()
        .addresses(cluster.grpcAddress(0))
        .tls(TlsOptions.trusting(callers.certificates().ca()));
  }

  private String token(String account, Role role) {
    var _ =
        admin.access().createAccount(account, AccountKind.SERVICE, List.of(Grant.on("*", role)));
    return admin.access().createToken(account, "", Duration.ofHours(1)).token();
  }

  private String create(String store, String options) {
    return tideline(
        0, "store create " + store + " --id name:string --split m --changes 1h" + options);
  }

  private String tideline(int exitCode, String command) {
    return InProcessCli.run(
        exitCode,
        "%s --timeout 60s --endpoint %s --certs %s"
            .formatted(command, cluster.grpcAddress(0), callers.certificates().account("admin")));
  }

  private static LeaseSharesRequest.Builder request(String store, String consumer) {
    return LeaseSharesRequest.newBuilder().setStore(store).setConsumer(consumer).setWorker("w");
  }

  private void lease(int node, String token, LeaseSharesRequest.Builder request) {
    var _ =
        ConsumerServiceGrpc.newBlockingStub(callers.bearer(cluster.node(node), token))
            .leaseShares(request.build());
  }

  private void assertDenied(
      int node, String token, LeaseSharesRequest.Builder request, String reason) {
    assertThatThrownBy(() -> lease(node, token, request))
        .as("through node %d", node)
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageContainingAll("PERMISSION_DENIED", reason);
  }
}
