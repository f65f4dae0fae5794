package io.tideline.tools.dump;

import io.tideline.client.StoreInfo;
import io.tideline.client.Value;
import java.time.Instant;
import java.util.List;

/**
 * What the first line of a dump says.
 *
 * @param prefix the leading identifier fields of the timelines that it has; empty for all
 * @param time when the dump began
 */
record DumpHeader(CopiedStore source, List<Value> prefix, Instant time) {

  DumpHeader {
    prefix = List.copyOf(prefix);
  }

  StoreInfo store() {
    return source.info();
  }
}
