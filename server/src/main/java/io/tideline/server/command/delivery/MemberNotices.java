package io.tideline.server.command.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.internal.v1.Notice;
import io.tideline.proto.internal.v1.Notices;
import io.tideline.proto.internal.v1.Preview;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.Revision;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.Sight;
import io.tideline.server.messenger.UserNames;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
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

  /** Each notice carries the meta, and each member's index keeps it. */
  private static final int PREVIEW_META_BYTES_MAX = 2 << 10;

  /**
   * @param sender null if it is recalled, and empty if it is not known
   */
  private record Row(long id, long timeMillis, @Nullable ByteString sender, boolean isChanged) {}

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

  /** Null if there is none, or if no previews are made. */
  private final byte @Nullable [] meta;

  private final boolean makesPreviews;
  private final boolean hashesRemovals;
  private final long firstRetained;
  private final long previewEpoch;

  /** The newest row through each id that was asked for. Most members ask for the same. */
  private final Map<Long, Optional<Row>> rows = new HashMap<>();

  /**
   * @param floorEpoch what the id floor of the partition adds to an epoch. Empty for no previews,
   *     as before cluster version 0.7
   * @param hashesRemovals false before cluster version 0.8
   */
  public MemberNotices(
      ReadView view,
      Messages messages,
      byte[] conversation,
      String senderField,
      OptionalLong floorEpoch,
      boolean hashesRemovals)
      throws IOException {
    boolean takesPreviews = floorEpoch.isPresent();
    this.view = view;
    this.hashesRemovals = hashesRemovals;
    this.messages = messages;
    this.conversation = conversation;
    this.senderField = senderField;
    this.state =
        ConversationRecords.state(view, conversation)
            .orElse(ConversationState.getDefaultInstance());
    var head = view.head(conversation);
    this.lastId = head.map(it -> it.lastSequenceId()).orElse(0L);
    this.epoch = head.map(it -> it.epoch()).orElse(0L);
    this.previewEpoch = floorEpoch.orElse(0) + epoch;
    this.meta =
        takesPreviews
            ? view.record(RecordTables.META, conversation)
                .map(it -> MetaRecord.decode(it).value())
                .orElse(null)
            : null;
    this.makesPreviews =
        takesPreviews
            && state.getTtlMs() == 0
            && (meta == null || meta.length <= PREVIEW_META_BYTES_MAX);
    this.firstRetained =
        makesPreviews ? view.firstRetainedSequenceId(conversation).orElse(lastId + 1) : 0;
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

  /** As {@link #stateHash}, but a read mark leaves it alone. Never 0. */
  private long removalHash(MemberState member) {
    return stateHash(member, state, null) | 1;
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
    if (meta != null && all.getNoticesList().stream().anyMatch(Notice::hasPreview)) {
      all.setMeta(UnsafeByteOperations.unsafeWrap(meta));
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
    if (hashesRemovals) {
      notice.setRemovalHash(removalHash(member));
    }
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
    if (makesPreviews && sight.isMember()) {
      preview(user, sight, cursor == null ? 0 : cursor.sequenceId(), last)
          .ifPresent(notice::setPreview);
    }
    return notice
        .setTimeMs(last == null ? Long.MIN_VALUE : last.timeMillis)
        .setReadThrough(unread == null ? lastId : 0);
  }

  /** Empty if unread messages are gone, too many to count, or of unknown senders. */
  private Optional<Preview> preview(ByteString user, Sight sight, long cursor, @Nullable Row last)
      throws IOException {
    List<Sight.Range> unread = sight.unread().ranges();
    if (Math.max(cursor, unread.getFirst().after()) + 1 < firstRetained) {
      return Optional.empty();
    }
    Preview.Builder preview =
        Preview.newBuilder()
            .setThrough(lastId)
            .setCursor(cursor)
            .setEpoch(previewEpoch)
            .setFirstRetained(sight.ceiling(firstRetained, lastId));
    if (last != null && last.sender != null && sight.has(last.id) && !last.isChanged) {
      preview.setMessageId(last.id).setOldestTimeMs(last.timeMillis);
    }
    int rowsLeft = ROWS_MAX;
    for (Sight.Range range : unread.reversed()) {
      long floor = Math.max(cursor, range.after());
      long through = Math.min(lastId, range.through());
      while (through > floor) {
        Row row = rowThrough(through).orElse(null);
        if (row == null || row.id <= floor) {
          break;
        }
        if (--rowsLeft == 0 || (row.sender != null && row.sender.isEmpty())) {
          return Optional.empty();
        }
        if (row.sender != null && !row.sender.equals(user)) {
          preview.setUnreadCount(preview.getUnreadCount() + 1);
        }
        preview.setOldestTimeMs(row.timeMillis);
        through = row.id - 1;
      }
    }
    return Optional.of(preview.build());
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
        known = row.next() ? Optional.of(rowOf(row)) : Optional.empty();
      }
      rows.put(id, known);
    }
    return known;
  }

  private Row rowOf(RowCursor row) throws IOException {
    byte[] value = row.value();
    return new Row(
        row.sequenceId(),
        row.timestampMillis(),
        Revision.isRecalled(value) ? null : InboxRows.senderOf(value, senderField),
        Revision.of(value) != 0 || Revision.hasReactions(value));
  }
}
