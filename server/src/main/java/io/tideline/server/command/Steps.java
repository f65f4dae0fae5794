package io.tideline.server.command;

import com.google.common.collect.Collections2;
import com.google.protobuf.ByteString;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationOutcome.Status;
import io.tideline.proto.internal.v1.ConversationStep;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.RememberedUpdate;
import io.tideline.proto.internal.v1.SharedStep;
import io.tideline.proto.internal.v1.StepGuard;
import io.tideline.proto.internal.v1.StepOutcome;
import io.tideline.proto.internal.v1.StepOutcome.Fault;
import io.tideline.proto.v1.Ending;
import io.tideline.proto.v1.Message;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.PendingRecords;
import io.tideline.server.command.delivery.SharedFields;
import io.tideline.server.command.delivery.StepChecks;
import io.tideline.server.command.delivery.StepChecks.Refused;
import io.tideline.server.command.format.DedupRecord;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.fields.FieldOperations;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies one {@link ConversationStep}. An engine's batch cannot take a write back, so all parts
 * are checked and computed before the first is written.
 */
final class Steps {
  private final ApplyContext context;
  private final byte[] conversation;
  private final MemberChanges members;
  private final ConversationStep step;
  private final PendingRecords records;
  private final StepChecks checks;
  private final StepGuards guards;
  private final StepOutcome.Builder outcome = StepOutcome.newBuilder();

  Steps(ApplyContext context, byte[] conversation, MemberChanges members, ConversationStep step)
      throws IOException {
    this.context = context;
    this.conversation = conversation;
    this.members = members;
    this.step = step;
    this.records = context.conversations().records(conversation);
    this.checks = new StepChecks(step);
    this.guards = new StepGuards(context, conversation, records, step, checks);
  }

  ConversationOutcome.Builder applyOnce() throws IOException {
    if (step.getRequestId().isEmpty()) {
      return apply();
    }
    byte[] key =
        DedupRecord.editKey(conversation, DedupRecord.STEP, 0, step.getRequestId().toByteArray());
    long fingerprint = fingerprint();
    RememberedUpdate first = context.rememberedUpdate(key);
    if (first != null) {
      if (first.getFingerprint() != fingerprint) {
        return members.outcome().setStatus(Status.REQUEST_ID_REUSED);
      }
      ConversationOutcome.Builder again =
          ConversationOutcome.newBuilder().mergeFrom(first.getStepOutcome());
      again.getStepBuilder().setDuplicate(true);
      return again;
    }
    ConversationOutcome.Builder done = apply();
    if (done.getStatus() == Status.DONE && done.getStep().getFault() == Fault.NONE) {
      context.putRememberedUpdate(
          key,
          RememberedUpdate.newBuilder()
              .setExpiresAtMs(Edits.forgottenAtMillis(context))
              .setFingerprint(fingerprint)
              .setStepOutcome(ByteString.copyFrom(ProtoFormat.encode(done.build())))
              .build());
    }
    return done;
  }

  /** Without what may differ between the attempts of a request. */
  private long fingerprint() {
    ConversationStep.Builder asked = step.toBuilder().clearBytesMax().clearRoomBytes();
    asked.setGuard(StepGuard.newBuilder().setUser(step.getGuard().getUser()));
    if (step.hasUpdate()) {
      asked.getUpdateBuilder().clearCondition().clearOrMember();
    }
    return DedupRecord.fingerprint(0, ProtoFormat.encode(asked.build()));
  }

  private ConversationOutcome.Builder apply() throws IOException {
    try {
      if (records.state().hasEnded() && !guards.mayFollowTheEnd()) {
        return members.outcome().setStatus(Status.ENDED);
      }
      guards.check();
      Set<ByteString> unbanned = Set.copyOf(step.getUnbanList());
      ConversationOutcome.Builder barred =
          members.refusalOfJoins(
              Collections2.filter(step.getJoinList(), user -> !unbanned.contains(user)));
      if (barred != null) {
        return barred;
      }
      Map<ByteString, ByteString> shared = sharedFields();
      Message meta = step.getMetaCount() == 0 ? null : newMeta();
      StepEdit edit = step.hasUpdate() ? StepEdit.plan(context, conversation, step, checks) : null;
      AppendResult.Backlogged backlog =
          step.getEntry().isEmpty() ? null : context.conversations().backlog(conversation);
      if (backlog != null) {
        throw new Refused(Fault.BACKLOG, backlog.entries());
      }
      write(shared, meta, edit);
      return members.outcome().setStep(outcome);
    } catch (Refused refused) {
      return members.outcome().setStep(refused.outcome());
    }
  }

  /** The encoded fields by user, in the order of the request. */
  private Map<ByteString, ByteString> sharedFields() throws IOException, Refused {
    Map<ByteString, ByteString> shared = new LinkedHashMap<>();
    Set<ByteString> joining =
        step.getMembersCount() == 0 ? Set.of() : Set.copyOf(step.getJoinList());
    for (int i = 0; i < step.getMembersCount(); i++) {
      SharedStep change = step.getMembers(i);
      Optional<MemberState> member = records.member(change.getUser()).filter(MemberIds::isPresent);
      if (member.isEmpty() && !joining.contains(change.getUser())) {
        throw new Refused(Fault.SHARED_OF_NO_MEMBER, i);
      }
      FieldUpdate update =
          FieldUpdate.newBuilder()
              .putAllOperations(change.getOperationsMap())
              .setBytesMax(SharedFields.BYTES_MAX)
              .build();
      Message before =
          member.isPresent()
              ? SharedFields.of(member.get())
              : Message.parseFrom(members.sharedOnJoining(change.getUser()));
      try {
        shared.put(
            change.getUser(), SharedFields.encode(FieldOperations.applyToAny(before, update)));
      } catch (FieldOperations.Refused why) {
        throw StepChecks.refusal(why, Fault.SHARED_OPERATIONS, i);
      }
    }
    return shared;
  }

  private Message newMeta() throws IOException, Refused {
    FieldUpdate update = checks.update(step.getMetaMap());
    Message fields;
    try {
      fields = FieldOperations.applyToAny(guards.meta(), update);
    } catch (FieldOperations.Refused why) {
      throw StepChecks.refusal(why, Fault.META_OPERATIONS, 0);
    }
    checks.requireRoom(fields.getSerializedSize());
    outcome.setMetaSums(StepChecks.sums(fields, update));
    return fields;
  }

  private void write(
      Map<ByteString, ByteString> shared, @Nullable Message meta, @Nullable StepEdit edit)
      throws IOException {
    long last = context.head(conversation).lastSequenceId();
    members.join(step.getJoinList(), step.getWithHistory());
    members.unban(step.getUnbanList());
    for (Map.Entry<ByteString, ByteString> one : shared.entrySet()) {
      members.share(one.getKey(), one.getValue());
    }
    // Those who leave get the message, but keep the meta and the earlier messages as they were.
    boolean editsLast =
        step.getBanCount() > 0
            || (step.getRemoveCount() > 0 && context.isActive(ClusterVersion.V0_7));
    if (!editsLast) {
      writeEdits(meta, edit);
    }
    if (!step.getEntry().isEmpty()) {
      members.append(step.getEntry());
      outcome.setAppendTimeMs(context.head(conversation).lastMillis());
    }
    members.remove(step.getRemoveList());
    members.ban(step.getBanList());
    if (editsLast) {
      writeEdits(meta, edit);
    }
    if (step.getEnding() == Ending.ENDING_DISSOLVE) {
      var _ = Edits.deleteTimeline(context, new Command.DeleteTimeline(conversation));
    }
    if (step.getEnding() != Ending.ENDING_UNSPECIFIED) {
      members.end(step.getEnding() == Ending.ENDING_DISSOLVE);
    }
    members.finish(last);
  }

  private void writeEdits(@Nullable Message meta, @Nullable StepEdit edit) throws IOException {
    if (meta != null) {
      writeMeta(meta);
    }
    if (edit != null) {
      edit.write();
      outcome.mergeFrom(edit.told());
    }
  }

  private void writeMeta(Message fields) throws IOException {
    MetaRecord present = context.meta(conversation);
    if (fields.getFieldsCount() > 0) {
      var _ = context.putNextMeta(conversation, present, ProtoFormat.encode(fields));
    } else if (present != null) {
      Edits.deleteMeta(context, conversation, present, false);
    }
  }
}
