package io.tideline.client;

import static io.tideline.client.EntryReader.DELIMITED;
import static io.tideline.client.EntryReader.VARINT;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.ListConversationsResponse;
import io.tideline.proto.v1.TimelineId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Reads a page of a conversation list, as {@link EntryPages} does one of Scan. */
final class WireConversations {

  private static final int CONVERSATIONS =
      ListConversationsResponse.CONVERSATIONS_FIELD_NUMBER << 3 | DELIMITED;
  private static final int NEXT_PAGE_TOKEN =
      ListConversationsResponse.NEXT_PAGE_TOKEN_FIELD_NUMBER << 3 | DELIMITED;
  private static final int SESSION_TOKEN =
      ListConversationsResponse.SESSION_TOKEN_FIELD_NUMBER << 3 | DELIMITED;

  private static final int COUNTS =
      io.tideline.proto.v1.Conversation.COUNTS_FIELD_NUMBER << 3 | DELIMITED;
  private static final int COUNT_NAME = 1 << 3 | DELIMITED;
  private static final int COUNT_VALUE = 2 << 3 | VARINT;
  private static final int TIMELINE =
      io.tideline.proto.v1.Conversation.TIMELINE_FIELD_NUMBER << 3 | DELIMITED;
  private static final int LAST_MESSAGE =
      io.tideline.proto.v1.Conversation.LAST_MESSAGE_FIELD_NUMBER << 3 | DELIMITED;
  private static final int UNREAD_COUNT =
      io.tideline.proto.v1.Conversation.UNREAD_COUNT_FIELD_NUMBER << 3 | VARINT;
  private static final int UNREAD_CAPPED =
      io.tideline.proto.v1.Conversation.UNREAD_CAPPED_FIELD_NUMBER << 3 | VARINT;
  private static final int CURSOR_SEQUENCE_ID =
      io.tideline.proto.v1.Conversation.CURSOR_SEQUENCE_ID_FIELD_NUMBER << 3 | VARINT;
  private static final int META =
      io.tideline.proto.v1.Conversation.META_FIELD_NUMBER << 3 | DELIMITED;
  private static final int MEMBERSHIP =
      io.tideline.proto.v1.Conversation.MEMBERSHIP_FIELD_NUMBER << 3 | DELIMITED;
  private static final int COVERAGE =
      io.tideline.proto.v1.Conversation.COVERAGE_FIELD_NUMBER << 3 | DELIMITED;
  private static final int ERROR =
      io.tideline.proto.v1.Conversation.ERROR_FIELD_NUMBER << 3 | DELIMITED;

  private final String store;
  private final EntryReader reader;
  private final CodedInputStream in;
  private final ReadFields.Collector metaFields = new ReadFields.Collector();
  private final ReadFields.Collector membershipFields = new ReadFields.Collector();

  private WireConversations(String store, ByteString reply) {
    this.store = store;
    this.reader = new EntryReader(reply);
    this.in = reader.in();
  }

  /**
   * @param session gets the reply's session token
   */
  static ConversationPage read(String store, ByteString reply, Consumer<ByteString> session) {
    try {
      return new WireConversations(store, reply).page(session);
    } catch (IOException e) {
      throw EntryReader.unreadable(e);
    }
  }

  /** Of a row that is parsed already. */
  static Conversation fromWire(TimelineKey timeline, io.tideline.proto.v1.Conversation wire) {
    Map<String, Integer> counts = new TreeMap<>();
    wire.getCountsMap().forEach((name, count) -> counts.put(name, count.intValue()));
    return new Conversation(
        timeline,
        wire.hasLastMessage() ? WireEntries.fromWire(wire.getLastMessage()) : null,
        wire.getUnreadCount(),
        wire.getUnreadCapped(),
        wire.getCursorSequenceId(),
        WireValues.fromWire(wire.getMeta()),
        WireValues.fromWire(wire.getMembership()),
        WireEntries.fromWire(wire.getCoverage()),
        wire.hasError() ? MultiRead.failure(wire.getError(), timeline.store()) : null,
        counts);
  }

  private ConversationPage page(Consumer<ByteString> session) throws IOException {
    List<Conversation> conversations = new ArrayList<>();
    ByteString nextPageToken = ByteString.EMPTY;
    ByteString sessionToken = ByteString.EMPTY;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case CONVERSATIONS -> conversations.add(conversation());
        case NEXT_PAGE_TOKEN -> nextPageToken = in.readBytes();
        case SESSION_TOKEN -> sessionToken = in.readBytes();
        default -> reader.skip(tag);
      }
    }
    session.accept(sessionToken);
    return new ConversationPage(conversations, nextPageToken);
  }

  private Conversation conversation() throws IOException {
    int outer = reader.enter();
    Identifier timeline = null;
    Entry last = null;
    int unread = 0;
    boolean isCapped = false;
    long cursor = 0;
    Message meta = Message.empty();
    Message membership = Message.empty();
    var coverage = io.tideline.proto.v1.Coverage.getDefaultInstance();
    ItemError error = null;
    Map<String, Integer> counts = Map.of();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case TIMELINE -> timeline = identifier();
        case LAST_MESSAGE -> last = reader.entry();
        case UNREAD_COUNT -> unread = in.readInt32();
        case UNREAD_CAPPED -> isCapped = in.readBool();
        case CURSOR_SEQUENCE_ID -> cursor = in.readSInt64();
        case META -> meta = reader.message(metaFields);
        case MEMBERSHIP -> membership = reader.message(membershipFields);
        case COVERAGE -> coverage = reader.parse(coverage.getParserForType());
        case COUNTS -> counts = withCount(counts);
        case ERROR -> error = reader.parse(ItemError.parser());
        default -> reader.skip(tag);
      }
    }
    in.popLimit(outer);
    if (timeline == null) {
      throw new IOException("a conversation has no timeline");
    }
    return new Conversation(
        new TimelineKey(store, timeline),
        last,
        unread,
        isCapped,
        cursor,
        meta,
        membership,
        WireEntries.fromWire(coverage),
        error == null ? null : MultiRead.failure(error, store),
        counts);
  }

  private Map<String, Integer> withCount(Map<String, Integer> counts) throws IOException {
    int outer = reader.enter();
    String name = "";
    int count = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case COUNT_NAME -> name = in.readStringRequireUtf8();
        case COUNT_VALUE -> count = in.readInt32();
        default -> reader.skip(tag);
      }
    }
    in.popLimit(outer);
    Map<String, Integer> more = new TreeMap<>(counts);
    more.put(name, count);
    return more;
  }

  private Identifier identifier() throws IOException {
    String name = reader.shortName();
    return name != null
        ? Identifier.ofValues(List.of(Value.of(name)))
        : WireValues.fromWire(reader.parse(TimelineId.parser()));
  }
}
