package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.Hint;
import io.tideline.proto.internal.v1.InboxItem;
import io.tideline.proto.internal.v1.InboxMark;
import io.tideline.proto.internal.v1.IndexEntry;
import io.tideline.proto.internal.v1.OwnIds;
import io.tideline.proto.internal.v1.Preview;
import io.tideline.server.command.delivery.IndexEntries;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a user's inbox has yet to get of one conversation: the hints that this node holds, and the
 * writes that the caller names as their own.
 *
 * <p>Hints advance the inbox's mark as their delivery will. Own writes are only claims, so they
 * never change a row. They have it read from its conversation, whose roster decides what the user
 * sees. So does a gap between hints.
 *
 * <p>Lifetime: that of the view in which the hints count.
 */
final class Undelivered {
  private static final long NO_CURSOR = -1;

  private final ByteString user;
  private final List<InboxItem> messages = new ArrayList<>();
  private long cursor = NO_CURSOR;
  private long ownSent;
  private long ownRead;

  private Undelivered(ByteString user) {
    this.user = user;
  }

  /**
   * By conversation.
   *
   * @param hints with ascending ids in each conversation
   */
  static Map<ByteString, Undelivered> of(ByteString user, List<Hint> hints, List<OwnIds> own) {
    Map<ByteString, Undelivered> all = new HashMap<>();
    for (Hint hint : hints) {
      Undelivered one = all.computeIfAbsent(hint.getConversation(), _ -> new Undelivered(user));
      if (hint.hasMessage()) {
        one.messages.add(hint.getMessage());
      } else if (hint.hasCursor()) {
        one.cursor = hint.getCursor();
      }
    }
    for (OwnIds ids : own) {
      Undelivered one = all.computeIfAbsent(ids.getConversation(), _ -> new Undelivered(user));
      one.ownSent = Math.max(one.ownSent, ids.getSent());
      one.ownRead = Math.max(one.ownRead, ids.getRead());
    }
    return all;
  }

  /** The inbox's future row for the last held message; null if none is held. */
  @Nullable ByteString lastRow() {
    return messages.isEmpty() ? null : messages.getLast().getEntry();
  }

  /**
   * The mark as it will be after delivery. It has a preview only if that shows all of this.
   *
   * @return empty if the conversation has an entry that neither the inbox nor a hint tells of
   */
  Optional<InboxMark> advance(InboxMark delivered) {
    if (delivered.getIndex().getConversation().isEmpty()) {
      return Optional.empty();
    }
    InboxMark.Builder mark = delivered.toBuilder();
    if (cursor != NO_CURSOR) {
      mark.setIndex(withCursor(delivered.getIndex()));
    }
    // A notice may be ahead of the copies.
    long through = Math.max(delivered.getThrough(), delivered.getIndex().getPreview().getThrough());
    for (InboxItem message : messages) {
      if (message.getSequenceId() != ++through) {
        return Optional.empty();
      }
      IndexEntries.addMessage(mark, user, message, 0);
    }
    if (Math.max(cursor, Math.max(ownSent, ownRead)) > through) {
      return Optional.empty();
    }
    if (ownRead > mark.getIndex().getPreview().getCursor()) {
      mark.setIndex(mark.getIndex().toBuilder().clearPreview());
    }
    return Optional.of(mark.setThrough(through).build());
  }

  /** A preview has only a count, so it cannot follow a cursor to the middle of its messages. */
  private IndexEntry.Builder withCursor(IndexEntry before) {
    IndexEntry.Builder entry = before.toBuilder().setReadThrough(cursor);
    Preview preview = before.getPreview();
    if (!before.hasPreview() || cursor == preview.getCursor()) {
      return entry;
    }
    return cursor >= preview.getThrough()
        ? entry.setPreview(preview.toBuilder().setCursor(cursor).setUnreadCount(0))
        : entry.clearPreview();
  }
}
