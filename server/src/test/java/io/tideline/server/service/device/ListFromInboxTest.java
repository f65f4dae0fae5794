package io.tideline.server.service.device;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ListFromInboxTest {
  private static final ListUserConversationsRequest LIST =
      ListUserConversationsRequest.newBuilder()
          .setStore("chat")
          .setUser(IdentifierValue.newBuilder().setStringValue("ana"))
          .build();

  @Test
  void aListFromTheInboxEqualsTheDefaultOneAndNeedsNoConversationPartition(@TempDir Path directory)
      throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3).manual()) {
      cluster.awaitNewestVersion();
      Chat chat = new Chat(cluster.node(0), "chat", 10);
      for (String conversation : List.of("a", "z")) {
        chat.join(conversation, "ana", "bob");
        rename(cluster.node(0), conversation);
        for (String sender : List.of("bob", "ana", "bob", "bob")) {
          send(cluster.node(0), conversation, sender);
        }
        chat.markRead(conversation, "ana", 1);
        chat.awaitDelivery(conversation);
        send(cluster.node(0), conversation, "bob");
        chat.awaitDelivery(conversation);
      }
      List<Conversation> rows = list(cluster.node(0), LIST);
      ListUserConversationsRequest fromInbox = LIST.toBuilder().setFromInbox(true).build();
      assertThat(rows).hasSize(2).allMatch(row -> row.getUnreadCount() == 3 && row.hasMeta());
      for (TestNode node : cluster.nodes()) {
        assertThat(list(node, fromInbox)).isEqualTo(rows);
      }
      await().until(() -> list(cluster.node(0), LIST).equals(rows) && streamedCalls(cluster) > 0);
      cluster.awaitSettled();

      int lost =
          IntStream.range(0, 3)
              .filter(i -> cluster.node(i).partitions(chat.inboxes()).isEmpty())
              .filter(i -> cluster.node(i).partitions(chat.memberships()).isEmpty())
              .findFirst()
              .orElseThrow();
      assertThat(cluster.node(lost).partitions("chat")).isNotEmpty();
      cluster.stop(lost);

      TestNode asked = cluster.node((lost + 1) % 3);
      assertThat(list(asked, fromInbox)).isEqualTo(rows);
      assertThat(list(asked, LIST)).anyMatch(Conversation::hasError);
    }
  }

  private static List<Conversation> list(TestNode node, ListUserConversationsRequest request) {
    return UserServiceGrpc.newBlockingStub(node.channel())
        .listUserConversations(request)
        .getConversationsList();
  }

  private static void send(TestNode node, String conversation, String sender) {
    AppendRequest.Builder request =
        AppendRequest.newBuilder().setStore("chat").setTimeline(TestNode.timeline(conversation));
    request
        .getMemberMessageBuilder()
        .setSender(IdentifierValue.newBuilder().setStringValue(sender))
        .setMessage(TestNode.message("hello"));
    var _ = node.timelines().append(request.build());
  }

  private static void rename(TestNode node, String conversation) {
    var _ =
        node.metas()
            .putMeta(
                PutMetaRequest.newBuilder()
                    .setStore("chat")
                    .setTimeline(TestNode.timeline(conversation))
                    .setFields(TestNode.message("the title"))
                    .build());
  }

  private static double streamedCalls(TestCluster cluster) throws Exception {
    double sum = 0;
    for (TestNode node : cluster.nodes()) {
      sum +=
          node.metrics()
              .lines()
              .filter(line -> line.startsWith("tideline_peer_calls_streamed_total"))
              .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
              .sum();
    }
    return sum;
  }
}
