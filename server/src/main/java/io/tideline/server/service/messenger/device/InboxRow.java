package io.tideline.server.service.messenger.device;

import com.google.protobuf.CodedInputStream;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Origin;
import io.tideline.server.command.format.WireFields;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * An entry of an inbox, encoded in {@code bytes[from, to)}. Only its origin is parsed.
 *
 * @param origin null if the application has appended it
 */
record InboxRow(
    byte[] bytes, int from, int to, long sequenceId, long timeMillis, @Nullable Origin origin) {

  static InboxRow of(WireFields entry) throws IOException {
    int from = entry.position();
    long sequenceId = 0;
    long timeMillis = 0;
    Origin origin = null;
    while (entry.next()) {
      switch (entry.number()) {
        case Entry.SEQUENCE_ID_FIELD_NUMBER ->
            sequenceId = CodedInputStream.decodeZigZag64(entry.bits());
        case Entry.APPEND_TIME_MS_FIELD_NUMBER -> timeMillis = entry.bits();
        case Entry.ORIGIN_FIELD_NUMBER -> origin = entry.parseValue(Origin.parser());
        default -> {}
      }
    }
    return new InboxRow(entry.bytes(), from, entry.position(), sequenceId, timeMillis, origin);
  }

  WireFields fields() {
    return new WireFields(bytes, from, to);
  }

  Entry parse() throws IOException {
    return Entry.parser().parseFrom(bytes, from, to - from);
  }
}
