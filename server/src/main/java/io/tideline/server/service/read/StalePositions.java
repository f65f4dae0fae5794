package io.tideline.server.service.read;

import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.IdFloor;

/**
 * Positions that their timeline has not reached: it was erased, or its store was made again. A
 * reader that waited there would skip the new entries up to that id.
 */
public final class StalePositions {

  private StalePositions() {}

  /**
   * With MANUAL ids and time ids, a reader may choose a later position. After a restore, the
   * timeline goes on above it.
   *
   * @param read from a view that is no older than the position
   */
  public static boolean isStale(long after, Coverage read, StoreOptions store) {
    return after > read.getLastSequenceId()
        && store.getSequenceMode() != SequenceMode.SEQUENCE_MODE_MANUAL
        && !store.getTimeIds()
        && !IdFloor.willSkip(after, read.getEpoch(), store);
  }

  /**
   * The coverage that sends the reader's next Sync back to the first entry. It does not claim more:
   * a client that never lowers its position would ask for that without end.
   */
  static Coverage rewind(Coverage read) {
    return read.toBuilder().setNextSequenceId(1).setRewound(true).build();
  }

  /** The same for a tail, which reads on by itself. */
  public static Coverage rewindAndGoOn(Coverage read) {
    return read.getTimelineExists()
        ? rewind(read).toBuilder()
            .setStatus(CoverageStatus.COVERAGE_STATUS_MORE)
            .setHasMore(true)
            .build()
        : rewind(read);
  }
}
