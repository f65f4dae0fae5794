package io.tideline.server.service.messenger.device;

import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Origin;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.command.format.WireFields;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * An entry of an inbox. Only its origin is parsed.
 *
 * @param origin null if the application has appended it
 */
record InboxRow(WireEntry entry, @Nullable Origin origin) {

  static InboxRow of(WireFields fields) throws IOException {
    WireEntry entry = WireEntry.of(fields);
    return new InboxRow(entry, entry.origin());
  }

  long sequenceId() {
    return entry.sequenceId();
  }

  long timeMillis() {
    return entry.timeMillis();
  }

  Entry parse() throws IOException {
    return entry.parse();
  }
}
