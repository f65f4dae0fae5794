package io.tideline.client;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What a {@link CursorTail} tells. */
public sealed interface CursorEvent {

  /**
   * Cursors of one timeline, as they stand. One may come again unchanged.
   *
   * @param reset whether to forget the earlier cursors of the timeline: in its first event after
   *     each connection, and after it was deleted
   * @param error set if the timeline is damaged; the tail goes on with the others
   */
  record Moved(
      TimelineKey timeline, List<Cursor> cursors, boolean reset, @Nullable TidelineException error)
      implements CursorEvent {

    public Moved {
      cursors = List.copyOf(cursors);
    }
  }

  /**
   * Nothing else is new. The first one tells that all present cursors were told.
   *
   * @param serverTime the node's clock
   * @param statuses of each timeline. One with ERROR cannot be read at the moment, and comes by
   *     itself when it can
   */
  record Heartbeat(Instant serverTime, Map<TimelineKey, CoverageStatus> statuses)
      implements CursorEvent {

    public Heartbeat {
      statuses = Map.copyOf(statuses);
    }
  }
}
