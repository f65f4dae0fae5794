package io.tideline.server.service.messenger.device;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.ReadFeedRequest;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts the barriers of reads from an inbox with three replicas. All else has one. */
@Tag("slow")
final class DeliveredReadsTest {
  private static final Pattern BARRIERS =
      Pattern.compile("(?m)^tideline_raft_(?:barriers|read_fallbacks)_total (\\S+)$");

  @Test
  void theLeaderAndATailAskNoOtherNodeAndAFollowerAsksOnce(@TempDir Path directory)
      throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3).manual()) {
      cluster.awaitNewestVersion();
      Chat chat = new Chat(cluster.node(0), "chat", 10, 3);
      chat.join("a", "ana");
      chat.awaitDelivery("a");
      SyncInboxRequest.Builder device = chat.device("ana");
      assertThat(Chat.pull(cluster.node(0).channel(), device)).isEmpty();
      chat.send("a", "hello");
      chat.awaitDelivery("a");
      TestNode leader = nodeThatIs("LEADER", cluster, chat);
      TestNode follower = nodeThatIs("FOLLOWER", cluster, chat);

      reads(leader, device).forEach((name, read) -> awaitBarriers(name, 0, leader, read));
      awaitBarriers(
          "a follower's sync",
          1,
          follower,
          () -> Chat.pull(follower.channel(), device.clone()).size());
      for (int i = 0; i < 5; i++) {
        assertThat(barriersOf(leader, () -> leader.scanned(chat.inboxes(), "ana")))
            .as("a scan stays linearizable")
            .isPositive();
      }

      assertThat(Chat.pull(follower.channel(), device)).containsExactly("a 1 MESSAGE hello");
      Iterator<SyncInboxResponse> tail =
          InboxServiceGrpc.newBlockingStub(follower.channel())
              .withDeadlineAfter(1, TimeUnit.MINUTES)
              .tailInbox(device.build());
      IntSupplier wakeTail =
          () -> {
            leader.append(chat.inboxes(), "ana", "direct");
            List<String> events;
            do {
              events = Chat.describe(tail.next());
            } while (events.isEmpty());
            return events.size();
          };
      awaitBarriers("a tail", 0, follower, wakeTail);
    }
  }

  /** Each returns how many things it has found. */
  private static Map<String, IntSupplier> reads(TestNode node, SyncInboxRequest.Builder device) {
    var users = UserServiceGrpc.newBlockingStub(node.channel());
    var list = ListUserConversationsRequest.newBuilder().setStore("chat").setUser(device.getUser());
    var badge = TotalUnreadRequest.newBuilder().setStore("chat").setUser(device.getUser());
    var feed = ReadFeedRequest.newBuilder().setStore("chat").setUser(device.getUser());
    return Map.of(
        "sync", () -> Chat.pull(node.channel(), device.clone()).size(),
        "list",
            () ->
                users
                    .listUserConversations(list.setFromInbox(true).build())
                    .getConversationsCount(),
        "badge", () -> users.totalUnread(badge.setAsDelivered(true).build()).getConversations(),
        "home page", () -> users.readFeed(feed.build()).getItemsCount());
  }

  /** Commit notices and renewals count as well, so some reads meet more. */
  private static void awaitBarriers(String name, int count, TestNode node, IntSupplier read) {
    await(name)
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(1))
        .until(() -> barriersOf(node, read), barriers -> barriers == count);
  }

  private static int barriersOf(TestNode node, IntSupplier read) throws Exception {
    int before = barriers(node);
    assertThat(read.getAsInt()).isPositive();
    return barriers(node) - before;
  }

  private static int barriers(TestNode node) throws Exception {
    return BARRIERS
        .matcher(node.metrics())
        .results()
        .mapToInt(found -> (int) Double.parseDouble(found.group(1)))
        .sum();
  }

  private static TestNode nodeThatIs(String role, TestCluster cluster, Chat chat) {
    return cluster.nodes().stream()
        .filter(node -> node.partitions(chat.inboxes()).getFirst().getRole().equals(role))
        .findFirst()
        .orElseThrow();
  }
}
