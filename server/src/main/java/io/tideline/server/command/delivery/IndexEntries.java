package io.tideline.server.command.delivery;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.InboxItem;
import io.tideline.proto.internal.v1.InboxMark;
import io.tideline.proto.internal.v1.IndexEntry;
import io.tideline.proto.internal.v1.Notice;
import io.tideline.proto.internal.v1.Preview;

/**
 * What messages and notices make of a conversation's entry in a {@link UserIndex}. They may come in
 * any order.
 */
public final class IndexEntries {

  private IndexEntries() {}

  /**
   * An inbox has got a message. Without an entry, the first notice covers it.
   *
   * @param row of the inbox; 0 before cluster version 0.7
   */
  public static void addMessage(InboxMark.Builder mark, ByteString user, InboxItem item, long row) {
    IndexEntry before = mark.getIndex();
    if (!before.getConversation().isEmpty()) {
      IndexEntry.Builder entry =
          before.toBuilder().setHot(true).setTimeMs(Math.max(before.getTimeMs(), item.getTimeMs()));
      if (!item.getSender().equals(user)) {
        entry.setUnreadThrough(Math.max(before.getUnreadThrough(), item.getSequenceId()));
      }
      if (before.hasPreview() && item.getSequenceId() > before.getPreview().getThrough()) {
        addToPreview(entry, user, item);
      }
      mark.setIndex(entry.setLastRow(row));
    }
  }

  /** An item without a sender may stand for several messages, or for the user's own. */
  private static void addToPreview(IndexEntry.Builder entry, ByteString user, InboxItem item) {
    if (item.getSender().isEmpty()) {
      entry.clearPreview();
      return;
    }
    Preview before = entry.getPreview();
    entry.setPreview(
        before.toBuilder()
            .setThrough(item.getSequenceId())
            .setMessageId(item.getSequenceId())
            .setUnreadCount(before.getUnreadCount() + (isUnread(before, user, item) ? 1 : 0))
            .setOldestTimeMs(
                before.getUnreadCount() == 0 ? item.getTimeMs() : before.getOldestTimeMs()));
  }

  private static boolean isUnread(Preview preview, ByteString user, InboxItem item) {
    return item.getSequenceId() > preview.getCursor() && !item.getSender().equals(user);
  }

  /**
   * An inbox has got changes, perhaps of the last message. Only a removal or a new sender changes
   * the count, and a notice follows that.
   */
  public static void addChanges(InboxMark.Builder mark, InboxItem item) {
    IndexEntry before = mark.getIndex();
    if (before.hasPreview() && item.getSequenceId() > before.getPreview().getThrough()) {
      mark.setIndex(
          before.toBuilder()
              .setPreview(
                  before.getPreview().toBuilder()
                      .setThrough(item.getSequenceId())
                      .clearMessageId()));
    }
  }

  private static long metaHash(ByteString meta) {
    return Hashing.murmur3_128().hashBytes(meta.asReadOnlyByteBuffer()).asLong() | 1;
  }

  /** What stays of the entry of an erased conversation. */
  static IndexEntry erased(IndexEntry before, long version, long number) {
    return IndexEntry.newBuilder()
        .setHot(before.getHot())
        .setVersion(version)
        .setChangeNumber(number)
        .build();
  }

  /**
   * The entry after a notice that is not outdated.
   *
   * @param inboxMillis of the inbox's last row
   * @param number of the command
   */
  public static IndexEntry noticed(
      InboxMark mark, DeliveryWrite write, Notice notice, long inboxMillis, long number) {
    IndexEntry before = mark.getIndex();
    if (notice.getErased()) {
      return erased(before, write.getNotify().getVersion(), number);
    }
    boolean isNew = before.getConversation().isEmpty();
    IndexEntry.Builder entry =
        IndexEntry.newBuilder().setHot(before.getHot()).setVersion(write.getNotify().getVersion());
    long last = write.getNotify().getLastSequenceId();
    long laterMillis = isNew ? inboxMillis : before.getTimeMs();
    // A notice that comes after later messages has not counted them.
    if (notice.hasPreview() && mark.getThrough() <= last) {
      entry
          .setPreview(notice.getPreview())
          .setMetaHash(write.getNotify().hasMeta() ? metaHash(write.getNotify().getMeta()) : 0);
    }
    return entry
        .setLastRow(before.getLastRow())
        .setConversation(write.getConversation())
        .setForgotten(notice.getForgotten())
        .setTimeMs(
            mark.getThrough() > last
                ? Math.max(notice.getTimeMs(), laterMillis)
                : notice.getTimeMs())
        .setReadThrough(notice.getReadThrough())
        .setUnreadThrough(Math.max(last, isNew ? mark.getThrough() : before.getUnreadThrough()))
        .setStateHash(notice.getStateHash())
        .setRemovalHash(notice.getRemovalHash())
        .setChangeNumber(
            isNew || notice.getStateHash() != before.getStateHash()
                ? number
                : before.getChangeNumber())
        .build();
  }
}
