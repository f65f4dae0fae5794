package io.tideline.server.service.messenger.device;

import com.google.protobuf.CodedOutputStream;
import io.tideline.proto.v1.DeviceEvent;
import java.io.IOException;

/** What becomes a {@link DeviceEvent} of a reply. */
sealed interface Event permits Event.Parsed, CopyEvent {

  /** Without tag and length. */
  int size();

  void writeTo(CodedOutputStream out) throws IOException;

  record Parsed(DeviceEvent event) implements Event {
    @Override
    public int size() {
      return event.getSerializedSize();
    }

    @Override
    public void writeTo(CodedOutputStream out) throws IOException {
      event.writeTo(out);
    }
  }
}
