package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.tideline.client.AccessClient;
import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.Grant;
import io.tideline.client.access.Offence;
import io.tideline.client.access.Role;
import io.tideline.proto.internal.v1.FollowResponse;
import io.tideline.proto.internal.v1.NewsServiceGrpc;
import io.tideline.proto.internal.v1.NodeAccessServiceGrpc;
import io.tideline.proto.internal.v1.ShowAccessRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.Transient;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.tls.TestCertificates;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An open cluster of three is closed as docs/operating/security.md says, one node at a time. */
@Tag("slow")
final class ClosingTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final List<String> CONVERSATIONS = List.of("a", "k", "t");

  @TempDir private Path directory;
  private TestCluster cluster;
  private TestCertificates certificates;

  /** Of the application, which appends for as long as it has one. */
  private volatile TidelineClient application;

  private final AtomicLong rounds = new AtomicLong();
  private final FutureTask<Void> load = new FutureTask<>(this::appendAll, null);

  @BeforeEach
  void start() throws Exception {
    cluster = TestCluster.start(directory, 3);
    certificates =
        new TestCertificates(
            directory.resolve("certs"), cluster.node(0).server().info().clusterId());
    TestNode node = cluster.node(0);
    node.createStore("im", StoreOptions.newBuilder().setReplicas(3).build(), "h", "p");
    // A copy on each node, so that each has to pass calls on to both others.
    node.createStore("single", StoreOptions.newBuilder().setReplicas(1).build(), "h", "p");
  }

  @AfterEach
  void stop() {
    application = null;
    cluster.close();
  }

  @Test
  void s19OpenThenObserveThenEnforceUnderLoadAndNoCallFails() throws Exception {
    ManagedChannel intruder = plainText(0);
    try (TidelineClient old = client(0, 1, 2).build();
        TidelineClient admin =
            client(0).tls(TlsOptions.folder(certificates.account("admin"))).build()) {
      AccessClient access = admin.access();
      application = old;
      Thread.ofVirtual().start(load);

      restartWithCertificates(0);
      restartWithCertificates(1);
      assertThat(access.check().plainNodeIds()).containsExactly("n1", "n2", "n3");
      assertThatThrownBy(() -> access.enforce(true)).hasMessageContaining("in plain text");
      CompletableFuture<Void> stream = streamOfANode(intruder);
      try (Socket raft = beginRaftMessage(0)) {
        callAsANode(intruder);
        assertThat(stream).isNotDone();

        restartWithCertificates(2);

        await().until(() -> access.check().plainNodeIds().isEmpty());
        assertThat(raft.getInputStream().read()).as("is closed").isNegative();
        stream.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      }
      assertNoNode(intruder);
      try (Socket raft = beginRaftMessage(0)) {
        assertThat(raft.getInputStream().readAllBytes()).hasSizeLessThan(8); // At most an alert.
      }
      assertThat(access.check().offences())
          .extracting(Offence::caller, Offence::lacks)
          .containsOnly(tuple("anonymous", "TLS"));

      access.createAccount("chat", AccountKind.SERVICE, List.of(Grant.on("im", Role.WRITER)));
      String token = access.createToken("chat", "", Duration.ofDays(1)).token();
      try (TidelineClient renewed =
          client(0, 1, 2).tls(TlsOptions.trusting(certificates.ca())).token(token).build()) {
        application = renewed;
        awaitAppends();
        assertThat(access.enforce(true)).isEmpty();
        awaitAppends();
        assertThatThrownBy(() -> old.stores().list()).hasMessageContaining("not encrypted");
        application = null;
        load.get();
      }

      // Neither a restart nor observing again brings plain text back, though n3 shows nothing.
      assertThat(access.enforce(false)).isEmpty();
      cluster.stop(2, 0);
      cluster.start(0);
      assertNoNode(intruder);
    } finally {
      intruder.shutdownNow();
    }
  }

  private void appendAll() {
    Message message = Message.builder().put("text", "hello").build();
    for (TidelineClient client = application; client != null; client = application) {
      for (String conversation : CONVERSATIONS) {
        assertThat(client.append(TimelineKey.of("im", conversation), message).sequenceId())
            .isEqualTo(rounds.get() + 1);
      }
      rounds.incrementAndGet();
    }
  }

  /** Two rounds, so that one has begun after this call. */
  private void awaitAppends() throws Exception {
    long before = rounds.get();
    await().until(() -> load.isDone() || rounds.get() >= before + 2);
    if (load.isDone()) {
      load.get();
    }
  }

  private void restartWithCertificates(int i) throws Exception {
    cluster.stop(i);
    cluster.configure(
        i, "security.mode=observe", "tls.directory=" + certificates.node("n" + (i + 1)));
    cluster.start(i);
    for (TestNode node : cluster.nodes()) {
      for (String conversation : CONVERSATIONS) {
        node.appendDespite(Transient.FAILOVER, "single", conversation, "hi");
        await()
            .ignoreExceptionsMatching(Transient.FAILOVER)
            .until(() -> node.scanned("single", conversation) > 0);
      }
    }
    awaitAppends();
  }

  private TidelineClientBuilder client(int... nodes) {
    return TidelineClient.builder()
        .addresses(Arrays.stream(nodes).mapToObj(cluster::grpcAddress).toArray(String[]::new));
  }

  private ManagedChannel plainText(int node) {
    return ManagedChannelBuilder.forTarget(cluster.grpcAddress(node)).usePlaintext().build();
  }

  private static void callAsANode(ManagedChannel channel) {
    var _ =
        NodeAccessServiceGrpc.newBlockingStub(channel)
            .withWaitForReady()
            .withDeadlineAfter(PATIENCE.toSeconds(), TimeUnit.SECONDS)
            .showAccess(ShowAccessRequest.getDefaultInstance());
  }

  private static void assertNoNode(ManagedChannel channel) {
    channel.resetConnectBackoff();
    assertThatThrownBy(() -> callAsANode(channel))
        .extracting(error -> Status.fromThrowable(error).getCode())
        .isEqualTo(Status.Code.UNAUTHENTICATED);
  }

  /** Completes when it fails. */
  private static CompletableFuture<Void> streamOfANode(ManagedChannel channel) {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    var _ =
        NewsServiceGrpc.newStub(channel)
            .follow(
                new StreamObserver<>() {
                  @Override
                  public void onNext(FollowResponse news) {}

                  @Override
                  public void onError(Throwable error) {
                    ended.complete(null);
                  }

                  @Override
                  public void onCompleted() {}
                });
    return ended;
  }

  /** Too little to be answered. */
  private Socket beginRaftMessage(int node) throws IOException {
    URI at = URI.create("raft://" + cluster.node(node).server().info().address().raftAddress());
    Socket socket = new Socket(at.getHost(), at.getPort());
    socket.setSoTimeout((int) PATIENCE.toMillis());
    socket.getOutputStream().write(new byte[] {2, 2, 1, 0, 1, 1, 0, 0});
    return socket;
  }

  private static ConditionFactory await() {
    return Awaitility.await()
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(20));
  }
}
