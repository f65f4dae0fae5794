package io.tideline.server.service.messenger.device;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.MemberEvent;
import io.tideline.proto.internal.v1.MemberPage;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.DeviceEventKind;
import java.util.function.Predicate;

/** What was read of one conversation. Moves its events into a reply, and the position with them. */
final class Excerpt {
  private final ByteString conversation;
  private final MemberPage read;
  private final Position position;
  private final EventPage page;
  private int taken;

  Excerpt(ByteString conversation, MemberPage read, Position position, EventPage page) {
    this.conversation = conversation;
    this.read = read;
    this.position = position;
    this.page = page;
  }

  MemberPage read() {
    return read;
  }

  /** Whether the device then has all that the conversation had. */
  boolean takeAll(Room share) {
    return take(Long.MAX_VALUE, share::take);
  }

  /** Whether the device then has all that the conversation had through the id. */
  boolean takeThrough(long sequenceId) {
    return take(sequenceId, _ -> true);
  }

  /** Whether a device cannot tell what the event makes of last message and unread count. */
  private static boolean changesRow(DeviceEvent event, DeviceState state) {
    return event.getKind() == DeviceEventKind.DEVICE_EVENT_KIND_CHANGED
        ? state.messageFilter != null
            || event.getEntry().getRecalled()
            || event.getEntry().getEditSequenceId() != 0
        : event.getKind() != DeviceEventKind.DEVICE_EVENT_KIND_MESSAGE;
  }

  private boolean beginsWithRewind() {
    return read.getEventsCount() > 0
        && read.getEvents(0).getEvent().getKind() == DeviceEventKind.DEVICE_EVENT_KIND_REWOUND;
  }

  /** Removals that no entry announces come first, so this waits for the last of them. */
  private void noteDropped() {
    if (read.hasDropped()
        && (taken == read.getEventsCount() || !read.getEvents(taken).hasDropped())) {
      position.dropAllOf(conversation, read);
    }
  }

  private boolean take(long through, Predicate<DeviceEvent> fits) {
    if (read.hasError()) {
      page.fail(read.getError());
      return false;
    }
    DeviceState state = position.state();
    if (state != null && !read.getKnown()) {
      state.outdate(conversation); // It gets GONE in place of REWOUND.
      return true;
    }
    if (position.idOf(conversation) == 0) {
      position.passRemovals(conversation, read.getRemovalsThrough()); // It has nothing to remove.
    }
    if (taken == 0 && read.getKnown() && !beginsWithRewind()) {
      position.takeFrom(conversation, read);
      noteDropped();
    }
    while (taken < read.getEventsCount()) {
      MemberEvent next = read.getEvents(taken);
      boolean isAfterLeaving = next.getSequenceId() > read.getLastSequenceId();
      boolean rewinds = taken == 0 && beginsWithRewind();
      if (next.getSequenceId() > through && !isAfterLeaving && !rewinds && !next.hasDropped()) {
        return true;
      }
      if (!fits.test(next.getEvent())
          || !page.add(conversation, next.getEvent(), next.getTimeMs())) {
        return false;
      }
      if (state != null && (!position.knows(conversation) || changesRow(next.getEvent(), state))) {
        state.outdate(conversation);
      }
      if (rewinds) {
        position.rewind(conversation, next.getSequenceId());
        position.takeFrom(conversation, read);
      }
      if (isAfterLeaving) {
        position.passRemovals(conversation, next.getSequenceId());
      } else {
        position.move(conversation, next.getSequenceId());
      }
      if (next.hasDropped()) {
        position.drop(conversation, next.getDropped());
      }
      taken++;
      noteDropped();
    }
    if (!read.getKnown()) {
      position.forget(conversation);
      return true;
    }
    position.passRemovals(conversation, read.getRemovalsThrough());
    // Only ids that the conversation has confirmed enter the position; the asked one may be lost.
    if (read.getCoveredThrough() <= through
        && read.getCoveredThrough() > position.idOf(conversation)) {
      if (state != null && !position.knows(conversation)) {
        state.outdate(conversation);
      }
      position.move(conversation, read.getCoveredThrough());
    }
    return !read.getHasMore() || read.getCoveredThrough() >= through;
  }
}
