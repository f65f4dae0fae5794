package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;

import com.google.common.base.Utf8;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CountUnreadRequest;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.GetCursorsRequest;
import io.tideline.proto.v1.ListCursorsRequest;
import io.tideline.proto.v1.RemoveCursorsRequest;
import io.tideline.proto.v1.SetCursorsRequest;
import io.tideline.proto.v1.TailCursorsRequest;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import java.util.List;

/** Rules for requests about cursors that hold whatever the store. */
public final class CursorValidator {

  private static final FieldPath READER = FieldPath.of("reader");
  private static final FieldPath CURSORS = FieldPath.of("cursors");
  private static final FieldPath TIMELINES = FieldPath.of("timelines");
  private static final FieldPath READ = FieldPath.of("read");

  private CursorValidator() {}

  public static void validate(CommitCursorsRequest request) {
    validateMoves(request.getCursorsList());
    Check.range(
        FieldPath.of("retry_age_ms"),
        request.getRetryAgeMs(),
        0,
        Long.MAX_VALUE,
        "give the milliseconds since the first attempt, or 0");
  }

  public static void validate(SetCursorsRequest request) {
    validateMoves(request.getCursorsList());
    StoreValidator.validateRequestId(request.getRequestId());
  }

  public static void validate(RemoveCursorsRequest request) {
    reader(READER, request.getReader());
    int count = request.getTimelinesCount();
    if (request.getAllTimelines()) {
      Check.range(TIMELINES, count, 0, 0, "name none beside all_timelines");
    } else {
      Check.required(count > 0, TIMELINES, "name some, or set all_timelines");
      Check.countAtMost(TIMELINES, count, Limits.TIMELINES_MAX, "remove them in several calls");
    }
  }

  private static void validateMoves(List<Cursor> cursors) {
    Check.count(CURSORS, cursors.size(), Limits.TIMELINES_MAX, "commit them in several calls");
    for (int i = 0; i < cursors.size(); i++) {
      FieldPath path = CURSORS.index(i);
      validateNewReader(path.field("reader"), cursors.get(i).getReader());
      TimelineValidator.validateNotExtreme(
          path.field("sequence_id"), cursors.get(i).getSequenceId());
    }
  }

  public static void validate(TailCursorsRequest request) {
    if (!request.getReader().isEmpty()) {
      reader(READER, request.getReader());
    }
    TimelineValidator.validateTimelineCount(TIMELINES, request.getTimelinesCount());
    TimelineValidator.validateDistinct(request.getTimelinesList(), TIMELINES::index);
    TimelineValidator.validateHeartbeat(request.getHeartbeatIntervalMs());
  }

  public static void validate(GetCursorsRequest request) {
    reader(READER, request.getReader());
    TimelineValidator.validateTimelineCount(TIMELINES, request.getTimelinesCount());
    TimelineValidator.validateRead(READ, request.getRead());
  }

  public static void validate(CountUnreadRequest request) {
    reader(READER, request.getReader());
    TimelineValidator.validateTimelineCount(TIMELINES, request.getTimelinesCount());
    TimelineValidator.validateRead(READ, request.getRead());
  }

  public static void validate(ListCursorsRequest request) {
    if (request.hasLimit()) {
      Check.range(
          FieldPath.of("limit"),
          request.getLimit(),
          1,
          Limits.PAGE_ENTRIES_MAX,
          "leave it unset for " + Limits.PAGE_ENTRIES_DEFAULT);
    }
  }

  /**
   * A cursor's key ends with the length of its reader, whose first byte is 0. Keys are in the order
   * of their readers, on which page tokens rely, only if no reader has that byte.
   */
  static void validateNewReader(FieldPath path, String reader) {
    reader(path, reader);
    int at = reader.indexOf('\0');
    if (at >= 0) {
      throw Check.refuse(
          ERROR_REASON_INVALID_NAME,
          path,
          "U+0000 at index " + at,
          "any character but U+0000",
          "has the character U+0000; name the reader without it");
    }
  }

  private static void reader(FieldPath path, String reader) {
    if (reader.isEmpty()) {
      throw Check.refuse(
          ERROR_REASON_INVALID_NAME,
          path,
          "",
          "1.." + Limits.READER_BYTES_MAX + " bytes",
          "is empty; name the reader with 1 to " + Limits.READER_BYTES_MAX + " bytes");
    }
    // A char takes at most three bytes of UTF-8, so most names need no counting.
    if (reader.length() * 3 > Limits.READER_BYTES_MAX) {
      Check.bytes(
          path,
          Utf8.encodedLength(reader),
          Limits.READER_BYTES_MAX,
          "use the id of a user or of a device");
    }
  }
}
