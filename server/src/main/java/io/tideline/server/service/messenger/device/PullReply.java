package io.tideline.server.service.messenger.device;

import com.google.protobuf.CodedOutputStream;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.server.service.read.OriginalEntry;
import java.io.IOException;
import java.util.List;

/**
 * A {@link SyncInboxResponse} before it is encoded.
 *
 * @param rest its other fields
 */
record PullReply(List<Event> events, SyncInboxResponse rest) {

  private static final int EVENTS = SyncInboxResponse.EVENTS_FIELD_NUMBER;

  int size() {
    int size = rest.getSerializedSize();
    for (Event event : events) {
      size += OriginalEntry.headerSize(EVENTS, event.size()) + event.size();
    }
    return size;
  }

  byte[] encode() throws IOException {
    byte[] bytes = new byte[size()];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    for (Event event : events) {
      OriginalEntry.writeHeader(EVENTS, event.size(), out);
      event.writeTo(out);
    }
    rest.writeTo(out);
    out.checkNoSpaceLeft();
    return bytes;
  }
}
