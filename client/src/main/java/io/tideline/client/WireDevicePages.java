package io.tideline.client;

import static io.tideline.client.EntryReader.DELIMITED;
import static io.tideline.client.EntryReader.VARINT;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.tideline.proto.v1.DeviceEventKind;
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
  private static final int KIND = io.tideline.proto.v1.DeviceEvent.KIND_FIELD_NUMBER << 3 | VARINT;
  private static final int CONVERSATION =
      io.tideline.proto.v1.DeviceEvent.CONVERSATION_FIELD_NUMBER << 3 | DELIMITED;
  private static final int SEQUENCE_ID =
      io.tideline.proto.v1.DeviceEvent.SEQUENCE_ID_FIELD_NUMBER << 3 | VARINT;
  private static final int ENTRY =
      io.tideline.proto.v1.DeviceEvent.ENTRY_FIELD_NUMBER << 3 | DELIMITED;
  private static final int EXPIRE_TIME_MS =
      io.tideline.proto.v1.DeviceEvent.EXPIRE_TIME_MS_FIELD_NUMBER << 3 | VARINT;

  private WireDevicePages() {}

  static DevicePage read(ByteString reply) {
    try {
      return page(new EntryReader(reply));
    } catch (IOException e) {
      throw EntryReader.unreadable(e);
    }
  }

  private static DevicePage page(EntryReader reader) throws IOException {
    CodedInputStream in = reader.in();
    List<DeviceEvent> events = new ArrayList<>();
    ByteString position = ByteString.EMPTY;
    boolean hasMore = false;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case EVENTS -> events.add(event(reader));
        case POSITION -> position = in.readBytes();
        case HAS_MORE -> hasMore = in.readBool();
        default -> reader.skip(tag);
      }
    }
    return new DevicePage(events, position, hasMore);
  }

  private static DeviceEvent event(EntryReader reader) throws IOException {
    CodedInputStream in = reader.in();
    int outer = reader.enter();
    int kind = 0;
    String conversation = "";
    long sequenceId = 0;
    Entry entry = null;
    long expireMillis = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case KIND -> kind = in.readEnum();
        case CONVERSATION -> conversation = conversation(reader);
        case SEQUENCE_ID -> sequenceId = in.readSInt64();
        case ENTRY -> entry = reader.entry();
        case EXPIRE_TIME_MS -> expireMillis = in.readInt64();
        default -> reader.skip(tag);
      }
    }
    in.popLimit(outer);
    return new DeviceEvent(
        DeviceEventKind.forNumber(kind),
        conversation,
        sequenceId,
        entry,
        entry != null && reader.isWithheld(),
        expireMillis);
  }

  private static String conversation(EntryReader reader) throws IOException {
    String name = reader.shortName();
    return name != null ? name : DeviceEvent.nameOf(reader.parse(TimelineId.parser()));
  }
}
