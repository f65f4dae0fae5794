package io.tideline.client;

import java.util.HashMap;
import java.util.Map;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * The timelines of an appender in which an item has failed for good. Later items would leave a gap.
 *
 * <p>Threading: guarded by the appender's lock.
 */
final class StoppedTimelines {

  /**
   * @param sequence of the first item that has failed
   * @param awaitedHash of its message, if it has only found no room and may be added again
   */
  private record Stop(long sequence, Failure refusal, OptionalInt awaitedHash) {}

  private final Map<TimelineKey, Stop> stops = new HashMap<>();
  private boolean hasNews;

  /** For an item that the appender has taken. */
  void stopAt(PendingAppend failed, Failure failure) {
    hasNews |= stop(failed, failure, "call resume, and add the rest again", OptionalInt.empty());
  }

  /** For an item that has found no room. Nothing waits behind it. */
  void pauseAt(PendingAppend refused, Failure failure) {
    stop(refused, failure, "add that item again first, or call resume", hashOf(refused));
  }

  private boolean stop(PendingAppend item, Failure failure, String wayOut, OptionalInt hash) {
    if (refusalOf(item) != null) {
      return false;
    }
    String why =
        "an earlier item of this timeline has failed; " + wayOut + ": " + failure.describe();
    stops.put(
        item.item.timeline(),
        new Stop(item.sequence, Failure.local(failure.code(), failure.status(), why), hash));
    return true;
  }

  /** As {@link #refusalOf}, for a new item. The one that its timeline awaits ends the pause. */
  @Nullable Failure admit(PendingAppend item) {
    Stop stop = stopOf(item);
    if (stop != null && stop.awaitedHash.equals(hashOf(item))) {
      stops.remove(item.item.timeline());
    }
    return refusalOf(item);
  }

  void resume(TimelineKey timeline) {
    stops.remove(timeline);
  }

  /** Notes an item that waits to be sent again. */
  void putBack(PendingAppend item) {
    hasNews |= refusalOf(item) != null;
  }

  /** Whether a waiting item may have got a refusal since the last call. */
  boolean takeNews() {
    boolean had = hasNews;
    hasNews = false;
    return had;
  }

  /** Null unless an earlier item of its timeline has failed. */
  @Nullable Failure refusalOf(PendingAppend item) {
    Stop stop = stopOf(item);
    return stop != null && stop.sequence < item.sequence ? stop.refusal : null;
  }

  private @Nullable Stop stopOf(PendingAppend item) {
    return stops.isEmpty() ? null : stops.get(item.item.timeline());
  }

  private static OptionalInt hashOf(PendingAppend item) {
    return OptionalInt.of(item.item.message().hashCode());
  }
}
