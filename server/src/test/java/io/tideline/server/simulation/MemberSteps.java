package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.Samples.text;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static io.tideline.server.simulation.SimulatedNode.userId;

import io.tideline.proto.v1.ChangeMembersRequest;
import io.tideline.proto.v1.DeleteMetaRequest;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.server.node.TestNode;
import java.util.Comparator;

/** The calls that change a conversation's members and meta. */
final class MemberSteps {

  static final String TITLE = "title";
  static final String MUTED = "muted";

  private MemberSteps() {}

  static void join(Simulation run) {
    join(run, run.anyConversation(), run.anyUser());
  }

  static void join(Simulation run, ConversationModel conversation, String user) {
    join(run, conversation, user, run.oneIn(3) && !conversation.members.contains(user));
  }

  static void grantHistory(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    conversation.members.stream()
        .min(Comparator.comparing(user -> conversation.readableBy(user).size()))
        .ifPresent(user -> join(run, conversation, user, true));
  }

  static void join(
      Simulation run, ConversationModel conversation, String user, boolean withHistory) {
    boolean isMember = conversation.members.contains(user);
    run.transcript.add(
        "join", conversation, user, withHistory ? "with history" : "without history");
    run.transcript.reached(Rare.REJOIN, conversation.formerMembers.containsKey(user));
    run.transcript.reached(
        Rare.HISTORY_FOR_A_MEMBER,
        isMember
            && withHistory
            && conversation.readableBy(user).size() < conversation.retained().size());
    conversation.join(user, withHistory);
    conversation.isLarge |= conversation.members.size() > run.node.fanOutMembersMax;
    change(
        run,
        conversation,
        ChangeMembersRequest.newBuilder().addJoin(userId(user)).setWithHistory(withHistory),
        !isMember);
  }

  static void leave(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    leave(run, conversation, run.likelyMember(conversation));
  }

  static void leave(Simulation run, ConversationModel conversation, String user) {
    run.transcript.add("leave", conversation, user);
    change(
        run,
        conversation,
        ChangeMembersRequest.newBuilder().addRemove(userId(user)),
        conversation.members.contains(user));
    conversation.leave(user);
  }

  /** The user must be a member in the model, because they get the change's message. */
  private static void change(
      Simulation run,
      ConversationModel conversation,
      ChangeMembersRequest.Builder request,
      boolean mayAnnounce) {
    String text = run.newText();
    if (mayAnnounce && run.oneIn(4)) {
      request.setMessage(TestNode.message(text));
    }
    request.setStore(CONVERSATIONS).setTimeline(timeline(conversation.name));
    long id =
        MemberServiceGrpc.newBlockingStub(run.application.channel())
            .changeMembers(request.build())
            .getSequenceId();
    if (request.hasMessage()) {
      run.transcript.add("  announced as", conversation, id, text);
      conversation.add(new MessageModel(id, "", run.node.millis(), text));
    }
  }

  static void deleteMeta(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    if (conversation.title.isEmpty()) {
      return;
    }
    run.transcript.add("delete the meta", conversation);
    DeleteMetaRequest request =
        DeleteMetaRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setTimeline(timeline(conversation.name))
            .build();
    var _ = run.application.metas().deleteMeta(request);
    conversation.deleteMeta();
  }

  static void rename(Simulation run) {
    rename(run, run.anyConversation());
  }

  static void rename(Simulation run, ConversationModel conversation) {
    conversation.title = run.newText();
    run.transcript.add("rename", conversation, conversation.title);
    PutMetaRequest request =
        PutMetaRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setTimeline(timeline(conversation.name))
            .setFields(Message.newBuilder().putFields(TITLE, text(conversation.title)))
            .build();
    var _ = run.application.metas().putMeta(request);
  }
}
