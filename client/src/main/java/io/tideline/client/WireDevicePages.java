package io.tideline.client;

import static io.tideline.client.EntryReader.DELIMITED;
import static io.tideline.client.EntryReader.VARINT;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.tideline.proto.v1.DeviceEventKind;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.proto.v1.TimelineId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Reads the replies of SyncInbox, as {@link EntryPages} does those of Scan. */
final class WireDevicePages {

  private static final int EVENTS = SyncInboxResponse.EVENTS_FIELD_NUMBER << 3 | DELIMITED;
  private static final int POSITION = SyncInboxResponse.POSITION_FIELD_NUMBER << 3 | DELIMITED;
  private static final int HAS_MORE = SyncInboxResponse.HAS_MORE_FIELD_NUMBER << 3 | VARINT;
  private static final int PATCH = SyncInboxResponse.POSITION_PATCH_FIELD_NUMBER << 3 | DELIMITED;

  private static final int KIND = io.tideline.proto.v1.DeviceEvent.KIND_FIELD_NUMBER << 3 | VARINT;
  private static final int CONVERSATION =
      io.tideline.proto.v1.DeviceEvent.CONVERSATION_FIELD_NUMBER << 3 | DELIMITED;
  private static final int SEQUENCE_ID =
      io.tideline.proto.v1.DeviceEvent.SEQUENCE_ID_FIELD_NUMBER << 3 | VARINT;
  private static final int ENTRY =
      io.tideline.proto.v1.DeviceEvent.ENTRY_FIELD_NUMBER << 3 | DELIMITED;
  private static final int EXPIRE_TIME_MS =
      io.tideline.proto.v1.DeviceEvent.EXPIRE_TIME_MS_FIELD_NUMBER << 3 | VARINT;
  private static final int FILTERED_OUT =
      io.tideline.proto.v1.DeviceEvent.FILTERED_OUT_FIELD_NUMBER << 3 | VARINT;
  private static final int STATE =
      io.tideline.proto.v1.DeviceEvent.STATE_FIELD_NUMBER << 3 | DELIMITED;

  private WireDevicePages() {}

  static DevicePage read(SyncInboxRequest request, ByteString reply) {
    try {
      return page(request, new EntryReader(reply));
    } catch (IOException e) {
      throw EntryReader.unreadable(e);
    }
  }

  private static DevicePage page(SyncInboxRequest request, EntryReader reader) throws IOException {
    CodedInputStream in = reader.in();
    List<DeviceEvent> events = new ArrayList<>();
    SyncInboxResponse.Builder rest = SyncInboxResponse.newBuilder();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case EVENTS -> events.add(event(request.getStore(), reader));
        case POSITION -> rest.setPosition(in.readBytes());
        case HAS_MORE -> rest.setHasMore(in.readBool());
        case PATCH -> rest.setPositionPatch(in.readBytes());
        default -> reader.skip(tag);
      }
    }
    return new DevicePage(request, events, rest);
  }

  private static DeviceEvent event(String store, EntryReader reader) throws IOException {
    CodedInputStream in = reader.in();
    int outer = reader.enter();
    int kind = 0;
    String conversation = "";
    long sequenceId = 0;
    Entry entry = null;
    long expireMillis = 0;
    boolean isFilteredOut = false;
    io.tideline.proto.v1.ConversationView state = null;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case KIND -> kind = in.readEnum();
        case CONVERSATION -> conversation = conversation(reader);
        case SEQUENCE_ID -> sequenceId = in.readSInt64();
        case ENTRY -> entry = reader.entry();
        case EXPIRE_TIME_MS -> expireMillis = in.readInt64();
        case FILTERED_OUT -> isFilteredOut = in.readBool();
        case STATE -> state = reader.parse(io.tideline.proto.v1.ConversationView.parser());
        default -> reader.skip(tag);
      }
    }
    in.popLimit(outer);
    return new DeviceEvent(
        DeviceEventKind.forNumber(kind),
        conversation,
        sequenceId,
        entry,
        expireMillis,
        isFilteredOut,
        state == null ? null : new ConversationView(store, conversation, state));
  }

  private static String conversation(EntryReader reader) throws IOException {
    String name = reader.shortName();
    return name != null ? name : DeviceEvent.nameOf(reader.parse(TimelineId.parser()));
  }
}
