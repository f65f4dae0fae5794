package io.tideline.server.command;

import com.google.protobuf.ByteString;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ConversationStep;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.internal.v1.StepOutcome;
import io.tideline.proto.internal.v1.StepOutcome.Fault;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.EarlierVersion;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.MessageChange;
import io.tideline.proto.v1.Reaction;
import io.tideline.server.command.delivery.PendingRecords;
import io.tideline.server.command.delivery.StepChecks;
import io.tideline.server.command.delivery.StepChecks.Refused;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.Revision;
import io.tideline.server.command.result.Effect;
import io.tideline.server.fields.EarlierVersions;
import io.tideline.server.fields.FieldOperations;
import io.tideline.server.fields.FieldTimes;
import io.tideline.server.fields.ReactionCounts;
import io.tideline.server.fields.Recalls;
import io.tideline.server.fields.Withholding;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link ConversationStep} does to an earlier message: checked and computed, but not
 * written.
 *
 * @param edited what the entry becomes; null if it is deleted
 * @param told what the step answers of it
 * @param withholding what former members lose by an edit or a reaction
 */
record StepEdit(
    ApplyContext context,
    byte[] conversation,
    ConversationStep step,
    ApplyContext.Row row,
    @Nullable Entry edited,
    StepOutcome told,
    Withholding withholding) {

  static StepEdit plan(
      ApplyContext context, byte[] conversation, ConversationStep step, StepChecks checks)
      throws IOException, Refused {
    MessageChange change = step.getUpdate();
    ApplyContext.Row row = context.row(conversation, change.getSequenceId());
    if (row == null || MessageRows.isChange(row.kind()) || hasExpired(context, conversation, row)) {
      throw new Refused(Fault.MESSAGE_MISSING);
    }
    EditRights rights = new EditRights(context, conversation, step, checks);
    rights.requireSightOfReaction();
    Entry present = checks.parse(Entry.parser(), row.value());
    if (step.getErasing().hasExpectedRevision()
        && step.getErasing().getExpectedRevision() != present.getRevision()) {
      throw new Refused(Fault.MESSAGE_CONDITION);
    }
    rights.require(present);
    if (change.hasCondition()) {
      checks.require(change.getCondition(), present.getMessage(), Fault.MESSAGE_CONDITION);
    }
    StepOutcome nothing = StepOutcome.getDefaultInstance();
    if (change.getDelete()) {
      return new StepEdit(context, conversation, step, row, null, nothing, Withholding.NOTHING);
    }
    if (change.getRecall()) {
      return new StepEdit(
          context,
          conversation,
          step,
          row,
          recalled(present, change),
          nothing,
          Withholding.NOTHING);
    }
    if (change.hasReaction()) {
      Entry edited = reacted(context, conversation, change, present);
      checks.requireRoom(edited.getSerializedSize());
      StepOutcome told =
          StepOutcome.newBuilder()
              .setReactionChanged(edited.getRevision() != present.getRevision())
              .setReactionCount(
                  ReactionCounts.of(edited, change.getReaction().getKind()).getCount())
              .build();
      Withholding withholding =
          change.getReaction().getRemove() ? Withholding.REACTION_REMOVED : Withholding.REACTIONS;
      return new StepEdit(context, conversation, step, row, edited, told, withholding);
    }
    if (change.getOperationsCount() == 0) {
      return new StepEdit(
          context, conversation, step, row, purged(present), nothing, Withholding.NOTHING);
    }
    FieldUpdate update = checks.update(change.getOperationsMap());
    Entry edited =
        updated(
            change.getPurgeEarlier() ? present.toBuilder().clearEarlier().build() : present,
            update,
            change.getKeepEarlier(),
            context.stamp);
    rights.requireSender(present, edited);
    if (followsTheEnd(context, conversation)
        && edited.getMessage().equals(present.getMessage())
        && edited.getEarlierCount() == present.getEarlierCount()) {
      edited = present; // A change would have every device load the conversation again.
    }
    checks.requireRoom(edited.getSerializedSize());
    StepOutcome told =
        StepOutcome.newBuilder()
            .setUpdateSums(StepChecks.sums(edited.getMessage(), update))
            .build();
    Withholding withholding =
        step.hasErasing() || followsTheEnd(context, conversation)
            ? Withholding.NOTHING
            : Withholding.of(update, present.getMessage(), edited.getMessage());
    return new StepEdit(context, conversation, step, row, edited, told, withholding);
  }

  /** After the end all readers are former members, and a step only takes away. */
  private static boolean followsTheEnd(ApplyContext context, byte[] conversation)
      throws IOException {
    return context.isActive(ClusterVersion.V0_7)
        && context.conversations().records(conversation).state().hasEnded();
  }

  /** The same entry if it has no edit history. */
  private static Entry purged(Entry present) {
    return present.getEarlierCount() == 0
        ? present
        : present.toBuilder().clearEarlier().setRevision(present.getRevision() + 1).build();
  }

  static IdentifierValue nameOf(ByteString encodedUser) {
    return IdentifierCodec.decode(encodedUser.toByteArray()).getFirst();
  }

  /** Readers have lost it already, although the courier has yet to remove it. */
  private static boolean hasExpired(ApplyContext context, byte[] conversation, ApplyContext.Row row)
      throws IOException {
    long ageMillis = context.now - row.timestampMillis();
    return LongStream.of(
            Revision.ttlMillis(row.value()),
            context.conversations().records(conversation).state().getTtlMs())
        .anyMatch(ttlMillis -> ttlMillis != 0 && ageMillis >= ttlMillis);
  }

  private static Entry recalled(Entry present, MessageChange change) throws Refused {
    Optional<String> lost = Recalls.lostPath(present, change.getKeepFieldsList());
    if (lost.isPresent()) {
      StepOutcome.Builder refused = StepOutcome.newBuilder().setFault(Fault.KEPT_FIELD_IS_PATH);
      refused.getRefusalBuilder().setFieldName(lost.get());
      throw new Refused(refused);
    }
    return Recalls.apply(present, change.getKeepFieldsList());
  }

  /** The same entry if the user's reaction is as wanted already. */
  private static Entry reacted(
      ApplyContext context, byte[] conversation, MessageChange change, Entry present)
      throws IOException, Refused {
    Reaction reaction = reactionOf(change, context);
    boolean adds = !change.getReaction().getRemove();
    if (present.getRecalled() && adds) {
      throw new Refused(Fault.MESSAGE_RECALLED);
    }
    if (present.getRecalled()
        || context.conversations().records(conversation).hasReaction(reaction) == adds) {
      return present;
    }

    Entry.Builder edited = present.toBuilder().setRevision(present.getRevision() + 1);
    if (!adds) {
      ReactionCounts.remove(edited, reaction);
    } else if (ReactionCounts.hasRoomFor(present, reaction.getKind())) {
      ReactionCounts.add(edited, reaction);
    } else {
      throw new Refused(Fault.REACTION_KINDS);
    }
    if (context.isActive(ClusterVersion.V0_8)) {
      context.conversations().records(conversation).reactions().nameLatest(edited, reaction);
    }

    return edited.build();
  }

  private static Reaction reactionOf(MessageChange change, ApplyContext context) {
    return Reaction.newBuilder()
        .setSequenceId(change.getSequenceId())
        .setKind(change.getReaction().getKind())
        .setUser(change.getReaction().getUser())
        .setTimeMs(context.stamp)
        .build();
  }

  private static Entry updated(Entry present, FieldUpdate update, int keptMax, long editMillis)
      throws Refused {
    if (present.getRecalled() && !Recalls.keeps(present, update.getOperationsMap().keySet())) {
      throw new Refused(Fault.MESSAGE_RECALLED);
    }
    Message fields;
    try {
      fields = FieldOperations.apply(present.getMessage(), update);
    } catch (FieldOperations.Refused why) {
      throw StepChecks.refusal(why, Fault.MESSAGE_OPERATIONS, 0);
    }
    Entry.Builder edited =
        FieldTimes.withFields(present, fields).setRevision(present.getRevision() + 1);
    // A second recall would not remove the versions of a recalled entry.
    if (keptMax > 0 && !present.getRecalled()) {
      EarlierVersion version =
          EarlierVersions.replaced(present, fields, update.getOperationsMap(), editMillis);
      if (version.getSerializedSize() > EarlierVersions.BYTES_MAX) {
        throw new Refused(Fault.EARLIER_TOO_LARGE, version.getSerializedSize());
      }
      if (version.getFields().getFieldsCount() > 0) {
        EarlierVersions.add(edited, version, keptMax);
      }
    }
    return edited.build();
  }

  void write() throws IOException {
    MessageChange change = step.getUpdate();
    long id = change.getSequenceId();
    if (edited == null) {
      var _ = Edits.delete(context, new Command.DeleteEntry(conversation, id, null, new byte[0]));
      return;
    }
    if (edited.getRevision() == Revision.of(row.value())) {
      return;
    }
    byte[] value = ProtoFormat.encode(edited);
    if (change.getRecall()) {
      context.out.put(conversation, id, row.timestampMillis(), row.kind(), value);
      Command.Announcement announcement =
          Objects.requireNonNull(
              context.conversations().announcement(null, id, ChangeType.CHANGE_TYPE_RECALLED));
      var _ = Edits.announceRecall(context, conversation, id, announcement, Effect.CHANGED);
      return;
    }
    var updated = new ApplyContext.Row(row.timestampMillis(), row.kind(), value);
    var _ = Edits.update(context, conversation, id, updated, null, withholding);
    if (change.hasReaction()) {
      writeReaction(change);
    }
    if (step.hasErasing()
        || followsTheEnd(context, conversation)
        || (change.getPurgeEarlier() && Revision.hasEarlier(row.value()))) {
      context.conversations().notePurged(conversation, id);
    }
  }

  private void writeReaction(MessageChange change) throws IOException {
    PendingRecords records = context.conversations().records(conversation);
    if (change.getReaction().getRemove()) {
      records.deleteReaction(reactionOf(change, context));
    } else {
      Reaction added = reactionOf(change, context);
      if (context.isActive(ClusterVersion.V0_8)) {
        Entry before = Entry.parseFrom(row.value());
        records.reactions().rankUnnamed(ReactionCounts.of(before, added.getKind()), added);
      }
      records.putReaction(added);
      new Expiries(context, conversation).scheduleReactions();
    }
  }
}
