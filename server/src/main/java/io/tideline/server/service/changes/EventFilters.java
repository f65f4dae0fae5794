package io.tideline.server.service.changes;

import com.google.common.hash.Hashing;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.internal.v1.ChangePosition;
import io.tideline.proto.internal.v1.EventFilter;
import io.tideline.proto.v1.ChangeEvent;
import io.tideline.proto.v1.ChangeEventKind;
import io.tideline.proto.v1.ReadChangesResponse;
import io.tideline.server.command.ChangeNotes;
import java.util.List;

/** Leaves out the events that an operator has skipped, or moved a consumer past. */
final class EventFilters {

  private EventFilters() {}

  /** Both kinds that carry an entry have its present content, so they count as one. */
  static long hash(ChangeEvent event) {
    ChangeEventKind kind =
        event.getKind() == ChangeEventKind.CHANGE_EVENT_KIND_UPDATED
            ? ChangeEventKind.CHANGE_EVENT_KIND_APPENDED
            : event.getKind();
    return Hashing.murmur3_128()
        .hashBytes(named(event).toBuilder().setKind(kind).build().toByteArray())
        .asLong();
  }

  /** What tells an event from others, without its content. */
  static ChangeEvent named(ChangeEvent event) {
    ChangeEvent.Builder named =
        ChangeEvent.newBuilder()
            .setKindValue(event.getKindValue())
            .setSequenceId(
                event.hasEntry() ? event.getEntry().getSequenceId() : event.getSequenceId());
    return (event.hasTimeline() ? named.setTimeline(event.getTimeline()) : named).build();
  }

  /**
   * @param after the position that the reply has
   */
  static ReadChangesResponse apply(ReadChangesResponse encoded, ChangePosition after)
      throws InvalidProtocolBufferException {
    if (!after.hasFilter()) {
      return encoded;
    }
    // A page has its events as bytes.
    ReadChangesResponse reply = ReadChangesResponse.parseFrom(encoded.toByteString());
    EventFilter filter = after.getFilter();
    List<ChangeEvent> kept =
        reply.getEventsList().stream()
            .filter(event -> event.getTimeMs() >= filter.getFromTimeMs() || event.hasErased())
            .filter(
                event ->
                    event.getTimeMs() > filter.getSkipTimeMs()
                        || !filter.getSkippedList().contains(hash(event)))
            .toList();
    boolean isPassed =
        reply.getCompleteTimeMs()
            > Math.max(filter.getFromTimeMs(), filter.getSkipTimeMs()) + ChangeNotes.MARGIN_MILLIS;
    return reply.toBuilder()
        .clearEvents()
        .addAllEvents(kept)
        .setPosition(
            isPassed
                ? Positions.encode(after.toBuilder().clearFilter().build())
                : reply.getPosition())
        .build();
  }
}
