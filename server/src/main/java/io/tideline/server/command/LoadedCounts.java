package io.tideline.server.command;

import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.LoadedReactions;
import io.tideline.proto.internal.v1.StepOutcome;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Reaction;
import io.tideline.server.command.delivery.PendingRecords;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.fields.ReactionCounts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Applies the reactions of a load to their records, and to the counts in their messages. */
final class LoadedCounts {
  /**
   * One log entry counts loaded reactions in rows of so many bytes, and in one more. Part of the
   * format.
   */
  private static final int RECOUNTED_BYTES_MAX = 1 << 20;

  private LoadedCounts() {}

  /** Raises no revision, and announces nothing. Its outcome tells how many it has taken. */
  static ConversationOutcome.Builder apply(
      ApplyContext context, byte[] conversation, LoadedReactions loaded) throws IOException {
    List<Reaction> all = new ArrayList<>(loaded.getRemovedList());
    all.addAll(loaded.getAddedList());
    PendingRecords records = context.conversations().records(conversation);

    ConversationOutcome.Builder outcome = ConversationOutcome.newBuilder();
    int taken = 0;
    while (taken < all.size() && context.recountedBytes < RECOUNTED_BYTES_MAX) {
      long id = all.get(taken).getSequenceId();
      ApplyContext.Row row = context.row(conversation, id);
      Entry.Builder entry =
          row == null || MessageRows.isChange(row.kind())
              ? null
              : Loader.parse(row).filter(one -> !one.getRecalled()).orElse(null);

      for (; taken < all.size() && all.get(taken).getSequenceId() == id; taken++) {
        if (entry != null
            && !count(context, all.get(taken), taken >= loaded.getRemovedCount(), entry, records)) {
          outcome.getStepBuilder().setFault(StepOutcome.Fault.REACTION_KINDS).setNumber(id);
        }
      }

      if (row != null && entry != null) {
        byte[] value = ProtoFormat.encode(entry.build());
        context.recountedBytes += (long) conversation.length + value.length;
        context.out.put(conversation, id, row.timestampMillis(), row.kind(), value);
      }
    }

    new Expiries(context, conversation).scheduleReactions();
    return outcome.setChangedCount(taken);
  }

  /** False if the message has no room for its kind. */
  private static boolean count(
      ApplyContext context,
      Reaction reaction,
      boolean isAdded,
      Entry.Builder entry,
      PendingRecords records)
      throws IOException {
    if (isAdded && !ReactionCounts.hasRoomFor(entry, reaction.getKind())) {
      return false;
    }

    if (records.hasReaction(reaction) == isAdded) {
      return true;
    }

    boolean ranks = context.isActive(ClusterVersion.V0_8);
    if (isAdded) {
      if (ranks) {
        records.reactions().rankUnnamed(ReactionCounts.of(entry, reaction.getKind()), reaction);
      }
      ReactionCounts.add(entry, reaction);
      records.putReaction(reaction);
    } else {
      ReactionCounts.remove(entry, reaction);
      records.deleteReaction(reaction);
    }
    if (ranks) {
      records.reactions().nameLatest(entry, reaction);
    }
    return true;
  }
}
