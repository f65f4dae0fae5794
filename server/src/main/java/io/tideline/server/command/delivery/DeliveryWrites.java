package io.tideline.server.command.delivery;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.InboxAppend;
import io.tideline.proto.internal.v1.InboxItem;
import io.tideline.proto.internal.v1.Notice;
import io.tideline.server.command.format.FormatException;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/** What the log, admission and watchers need to know of a {@link DeliveryWrite}. */
public final class DeliveryWrites {
  /** Of a row or a mark, without its timeline and value. */
  private static final int ROW_BYTES = 48;

  /** Of a membership record with one period, without its timeline. */
  private static final int MEMBERSHIP_BYTES = 192;

  /** What a notice may put and delete. */
  public static final int NOTICE_RECORDS = 7;

  private DeliveryWrites() {}

  /** Without the slow search for unknown fields, which the version gate keeps out. */
  public static DeliveryWrite parse(byte[] bytes) throws FormatException {
    try {
      return DeliveryWrite.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      FormatException wrapped = new FormatException("a delivery is unreadable: " + e.getMessage());
      wrapped.initCause(e);
      throw wrapped;
    }
  }

  /** What applying it may write. Withdrawals have a budget for each log entry instead. */
  public static long writtenBytes(DeliveryWrite write) {
    InboxAppend append = write.getAppend();
    long valueBytes = append.getFollow().getEntry().size();
    for (InboxItem item : append.getItemsList()) {
      valueBytes += item.getEntry().size();
    }
    long rowsAndMark = append.getItemsCount() + (append.hasFollow() ? 2L : 1L);
    long bytes = 0;
    for (ByteString user : append.getUsersList()) {
      bytes += valueBytes + rowsAndMark * (ROW_BYTES + user.size());
    }
    long recordBytes = MEMBERSHIP_BYTES + (long) write.getConversation().size();
    for (Notice notice : write.getNotify().getNoticesList()) {
      bytes +=
          NOTICE_RECORDS
              * ((long) ROW_BYTES + notice.getUser().size() + write.getConversation().size());
      bytes += notice.hasPreview() ? write.getNotify().getMeta().size() : 0;
    }
    return bytes + write.getPublish().getMembersCount() * recordBytes;
  }

  /** Names the inboxes that may get new rows. */
  public static void forEachFilled(DeliveryWrite write, Consumer<byte[]> action) {
    InboxAppend append = write.getAppend();
    if (append.getItemsCount() > 0 || append.hasFollow()) {
      append.getUsersList().forEach(user -> action.accept(user.toByteArray()));
    }
  }

  /** Names the inboxes whose log of changes may grow. */
  public static void forEachNoticed(DeliveryWrite write, Consumer<byte[]> action) {
    write
        .getNotify()
        .getNoticesList()
        .forEach(notice -> action.accept(notice.getUser().toByteArray()));
    if (write.hasFieldsChanged()) {
      action.accept(write.getFieldsChanged().getUser().toByteArray());
    }
  }

  /** Names the timeline and the bytes of each item, search and membership record. */
  public static void forEachAccess(DeliveryWrite write, ObjIntConsumer<byte[]> action) {
    for (ByteString user : write.getAppend().getUsersList()) {
      byte[] inbox = user.toByteArray();
      for (InboxItem item : write.getAppend().getItemsList()) {
        action.accept(inbox, item.getEntry().size());
      }
    }
    for (var search : write.getWithdraw().getInboxesList()) {
      action.accept(search.getUser().toByteArray(), 0);
    }
    for (var member : write.getPublish().getMembersList()) {
      action.accept(MembershipRecords.key(member.getUser(), write.getConversation()), 0);
    }
  }
}
