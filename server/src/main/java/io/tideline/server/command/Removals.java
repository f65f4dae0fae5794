package io.tideline.server.command;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.Revision;
import java.util.List;

/** Tells the commands that only remove data, and so are the way out of a full disk. */
public final class Removals {

  /** An update with operations begins with their tag, and need not be parsed. */
  private static final int OPERATIONS_TAG = FieldUpdate.OPERATIONS_FIELD_NUMBER << 3 | 2;

  private Removals() {}

  /** Whether it removes data, and writes no more than small marks, or what a recall keeps. */
  public static boolean isRemoval(Command command) {
    return switch (command) {
      case Command.Trim _,
          Command.DeleteEntry _,
          Command.DeleteTimeline _,
          Command.DeleteMeta _,
          Command.RemoveCursors _ ->
          true;
      case Command.WriteConversation(ConversationWrite write) ->
          write.hasSettle()
              || write.hasExpire()
              || write.hasForget()
              || write.hasClose()
              || isLeave(write);
      case Command.ReplaceEntry replace -> isRecall(replace);
      case Command.UpdateFields update -> isRecall(update);
      case Command.Deliver deliver ->
          deliver.write().hasWithdraw() || deliver.write().hasNotify() || isLeave(deliver.write());
      default -> false;
    };
  }

  /** Whether a rewrite of the files may free space after these commands. A TTL may be a new one. */
  public static boolean mayFreeSpace(List<Command> commands) {
    for (Command command : commands) {
      if ((isRemoval(command) && !isBookkeeping(command))
          || (command instanceof Command.SetOptions set && set.options().store().getTtlMs() > 0)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isLeave(ConversationWrite write) {
    return write.hasChange()
        && write.getChange().getJoinCount() == 0
        && write.getChange().getEntry().isEmpty();
  }

  private static boolean isLeave(DeliveryWrite write) {
    return write.hasPublish()
        && write.getPublish().getMembersList().stream()
            .noneMatch(member -> MemberIds.isPresent(member.getState()));
  }

  /** No removal is complete without these, but they free nothing. */
  private static boolean isBookkeeping(Command command) {
    return (command instanceof Command.WriteConversation(ConversationWrite write)
            && write.hasSettle())
        || (command instanceof Command.Deliver deliver && deliver.write().hasNotify());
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
