package io.tideline.server.command;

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
import io.tideline.proto.v1.MessageChange;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.PendingRecords;
import io.tideline.server.command.delivery.SharedFields;
import io.tideline.server.command.delivery.StepChecks;
import io.tideline.server.command.delivery.StepChecks.Refused;
import io.tideline.server.command.format.DedupRecord;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.failpoint.SeededBug;
import io.tideline.server.fields.FieldOperations;
import io.tideline.server.messenger.Sight;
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
  private final StepOutcome.Builder outcome = StepOutcome.newBuilder();

  Steps(ApplyContext context, byte[] conversation, MemberChanges members, ConversationStep step)
      throws IOException {
    this.context = context;
    this.conversation = conversation;
    this.members = members;
    this.step = step;
    this.records = context.conversations().records(conversation);
    this.checks = new StepChecks(step);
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
      asked.getUpdateBuilder().clearCondition();
    }
    return DedupRecord.fingerprint(0, ProtoFormat.encode(asked.build()));
  }

  private ConversationOutcome.Builder apply() throws IOException {
    if (records.state().hasEnded() && !mayFollowTheEnd()) {
      return members.outcome().setStatus(Status.ENDED);
    }
    try {
      checkGuard();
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

  /** Whether the step only takes away, and in a user's name only what is theirs. */
  private boolean mayFollowTheEnd() {
    MessageChange update = step.getUpdate();
    boolean addsNothingElse =
        step.getJoinCount() + step.getMembersCount() + step.getMetaCount() == 0
            && step.getEntry().isEmpty();
    boolean takesReactionBack = addsNothingElse && update.getReaction().getRemove();
    boolean removesMessage =
        addsNothingElse
            && (update.getRecall() || update.getDelete())
            && context.isActive(ClusterVersion.V0_7);
    ByteString user = step.getGuard().getUser();
    if (user.isEmpty()) {
      return step.getEnding() == Ending.ENDING_DISSOLVE || takesReactionBack || removesMessage;
    }
    return (removesMessage && update.getOnlyOwn())
        || (takesReactionBack
            && context.isActive(ClusterVersion.V0_7)
            && update.getReaction().getUser().equals(StepEdit.nameOf(user)));
  }

  private void checkGuard() throws IOException, Refused {
    StepGuard guard = step.getGuard();
    if (guard.getIsNew()) {
      if (records.state().getMembersVersion() != 0
          || context.head(conversation).exists()
          || context.meta(conversation) != null) {
        throw new Refused(Fault.NOT_NEW);
      }
    } else if (!guard.getUser().isEmpty()) {
      MemberState member =
          records
              .member(guard.getUser())
              .filter(this::mayAct)
              .orElseThrow(() -> new Refused(Fault.USER_IS_NO_MEMBER));
      if (guard.hasMemberFilter() && !SeededBug.GUARD_SKIPPED.isPlanted()) {
        checks.require(guard.getMemberFilter(), SharedFields.of(member), Fault.MEMBER_FILTER);
      }
    }
    if (guard.hasMetaFilter()) {
      checks.require(guard.getMetaFilter(), meta(), Fault.META_FILTER);
    }
  }

  /** Once the conversation has ended, all its members are former ones. */
  private boolean mayAct(MemberState member) {
    return records.state().hasEnded() ? !Sight.isForgotten(member) : MemberIds.isPresent(member);
  }

  private Message meta() throws IOException, Refused {
    MetaRecord meta = context.meta(conversation);
    return meta == null
        ? Message.getDefaultInstance()
        : checks.parse(Message.parser(), meta.value());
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
      Message before = member.map(SharedFields::of).orElse(Message.getDefaultInstance());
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
      fields = FieldOperations.applyToAny(meta(), update);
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
    for (Map.Entry<ByteString, ByteString> one : shared.entrySet()) {
      members.share(one.getKey(), one.getValue());
    }
    // Those who leave get the message, but keep the meta and the earlier messages as they were.
    boolean editsLast = step.getRemoveCount() > 0 && context.isActive(ClusterVersion.V0_7);
    if (!editsLast) {
      writeEdits(meta, edit);
    }
    if (!step.getEntry().isEmpty()) {
      members.append(step.getEntry());
      outcome.setAppendTimeMs(context.head(conversation).lastMillis());
    }
    members.remove(step.getRemoveList());
    if (editsLast) {
      writeEdits(meta, edit);
    }
    if (step.getEnding() == Ending.ENDING_DISSOLVE) {
      var _ = Edits.deleteTimeline(context, new Command.DeleteTimeline(conversation));
    }
    if (step.getEnding() != Ending.ENDING_UNSPECIFIED) {
      members.end();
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
