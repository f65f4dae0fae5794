package io.tideline.server.service.changes;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.ReadChangesResponse;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.Limits;
import java.util.ArrayList;
import java.util.List;

/**
 * The events of one reply, in wire format. It is full by their number, by their bytes, or by the
 * work of finding them.
 *
 * <p>Threading: confined to one thread.
 */
final class EventPage {

  /** Look-ups for one page: some hundred milliseconds. */
  private static final int STEPS_MAX = 50_000;

  /** What an event takes beside its bytes. */
  private static final int EVENT_BYTES = 64;

  private final int limit;
  private final CallContext context;
  private final Pace pace;
  private final List<ByteString> events = new ArrayList<>();
  private long bytes;
  private int steps;
  private boolean hasRefused;

  EventPage(int limit, CallContext context) {
    this.limit = limit;
    this.context = context;
    this.pace = new Pace(context);
  }

  /** Adds all of these, or none if they do not fit. An empty page takes any size. */
  boolean offer(List<ByteString> more) {
    long size = 0;
    for (ByteString event : more) {
      size += event.size();
    }
    hasRefused |= more.size() > room() || (!isEmpty() && bytes + size > Limits.PAGE_BYTES_DEFAULT);
    if (!hasRefused) {
      context.reserve(size + (long) EVENT_BYTES * more.size());
      events.addAll(more);
      bytes += size;
    }
    return !hasRefused;
  }

  boolean offer(ByteString event) {
    return offer(List.of(event));
  }

  /** Accounts for a look-up; false if the page must end before it. */
  boolean step() throws InterruptedException {
    pace.work(Pace.TIMELINE_BYTES / 4);
    return ++steps < STEPS_MAX;
  }

  /** To be called after steps, before the call waits or ends. */
  void rest() {
    pace.close();
  }

  int room() {
    return limit - events.size();
  }

  boolean isEmpty() {
    return events.isEmpty();
  }

  boolean isFull() {
    return hasRefused || room() == 0 || steps >= STEPS_MAX;
  }

  /** A reply that has the events once it is serialized. */
  ReadChangesResponse.Builder toReply() {
    return ReadChangesResponse.newBuilder()
        .setUnknownFields(Events.field(ReadChangesResponse.EVENTS_FIELD_NUMBER, events));
  }
}
