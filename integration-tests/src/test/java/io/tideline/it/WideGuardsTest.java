package io.tideline.it;

import static io.tideline.client.ConversationChange.by;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.ListenableFuture;
import io.tideline.client.ConversationChangeResult;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.TidelineClient;
import io.tideline.client.TlsOptions;
import io.tideline.proto.v1.ChangeConversationRequest;
import io.tideline.proto.v1.ChangeConversationResponse;
import io.tideline.proto.v1.Comparison;
import io.tideline.proto.v1.ComparisonOperator;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.FilterList;
import io.tideline.proto.v1.Guard;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.ReplicaDescriptor;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.tls.TestCertificates;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The widest legal guards: a thousand conditions, each of which reads 4,000 bytes of JSON. */
@NullMarked
final class WideGuardsTest {

  private static final int CONDITIONS = 1_022;
  private static final String NUMBERS = "[" + "0,".repeat(1_999) + "0]";

  /** The ids of a conversation count the wide guards that were applied before a send. */
  @Test
  @Tag("slow")
  void anOrdinaryGuardPassesTheWideOnesThroughANodeWithoutTheReplica(@TempDir Path directory)
      throws Exception {
    TestCertificates certificates = new TestCertificates(directory.resolve("certs"));
    try (TestCluster cluster =
            TestCluster.startSecure(directory, 4, certificates, "partition.costly_writes_percent=1")
                .manual();
        TidelineClient client = connect(cluster, certificates)) {
      String store = createClub(client).store();
      var members = MemberServiceGrpc.newFutureStub(withoutReplica(cluster, store).channel());
      ChangeConversationRequest wide = send(store, CONDITIONS);
      List<ListenableFuture<ChangeConversationResponse>> flood =
          Stream.generate(() -> members.changeConversation(wide)).limit(30).toList();
      await().atMost(Duration.ofMinutes(1)).until(() -> flood.stream().anyMatch(Future::isDone));

      long id = members.changeConversation(send(store, 3)).get().getSequenceId();

      assertThat(id - 1).as("wide guards before it").isBetween(1L, 10L);
      flood.forEach(call -> call.cancel(true));
    }
  }

  /** Unless the machine is fast, some find no turn at first, and are sent again. */
  @Test
  @Tag("long")
  void aClientGetsAllItsWideGuardsThroughOnce(@TempDir Path directory) throws Exception {
    TestCertificates certificates = new TestCertificates(directory.resolve("certs"));
    try (TestCluster cluster = TestCluster.startSecure(directory, 4, certificates).manual();
        TidelineClient client = connect(cluster, certificates)) {
      Messenger chat = createClub(client);
      var none =
          io.tideline.client.Filter.not(
              io.tideline.client.Filter.or(
                  IntStream.rangeClosed(1, CONDITIONS)
                      .mapToObj(i -> io.tideline.client.Filter.equal("numbers", i))
                      .toArray(io.tideline.client.Filter[]::new)));
      var step = by("ana").ifMeta(none).message(Message.of("text", "hi"));

      List<CompletableFuture<ConversationChangeResult>> calls =
          Stream.generate(() -> chat.changeAsync("club", step.build())).limit(30).toList();

      assertThat(calls.stream().map(call -> call.join().sequenceId()))
          .containsExactlyInAnyOrderElementsOf(LongStream.rangeClosed(1, 30).boxed().toList());
    }
  }

  private static TidelineClient connect(TestCluster cluster, TestCertificates certificates) {
    return TidelineClient.builder()
        .addresses(cluster.grpcAddress(0))
        .tls(TlsOptions.folder(certificates.account("admin")))
        .build()
        .withDeadline(Duration.ofMinutes(3));
  }

  private static Messenger createClub(TidelineClient client) {
    Messenger chat =
        client.messenger("im").createStores(MessengerSettings.defaults().withoutIndex());
    Message meta = Message.builder().putJson("numbers", NUMBERS).build();
    chat.change("club", by("ana").ifNew().join("ana").meta(meta).build());
    return chat;
  }

  private static TestNode withoutReplica(TestCluster cluster, String store) {
    List<String> holders =
        cluster
            .node(0)
            .stores()
            .describeStore(DescribeStoreRequest.newBuilder().setName(store).build())
            .getPartitions(0)
            .getReplicasList()
            .stream()
            .map(ReplicaDescriptor::getNodeId)
            .toList();
    return cluster.nodes().stream()
        .filter(node -> !holders.contains(node.server().info().address().nodeId()))
        .findFirst()
        .orElseThrow();
  }

  private static ChangeConversationRequest send(String store, int conditions) {
    FilterList.Builder any = FilterList.newBuilder();
    for (int i = 1; i <= conditions; i++) {
      any.addFiltersBuilder()
          .setComparison(
              Comparison.newBuilder()
                  .setFieldName("numbers")
                  .setOperator(ComparisonOperator.COMPARISON_OPERATOR_EQUAL)
                  .setValue(Value.newBuilder().setInt64Value(i)));
    }
    return ChangeConversationRequest.newBuilder()
        .setStore(store)
        .setTimeline(TestNode.timeline("club"))
        .setGuard(
            Guard.newBuilder()
                .setUser(IdentifierValue.newBuilder().setStringValue("ana"))
                .setMetaFilter(Filter.newBuilder().setNot(Filter.newBuilder().setOr(any))))
        .setMessage(TestNode.message("hi"))
        .build();
  }
}
