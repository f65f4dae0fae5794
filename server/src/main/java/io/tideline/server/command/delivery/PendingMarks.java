package io.tideline.server.command.delivery;

import com.google.common.hash.HashCode;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.WriteBatch;
import io.tideline.proto.internal.v1.ChangeLogHead;
import io.tideline.proto.internal.v1.HotMarks;
import io.tideline.proto.internal.v1.InboxMark;
import io.tideline.proto.internal.v1.IndexEntry;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.failpoint.SmallLimit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The marks of inboxes, with what a log entry has written so far. It keeps each {@link UserIndex}
 * in step with them.
 *
 * <p>Threading: confined to the apply thread. Lifetime: one entry of the log.
 */
public final class PendingMarks {
  /**
   * More conversations than most users write in at a time. Each badge reads them. Part of the
   * format.
   */
  private static final int HOT_MAX = 24;

  private final ReadView view;
  private final WriteBatch out;
  private final Map<ByteString, byte[]> written = new HashMap<>();

  public PendingMarks(ReadView view, WriteBatch out) {
    this.view = view;
    this.out = out;
  }

  public InboxMark mark(byte[] key) throws IOException {
    return InboxMark.parseFrom(read(key));
  }

  public void put(byte[] inbox, byte[] key, InboxMark before, InboxMark mark) throws IOException {
    assert mark.getThrough() >= before.getThrough()
        : "delivery lowers a mark from " + before.getThrough() + " to " + mark.getThrough();
    if (mark.equals(before)) {
      return;
    }
    write(key, mark.toByteArray());
    IndexEntry was = before.getIndex();
    IndexEntry now = mark.getIndex();
    UserIndex index = new UserIndex(inbox);
    List<ByteString> old = was.getHot() ? List.of() : index.sortedKeys(was);
    List<ByteString> fresh = now.getHot() ? List.of() : index.sortedKeys(now);
    for (ByteString sorted : old) {
      if (!fresh.contains(sorted)) {
        out.deleteRecord(RecordTables.TAGGED, sorted.toByteArray());
      }
    }
    for (ByteString sorted : fresh) {
      if (!old.contains(sorted)) {
        out.putRecord(RecordTables.TAGGED, sorted.toByteArray(), new byte[0], WriteBatch.NEVER);
      }
    }
    int moreUnread = unreadRecords(now) - unreadRecords(was);
    if (moreUnread != 0) {
      HotMarks.Builder hot = hotMarks(index);
      write(
          index.hotKey(),
          hot.setUnreadCount(hot.getUnreadCount() + moreUnread).build().toByteArray());
    }
    if (now.getChangeNumber() != was.getChangeNumber()) {
      log(index, was, now);
    }
    if (now.getHot() && !was.getHot()) {
      addHot(inbox, index, key);
    }
  }

  /** Replaces the copy of a conversation's meta, or with null deletes it. */
  public void putMeta(byte[] inbox, HashCode conversation, @Nullable ByteString meta) {
    byte[] key = new UserIndex(inbox).metaKey(conversation);
    if (meta == null) {
      out.deleteRecord(RecordTables.TAGGED, key);
    } else {
      out.putRecord(RecordTables.TAGGED, key, meta.toByteArray(), WriteBatch.NEVER);
    }
  }

  private static int unreadRecords(IndexEntry entry) {
    return !entry.getHot() && UserIndex.mayHaveUnread(entry) ? 1 : 0;
  }

  private HotMarks.Builder hotMarks(UserIndex index) throws IOException {
    return HotMarks.newBuilder().mergeFrom(read(index.hotKey()));
  }

  private void log(UserIndex index, IndexEntry was, IndexEntry now) throws IOException {
    if (!was.getConversation().isEmpty()) {
      out.deleteRecord(RecordTables.TAGGED, index.logKey(was.getChangeNumber()));
    }
    ChangeLogHead before = ChangeLogHead.parseFrom(read(index.logHeadKey()));
    boolean mayRemove = now.getRemovalHash() == 0 || now.getRemovalHash() != was.getRemovalHash();
    ChangeLogHead.Builder head =
        before.toBuilder()
            .setLastNumber(now.getChangeNumber())
            .setRemovalNumber(mayRemove ? 0 : UserIndex.lastRemoval(before));
    if (now.getConversation().isEmpty()) {
      head.setErasedNumber(now.getChangeNumber());
    } else {
      out.putRecord(
          RecordTables.TAGGED,
          index.logKey(now.getChangeNumber()),
          now.getConversation().toByteArray(),
          WriteBatch.NEVER);
    }
    write(index.logHeadKey(), head.build().toByteArray());
  }

  private void addHot(byte[] inbox, UserIndex index, byte[] markKey) throws IOException {
    List<ByteString> hot = new ArrayList<>(hotMarks(index).getHashesList());
    hot.add(TaggedKeys.markHash(markKey));
    if (hot.size() > SmallLimit.HOT_MARKS.or(HOT_MAX)) {
      byte[] key = index.markKey(hot.removeFirst());
      InboxMark oldest = mark(key);
      put(
          inbox,
          key,
          oldest,
          oldest.toBuilder().setIndex(oldest.getIndex().toBuilder().clearHot()).build());
    }
    write(index.hotKey(), hotMarks(index).clearHashes().addAllHashes(hot).build().toByteArray());
  }

  private byte[] read(byte[] key) throws IOException {
    byte[] value = written.get(UnsafeByteOperations.unsafeWrap(key));
    return value != null ? value : UserIndex.value(view, key);
  }

  private void write(byte[] key, byte[] value) {
    written.put(UnsafeByteOperations.unsafeWrap(key), value);
    out.putRecord(RecordTables.TAGGED, key, value, WriteBatch.NEVER);
  }
}
