package io.tideline.server.service.messenger.device;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.StatusRuntimeException;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class BadgeReadsTest {
  @Test
  void aBadgeWithNothingUnreadNeedsNoConversationPartition(@TempDir Path directory)
      throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3).manual()) {
      Chat chat = new Chat(cluster.node(0), "chat", 10);
      for (String conversation : List.of("a", "z")) {
        chat.join(conversation, "ana");
        chat.send(conversation, "hello");
        chat.markRead(conversation, "ana", 1);
        chat.awaitDelivery(conversation);
      }
      TestNode asked = cluster.node(nodeWith(cluster, chat.inboxes()));
      var users = UserServiceGrpc.newBlockingStub(asked.channel());
      TotalUnreadRequest exact =
          TotalUnreadRequest.newBuilder()
              .setStore("chat")
              .setUser(chat.device("ana").getUser())
              .build();
      TotalUnreadRequest delivered = exact.toBuilder().setAsDelivered(true).build();
      var nothing = users.totalUnread(exact);
      assertThat(users.totalUnread(delivered)).isEqualTo(nothing);

      for (int node = 0; node < 3; node++) {
        if (!cluster.node(node).equals(asked)) {
          cluster.stop(node);
        }
      }

      assertThat(users.totalUnread(delivered)).isEqualTo(nothing);
      assertThatThrownBy(() -> users.withDeadlineAfter(2, TimeUnit.SECONDS).totalUnread(exact))
          .isInstanceOf(StatusRuntimeException.class);
    }
  }

  private static int nodeWith(TestCluster cluster, String store) {
    return IntStream.range(0, 3)
        .filter(node -> !cluster.node(node).partitions(store).isEmpty())
        .findFirst()
        .orElseThrow();
  }
}
