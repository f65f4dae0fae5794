package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static io.tideline.server.simulation.SimulatedNode.userId;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.QueryMembersRequest;
import io.tideline.proto.v1.QueryMembersResponse;
import io.tideline.proto.v1.RosterMember;
import io.tideline.proto.v1.UpdateMemberRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.service.Refusals;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The calls that write and read the fields of members. */
final class MemberFields {

  private record Row(String user, boolean isMuted, boolean isAdmin, long cursor) {}

  private MemberFields() {}

  static void toggleMute(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    String user = run.anyUser();
    boolean mutes = !conversation.muted.contains(user);
    run.transcript.add(mutes ? "mute" : "unmute", conversation, user);
    FieldOperation.Builder operation =
        mutes
            ? FieldOperation.newBuilder().setSet(Value.newBuilder().setBoolValue(true))
            : FieldOperation.newBuilder().setRemove(true);
    UpdateMemberRequest request =
        UpdateMemberRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setTimeline(timeline(conversation.name))
            .setUser(userId(user))
            .putOperations(MemberSteps.MUTED, operation.build())
            .build();
    Runnable call =
        () ->
            MemberServiceGrpc.newBlockingStub(run.own.channel("mute", user, true))
                .updateMember(request);
    if (conversation.knows(user)) {
      call.run();
      conversation.mute(user, mutes);
      run.needsRest = true;
    } else {
      Refusals.assertRefused(ErrorReason.ERROR_REASON_NOT_A_MEMBER, call);
    }
  }

  /** Of now, or of a message's time. */
  static void checkRoster(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    long id =
        conversation.retained().isEmpty() || run.oneIn(2) ? 0 : run.any(conversation.retained()).id;
    run.transcript.add("check the roster", conversation, id);
    QueryMembersRequest.Builder request =
        QueryMembersRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setTimeline(timeline(conversation.name))
            .setAtSequenceId(id)
            .setLimit(run.pageSize());
    List<Row> rows = new ArrayList<>();
    do {
      QueryMembersResponse page =
          MemberServiceGrpc.newBlockingStub(run.application.channel())
              .queryMembers(request.build());
      for (RosterMember member : page.getMembersList()) {
        rows.add(
            new Row(
                member.getUser().getStringValue(),
                member.getFields().containsFields(MemberSteps.MUTED),
                member.getShared().containsFields(GuardedSteps.ROLE),
                member.getCursorSequenceId()));
      }
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    Set<String> users = id == 0 ? conversation.members : conversation.message(id).receivers;
    assertThat(rows)
        .containsExactlyElementsOf(
            users.stream()
                .map(
                    user ->
                        new Row(
                            user,
                            conversation.muted.contains(user),
                            conversation.admins.contains(user),
                            conversation.cursors.getOrDefault(user, 0L)))
                .toList());

    if (id != 0) {
      checkReadBy(run, conversation, conversation.message(id), request.clearLimit());
    }
  }

  private static void checkReadBy(
      Simulation run,
      ConversationModel conversation,
      MessageModel message,
      QueryMembersRequest.Builder request) {
    List<String> recipients =
        message.receivers.stream()
            .filter(user -> message.isRecalled() || !user.equals(message.sender))
            .toList();
    QueryMembersResponse counts =
        MemberServiceGrpc.newBlockingStub(run.application.channel())
            .queryMembers(request.setWithoutSender(true).setCountOnly(true).build());

    assertThat(counts.getMemberCount()).as("recipients").isEqualTo(recipients.size());
    assertThat(counts.getReadCount())
        .as("read by")
        .isEqualTo(
            recipients.stream()
                .filter(user -> conversation.cursors.getOrDefault(user, 0L) >= message.id)
                .count());
  }
}
