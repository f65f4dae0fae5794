package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.Status;
import io.tideline.proto.v1.DropStoreRequest;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.PolicyRule;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import io.tideline.server.service.messenger.device.Chat;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Iterator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the device of an end user gets. */
@Tag("slow")
final class UserInboxTest {
  @Test
  void anEndUserSyncsAndTailsOnlyForThemselves(@TempDir Path directory) throws Exception {
    InstantSource clock = InstantSource.system();
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(directory.resolve("data"), clock)) {
      Chat chat = new Chat(node, "chat", 10);
      PolicyRule member =
          TestIssuer.member("chat").toBuilder().setMembershipStore(chat.memberships()).build();
      String token = TestIssuer.create(node, "app", clock, member).token("ana");
      Channel ana = callers.bearer(node, token);
      Channel withInbox =
          callers.bearer(
              node,
              TestIssuer.create(node, "wide", clock, member, TestIssuer.own(chat.inboxes()))
                  .token("ana"));
      Channel noMember =
          callers.bearer(
              node, TestIssuer.create(node, "own", clock, TestIssuer.own("chat")).token("ana"));
      node.append(chat.inboxes(), "ana", "notice");
      chat.join("team", "ana", "bob");
      chat.join("other", "bob");
      chat.send("team", "hello");
      chat.send("other", "secret");
      SyncInboxRequest.Builder device = chat.device("ana").clearUser();

      assertThat(Chat.pull(ana, device)).containsExactly("team 1 MESSAGE hello");
      assertThat(Chat.pull(withInbox, chat.device("ana")))
          .containsExactlyInAnyOrder("1 DIRECT notice", "team 1 MESSAGE hello");
      Refusals.assertRefused(
          ERROR_REASON_PERMISSION_DENIED, () -> Chat.pull(ana, chat.device("bob")));
      Refusals.assertRefused(
          ERROR_REASON_PERMISSION_DENIED, () -> Chat.pull(noMember, chat.device("ana")));
      for (Visitor.Way way : Visitor.Way.values()) {
        assertThat(
                callers
                    .visitor(node, token)
                    .call(way, InboxServiceGrpc.getTailInboxMethod(), device.build())
                    .code())
            .isEqualTo(Status.Code.OK);
      }

      chat.send("team", "again");
      chat.awaitDelivery("team");
      Iterator<SyncInboxResponse> tail =
          InboxServiceGrpc.newBlockingStub(ana).tailInbox(device.build());
      assertThat(Chat.describe(tail.next())).containsExactly("team 2 MESSAGE again");
      var _ = node.stores().dropStore(DropStoreRequest.newBuilder().setName("chat").build());
      Refusals.assertRefused(ERROR_REASON_STORE_NOT_FOUND, () -> tail.forEachRemaining(_ -> {}));
    }
  }
}
