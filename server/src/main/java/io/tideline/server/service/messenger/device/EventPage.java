package io.tideline.server.service.messenger.device;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.ItemError;
import io.tideline.server.service.error.Failure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The events of one reply, and the first failure that kept any out. */
final class EventPage {
  private record Timed(long timeMillis, Event event) implements Comparable<Timed> {
    @Override
    public int compareTo(Timed other) {
      return Long.compare(timeMillis, other.timeMillis);
    }
  }

  private final Room room;
  private final boolean isByTime;
  private final List<Timed> events = new ArrayList<>();
  private final Map<ByteString, Long> newestMillis = new HashMap<>();
  private @Nullable Failure failure;

  /**
   * @param isByTime false keeps the events in the order in which they were added
   */
  EventPage(Room room, boolean isByTime) {
    this.isByTime = isByTime;
    this.room = room;
  }

  Room room() {
    return room;
  }

  /**
   * Adds an event if it fits.
   *
   * @param conversation empty for a DIRECT event
   */
  boolean add(ByteString conversation, DeviceEvent event, long timeMillis) {
    return add(conversation, new Event.Parsed(event), timeMillis);
  }

  boolean add(ByteString conversation, Event event, long timeMillis) {
    if (!room.take(event.size())) {
      return false;
    }
    events.add(new Timed(newestMillis.merge(conversation, timeMillis, Math::max), event));
    return true;
  }

  void fail(ItemError error) {
    fail(Sources.failure("a conversation", error));
  }

  void fail(Failure why) {
    if (failure == null) {
      failure = why;
    }
  }

  @Nullable Failure failure() {
    return failure;
  }

  boolean isEmpty() {
    return events.isEmpty();
  }

  /** Those of one conversation stay in the order in which they were added. */
  List<Event> events() {
    if (isByTime) {
      events.sort(null);
    }
    List<Event> sorted = new ArrayList<>(events.size());
    for (Timed timed : events) {
      sorted.add(timed.event());
    }
    return sorted;
  }
}
