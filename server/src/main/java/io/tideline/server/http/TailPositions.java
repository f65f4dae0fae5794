package io.tideline.server.http;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncResult;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TailResponse;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.format.WireFields;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Where the reader of an event stream stands, as the id of an event: for each timeline of the
 * request, in its order, the last sequence id he has, or "-" for none. For example {@code 17,-,4}.
 */
final class TailPositions {

  static final String HEADER = "Last-Event-ID";

  /** Each event repeats all positions, and they must fit a header: 2 KiB at most. */
  static final int TIMELINES_MAX = 100;

  private static final String NONE = "-";

  /** Heap of one timeline here, but for its identifier. */
  private static final int TIMELINE_BYTES = 160;

  /** By encoded identifier, in the order of the request. */
  private final Map<ByteString, String> after = new LinkedHashMap<>();

  /**
   * @throws FailureException if ids could not tell these timelines apart
   */
  TailPositions(TailRequest request) {
    int count = request.getPositionsCount();
    if (count > TIMELINES_MAX) {
      throw Failure.of(
              ERROR_REASON_TOO_MANY,
              "positions has "
                  + count
                  + " timelines, more than the "
                  + TIMELINES_MAX
                  + " of an event stream; open several, or use application/connect+json")
          .withField("positions")
          .withValue(Integer.toString(count))
          .withLimit(Integer.toString(TIMELINES_MAX))
          .toException();
    }
    for (SyncPosition position : request.getPositionsList()) {
      String id = position.hasAfterSequenceId() ? "" + position.getAfterSequenceId() : NONE;
      if (after.put(position.getTimeline().toByteString(), id) != null) {
        String field = "positions[" + after.size() + "].timeline";
        throw Failure.of(
                ERROR_REASON_MALFORMED_REQUEST,
                field + " is named before; an event stream takes each timeline once")
            .withField(field)
            .toException();
      }
    }
  }

  /**
   * The request with the positions of an id instead of its own.
   *
   * @param id null or empty for none
   */
  static TailRequest resumed(TailRequest request, @Nullable String id) {
    if (id == null || id.isEmpty()) {
      return request;
    }
    String[] ids = id.split(",", -1);
    String form =
        "the id of an event of this request, with " + request.getPositionsCount() + " positions";
    if (ids.length != request.getPositionsCount()) {
      throw Headers.wrong(HEADER, id, form);
    }
    TailRequest.Builder resumed = request.toBuilder();
    for (int place = 0; place < ids.length; place++) {
      Long last = Longs.tryParse(ids[place]);
      if (last != null) {
        resumed.getPositionsBuilder(place).setAfterSequenceId(last);
      } else if (!ids[place].equals(NONE)) {
        throw Headers.wrong(HEADER, id, form);
      }
    }
    return resumed.build();
  }

  long heapBytes() {
    return after.keySet().stream().mapToLong(timeline -> TIMELINE_BYTES + timeline.size()).sum();
  }

  String id() {
    return String.join(",", after.values());
  }

  /**
   * Moves past a {@link TailResponse} without parsing its entries.
   *
   * @return whether it has moved a position
   */
  boolean pass(byte[] response) {
    WireFields event = new WireFields(response);
    if (!event.next() || event.number() != TailResponse.ENTRIES_FIELD_NUMBER) {
      return false;
    }
    TimelineId.Builder timeline = TimelineId.newBuilder();
    Coverage.Builder coverage = Coverage.newBuilder();
    try {
      for (WireFields at = event.inner(); at.next(); ) {
        switch (at.number()) {
          case SyncResult.TIMELINE_FIELD_NUMBER ->
              timeline.mergeFrom(response, at.valueStart(), at.valueSize());
          case SyncResult.COVERAGE_FIELD_NUMBER ->
              coverage.mergeFrom(response, at.valueStart(), at.valueSize());
          case SyncResult.ERROR_FIELD_NUMBER -> {
            return false;
          }
          default -> {}
        }
      }
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a reply of this node is not a message", e);
    }
    Objects.requireNonNull(
        after.replace(timeline.build().toByteString(), "" + (coverage.getNextSequenceId() - 1)),
        "the tail tells of a timeline that was not asked for");
    return true;
  }
}
