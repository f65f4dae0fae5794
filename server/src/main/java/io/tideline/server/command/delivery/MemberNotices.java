package io.tideline.server.command.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.internal.v1.Notice;
import io.tideline.proto.internal.v1.Notices;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.Revision;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.Sight;
import io.tideline.server.messenger.UserNames;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tells how one conversation stands for its members, for their {@link UserIndex}.
 *
 * <p>Threading: confined to one thread. Lifetime: that of the view.
 */
public final class MemberNotices {
  /**
   * Where so many rows do not decide, the bounds stay loose. That costs a list or a badge one read.
   */
  private static final int ROWS_MAX = 64;

  /**
   * @param sender null if it is recalled
   */
  private record Row(long id, long timeMillis, @Nullable ByteString sender) {}

  /** As {@link ReadView#scan}, without CHANGE entries. */
  public interface Messages {
    RowCursor scan(ReadView view, byte[] timeline, long low, long high, Direction direction)
        throws IOException;
  }

  private final ReadView view;
  private final Messages messages;
  private final byte[] conversation;
  private final String senderField;
  private final ConversationState state;
  private final long lastId;
  private final long epoch;

  /** The newest row through each id that was asked for. Most members ask for the same. */
  private final Map<Long, Optional<Row>> rows = new HashMap<>();

  public MemberNotices(ReadView view, Messages messages, byte[] conversation, String senderField)
      throws IOException {
    this.view = view;
    this.messages = messages;
    this.conversation = conversation;
    this.senderField = senderField;
    this.state =
        ConversationRecords.state(view, conversation)
            .orElse(ConversationState.getDefaultInstance());
    var head = view.head(conversation);
    this.lastId = head.map(it -> it.lastSequenceId()).orElse(0L);
    this.epoch = head.map(it -> it.epoch()).orElse(0L);
  }

  /** Whether the member's devices read the conversation itself, because it is a large group. */
  public static boolean readsDirectly(MemberState member, ConversationState state) {
    return state.hasLargeAfter() && MemberIds.lastId(member) > state.getLargeAfter();
  }

  /** The cursor of the reader with a user's name; null for none. */
  public static @Nullable CursorRecord cursor(
      ReadView view, byte[] conversation, byte[] user, long epoch) throws IOException {
    Optional<String> reader = UserNames.textOf(IdentifierCodec.decode(user).getFirst());
    return reader.isEmpty()
        ? null
        : CursorRecord.read(view, conversation, reader.get().getBytes(UTF_8), epoch);
  }

  /** Changes with all that a device cannot learn from entries, except for the member's fields. */
  public static long stateHash(
      MemberState member, ConversationState state, @Nullable CursorRecord cursor) {
    return Hashing.murmur3_128()
        .newHasher()
        .putLong(member.getVersion())
        .putLong(state.getNoticeVersion())
        .putBoolean(state.hasLargeAfter())
        .putBytes(cursor == null ? new byte[0] : cursor.encode())
        .hash()
        .asLong();
  }

  /**
   * Without a version.
   *
   * @param members as this view has them
   */
  public Notices.Builder of(List<NamedMember> members, long nowMillis) throws IOException {
    Notices.Builder all = Notices.newBuilder().setLastSequenceId(lastId).setTimeMs(nowMillis);
    for (NamedMember member : members) {
      all.setTimeMs(Math.max(all.getTimeMs(), member.getState().getJoinTimeMs()))
          .addNotices(of(member.getUser(), member.getState()));
    }
    return all;
  }

  private Notice.Builder of(ByteString user, MemberState member) throws IOException {
    Notice.Builder notice = Notice.newBuilder().setUser(user);
    if (state.getClosed()) {
      return notice.setErased(true);
    }
    CursorRecord cursor = cursor(view, conversation, user.toByteArray(), epoch);
    notice.setStateHash(stateHash(member, state, cursor)).setForgotten(Sight.isForgotten(member));
    Sight sight = Sight.of(member);
    if (sight.isMember() && state.hasLargeAfter()) {
      return notice.setTimeMs(Long.MAX_VALUE).setReadThrough(-1);
    }
    Row last = newest(sight, 0, _ -> true);
    Row unread =
        newest(
            sight.unread(),
            cursor == null ? 0 : cursor.sequenceId(),
            sender -> !sender.equals(user));
    return notice
        .setTimeMs(last == null ? Long.MIN_VALUE : last.timeMillis)
        .setReadThrough(unread == null ? lastId : 0);
  }

  /**
   * A row that is no older than the newest visible message of such a sender after an id; null if
   * there is no such message.
   */
  private @Nullable Row newest(Sight sight, long after, Predicate<ByteString> isWanted)
      throws IOException {
    int rowsLeft = ROWS_MAX;
    for (Sight.Range range : sight.ranges().reversed()) {
      long floor = Math.max(after, range.after());
      long through = Math.min(lastId, range.through());
      while (through > floor) {
        Row row = rowThrough(through).orElse(null);
        if (row == null
            || --rowsLeft == 0
            || (row.id > floor && row.sender != null && isWanted.test(row.sender))) {
          return row;
        }
        through = row.id - 1;
      }
    }
    return null;
  }

  private Optional<Row> rowThrough(long id) throws IOException {
    Optional<Row> known = rows.get(id);
    if (known == null) {
      try (RowCursor row = messages.scan(view, conversation, 1, id + 1, Direction.BACKWARD)) {
        known =
            row.next()
                ? Optional.of(new Row(row.sequenceId(), row.timestampMillis(), senderOf(row)))
                : Optional.empty();
      }
      rows.put(id, known);
    }
    return known;
  }

  private @Nullable ByteString senderOf(RowCursor row) throws IOException {
    byte[] value = row.value();
    return Revision.isRecalled(value) ? null : InboxRows.senderOf(value, senderField);
  }
}
