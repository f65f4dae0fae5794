package io.tideline.server.command.result;

import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.DeliveryOutcome;
import io.tideline.proto.internal.v1.FieldUpdateOutcome;

/** What applying a {@code Command} gave: the same on every replica. Refusals are results, too. */
public sealed interface CommandResult
    permits AppendResult,
        FanOutResult,
        PutResult,
        TrimResult,
        EditResult,
        DeleteTimelineResult,
        PutMetaResult,
        DeleteMetaResult,
        CursorsResult,
        LoadResult,
        CommandResult.Done,
        CommandResult.ConversationWritten,
        CommandResult.FieldsUpdated,
        CommandResult.CursorsRemoved,
        CommandResult.Delivered,
        CommandResult.ConsumerWritten,
        CommandResult.NotSealed,
        CommandResult.CatalogChanged {

  /** The command did what it says and has nothing to tell. */
  record Done() implements CommandResult {
    public static final Done INSTANCE = new Done();
  }

  /**
   * What a {@code Command.RemoveCursors} gave.
   *
   * @param hasMore whether it has stopped early, and is to be repeated
   */
  record CursorsRemoved(int count, boolean hasMore) implements CommandResult {}

  /** What a {@code Command.WriteConsumer} gave: whether the version was the expected one. */
  record ConsumerWritten(boolean isWritten) implements CommandResult {}

  /** What a {@code Command.Deliver} gave. */
  record Delivered(DeliveryOutcome outcome) implements CommandResult {}

  /** What a {@code Command.WriteConversation} gave. */
  record ConversationWritten(ConversationOutcome outcome) implements CommandResult {}

  /** What a {@code Command.UpdateFields} gave. */
  record FieldsUpdated(FieldUpdateOutcome outcome) implements CommandResult {}

  /**
   * The partition takes writes as before.
   *
   * @param dueMillis when it can be sealed: once the clock has come to this time, milliseconds
   *     since the epoch; 0 if never by this merge, which was given up
   */
  record NotSealed(long dueMillis) implements CommandResult {}

  /**
   * A catalog change went through the catalog's log.
   *
   * @param outcome what it gave, encoded, see the catalog's format
   */
  record CatalogChanged(byte[] outcome) implements CommandResult {}
}
