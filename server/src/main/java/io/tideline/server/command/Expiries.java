package io.tideline.server.command;

import io.tideline.lsm.Direction;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.server.command.delivery.DeliveryDefaults;
import io.tideline.server.command.delivery.ExpiryRecords;
import io.tideline.server.command.delivery.PendingRecords;
import io.tideline.server.command.delivery.ReactionSweep;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.Revision;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.failpoint.SmallLimit;
import java.io.IOException;
import java.util.List;

/** Keeps the {@link ExpiryRecords} of one conversation, and removes what has ended. */
final class Expiries {
  /**
   * Messages that one log entry deletes. It decides what is written, so it is part of the format.
   */
  private static final int EXPIRED_MAX = 2_000;

  private final ApplyContext context;
  private final byte[] conversation;
  private final PendingRecords records;

  Expiries(ApplyContext context, byte[] conversation) throws IOException {
    this.context = context;
    this.conversation = conversation;
    this.records = context.conversations().records(conversation);
  }

  /**
   * After the last command: notes when the new rows end. A load comes before its store has
   * delivery.
   */
  static void schedule(ApplyContext context) throws IOException {
    if (!context.conversations().areTracked() && !context.hasLoaded()) {
      return;
    }
    WriteBatch out = context.out;
    int end = out.size();
    for (int i = 0; i < end; i++) {
      if (out.type(i) == WriteBatch.Type.APPEND
          || (out.type(i) == WriteBatch.Type.PUT && context.hasLoaded())) {
        new Expiries(context, out.key(i))
            .schedule(out.sequenceId(i), out.timestampMillis(i), Revision.ttlMillis(out.value(i)));
      }
    }
  }

  private void schedule(long sequenceId, long timeMillis, long ownTtlMillis) throws IOException {
    if (ownTtlMillis > 0) {
      context.out.putRecord(
          RecordTables.TAGGED,
          TaggedKeys.expiry(conversation, timeMillis + ownTtlMillis, sequenceId),
          new byte[0],
          WriteBatch.NEVER);
      dueBy(timeMillis + ownTtlMillis);
    }
    if (records.state().getTtlMs() != 0 && context.isActive(ClusterVersion.V0_6)) {
      dueBy(timeMillis + records.state().getTtlMs());
    }
  }

  private void dueBy(long millis) throws IOException {
    records.putNextExpiry(Math.min(millis, records.nextExpiry()));
  }

  /** Notes the next end anew, after a restore in place has put all off. */
  void resume() throws IOException {
    dueBy(ExpiryRecords.firstEnd(context.view, conversation));
    var _ = scheduleOldest();
  }

  /** Removes what has ended by the partition's time. */
  void expire() throws IOException {
    expire(context.conversations().areDelivered());
  }

  /**
   * @param removes true also without delivery, for an erasure that cleans a restored copy. There
   *     nobody is told of a deletion
   */
  void expire(boolean removes) throws IOException {
    if (records.state().hasRestoring()) {
      records.putNextExpiry(ExpiryRecords.NEVER); // The end of the restore sets it again.
      return;
    }
    if (removes) {
      long ttlMillis = records.state().getTtlMs();
      long through =
          ttlMillis == 0
              ? 0
              : ExpiryRecords.lastRowUntil(
                  context.view, conversation, firstUntrimmed(), context.now - ttlMillis);
      if (through != 0) {
        TimelineStateMachine.trim(context, conversation, through);
      }
      if (records.nextExpiry() <= context.now) {
        records.putNextExpiry(deleteMessages());
      }
    }
    var _ = scheduleOldest();
  }

  /** Returns the end of the first that is left. */
  private long deleteMessages() throws IOException {
    int room =
        Math.min(SmallLimit.EXPIRED_MESSAGES.or(EXPIRED_MAX) - context.expiredCount, backlogRoom());
    List<ExpiryRecords.End> ends =
        ExpiryRecords.ends(context.view, conversation, context.now, room + 1);
    for (ExpiryRecords.End end : ends) {
      if (end.timeMillis() > context.now || room-- == 0) {
        return end.timeMillis();
      }
      context.expiredCount++;
      context.out.deleteRecord(
          RecordTables.TAGGED, TaggedKeys.expiry(conversation, end.timeMillis(), end.sequenceId()));
      delete(end.sequenceId());
    }

    return ExpiryRecords.NEVER;
  }

  /** Each deletion is announced, and must leave half of the backlog to senders. */
  private int backlogRoom() throws IOException {
    Conversations all = context.conversations();
    if (!all.areDelivered()) {
      return Integer.MAX_VALUE;
    }
    long waiting =
        context.head(conversation).appendedCount() - all.due(conversation).getDeliveredCount();
    return (int)
        Math.max(0, Math.ceilDiv(DeliveryDefaults.backlogEntriesMax(all.options()), 2) - waiting);
  }

  private void delete(long sequenceId) throws IOException {
    if (context.row(conversation, sequenceId) != null) {
      context.out.delete(conversation, sequenceId);
      if (!context.conversations().areDelivered()) {
        return;
      }
      Entry change =
          Entry.newBuilder()
              .setKind(EntryKind.ENTRY_KIND_CHANGE)
              .setTargetSequenceId(sequenceId)
              .setChangeType(ChangeType.CHANGE_TYPE_DELETED)
              .setTargetExpired(true)
              .build();
      var _ =
          context.append(
              context.timeline(conversation),
              EntryKind.ENTRY_KIND_CHANGE_VALUE,
              change.toByteArray());
    }
  }

  /**
   * Notes when the conversation's TTL ends its oldest row. False if the courier has to poll for
   * that, as before cluster version 0.6.
   */
  boolean scheduleOldest() throws IOException {
    scheduleReactions();
    if (records.state().getTtlMs() == 0) {
      return true;
    }
    try (RowCursor rows =
        context.view.scan(conversation, firstUntrimmed(), Long.MAX_VALUE, Direction.FORWARD)) {
      if (!rows.next()) {
        return true;
      }
      schedule(rows.sequenceId(), rows.timestampMillis(), 0);
      return context.isActive(ClusterVersion.V0_6);
    }
  }

  /** Has the reactions swept whose messages the store's TTL ends. */
  void scheduleReactions() throws IOException {
    if (records.state().hasReactions()) {
      long storeTtlMillis = context.state().options().store().getTtlMs();
      dueBy(context.conversations().reactionSweep(conversation).noteExpired(storeTtlMillis));
      if (ReactionSweep.isDue(records.state())) {
        context.conversations().noteDue(conversation);
      }
    }
  }

  private long firstUntrimmed() throws IOException {
    return Math.max(0, context.head(conversation).trimmedThrough()) + 1;
  }
}
