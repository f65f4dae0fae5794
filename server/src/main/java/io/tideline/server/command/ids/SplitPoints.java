package io.tideline.server.command.ids;

import io.tideline.lsm.Engine;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.TimelineCursor;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.identifier.PartitionKeys;
import java.io.IOException;
import java.util.Optional;

/** Finds the middle of a partition, if need be between two {@link PartitionKeys}. */
public final class SplitPoints {

  private SplitPoints() {}

  /** The start of the right part; empty if the partition cannot be divided. */
  public static Optional<byte[]> suggest(Engine engine, boolean keepsPartitionKeys)
      throws IOException {
    Optional<byte[]> middle = engine.suggestSplitKey();
    if (middle.isEmpty() || !keepsPartitionKeys) {
      return middle;
    }
    byte[] start = PartitionKeys.start(middle.get());
    byte[] end = IdentifierCodec.prefixEnd(IdentifierCodec.prefixes(start).getFirst());
    try (ReadView view = engine.view();
        TimelineCursor before = view.timelines(null, start);
        TimelineCursor after = view.timelines(end, null)) {
      if (before.next()) {
        return Optional.of(start);
      }
      return after.next() ? Optional.of(PartitionKeys.start(after.key())) : Optional.empty();
    }
  }
}
