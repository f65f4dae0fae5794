package io.tideline.server.command;

import static io.tideline.server.command.CommandTraits.Trait.ALONE;
import static io.tideline.server.command.CommandTraits.Trait.APPENDS;
import static io.tideline.server.command.CommandTraits.Trait.BOOKKEEPING;
import static io.tideline.server.command.CommandTraits.Trait.CHANGES_CURSORS;
import static io.tideline.server.command.CommandTraits.Trait.CHANGES_ENTRIES;
import static io.tideline.server.command.CommandTraits.Trait.CHANGES_STATE;
import static io.tideline.server.command.CommandTraits.Trait.HEAVY;
import static io.tideline.server.command.CommandTraits.Trait.READS_ROWS;
import static io.tideline.server.command.CommandTraits.Trait.REMOVES;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.internal.v1.ConversationStep;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.v1.Ending;
import io.tideline.proto.v1.MessageChange;
import io.tideline.proto.v1.RestoreConversationRequest;
import io.tideline.server.command.delivery.DeliveryWrites;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.Revision;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.ObjIntConsumer;

/**
 * What admission, batching, load counts, tails and the courier need to know of a command. No switch
 * here has a default, so the compiler asks for each new command.
 */
public final class CommandTraits {

  /** One fact about a command. */
  public enum Trait {
    /**
     * It removes data, and writes only small marks or what a recall keeps. A full disk admits it.
     */
    REMOVES,

    /**
     * It records the progress of delivery. No removal is complete without it, but it frees nothing.
     */
    BOOKKEEPING,

    /** It may write a thousand records, so few share a log entry. */
    HEAVY,

    /** It needs a log entry of its own. */
    ALONE,

    /** It appends a caller's message. */
    APPENDS,

    /** It reads rows, which may be on a slow disk. */
    READS_ROWS,

    /** Tails of its timelines must read again. */
    CHANGES_ENTRIES,

    /**
     * It may change a timeline's meta or what is left of it, which former members' devices show
     * too.
     */
    CHANGES_STATE,

    /** It may remove all cursors of a timeline. */
    CHANGES_CURSORS
  }

  /** An update with operations begins with their tag, and need not be parsed. */
  private static final int OPERATIONS_TAG = FieldUpdate.OPERATIONS_FIELD_NUMBER << 3 | 2;

  private CommandTraits() {}

  public static Set<Trait> of(Command command) {
    return switch (command) {
      case Command.Append _, Command.FanOut _ -> EnumSet.of(APPENDS, CHANGES_ENTRIES);
      case Command.Put _ -> EnumSet.of(READS_ROWS, CHANGES_ENTRIES);
      case Command.Trim _, Command.DeleteEntry _ -> ofEdit(true);
      case Command.ReplaceEntry c -> ofEdit(isRecall(c));
      case Command.UpdateFields c ->
          c.sequenceId().isPresent() ? ofEdit(isRecall(c)) : EnumSet.of(CHANGES_STATE);
      case Command.DeleteTimeline _ -> ofDeletion();
      case Command.PutMeta _ -> EnumSet.of(CHANGES_STATE);
      case Command.DeleteMeta _ -> EnumSet.of(REMOVES, CHANGES_STATE);
      case Command.WriteConversation c -> of(c.write());
      case Command.Deliver c -> of(c.write());
      case Command.RemoveCursors _ -> EnumSet.of(REMOVES, ALONE);
      case Command.Load _ -> EnumSet.of(HEAVY);
      case Command.WriteConsumer c -> c.erases() ? EnumSet.of(ALONE) : Set.of();
      case Command.Split _, Command.Erase _, Command.Seal _, Command.Unseal _ -> EnumSet.of(ALONE);
      case Command.CommitCursors _,
          Command.SetCursors _,
          Command.AdvanceTime _,
          Command.Flush _,
          Command.RaiseIdFloor _,
          Command.SetOptions _,
          Command.ChangeCatalog _ ->
          Set.of();
    };
  }

  /** Whether the engine forgets whole timelines, so that nothing may come before in its batch. */
  public static boolean erasesTimelines(Command command) {
    return command instanceof Command.Erase
        || (command instanceof Command.WriteConversation c
            && c.write().getRestore() == RestoreConversationRequest.Step.STEP_CLEAR);
  }

  private static Set<Trait> of(ConversationWrite write) {
    return switch (write.getKindCase()) {
      case CHANGE ->
          write.getChange().getJoinCount() == 0 && write.getChange().getEntry().isEmpty()
              ? EnumSet.of(REMOVES, CHANGES_ENTRIES)
              : EnumSet.of(CHANGES_ENTRIES);
      case STEP -> of(write.getStep());
      case END, END_FURTHER -> EnumSet.of(REMOVES, HEAVY, CHANGES_ENTRIES);
      case SWEEP_REACTIONS -> EnumSet.of(REMOVES, HEAVY, READS_ROWS);
      case LOAD_REACTIONS -> EnumSet.of(READS_ROWS, CHANGES_ENTRIES);
      case DOUBT_REACTIONS -> EnumSet.of(REMOVES);
      case HIDE, FORGET_FOR -> EnumSet.of(CHANGES_ENTRIES);
      case ADOPT, SET_TTL_MS, SET_TIMER_MS, RECHECK, LOAD_ERASED_BANS ->
          EnumSet.of(CHANGES_ENTRIES, CHANGES_STATE);
      case INDEX_MEMBERS -> EnumSet.of(HEAVY, CHANGES_ENTRIES, CHANGES_STATE);
      case FORGET -> EnumSet.of(REMOVES, CHANGES_ENTRIES, CHANGES_STATE);
      // A former member's device knows when its messages expire.
      case EXPIRE -> EnumSet.of(REMOVES, CHANGES_ENTRIES);
      case SETTLE -> EnumSet.of(REMOVES, BOOKKEEPING);
      case CLOSE -> ofDeletion();
      case RESTORE -> EnumSet.of(ALONE, CHANGES_ENTRIES, CHANGES_STATE, CHANGES_CURSORS);
      case KIND_NOT_SET -> Set.of();
    };
  }

  private static Set<Trait> of(ConversationStep step) {
    Set<Trait> traits =
        step.getEnding() == Ending.ENDING_UNSPECIFIED ? EnumSet.of(CHANGES_ENTRIES) : ofDeletion();
    MessageChange update = step.getUpdate();
    boolean edits =
        (update.getOperationsCount() > 0 && !step.hasErasing())
            || (update.hasReaction() && !update.getReaction().getRemove());
    if (step.hasUpdate()) {
      traits.addAll(
          ofEdit(
              update.getRecall()
                  || update.getDelete()
                  || update.getPurgeEarlier()
                  || step.hasErasing()));
    }
    if (step.getMetaCount() + step.getBanCount() + step.getUnbanCount() > 0) {
      traits.add(CHANGES_STATE);
    }
    if (!step.getEntry().isEmpty()) {
      traits.add(APPENDS);
    }
    if (edits
        || traits.contains(APPENDS)
        || step.getJoinCount() + step.getMembersCount() + step.getMetaCount() > 0) {
      traits.remove(REMOVES);
    } else {
      traits.add(REMOVES);
    }
    return traits;
  }

  private static Set<Trait> of(DeliveryWrite write) {
    return switch (write.getKindCase()) {
      case WITHDRAW -> EnumSet.of(REMOVES, READS_ROWS);
      case NOTIFY -> EnumSet.of(REMOVES, BOOKKEEPING);
      case ERASE_FROM_INDEXES -> EnumSet.of(REMOVES, ALONE);
      case PUBLISH ->
          write.getPublish().getMembersList().stream()
                  .anyMatch(member -> MemberIds.isPresent(member.getState()))
              ? Set.of()
              : EnumSet.of(REMOVES);
      case APPEND,
          FIELDS_CHANGED,
          FIELDS_SETTLED,
          REPAIR_ROW,
          REPAIR_MEMBERSHIP,
          REPAIRED_STAMP,
          KIND_NOT_SET ->
          Set.of();
    };
  }

  private static Set<Trait> ofEdit(boolean removes) {
    return removes
        ? EnumSet.of(REMOVES, READS_ROWS, CHANGES_ENTRIES, CHANGES_STATE)
        : EnumSet.of(READS_ROWS, CHANGES_ENTRIES);
  }

  private static Set<Trait> ofDeletion() {
    return EnumSet.of(REMOVES, HEAVY, CHANGES_ENTRIES, CHANGES_STATE, CHANGES_CURSORS);
  }

  /** Names each timeline that it writes for a caller, with the bytes of the content. */
  public static void forEachWrite(Command command, ObjIntConsumer<byte[]> action) {
    switch (command) {
      case Command.Append c -> action.accept(c.timeline(), c.value().length);
      case Command.Put c -> action.accept(c.timeline(), c.value().length);
      case Command.ReplaceEntry c -> action.accept(c.timeline(), c.value().length);
      case Command.PutMeta c -> action.accept(c.timeline(), c.value().length);
      case Command.UpdateFields c -> action.accept(c.timeline(), c.update().length);
      case Command.WriteConversation c -> {
        if (!c.write().hasSettle()) {
          action.accept(c.timeline(), c.write().getSerializedSize());
        }
      }
      case Command.OfTimeline<?> c -> action.accept(c.timeline(), 0);
      case Command.FanOut c -> c.timelines().forEach(one -> action.accept(one, c.value().length));
      case Command.CommitCursors c -> c.moves().forEach(one -> action.accept(one.timeline(), 0));
      case Command.SetCursors c -> c.moves().forEach(one -> action.accept(one.timeline(), 0));
      case Command.RemoveCursors c -> c.timelines().forEach(one -> action.accept(one, 0));
      case Command.Deliver c -> DeliveryWrites.forEachAccess(c.write(), action);
      case Command.Load c -> {
        for (LoadedPiece piece : c.pieces()) {
          action.accept(piece.timeline(), 0);
          piece.rows().forEach(row -> action.accept(piece.timeline(), row.value().length));
        }
      }
      case Command.WriteConsumer _,
          Command.AdvanceTime _,
          Command.Flush _,
          Command.Split _,
          Command.RaiseIdFloor _,
          Command.Erase _,
          Command.Seal _,
          Command.Unseal _,
          Command.SetOptions _,
          Command.ChangeCatalog _ -> {}
    }
  }

  /** The former members whose devices must read again: they may return, or hide something. */
  public static List<ByteString> formerMembersOf(ConversationWrite write) {
    if (write.hasHide()) {
      return List.of(write.getHide().getUser());
    }
    if (write.hasStep()) {
      return write.getStep().getJoinList();
    }
    return write.hasForgetFor() ? List.of(write.getForgetFor()) : write.getChange().getJoinList();
  }

  /** Whether somebody may have ceased to be a member. */
  public static boolean mayRemoveMembers(ConversationWrite write) {
    ConversationStep step = write.getStep();
    return write.getClose()
        || write.getChange().getRemoveCount() + step.getRemoveCount() + step.getBanCount() > 0
        || step.getEnding() != Ending.ENDING_UNSPECIFIED;
  }

  /** Whether a rewrite of the files may free space after these commands. A TTL may be a new one. */
  public static boolean mayFreeSpace(List<Command> commands) {
    for (Command command : commands) {
      Set<Trait> traits = of(command);
      if ((traits.contains(REMOVES) && !traits.contains(BOOKKEEPING))
          || (command instanceof Command.SetOptions set && set.options().store().getTtlMs() > 0)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isRecall(Command.UpdateFields command) {
    byte[] update = command.update();
    try {
      return update.length > 0
          && update[0] != OPERATIONS_TAG
          && FieldUpdate.parseFrom(update).getRecallExceptCount() > 0;
    } catch (InvalidProtocolBufferException _) {
      return false; // Applying it tells.
    }
  }

  private static boolean isRecall(Command.ReplaceEntry replace) {
    try {
      return Revision.isWhollyRecalled(replace.value());
    } catch (FormatException _) {
      return false; // A command's value may be any bytes, but a recall's is an entry.
    }
  }
}
