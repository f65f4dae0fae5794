package io.tideline.server.reserve;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.internal.v1.InboxAppend;
import io.tideline.proto.internal.v1.InboxItem;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandFormat;
import io.tideline.server.command.CommandTraits;
import io.tideline.server.command.delivery.DeliveryWrites;
import io.tideline.server.text.ImportedReaction;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides which writes may use the reserve of one disk.
 *
 * <p>Removals may, and so may the steps without which they are not complete. A conversation is
 * delivered in order, so a removal also waits for the copies of earlier messages. Those get only a
 * part of the reserve, because conversations on other disks may go on taking messages.
 *
 * <p>Threading: safe for many threads. Writes that are admitted at once may exceed the part.
 */
public final class ReserveUse {

  /** Deliveries may write this part of the reserve. The rest is for removals and their rewrites. */
  private static final int DELIVERY_PART = 4;

  private final long deliveredBytesMax;

  /** What deliveries have written since the disk last had room. */
  private final AtomicLong deliveredBytes = new AtomicLong();

  public ReserveUse(long reserveBytes) {
    this.deliveredBytesMax = reserveBytes / DELIVERY_PART;
  }

  /** Gives deliveries their whole part again. */
  public void diskHasRoom() {
    deliveredBytes.set(0);
  }

  /** Returns what to {@link #charge} if the write is admitted; empty if it must wait for room. */
  public OptionalLong costOf(List<Command> commands) {
    long bytes = 0;
    for (Command command : commands) {
      if (isOfRemoval(command)) {
        continue;
      }
      if (!(command instanceof Command.Deliver delivery)
          || deliveredBytes.get() >= deliveredBytesMax) {
        return OptionalLong.empty();
      }
      bytes += CommandFormat.sizeBound(command) + DeliveryWrites.writtenBytes(delivery.write());
    }
    return OptionalLong.of(bytes);
  }

  public void charge(long bytes) {
    deliveredBytes.addAndGet(bytes);
  }

  private static boolean isOfRemoval(Command command) {
    return CommandTraits.of(command).contains(CommandTraits.Trait.REMOVES)
        || (command instanceof Command.Deliver delivery && onlyTellsOfChanges(delivery.write()))
        || (command instanceof Command.UpdateFields update && takesReactionsBack(update))
        || (command instanceof Command.WriteConsumer consumer && !consumer.write().hasState());
  }

  private static boolean onlyTellsOfChanges(DeliveryWrite write) {
    InboxAppend append = write.getAppend();
    return write.hasAppend()
        && !append.hasFollow()
        && append.getItemsList().stream().allMatch(InboxItem::getOnlyChanges);
  }

  private static boolean takesReactionsBack(Command.UpdateFields command) {
    FieldUpdate update;
    try {
      update = FieldUpdate.parseFrom(command.update());
    } catch (InvalidProtocolBufferException _) {
      return false; // Applying it tells.
    }
    return command.sequenceId().isPresent()
        && !update.hasMode()
        && update.getOperationsCount() > 0
        && (update.getOperationsMap().values().stream().allMatch(FieldOperation::hasRemoveFromSet)
            || shortensImportedReactions(update));
  }

  /** The erasure of a user adds each imported reaction without them, and then removes the old. */
  private static boolean shortensImportedReactions(FieldUpdate update) {
    FieldOperation operation = update.getOperationsMap().get(ImportedReaction.FIELD);
    return update.hasExpectedState()
        && update.getOperationsCount() == 1
        && operation != null
        && operation.hasAddToSet()
        && operation.getAddToSet().getValuesList().stream()
            .allMatch(text -> ImportedReaction.parse(text).isPresent());
  }
}
