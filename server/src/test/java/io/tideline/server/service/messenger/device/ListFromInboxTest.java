package io.tideline.server.service.messenger.device;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.LoadTimelinesRequest;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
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

  @Test
  void aNewSenderOrALoadChangesTheRow(@TempDir Path directory) throws Exception {
    try (TestNode node = TestNode.start(directory)) {
      Chat chat = new Chat(node, "chat", 10);
      chat.join("a", "ana", "bob");
      chat.awaitDelivery("a");
      send(node, "a", "bob");
      var _ =
          node.timelines()
              .update(
                  UpdateRequest.newBuilder()
                      .setStore("chat")
                      .setTimeline(TestNode.timeline("a"))
                      .setSequenceId(1)
                      .putSetFields("sender", Value.newBuilder().setStringValue("ana").build())
                      .build());
      chat.awaitDelivery("a");
      send(node, "a", "bob");
      chat.awaitDelivery("a");
      assertUnread(node, 1);

      LoadTimelinesRequest.Builder load = LoadTimelinesRequest.newBuilder().setStore("chat");
      load.addPiecesBuilder().setTimeline(TestNode.timeline("a")).addDeletedSequenceIds(3);
      var _ = HistoryServiceGrpc.newBlockingStub(node.channel()).loadTimelines(load.build());
      chat.awaitDelivery("a");
      assertUnread(node, 0);
    }
  }

  @Test
  void whatAnEarlierTtlHasRemovedIsNotCounted(@TempDir Path directory) throws Exception {
    AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
    try (TestNode node = TestNode.start(TestNode.config(directory), now::get)) {
      Chat chat = new Chat(node, "chat", 10);
      chat.join("a", "ana", "bob");
      chat.awaitDelivery("a");
      for (int day = 0; day < 2; day++) {
        now.updateAndGet(time -> time.plus(Duration.ofDays(1)));
        send(node, "a", "bob");
        chat.awaitDelivery("a");
      }
      assertUnread(node, 2);

      List.of(chat.inboxes(), "chat").forEach(store -> setTtl(node, store, Duration.ofHours(12)));
      List.of("chat", chat.inboxes()).forEach(store -> setTtl(node, store, Duration.ZERO));

      assertUnread(node, 1);
    }
  }

  private static void assertUnread(TestNode node, int count) {
    assertThat(list(node, LIST.toBuilder().setFromInbox(true).build()))
        .isEqualTo(list(node, LIST))
        .map(Conversation::getUnreadCount)
        .containsExactly(count);
  }

  private static void setTtl(TestNode node, String store, Duration ttl) {
    var _ =
        node.stores()
            .alterStore(
                AlterStoreRequest.newBuilder()
                    .setName(store)
                    .setOptions(StoreOptions.newBuilder().setTtlMs(ttl.toMillis()))
                    .addUpdateFields("ttl_ms")
                    .build());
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
