package io.tideline.server.service.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.v1.ChangeMembersRequest;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListConversationsResponse;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.MultiplexCall;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TransferLeaderRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import io.tideline.server.service.Samples;
import io.tideline.server.service.multiplex.TestStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads in a user's name through a node that follows both memberships and conversations. */
@Tag("slow")
final class UserReadsOnAFollowerTest {
  private static final String STORE = "chat";
  private static final String MEMBERSHIPS = "memberships";
  private static final String AT_ONCE = "tideline_calls_at_once_total";

  private static TestCluster cluster;
  private static TestNode leader;
  private static TestNode follower;
  private static Searches writes;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = TestCluster.start(directory, 3).manual();
    cluster.awaitNewestVersion();
    leader = cluster.node(0);
    follower = cluster.node(1);
    StoreOptions options =
        StoreOptions.newBuilder()
            .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
            .setReplicas(3)
            .build();
    leader.createStore("inboxes", options);
    IdentifierType text = IdentifierType.IDENTIFIER_TYPE_STRING;
    var _ =
        leader
            .stores()
            .createStore(
                CreateStoreRequest.newBuilder()
                    .setName(MEMBERSHIPS)
                    .addAllIdentifierSchema(Samples.schema(text, text))
                    .setOptions(options)
                    .build());
    writes =
        Searches.create(
            leader,
            STORE,
            options.toBuilder()
                .setMessageIndex(Searches.CHAT)
                .setDelivery(
                    DeliveryOptions.newBuilder()
                        .setInboxStore("inboxes")
                        .setMembershipStore(MEMBERSHIPS)));
    cluster.awaitSettled();
    lead(leader, STORE);
    lead(leader, MEMBERSHIPS);
    lead(follower, "inboxes");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void membershipsAndConversationsShareOneBarrier() {
    change("a", ChangeMembersRequest.newBuilder().addJoin(user("ana")));
    var _ = writes.append("a", "text", "lunch");

    // A message may leave before the second question has joined it, so some searches need two.
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(1))
        .until(
            () -> {
              long before = barriers();
              assertThat(found("ana")).containsExactly("a1");
              return barriers() - before;
            },
            barriers -> barriers == 1);
  }

  /** A follower hears of a commit late, so its first walk lacks the newest conversation. */
  @Test
  void aSearchRightAfterAJoinOrARemovalGoesByIt() {
    List<String> visible = new ArrayList<>();
    for (char letter = 'b'; letter <= 'k'; letter++) {
      String conversation = String.valueOf(letter);
      change(conversation, ChangeMembersRequest.newBuilder().addJoin(user("bob")));
      visible.add(conversation + writes.append(conversation, "text", "lunch"));
      assertThat(found("bob")).containsExactlyInAnyOrderElementsOf(visible);

      change(conversation, ChangeMembersRequest.newBuilder().addRemove(user("bob")));
      var _ = writes.append(conversation, "text", "lunch without Bob");
      assertThat(found("bob")).containsExactlyInAnyOrderElementsOf(visible);
    }
  }

  @Test
  void aListFromTheInboxNeedsNoThreadAndShowsEachJoinAtOnce() {
    MultiplexCall list =
        TestStream.of(
            UserServiceGrpc.getListUserConversationsMethod(),
            ListUserConversationsRequest.newBuilder()
                .setStore(STORE)
                .setUser(user("cy"))
                .setFromInbox(true)
                .build());
    try (TestStream stream = TestStream.open(follower.channel())) {
      for (int count = 1; count <= 3; count++) {
        change("x" + count, ChangeMembersRequest.newBuilder().addJoin(user("cy")));
        assertThat(rows(stream.call(list))).isEqualTo(count);
        var _ = writes.append("x" + count, "text", "hello", "sender", "cy");
      }

      await()
          .atMost(Duration.ofMinutes(1))
          .pollInterval(Duration.ofMillis(1))
          .until(
              () -> {
                long before = Searches.metric(follower, AT_ONCE);
                assertThat(rows(stream.call(list))).isEqualTo(3);
                return Searches.metric(follower, AT_ONCE) > before;
              });
    }
  }

  private static int rows(MultiplexReply reply) {
    assertThat(reply.hasError()).as("%s", reply).isFalse();
    try {
      return ListConversationsResponse.parseFrom(reply.getResponse()).getConversationsCount();
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private static List<String> found(String name) {
    Searches searches = new Searches(follower, STORE);
    SearchMessagesRequest.Builder request = searches.request(Searches.match("lunch"));
    return searches.names(request.setUser(user(name)));
  }

  private static long barriers() throws Exception {
    return Searches.metric(follower, "tideline_raft_barriers_total")
        + Searches.metric(follower, "tideline_raft_read_fallbacks_total");
  }

  private static void change(String conversation, ChangeMembersRequest.Builder request) {
    request.setStore(STORE).setTimeline(TestNode.timeline(conversation));
    var members = MemberServiceGrpc.newBlockingStub(leader.channel());
    var _ = Refusals.retried(() -> members.changeMembers(request.build()));
  }

  private static void lead(TestNode node, String store) {
    TransferLeaderRequest request =
        TransferLeaderRequest.newBuilder()
            .setPartitionId(node.partitions(store).getFirst().getPartition().getPartitionId())
            .setTargetNodeId(node.server().info().address().nodeId())
            .build();
    var _ = Refusals.retried(() -> node.admin().transferLeader(request));
  }

  private static IdentifierValue user(String name) {
    return IdentifierValue.newBuilder().setStringValue(name).build();
  }
}
