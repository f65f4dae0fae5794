package io.tideline.server.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.alipay.remoting.Url;
import com.alipay.remoting.exception.RemotingException;
import com.alipay.remoting.rpc.RpcClient;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowRequest;
import com.google.common.net.HostAndPort;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestNode;
import io.tideline.server.raft.election.MemberProcessors;
import io.tideline.server.raft.storage.Membership;
import io.tideline.server.tls.NodeTls;
import io.tideline.server.tls.PlainNodes;
import io.tideline.server.tls.TestCertificates;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Somebody with the key of node n2 talks to the Raft port of n1. */
final class TlsChannelsTest {

  private static final String N1 = Membership.first("n1").toString();
  private static final long HIGH_TERM = 99;
  private static final int ANSWER_MILLIS = 30_000;

  @TempDir Path directory;

  private String group;

  @Test
  void s4NobodySpeaksInAnotherNodesName() throws Exception {
    TestCertificates certificates = new TestCertificates(directory.resolve("certs"));
    group = new GroupNames(certificates.clusterId()).of(0);
    try (TestNode node =
            TestNode.start(
                TestNode.config(directory.resolve("data"))
                    .with("node.id=n1", "tls.directory=" + certificates.node("n1")),
                InstantSource.system());
        NodeTls second = certificates.tls("n2")) {
      await()
          .until(
              () ->
                  node.admin().listNodes(ListNodesRequest.getDefaultInstance()).getClusterVersion(),
              ClusterVersion.NEWEST.toString()::equals);
      String address = node.server().info().address().raftAddress();
      TlsChannels security = new TlsChannels(second, PlainNodes.NEVER);
      try (PeerLinks links =
          new PeerLinks(
              certificates.clusterId(),
              id -> Optional.of(address),
              security,
              MonotonicClock.SYSTEM)) {
        SharedClient client = new SharedClient(MonotonicClock.SYSTEM);
        client.use(links);
        long term = term(links, client);

        for (Message forged : requestsOf(Membership.first("n3").toString())) {
          assertThatThrownBy(() -> send(links, client, forged))
              .as(forged.getClass().getSimpleName())
              .hasStackTraceContaining("closed");
        }
        // Its name only begins like that of the certificate.
        Message longer = requestsOf(Membership.first("n22").toString()).getFirst();
        assertThatThrownBy(() -> send(links, client, longer)).hasStackTraceContaining("closed");

        assertThat(term(links, client)).isEqualTo(term);
        assertThat(
                node.admin()
                    .listNodes(ListNodesRequest.getDefaultInstance())
                    .getNodes(0)
                    .getWarningsList())
            .singleElement()
            .asString()
            .contains("the certificate of node n2 that claims to be from n22");

        // The same in its own name is heard.
        send(links, client, requestsOf(Membership.first("n2").toString()).getFirst());
        assertThat(term(links, client)).isGreaterThanOrEqualTo(HIGH_TERM);
      }
      assertThatThrownBy(() -> connect(security, address, "n3"))
          .isInstanceOf(RemotingException.class)
          .hasMessage("its address leads to node n1");

      second.refuse((nodeId, _) -> nodeId.equals("n1"));
      assertThatThrownBy(() -> connect(security, address, "n1"))
          .isInstanceOf(RemotingException.class)
          .hasMessageContaining("node n1 was removed from the cluster");
    }
  }

  private List<Message> requestsOf(String sender) {
    return List.of(
        AppendEntriesRequest.newBuilder()
            .setGroupId(group)
            .setServerId(sender)
            .setPeerId(N1)
            .setTerm(HIGH_TERM)
            .setPrevLogTerm(0)
            .setPrevLogIndex(0)
            .setCommittedIndex(0)
            .build(),
        MemberProcessors.question(group, sender, N1, 0).toBuilder()
            .setPreVote(false)
            .setTerm(HIGH_TERM)
            .build(),
        TimeoutNowRequest.newBuilder()
            .setGroupId(group)
            .setServerId(sender)
            .setPeerId(N1)
            .setTerm(HIGH_TERM)
            .build(),
        // Shared heartbeats.
        PingRequest.newBuilder()
            .setSendTimestamp(0)
            .setUnknownFields(
                UnknownFieldSet.newBuilder()
                    .mergeLengthDelimitedField(1_000, ByteString.EMPTY)
                    .mergeLengthDelimitedField(
                        1_001, ByteString.copyFromUtf8(sender.replaceFirst(":.*", "")))
                    .build())
            .build(),
        ReadIndexRequest.newBuilder().setGroupId(group).setServerId(sender).setPeerId(N1).build(),
        InstallSnapshotRequest.newBuilder()
            .setGroupId(group)
            .setServerId(sender)
            .setPeerId(N1)
            .setTerm(HIGH_TERM)
            .setMeta(SnapshotMeta.newBuilder().setLastIncludedIndex(1).setLastIncludedTerm(1))
            .setUri("none")
            .build());
  }

  private long term(PeerLinks links, SharedClient client) throws Exception {
    Message question = MemberProcessors.question(group, Membership.first("n2").toString(), N1, 0);
    return ((RequestVoteResponse) send(links, client, question)).getTerm();
  }

  /** On a connection that answers: the one before may just have been closed. */
  private Object send(PeerLinks links, SharedClient client, Message request) throws Exception {
    var n1 = Membership.first("n1").getEndpoint();
    Message hello = MemberProcessors.question(group, Membership.first("n2").toString(), N1, 0);
    await()
        .atMost(Duration.ofMillis(ANSWER_MILLIS))
        .pollInterval(Duration.ofMillis(10))
        // JRaft's class, not Bolt's of the same name.
        .ignoreExceptionsInstanceOf(com.alipay.sofa.jraft.error.RemotingException.class)
        .until(() -> links.link(n1).isUp() && client.invokeSync(n1, hello, null, 1_000) != null);
    CompletableFuture<Object> answer = new CompletableFuture<>();
    client.invokeAsync(
        n1,
        request,
        (result, error) -> {
          if (error == null) {
            answer.complete(result);
          } else {
            answer.completeExceptionally(error);
          }
        },
        ANSWER_MILLIS);
    return answer.get();
  }

  private static void connect(TlsChannels security, String address, String nodeId)
      throws Exception {
    RpcClient client = new RpcClient();
    security.prepare(client);
    client.startup();
    try {
      HostAndPort at = HostAndPort.fromString(address);
      Url url = new Url(at.getHost(), at.getPort());
      url.setConnectTimeout(ANSWER_MILLIS);
      security.requireMember(client.getConnectionManager().create(url), nodeId);
    } finally {
      client.shutdown();
    }
  }
}
