package io.tideline.server.service.conversation;

import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.format.WireFields;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.ObjectSize;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.ReusedMemory;
import io.tideline.server.service.read.FieldSelection;
import java.io.IOException;
import java.util.Map;

/**
 * Parses some fields of encoded messages, one message at a time, in memory of the call.
 *
 * <p>Threading: confined to one thread.
 */
public final class FieldParser {

  private static final ObjectSize MESSAGE = ObjectSize.of(Message.getDescriptor());

  /** Less is parsed without being measured: its objects take 16 KiB at most. */
  private static final int MEASURED_BYTES_MIN = 256;

  private static final int COPIES = 3;

  private final ReusedMemory room;

  public FieldParser(CallContext context) {
    this.room = new ReusedMemory(context);
  }

  /** Takes memory for a stored value of this size, and for the copies that cut and encode it. */
  public void makeRoomFor(int valueBytes) {
    if (valueBytes >= MEASURED_BYTES_MIN) {
      room.fit((long) COPIES * valueBytes);
    }
  }

  Map<String, Value> parse(WireFields message, FieldSelection fields, Pace pace)
      throws IOException, InterruptedException {
    int size = message.remaining();
    pace.work(size);
    if (size < MEASURED_BYTES_MIN) {
      return fields.parse(message);
    }
    byte[] selected = fields.select(message).toByteArray();
    room.fit(size + selected.length + MESSAGE.measure(selected, selected.length));
    return fields.parse(new WireFields(selected));
  }
}
