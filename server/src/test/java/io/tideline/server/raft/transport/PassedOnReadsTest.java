package io.tideline.server.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexResponse;
import io.grpc.StatusRuntimeException;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.ListStoresRequest;
import io.tideline.proto.v1.TransferLeaderRequest;
import io.tideline.server.Transient;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.raft.storage.Membership;
import io.tideline.server.tls.NodeTls;
import io.tideline.server.tls.PlainNodes;
import io.tideline.server.tls.TestCertificates;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A request for a read index may reach a former leader, which passes it on. That is no forgery. */
@NullMarked
final class PassedOnReadsTest {

  private static final int ANSWER_MILLIS = 30_000;

  @Test
  @Tag("slow")
  void aFormerLeaderPassesARequestOnWithoutAnAlarm(@TempDir Path directory) throws Exception {
    TestCertificates certificates = new TestCertificates(directory.resolve("certs"));
    try (TestCluster cluster = TestCluster.startSecure(directory, 4, certificates).manual();
        Caller fourth = new Caller(certificates, "n4", cluster.node(0))) {
      handOverCatalog(cluster, "n2");
      cluster.awaitSettled();

      assertThat(fourth.readIndex("n4")).matches(PassedOnReadsTest::isGranted);
      assertThat(alarms(cluster.node(0))).isEmpty();

      assertThatThrownBy(() -> fourth.readIndex("n3")).hasStackTraceContaining("closed");
      assertThat(alarms(cluster.node(0)))
          .singleElement()
          .asString()
          .contains("node n4 that claims to be from n3");
    }
  }

  @Test
  @Tag("long")
  void handOversOfTheCatalogUnderReadsRaiseNoAlarm(@TempDir Path directory) throws Exception {
    TestCertificates certificates = new TestCertificates(directory.resolve("certs"));
    AtomicBoolean isDone = new AtomicBoolean();
    try (TestCluster cluster = TestCluster.startSecure(directory, 5, certificates).manual();
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Integer>> readers = new ArrayList<>();
      for (TestNode node : cluster.nodes()) {
        for (int i = 0; i < 4; i++) {
          readers.add(threads.submit(() -> readUntil(isDone, node)));
        }
      }
      try {
        for (int i = 0; i < 300; i++) {
          handOverCatalog(cluster, "n" + (1 + i % 3));
        }
      } finally {
        isDone.set(true);
      }
      for (Future<Integer> reads : readers) {
        assertThat(reads.get()).isPositive();
      }
      assertThat(alarms(cluster.node(0))).isEmpty();
    }
  }

  private static int readUntil(AtomicBoolean isDone, TestNode node) {
    int reads = 0;
    while (!isDone.get()) {
      try {
        var _ = node.stores().listStores(ListStoresRequest.getDefaultInstance());
        reads++;
      } catch (StatusRuntimeException e) {
        assertThat(e).matches(Transient.FAILOVER);
      }
    }
    return reads;
  }

  private static void handOverCatalog(TestCluster cluster, String nodeId) {
    var request = TransferLeaderRequest.newBuilder().setTargetNodeId(nodeId).build();
    await()
        .atMost(Duration.ofMillis(ANSWER_MILLIS))
        .ignoreExceptionsMatching(Transient.FAILOVER)
        .until(
            () -> cluster.node(0).admin().transferLeader(request).getLeaderNodeId(),
            nodeId::equals);
  }

  private static boolean isGranted(Object answer) {
    return answer instanceof ReadIndexResponse response && response.getSuccess();
  }

  private static List<String> alarms(TestNode asked) {
    return asked.admin().listNodes(ListNodesRequest.getDefaultInstance()).getNodesList().stream()
        .flatMap(node -> node.getWarningsList().stream())
        .filter(warning -> warning.contains("may be stolen"))
        .toList();
  }

  /** Talks to the catalog's member on n1, with the key of another node. */
  private static final class Caller implements AutoCloseable {

    private static final PeerId N1 = Membership.first("n1");

    private final String group;
    private final NodeTls tls;
    private final PeerLinks links;
    private final SharedClient client = new SharedClient(MonotonicClock.SYSTEM);

    Caller(TestCertificates certificates, String nodeId, TestNode first) throws Exception {
      String address = first.server().info().address().raftAddress();
      this.group = new GroupNames(certificates.clusterId()).of(0);
      this.tls = certificates.tls(nodeId);
      this.links =
          new PeerLinks(
              certificates.clusterId(),
              _ -> Optional.of(address),
              new TlsChannels(tls, PlainNodes.NEVER),
              MonotonicClock.SYSTEM);
      client.use(links);
    }

    Object readIndex(String sender) throws Exception {
      return send(
          ReadIndexRequest.newBuilder()
              .setGroupId(group)
              .setServerId(Membership.first(sender).toString())
              .setPeerId(N1.toString())
              .build());
    }

    private Object send(Object request) throws Exception {
      await().until(() -> links.link(N1.getEndpoint()).isUp());
      return client.invokeSync(N1.getEndpoint(), request, null, ANSWER_MILLIS);
    }

    @Override
    public void close() {
      links.close();
      tls.close();
    }
  }
}
