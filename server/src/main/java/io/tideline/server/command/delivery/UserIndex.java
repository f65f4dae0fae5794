package io.tideline.server.command.delivery;

import com.google.common.hash.HashCode;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.proto.internal.v1.ChangeLogHead;
import io.tideline.proto.internal.v1.HotMarks;
import io.tideline.proto.internal.v1.InboxMark;
import io.tideline.proto.internal.v1.IndexEntry;
import io.tideline.proto.internal.v1.Preview;
import io.tideline.proto.internal.v1.UserIndexPage;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A user's conversations, beside their inbox: by time, with something unread, and by their last
 * change of state. So a list, a badge and a device open only those that matter. It holds bounds;
 * the conversations decide. Only a list that asks for it takes its rows from the {@link Preview}s.
 *
 * <pre>
 *   1                         HotMarks
 *   2  ~time i64  conversation   nothing
 *   3  conversation           nothing: it may have unread messages
 *   4                         ChangeLogHead
 *   5  number i64             the conversation whose last change has this number
 *   6  hash of the conversation  its meta, for a preview; from cluster version 0.7
 * </pre>
 *
 * <p>Keys follow {@link TaggedKeys#userIndex}. Moving the records 2 and 3 would double what a
 * message writes. So the few <i>hot</i> conversations have none, and readers take their marks.
 */
public final class UserIndex {
  // On disk, never renumbered.
  private static final byte HOT = 1;
  private static final byte BY_TIME = 2;
  private static final byte UNREAD = 3;
  private static final byte LOG_HEAD = 4;
  private static final byte LOG = 5;
  private static final byte META = 6;

  private static final int ANSWER_BYTES_MAX = 1 << 20;

  private final byte[] inbox;

  public UserIndex(byte[] inbox) {
    this.inbox = inbox;
  }

  byte[] hotKey() {
    return key(HOT);
  }

  byte[] logHeadKey() {
    return key(LOG_HEAD);
  }

  byte[] logKey(long number) {
    return key(LOG, Longs.toByteArray(number));
  }

  byte[] metaKey(HashCode conversation) {
    return key(META, conversation.asBytes());
  }

  public InboxMark mark(ReadView view, HashCode conversation) throws IOException {
    return InboxMark.parseFrom(value(view, TaggedKeys.mark(inbox, conversation)));
  }

  /** Of a conversation whose entry has a hash of its meta. */
  public Optional<byte[]> meta(ReadView view, HashCode conversation) throws IOException {
    return view.record(RecordTables.TAGGED, metaKey(conversation));
  }

  byte[] markKey(ByteString hash) {
    return TaggedKeys.mark(inbox, HashCode.fromBytes(hash.toByteArray()));
  }

  /** The keys of the records 2 and 3 that an entry has unless it is hot. */
  List<ByteString> sortedKeys(IndexEntry entry) {
    if (entry.getConversation().isEmpty() || entry.getForgotten()) {
      return List.of();
    }
    byte[] name = entry.getConversation().toByteArray();
    ByteString byTime =
        ByteString.copyFrom(
            key(BY_TIME, Longs.toByteArray(entry.getTimeMs() ^ Long.MAX_VALUE), name));
    return mayHaveUnread(entry)
        ? List.of(byTime, ByteString.copyFrom(key(UNREAD, name)))
        : List.of(byTime);
  }

  public static boolean mayHaveUnread(IndexEntry entry) {
    return !entry.getForgotten() && entry.getUnreadThrough() > entry.getReadThrough();
  }

  private byte[] key(int kind, byte[]... parts) {
    return TaggedKeys.userIndex(inbox, Bytes.concat(new byte[] {(byte) kind}, Bytes.concat(parts)));
  }

  public UserIndexPage.Builder newest(ReadView view, int limit) throws IOException {
    return sorted(view, BY_TIME, limit);
  }

  public UserIndexPage.Builder unread(ReadView view, int limit) throws IOException {
    return sorted(view, UNREAD, limit);
  }

  /** Merges the stored records of a kind with those that the hot entries would have. */
  private UserIndexPage.Builder sorted(ReadView view, byte kind, int limit) throws IOException {
    ByteString prefix = ByteString.copyFrom(key(kind));
    List<ByteString> keys = new ArrayList<>();
    HotMarks hot = HotMarks.parseFrom(value(view, hotKey()));
    int wanted = kind == UNREAD ? Math.min(limit + 1, hot.getUnreadCount()) : limit + 1;
    try (RecordCursor records = view.records(RecordTables.TAGGED, key(kind), key(kind + 1))) {
      for (long bytes = 0;
          keys.size() < wanted && bytes <= ANSWER_BYTES_MAX && records.next();
          bytes += keys.getLast().size()) {
        keys.add(ByteString.copyFrom(records.key()));
      }
    }
    for (ByteString hash : hot.getHashesList()) {
      for (ByteString key :
          sortedKeys(InboxMark.parseFrom(value(view, markKey(hash))).getIndex())) {
        if (key.startsWith(prefix)) {
          keys.add(key);
        }
      }
    }
    keys.sort(ByteString.unsignedLexicographicalComparator());
    UserIndexPage.Builder answer = UserIndexPage.newBuilder();
    long bytes = 0;
    for (ByteString key : keys) {
      bytes += key.size();
      if (answer.getConversationsCount() == limit || bytes > ANSWER_BYTES_MAX) {
        return answer.setHasMore(true);
      }
      ByteBuffer rest = key.substring(prefix.size()).asReadOnlyByteBuffer();
      answer
          .addNumbers(kind == BY_TIME ? rest.getLong() ^ Long.MAX_VALUE : 0)
          .addConversations(ByteString.copyFrom(rest));
    }
    return answer;
  }

  /** No later change of a log has removed a message. */
  static long lastRemoval(ChangeLogHead head) {
    return head.getRemovalNumber() == 0 ? head.getLastNumber() : head.getRemovalNumber();
  }

  /**
   * @param onlyAfterRemoval as in {@code ReadUserIndexRequest}
   */
  public UserIndexPage.Builder changes(
      ReadView view, long after, int limit, boolean onlyAfterRemoval) throws IOException {
    ChangeLogHead head = ChangeLogHead.parseFrom(value(view, logHeadKey()));
    UserIndexPage.Builder answer =
        UserIndexPage.newBuilder()
            .setLastNumber(head.getLastNumber())
            .setErasedNumber(head.getErasedNumber());
    if (after >= (onlyAfterRemoval ? lastRemoval(head) : head.getLastNumber())) {
      return answer;
    }
    try (RecordCursor records =
        view.records(RecordTables.TAGGED, logKey(after + 1), key(LOG + 1))) {
      long bytes = 0;
      while (records.next()) {
        byte[] key = records.key();
        byte[] name = records.value();
        bytes += name.length;
        if (answer.getConversationsCount() == limit || bytes > ANSWER_BYTES_MAX) {
          return answer.setHasMore(true);
        }
        answer
            .addConversations(ByteString.copyFrom(name))
            .addNumbers(ByteBuffer.wrap(key).getLong(key.length - Long.BYTES));
      }
    }
    return answer;
  }

  /** Empty if there is no such record. */
  static byte[] value(ReadView view, byte[] key) throws IOException {
    return view.record(RecordTables.TAGGED, key).orElse(new byte[0]);
  }
}
