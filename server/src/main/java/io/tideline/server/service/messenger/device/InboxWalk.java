package io.tideline.server.service.messenger.device;

import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_DIRECT;
import static io.tideline.proto.v1.OriginKind.ORIGIN_KIND_COPY;
import static io.tideline.proto.v1.OriginKind.ORIGIN_KIND_FOLLOW;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.Hint;
import io.tideline.proto.internal.v1.MemberPage;
import io.tideline.proto.internal.v1.MemberRead;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.Origin;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.command.format.WireFields;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Turns one page of inbox rows into events.
 *
 * <p>A copy is sent as it is if it has the next id of its conversation. Any other row only says how
 * far to read there. With the device at 7, a copy of 8 needs no other read; a copy of 10, a
 * reference to 10 and changes through 10 all read (7, 10]. So a row that the inbox lacks leaves no
 * gap in the device.
 *
 * <p>A hint is taken like the row that delivery will bring, but has no place in the inbox. The
 * device's id of the conversation then drops that row.
 */
final class InboxWalk {
  /** A conversation that rows of the page name. */
  private static final class Conversation {
    final ByteString key;

    /** An encoded TimelineId. */
    final byte[] name;

    /** The id after which it is read. The copies through it are sent as they are. */
    long copiedThrough;

    /** How far it is read; 0 if its copies suffice. */
    long readThrough;

    @Nullable Excerpt excerpt;

    Conversation(ByteString key, byte[] name, long copiedThrough) {
      this.key = key;
      this.name = name;
      this.copiedThrough = copiedThrough;
    }
  }

  /**
   * @param conversation null if the row stands only for itself
   */
  private record Row(
      InboxRow stored, Origin origin, @Nullable Conversation conversation, boolean isTrustedCopy) {}

  private final Device device;
  private final Sources sources;
  private final Position position;
  private final EventPage page;
  private final InboxRows format;
  private final byte[][] addedFields;
  private final Map<ByteString, Conversation> named = new HashMap<>();

  /** Those whose copies do not suffice, in the order of need. */
  private final List<Conversation> needed = new ArrayList<>();

  InboxWalk(Device device, Sources sources, Position position, EventPage page) {
    this.device = device;
    this.sources = sources;
    this.position = position;
    this.page = page;
    this.format = device.stores().rows();
    this.addedFields = format.addedFields();
  }

  /** Whether the device then has all that the rows stand for. */
  boolean take(List<InboxRow> inbox) throws Exception {
    List<Row> rows = new ArrayList<>(inbox.size());
    for (InboxRow stored : inbox) {
      rows.add(rowOf(stored, position.doubts(stored.sequenceId())));
    }
    readConversations(rows);
    for (Row row : rows) {
      Conversation conversation = row.conversation();
      if (!(conversation == null ? takeDirect(row.stored()) : take(row, conversation))) {
        return false;
      }
      position.passInbox(row.stored().sequenceId());
    }
    return true;
  }

  /** Whether the device then has all messages among the hints. */
  boolean takeHinted(List<Hint> hints) throws Exception {
    List<Row> rows = new ArrayList<>(hints.size());
    for (Hint hint : hints) {
      byte[] entry = hint.getMessage().getEntry().toByteArray();
      rows.add(rowOf(InboxRow.of(new WireFields(entry)), false));
    }
    readConversations(rows);
    for (Row row : rows) {
      Conversation conversation = row.conversation();
      if (conversation != null && !take(row, conversation)) {
        return false;
      }
    }
    return true;
  }

  /**
   * For a backlog: queues the conversations of which the device lacks anything. Whether all rows
   * were taken.
   */
  boolean queue(List<InboxRow> inbox, DeviceState state) throws IOException {
    for (InboxRow stored : inbox) {
      Row row = rowOf(stored, position.doubts(stored.sequenceId()));
      Conversation conversation = row.conversation();
      boolean isTaken =
          conversation == null
              ? takeDirect(stored)
              : !isNew(row.origin()) || state.defers(conversation.key);
      if (!isTaken) {
        return false;
      }
      state.stored.setBacklogAfter(stored.sequenceId());
    }
    return true;
  }

  private boolean isNew(Origin origin) {
    ByteString key = origin.getConversation();
    return origin.getKind() == ORIGIN_KIND_FOLLOW
        ? !position.followed().contains(key)
        : origin.getSequenceId() > position.idOf(key);
  }

  private Row rowOf(InboxRow stored, boolean isDoubted) throws IOException {
    Origin origin = stored.origin();
    if (origin == null) {
      origin = format.originOf(stored.parse()).orElse(Origin.getDefaultInstance());
    }
    // The original of an expired copy may live on: its TTL may have been raised since.
    boolean isTrustedCopy =
        origin.getKind() == ORIGIN_KIND_COPY
            && !isDoubted
            && !hasExpired(origin)
            && position.takesCopy(origin.getConversation(), origin.getSequenceId());
    Conversation conversation = named.get(origin.getConversation());
    return new Row(
        stored,
        origin,
        conversation != null ? conversation : addConversation(origin.getConversation()),
        isTrustedCopy);
  }

  /** Null if the key is no conversation of the store. */
  private @Nullable Conversation addConversation(ByteString key) {
    byte[] name = Position.conversationOf(key, device.stores().conversations().schema());
    if (name == null) {
      return null;
    }
    Conversation conversation = new Conversation(key, name, position.idOf(key));
    named.put(key, conversation);
    return conversation;
  }

  private void plan(Row row) {
    Conversation conversation = row.conversation();
    if (conversation == null || row.origin().getKind() == ORIGIN_KIND_FOLLOW) {
      return;
    }
    long id = row.origin().getSequenceId();
    if (conversation.readThrough != 0) {
      conversation.readThrough = Math.max(conversation.readThrough, id);
    } else if (id == conversation.copiedThrough + 1 && row.isTrustedCopy()) {
      conversation.copiedThrough = id;
    } else if (id > conversation.copiedThrough) {
      conversation.readThrough = id;
      needed.add(conversation);
    }
  }

  private void readConversations(List<Row> rows) throws Exception {
    rows.forEach(this::plan);
    List<MemberRead> reads = new ArrayList<>(needed.size());
    for (Conversation conversation : needed) {
      reads.add(
          position
              .read(conversation.key, conversation.readThrough)
              .setAfter(conversation.copiedThrough)
              .build());
    }
    List<MemberPage> pages = sources.conversations(reads, page.room());
    for (int i = 0; i < needed.size(); i++) {
      needed.get(i).excerpt = new Excerpt(needed.get(i).key, pages.get(i), position, page);
    }
  }

  private boolean takeDirect(InboxRow row) throws IOException {
    // A row with an origin was delivered for an earlier store with other identifiers.
    if (!device.getsDirect() || row.origin() != null) {
      return true;
    }
    DeviceEvent event =
        DeviceEvent.newBuilder()
            .setKind(DEVICE_EVENT_KIND_DIRECT)
            .setSequenceId(row.sequenceId())
            .setEntry(row.parse())
            .build();
    return page.add(ByteString.EMPTY, event, row.timeMillis());
  }

  private boolean take(Row row, Conversation conversation) throws Exception {
    long id = row.origin().getSequenceId();
    if (row.origin().getKind() == ORIGIN_KIND_FOLLOW) {
      position.follow(conversation.key);
      return true;
    }
    if (id <= position.idOf(conversation.key)) {
      return true;
    }
    if (row.isTrustedCopy() && id <= conversation.copiedThrough) {
      return takeCopy(row, conversation);
    }
    Excerpt excerpt = Objects.requireNonNull(conversation.excerpt);
    DeviceState state = position.state();
    if (state != null) {
      boolean isTaken = excerpt.takeThrough(id);
      // The queue's read also finds what was removed after the user had left.
      boolean needsQueue =
          excerpt.read().hasError() || (isTaken && id > excerpt.read().getLastSequenceId());
      return needsQueue ? state.defers(conversation.key) : isTaken;
    }
    return excerpt.takeThrough(id)
        && (id
                <= Math.max(
                    excerpt.read().getLastSequenceId(), position.removalsAfter(conversation.key))
            || !excerpt.read().getKnown()
            || takeRest(conversation.key));
  }

  /** Reads on beyond the user's last period, for what was taken away after they had left. */
  private boolean takeRest(ByteString conversation) throws Exception {
    if (page.room().isFull()) {
      return false;
    }
    MemberPage read =
        sources.conversations(position.readsToEnd(List.of(conversation)), page.room()).getFirst();
    return new Excerpt(conversation, read, position, page).takeThrough(Long.MAX_VALUE);
  }

  private boolean takeCopy(Row row, Conversation conversation) {
    Origin origin = row.origin();
    Event event =
        new CopyEvent(row.stored(), origin, endOf(origin), conversation.name, addedFields);
    if (!page.add(conversation.key, event, origin.getAppendTimeMs())) {
      return false;
    }
    position.move(conversation.key, origin.getSequenceId());
    return true;
  }

  /** When a TTL ends a message; 0 for never. */
  private long endOf(Origin origin) {
    long storeTtlMillis = device.stores().conversations().options().getTtlMs();
    return ConversationViews.shorter(
        origin.getExpireTimeMs(),
        storeTtlMillis == 0 ? 0 : origin.getAppendTimeMs() + storeTtlMillis);
  }

  private boolean hasExpired(Origin origin) {
    return endOf(origin) != 0 && endOf(origin) <= device.nowMillis();
  }
}
