package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.Message;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.ObjectSize;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.ReusedMemory;
import java.io.IOException;

/**
 * Parses some fields of encoded messages, one message at a time, in memory of the call.
 *
 * <p>Threading: confined to one thread.
 */
final class FieldParser {

  private static final ObjectSize MESSAGE = ObjectSize.of(Message.getDescriptor());

  /** Less is parsed without being measured: its objects take 16 KiB at most. */
  private static final int MEASURED_BYTES_MIN = 256;

  private static final int COPIES = 3;

  private final ReusedMemory room;

  FieldParser(CallContext context) {
    this.room = new ReusedMemory(context);
  }

  /** Takes memory for a stored value of this size, and for the copies that cut and encode it. */
  void makeRoomFor(int valueBytes) {
    if (valueBytes >= MEASURED_BYTES_MIN) {
      room.fit((long) COPIES * valueBytes);
    }
  }

  Message parse(ByteString message, FieldSelection fields, Pace pace)
      throws IOException, InterruptedException {
    pace.work(message.size());
    ByteString selected = fields.select(message);
    if (selected.size() < MEASURED_BYTES_MIN) {
      return Message.parseFrom(selected);
    }
    byte[] bytes = selected.toByteArray();
    room.fit(message.size() + bytes.length + MESSAGE.measure(bytes, bytes.length));
    return Message.parseFrom(bytes);
  }
}
