package io.tideline.server.simulation;

import static io.tideline.server.access.TestIssuer.pair;
import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.Samples.text;
import static io.tideline.server.simulation.SimulatedNode.INBOXES;
import static io.tideline.server.simulation.SimulatedNode.MEMBERSHIPS;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.DeleteMetaRequest;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.DeleteTimelineRequest;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.OriginKind;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.UpdateMetaRequest;
import io.tideline.proto.v1.UpdateMode;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** The application's own writes to the membership and inbox stores. None grants or ends access. */
final class DirectWrites {

  private static final Value TRUE = Value.newBuilder().setBoolValue(true).build();

  private static final Set<Status.Code> REFUSALS =
      Set.of(
          Status.Code.FAILED_PRECONDITION,
          Status.Code.INVALID_ARGUMENT,
          Status.Code.NOT_FOUND,
          Status.Code.PERMISSION_DENIED);

  /** What a write of a membership record means, if it is not refused. */
  private enum Effect {
    MUTES,
    UNMUTES,
    MUTES_AND_FORGES
  }

  private DirectWrites() {}

  static void mute(Simulation run) {
    writeRecord(
        run,
        "mute with create_if_absent",
        Effect.MUTES,
        key -> run.application.metas().updateMeta(muting(key).build()));
  }

  static void putMembership(Simulation run) {
    put(run, "put membership", Effect.MUTES, Map.of(MemberSteps.MUTED, TRUE));
  }

  static void deleteMembership(Simulation run) {
    boolean byUpdate = run.oneIn(2);
    writeRecord(
        run,
        byUpdate ? "delete membership by update" : "delete membership",
        Effect.UNMUTES,
        key -> {
          if (byUpdate) {
            UpdateMode.Builder mode =
                UpdateMode.newBuilder().setEffect(UpdateMode.Effect.EFFECT_DELETE);
            var _ =
                run.application
                    .metas()
                    .updateMeta(
                        UpdateMetaRequest.newBuilder()
                            .setStore(MEMBERSHIPS)
                            .setTimeline(key)
                            .setMode(mode)
                            .build());
          } else {
            var _ =
                run.application
                    .metas()
                    .deleteMeta(
                        DeleteMetaRequest.newBuilder()
                            .setStore(MEMBERSHIPS)
                            .setTimeline(key)
                            .build());
          }
        });
  }

  static void forgeRanges(Simulation run) {
    String field = run.any(List.of("after", "through", "earlier", "member_version", "delivery_id"));
    Value value =
        field.equals("earlier")
            ? Value.newBuilder()
                .setStringListValue(StringList.newBuilder().addValues("0-" + (1L << 62)))
                .build()
            : number(run.oneIn(2) ? 0 : 1L << 62);
    if (run.oneIn(3)) {
      put(
          run,
          "put " + field,
          Effect.MUTES_AND_FORGES,
          Map.of(MemberSteps.MUTED, TRUE, field, value));
      return;
    }
    FieldOperation operation =
        (run.oneIn(2)
                ? FieldOperation.newBuilder().setSet(value)
                : FieldOperation.newBuilder().setRemove(true))
            .build();
    writeRecord(
        run,
        (operation.hasSet() ? "set " : "remove ") + field,
        Effect.MUTES_AND_FORGES,
        key ->
            run.application
                .metas()
                .updateMeta(muting(key).putOperations(field, operation).build()));
  }

  private static UpdateMetaRequest.Builder muting(TimelineId key) {
    return UpdateMetaRequest.newBuilder()
        .setStore(MEMBERSHIPS)
        .setTimeline(key)
        .setCreateIfAbsent(true)
        .putOperations(MemberSteps.MUTED, FieldOperation.newBuilder().setSet(TRUE).build());
  }

  private static void put(Simulation run, String what, Effect effect, Map<String, Value> fields) {
    PutMetaRequest.Builder request =
        PutMetaRequest.newBuilder()
            .setStore(MEMBERSHIPS)
            .setFields(Message.newBuilder().putAllFields(fields));
    writeRecord(
        run,
        what,
        effect,
        key -> run.application.metas().putMeta(request.setTimeline(key).build()));
  }

  /** Only a stranger's record and a forgery may be refused. */
  private static void writeRecord(
      Simulation run, String what, Effect effect, Consumer<TimelineId> write) {
    ConversationModel conversation = run.anyConversation();
    String user = run.anyUser();
    if (effect == Effect.MUTES_AND_FORGES
        && Simulation.USERS.stream().noneMatch(conversation::knows)) {
      return; // Without a roster, the application may write ranges, and they count.
    }
    run.transcript.add(what, conversation, user);
    run.transcript.reached(Rare.RECORD_OF_A_STRANGER, !conversation.knows(user));
    run.transcript.reached(
        Rare.RECORD_OF_A_FORMER_MEMBER, conversation.formerMembers.containsKey(user));
    try {
      write.accept(pair(user, conversation.name));
      conversation.mute(user, effect != Effect.UNMUTES);
      run.needsRest = true;
    } catch (StatusRuntimeException refusal) {
      boolean mayBeRefused = effect == Effect.MUTES_AND_FORGES || !conversation.knows(user);
      if (!mayBeRefused || !REFUSALS.contains(refusal.getStatus().getCode())) {
        throw refusal;
      }
      run.transcript.add("  refused as", Refusals.detail(refusal).getReason());
    }
    run.check(user);
  }

  static void appendToInbox(Simulation run) {
    String user = run.anyUser();
    String text = run.newText();
    run.transcript.add("append to the inbox of", user, text);
    run.application.append(INBOXES, user, text);
  }

  /** A row like a copy, of an id that the user may not read, or that does not exist yet. */
  static void forgeCopy(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    String user = run.anyUser();
    long id =
        run.random.nextInt(1, 3)
            + (conversation.messages.isEmpty() ? 0 : run.any(conversation.messages.keySet()));
    run.transcript.add("forge a copy", conversation, id, user);
    AppendRequest.Builder request = TestNode.appending(INBOXES, user, "forged").toBuilder();
    request
        .getMessageBuilder()
        .putFields("conversation", text(conversation.name))
        .putFields("conversation_sequence_id", number(id));
    var _ = run.application.timelines().append(request.build());
  }

  /** Trims an inbox, or deletes it. */
  static void cutInbox(Simulation run) {
    String user = run.anyUser();
    List<Entry> rows = MessageChecks.scanAll(run.application.channel(), INBOXES, user, 1_000);
    if (rows.isEmpty()) {
      return;
    }
    if (run.oneIn(3)) {
      run.transcript.add("delete the inbox of", user);
      var _ =
          run.application
              .timelines()
              .deleteTimeline(
                  DeleteTimelineRequest.newBuilder()
                      .setStore(INBOXES)
                      .setTimeline(timeline(user))
                      .build());
    } else {
      run.transcript.add("trim the inbox of", user);
      var _ =
          run.application
              .timelines()
              .trim(
                  TrimRequest.newBuilder()
                      .setStore(INBOXES)
                      .setTimeline(timeline(user))
                      .setThroughSequenceId(run.any(rows).getSequenceId())
                      .build());
    }
    run.inboxHasLostRows(user);
  }

  /** Deletes a copy that a later one follows, at which devices must notice the gap. */
  static void deleteCopy(Simulation run) {
    String user = run.anyUser();
    Set<ByteString> later = new HashSet<>();
    for (Entry row :
        MessageChecks.scanAll(run.application.channel(), INBOXES, user, 1_000).reversed()) {
      if (row.getOrigin().getKind() == OriginKind.ORIGIN_KIND_COPY
          && !later.add(row.getOrigin().getConversation())) {
        run.transcript.add("delete the copy", Content.of(row), "of", user);
        var _ =
            run.application
                .timelines()
                .delete(
                    DeleteRequest.newBuilder()
                        .setStore(INBOXES)
                        .setTimeline(timeline(user))
                        .setSequenceId(row.getSequenceId())
                        .build());
        run.inboxHasLostRows(user);
        return;
      }
    }
  }

  private static Value number(long value) {
    return Value.newBuilder().setInt64Value(value).build();
  }
}
