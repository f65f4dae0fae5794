package io.tideline.server.service.messenger.device;

import com.google.protobuf.CodedOutputStream;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.DeviceEventKind;
import io.tideline.proto.v1.Origin;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.service.read.OriginalEntry;
import java.io.IOException;

/** The event for a copy in an inbox. Its entry is the original. */
final class CopyEvent implements Event {
  private static final int KIND = DeviceEventKind.DEVICE_EVENT_KIND_MESSAGE_VALUE;

  private final Origin origin;
  private final long expireMillis;
  private final byte[] conversation;
  private final OriginalEntry entry;
  private final int size;

  /**
   * @param expireMillis when a TTL ends the message; 0 for never
   * @param conversation an encoded TimelineId
   * @param addedFields as {@link InboxRows#addedFields}
   */
  CopyEvent(
      InboxRow copy, Origin origin, long expireMillis, byte[] conversation, byte[][] addedFields) {
    this.origin = origin;
    this.expireMillis = expireMillis;
    this.conversation = conversation;
    this.entry = new OriginalEntry(copy.entry(), origin, addedFields);
    this.size =
        CodedOutputStream.computeEnumSize(DeviceEvent.KIND_FIELD_NUMBER, KIND)
            + CodedOutputStream.computeByteArraySize(
                DeviceEvent.CONVERSATION_FIELD_NUMBER, conversation)
            + CodedOutputStream.computeSInt64Size(
                DeviceEvent.SEQUENCE_ID_FIELD_NUMBER, origin.getSequenceId())
            + entry.size(DeviceEvent.ENTRY_FIELD_NUMBER)
            + (expireMillis == 0
                ? 0
                : CodedOutputStream.computeInt64Size(
                    DeviceEvent.EXPIRE_TIME_MS_FIELD_NUMBER, expireMillis));
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public void writeTo(CodedOutputStream out) throws IOException {
    out.writeEnum(DeviceEvent.KIND_FIELD_NUMBER, KIND);
    out.writeByteArray(DeviceEvent.CONVERSATION_FIELD_NUMBER, conversation);
    out.writeSInt64(DeviceEvent.SEQUENCE_ID_FIELD_NUMBER, origin.getSequenceId());
    entry.writeTo(DeviceEvent.ENTRY_FIELD_NUMBER, out);
    if (expireMillis != 0) {
      out.writeInt64(DeviceEvent.EXPIRE_TIME_MS_FIELD_NUMBER, expireMillis);
    }
  }
}
