package io.tideline.server.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.MovedCursor;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.MemberNotices;
import io.tideline.server.command.delivery.PendingRecords;
import io.tideline.server.command.format.ByteKey;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.failpoint.SeededBug;
import io.tideline.server.failpoint.SmallLimit;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.UserNames;
import java.io.IOException;
import java.util.List;

/**
 * Notes which members must hear that a conversation has changed beside its entries. It goes by what
 * a log entry has written, so no command can forget it.
 *
 * <p>The devices of a large group read it directly, and are owed nothing.
 */
final class OwedNotices {
  /** Only present members have an id above it. */
  static final long PRESENT = Long.MAX_VALUE - 1;

  /** All present and former members have. */
  static final long ALL = -1;

  /** Each send parses them. If more move within a settlement, all members get a notice. */
  private static final int MOVED_MAX = 64;

  private OwedNotices() {}

  /** After the last command. */
  static void follow(ApplyContext context) throws IOException {
    if (!context.conversations().areTracked()
        || !context.isActive(ClusterVersion.V0_6)
        || (context.out.size() > 0 && context.out.type(0) == WriteBatch.Type.ERASE)) {
      return;
    }
    WriteBatch out = context.out;
    int end = out.size();
    for (int i = 0; i < end; i++) {
      switch (out.type(i)) {
        case TRIM -> trimmed(context, out.key(i));
        case DELETE_TIMELINE, RAISE_EPOCH -> toMembers(context, out.key(i), ALL);
        case PUT_RECORD, DELETE_RECORD -> {
          boolean isDeleted = out.type(i) == WriteBatch.Type.DELETE_RECORD;
          if (out.tag(i) == RecordTables.META) {
            toMembers(context, out.key(i), isDeleted ? ALL : PRESENT);
          } else if (out.tag(i) == RecordTables.CURSOR && !SeededBug.NOTICE_LOST.isPlanted()) {
            moved(context, out.key(i), isDeleted);
          }
        }
        case APPEND -> {
          if (MessageRows.isChange(out.tag(i))) {
            changed(context, out.key(i), out.value(i));
          }
          loaded(context, out.key(i));
        }
        case PUT, DELETE -> loaded(context, out.key(i));
        case ERASE -> {}
      }
    }
  }

  /** A load changes rows without a CHANGE entry, so the previews of members would outlive them. */
  private static void loaded(ApplyContext context, byte[] timeline) throws IOException {
    if (context.hasLoaded()
        && context.isLoaded(new ByteKey(timeline))
        && context.isActive(ClusterVersion.V0_7)) {
      toMembers(context, timeline, PRESENT);
    }
  }

  /** Before an edit writes a row. A message is unread for all but its sender. */
  static void edited(ApplyContext context, byte[] timeline, long sequenceId, byte[] value)
      throws IOException {
    if (!context.isActive(ClusterVersion.V0_7) || !context.conversations().isTracked(timeline)) {
      return;
    }
    ApplyContext.Row before = context.row(timeline, sequenceId);
    String field = context.conversations().options().getSenderField();
    if (before != null && !sender(before.value(), field).equals(sender(value, field))) {
      toMembers(context, timeline, PRESENT);
    }
  }

  private static ByteString sender(byte[] row, String field) throws IOException {
    try {
      return InboxRows.senderOf(row, field);
    } catch (InvalidProtocolBufferException _) {
      return ByteString.EMPTY; // It must not stop every replica. The row's readers report it.
    }
  }

  /**
   * Without a notice, a removed message would keep its place in lists, and count as possibly
   * unread.
   */
  private static void changed(ApplyContext context, byte[] conversation, byte[] change)
      throws IOException {
    PendingRecords records = context.conversations().records(conversation);
    if (records.hasState()
        && !records.state().hasLargeAfter()
        && Entry.parseFrom(change).getChangeType() != ChangeType.CHANGE_TYPE_UPDATED) {
      records.putDue(widened(context, context.conversations().due(conversation), PRESENT));
    }
  }

  private static void trimmed(ApplyContext context, byte[] conversation) throws IOException {
    long before = Math.max(0, context.timeline(conversation).before.trimmedThrough());
    if (context.head(conversation).trimmedThrough() > before) {
      toMembers(context, conversation, before);
    }
  }

  /** To the members who have an id above this one. */
  static void toMembers(ApplyContext context, byte[] conversation, long after) throws IOException {
    if (context.isActive(ClusterVersion.V0_6) && context.conversations().isTracked(conversation)) {
      PendingRecords records = context.conversations().records(conversation);
      records.putState(records.state().toBuilder().setNoticeVersion(context.commandNumber()));
      if (!records.state().hasLargeAfter() || after < records.state().getLargeAfter()) {
        records.putDue(widened(context, context.conversations().due(conversation), after));
      }
    }
  }

  /** Shows the courier that inboxes take notices, even if its node's catalog is behind. */
  static ConversationState.Builder enabled(ApplyContext context, ConversationState.Builder state) {
    return state.getNoticeVersion() == 0 && context.isActive(ClusterVersion.V0_6)
        ? state.setNoticeVersion(context.commandNumber())
        : state;
  }

  private static DueWork.Builder widened(ApplyContext context, DueWork.Builder due, long after) {
    return due.setNoticeAfter(
            due.getNoticeVersion() == 0 ? after : Math.min(after, due.getNoticeAfter()))
        .setNoticeVersion(context.commandNumber());
  }

  private static void moved(ApplyContext context, byte[] cursorKey, boolean isDeleted)
      throws IOException {
    byte[] conversation = ReaderRecords.timelineOf(cursorKey);
    PendingRecords records = context.conversations().records(conversation);
    for (IdentifierValue name : UserNames.withText(CursorRecord.reader(conversation, cursorKey))) {
      ByteString user = ByteString.copyFrom(IdentifierCodec.encode(List.of(name)));
      MemberState member = records.hasState() ? records.member(user).orElse(null) : null;
      if (member != null) {
        if (isDeleted) {
          // Without a cursor, the member's state would have the hash that it had before their
          // first.
          records.putState(records.state().toBuilder().setNoticeVersion(context.commandNumber()));
        }
        if (!MemberNotices.readsDirectly(member, records.state())) {
          records.putDue(
              withMoved(context, context.conversations().due(conversation), user, member));
        }
        return;
      }
    }
  }

  private static DueWork.Builder withMoved(
      ApplyContext context, DueWork.Builder due, ByteString user, MemberState member) {
    for (int i = due.getMovedCount() - 1; i >= 0; i--) {
      if (due.getMoved(i).getUser().equals(user)) {
        due.removeMoved(i);
      }
    }
    return due.getMovedCount() < SmallLimit.MOVED_CURSORS.or(MOVED_MAX)
        ? due.addMoved(MovedCursor.newBuilder().setUser(user).setVersion(context.commandNumber()))
        : widened(context, due, MemberIds.lastId(member) - 1);
  }

  /** Takes the demands through a version as met; true if others are left. */
  static boolean settle(DueWork.Builder due, long version) {
    if (due.getNoticeVersion() <= version) {
      due.clearNoticeVersion().clearNoticeAfter();
    }
    while (due.getMovedCount() > 0 && due.getMoved(0).getVersion() <= version) {
      due.removeMoved(0);
    }
    return due.getNoticeVersion() != 0 || due.getMovedCount() > 0;
  }
}
