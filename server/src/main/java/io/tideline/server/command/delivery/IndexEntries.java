package io.tideline.server.command.delivery;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.InboxItem;
import io.tideline.proto.internal.v1.InboxMark;
import io.tideline.proto.internal.v1.IndexEntry;
import io.tideline.proto.internal.v1.Notice;

/**
 * What messages and notices make of a conversation's entry in a {@link UserIndex}. They may come in
 * any order.
 */
public final class IndexEntries {
  private IndexEntries() {}

  /** An inbox has got a message. Without an entry, the first notice covers it. */
  public static void addMessage(InboxMark.Builder mark, ByteString user, InboxItem item) {
    IndexEntry before = mark.getIndex();
    if (!before.getConversation().isEmpty()) {
      IndexEntry.Builder entry =
          before.toBuilder().setHot(true).setTimeMs(Math.max(before.getTimeMs(), item.getTimeMs()));
      if (!item.getSender().equals(user)) {
        entry.setUnreadThrough(Math.max(before.getUnreadThrough(), item.getSequenceId()));
      }
      mark.setIndex(entry);
    }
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
    boolean isNew = before.getConversation().isEmpty();
    IndexEntry.Builder entry =
        IndexEntry.newBuilder().setHot(before.getHot()).setVersion(write.getNotify().getVersion());
    if (notice.getErased()) {
      return entry.setChangeNumber(number).build();
    }
    long last = write.getNotify().getLastSequenceId();
    long laterMillis = isNew ? inboxMillis : before.getTimeMs();
    return entry
        .setConversation(write.getConversation())
        .setForgotten(notice.getForgotten())
        .setTimeMs(
            mark.getThrough() > last
                ? Math.max(notice.getTimeMs(), laterMillis)
                : notice.getTimeMs())
        .setReadThrough(notice.getReadThrough())
        .setUnreadThrough(Math.max(last, isNew ? mark.getThrough() : before.getUnreadThrough()))
        .setStateHash(notice.getStateHash())
        .setChangeNumber(
            isNew || notice.getStateHash() != before.getStateHash()
                ? number
                : before.getChangeNumber())
        .build();
  }
}
