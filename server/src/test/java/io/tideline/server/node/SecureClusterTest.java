package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.common.net.HostAndPort;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.GetNodeStatusRequest;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.MoveReplicaRequest;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.Transient;
import io.tideline.server.service.routing.NodeAddress;
import io.tideline.server.tls.CertificateAuthority;
import io.tideline.server.tls.CertificateFolder;
import io.tideline.server.tls.CertificateIdentity;
import io.tideline.server.tls.Certificates;
import io.tideline.server.tls.CertifiedKey;
import io.tideline.server.tls.TestCertificates;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Three nodes with TLS; the tests share them, in the order of their names. */
@TestMethodOrder(MethodOrderer.MethodName.class)
@Tag("slow")
final class SecureClusterTest {

  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration YEAR = Duration.ofDays(365);

  /** How long new certificates may take to be in use. */
  private static final Duration SOON = Duration.ofSeconds(60);

  private static final List<String> LOGGED = new CopyOnWriteArrayList<>();
  private static final Logger LOG = (Logger) LoggerFactory.getLogger("io.tideline.server");

  @TempDir private static Path directory;

  private static TestCertificates certificates;
  private static CertificateFolder folder;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            LOGGED.add(event.getFormattedMessage());
          }
        };
    appender.start();
    LOG.setLevel(Level.INFO);
    LOG.addAppender(appender);
    certificates = new TestCertificates(directory.resolve("certs"));
    folder = certificates.folder();
    cluster = TestCluster.startSecure(directory, 3, certificates, "tls.reload_ms=200ms").manual();
    cluster
        .node(0)
        .createStore(
            "chat",
            StoreOptions.newBuilder()
                .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
                .setReplicas(3)
                .build());
  }

  @AfterAll
  static void stop() {
    LOG.detachAndStopAllAppenders();
    LOG.setLevel(null);
    cluster.close();
  }

  @Test
  void s2TheyServeAndRefusePlainText() throws Exception {
    for (TestNode node : cluster.nodes()) {
      node.append("chat", "s2", "hello");
      assertThat(node.server().info().clusterId()).isEqualTo(certificates.clusterId());
      NodeAddress address = node.server().info().address();
      assertUnavailable(
          NettyChannelBuilder.forTarget(address.grpcAddress()).usePlaintext().build());
      try (Socket socket = plain(address.raftAddress())) {
        socket.getOutputStream().write("\2\2\1 as Bolt begins".getBytes(StandardCharsets.UTF_8));
        assertThat(socket.getInputStream().readAllBytes()).hasSizeLessThan(8); // At most an alert.
      }
    }
    await()
        .ignoreExceptionsMatching(Transient.FAILOVER)
        .until(() -> cluster.node(2).scanned("chat", "s2") == 3);
    assertThat(LOGGED).anyMatch(line -> line.matches(".*Raft port.*it is in plain text"));
  }

  @Test
  void s3WrongCertificatesAreRefusedAndTheOthersGoOn() throws Exception {
    CertificateAuthority ca = folder.authority();
    CertificateIdentity n3 = folder.node("n3");
    Instant now = Instant.now();
    refused(
        CertificateAuthority.create(ca.clusterId(), now).issue(n3, List.of(), now, YEAR),
        "not signed by a trusted CA");
    refused(ca.issue(n3, List.of(), now.minus(DAY.multipliedBy(2)), DAY), "it has expired");
    CertificateIdentity foreign = new CertificateIdentity.Node(UUID.randomUUID().toString(), "n3");
    refused(ca.issue(foreign, List.of(), now, YEAR), "it is of cluster " + foreign.clusterId());
    refused(CertifiedKey.read(certificates.account("admin")), "a node is expected here");
    refused(null, "Empty client certificate chain");

    assertThat(cluster.node(0).append("chat", "s3", "still there")).isEqualTo(1);
  }

  private static void refused(CertifiedKey shown, String reason) throws Exception {
    SSLContext context = certificates.clientContext(shown);
    assertThatThrownBy(
            () -> {
              try (SSLSocket socket = secure(context, address(0).raftAddress())) {
                if (socket.getInputStream().read() < 0) {
                  throw new IOException("closed");
                }
              }
            })
        .isInstanceOf(IOException.class)
        .hasMessageNotContaining("timed out");
    await().untilAsserted(() -> assertThat(LOGGED).anyMatch(line -> line.contains(reason)));
  }

  @Test
  void s6CertificatesAndThenTheCaAreReplacedUnderLoad() throws Exception {
    SSLContext oldAdmin =
        certificates.clientContext(CertifiedKey.read(certificates.account("admin")));
    AtomicBoolean done = new AtomicBoolean();
    FutureTask<Long> load = new FutureTask<>(() -> appendUntil(done));
    Thread.ofVirtual().start(load);
    try {
      renewAll();
      int reloads = reloads();
      folder.addCa(Instant.now());
      await().until(() -> reloads() >= reloads + 3);
      renewAll();
      int again = reloads();
      folder.dropOldCas();
      await().until(() -> reloads() >= again + 3);
    } finally {
      done.set(true);
    }
    assertThat(load.get()).as("appends, none of which failed").isPositive();
    assertThatThrownBy(() -> shownAt(oldAdmin, address(0).grpcAddress()))
        .isInstanceOf(IOException.class);

    // All its connections are new.
    cluster.stop(2);
    cluster.start(2);
    assertThat(cluster.node(2).append("chat", "s6", "after")).isEqualTo(load.get() + 1);
  }

  private static long appendUntil(AtomicBoolean done) {
    long count = 0;
    while (!done.get()) {
      TestNode node = cluster.node((int) (count % 3));
      count = node.append("chat", "s6", "hi");
    }
    return count;
  }

  /** Returns when all ports of all nodes show their new certificates. */
  private static void renewAll() throws Exception {
    int reloads = reloads();
    for (CertificateFolder.Issued one : folder.issued()) {
      folder.issue(one.holder(), Certificates.hosts(one.certificate()), Instant.now(), YEAR);
    }
    await().until(() -> reloads() >= reloads + 3);
    SSLContext asNode = certificates.clientContext(CertifiedKey.read(certificates.node("n1")));
    for (int i = 0; i < 3; i++) {
      Certificate renewed = CertifiedKey.read(certificates.node("n" + (i + 1))).certificate();
      assertThat(shownAt(asNode, address(i).grpcAddress())).isEqualTo(renewed);
      assertThat(shownAt(asNode, address(i).raftAddress())).isEqualTo(renewed);
      assertThat(shownAt(asNode, address(i).httpAddress())).isEqualTo(renewed);
    }
  }

  private static int reloads() {
    return (int) LOGGED.stream().filter(line -> line.startsWith("new certificates")).count();
  }

  @Test
  void s7ABrokenKeyIsToldOfByEveryNode() throws Exception {
    Path key = certificates.node("n3").resolve("tls.key");
    String sound = Files.readString(key);
    Files.writeString(key, "");
    await()
        .untilAsserted(
            () ->
                assertThat(warnings())
                    .singleElement()
                    .asString()
                    .contains(key + " has no lines BEGIN and END of a PRIVATE KEY"));
    Files.writeString(key, sound);
    await().until(() -> warnings().isEmpty());
  }

  @Test
  void thenANodeJoinsAndCopiesWhatItLacks() throws Exception {

    TestNode fourth = cluster.join(2, "tls.directory=" + certificates.node("n4"));
    // Many TLS records for one message, on each way that it takes. On a slow machine they can hold
    // up heartbeats until the leader steps down, so it may have to be sent again.
    assertThat(fourth.appendDespite(Transient.FAILOVER, "chat", "joined", "x".repeat(900_000)))
        .isOne();

    // A part begins with files, which no log has.
    SplitPartitionRequest split =
        SplitPartitionRequest.newBuilder()
            .setPartitionId(1)
            .setSplitPoint(TestNode.timeline("k"))
            .build();
    long partition = cluster.node(0).admin().splitPartition(split).getLeft().getPartitionId();
    MoveReplicaRequest move =
        MoveReplicaRequest.newBuilder()
            .setPartitionId(partition)
            .setFromNodeId("n3")
            .setToNodeId("n4")
            .build();
    await()
        .ignoreExceptionsMatching(
            Transient.RESHAPING.or(Transient.reasons(ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND)))
        .until(() -> fourth.admin().moveReplica(move).hasPartition());
    await()
        .until(
            () ->
                LOGGED.stream()
                    .anyMatch(line -> line.startsWith("partition " + partition + ": copying")));
    await()
        .ignoreExceptionsMatching(Transient.FAILOVER)
        .until(() -> fourth.partitions("chat").stream().anyMatch(SecureClusterTest::votes));
    await()
        .ignoreExceptionsMatching(Transient.REOPENING)
        .until(() -> fourth.scanned("chat", "joined") == 1);
  }

  private static boolean votes(PartitionStatus copy) {
    return List.of("FOLLOWER", "LEADER").contains(copy.getRole());
  }

  private static List<String> warnings() {
    return cluster
        .node(0)
        .admin()
        .listNodes(ListNodesRequest.getDefaultInstance())
        .getNodesList()
        .stream()
        .flatMap(node -> node.getWarningsList().stream())
        .toList();
  }

  private static void assertUnavailable(ManagedChannel channel) {
    try {
      assertThatThrownBy(
              () ->
                  AdminServiceGrpc.newBlockingStub(channel)
                      .withDeadlineAfter(SOON.toSeconds(), TimeUnit.SECONDS)
                      .getNodeStatus(GetNodeStatusRequest.getDefaultInstance()))
          .extracting(error -> Status.fromThrowable(error).getCode())
          .isEqualTo(Status.Code.UNAVAILABLE);
    } finally {
      channel.shutdownNow();
    }
  }

  private static Certificate shownAt(SSLContext client, String address) throws IOException {
    try (SSLSocket socket = secure(client, address)) {
      socket.startHandshake();
      return socket.getSession().getPeerCertificates()[0];
    }
  }

  private static SSLSocket secure(SSLContext client, String address) throws IOException {
    Socket plain = plain(address);
    return (SSLSocket)
        client.getSocketFactory().createSocket(plain, "localhost", plain.getPort(), true);
  }

  private static Socket plain(String address) throws IOException {
    HostAndPort at = HostAndPort.fromString(address);
    Socket socket = new Socket(at.getHost(), at.getPort());
    socket.setSoTimeout((int) SOON.toMillis());
    return socket;
  }

  private static NodeAddress address(int node) {
    return cluster.node(node).server().info().address();
  }

  private static ConditionFactory await() {
    return Awaitility.await().atMost(SOON).pollInterval(Duration.ofMillis(20));
  }
}
