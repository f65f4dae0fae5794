package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVERTED_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;

import com.google.common.base.Utf8;
import com.google.protobuf.ByteString;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.DeleteTimelineRequest;
import io.tideline.proto.v1.ExpiringMessage;
import io.tideline.proto.v1.FanOutRequest;
import io.tideline.proto.v1.GetRequest;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.LatestRequest;
import io.tideline.proto.v1.ListTimelinesRequest;
import io.tideline.proto.v1.MemberMessage;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.PutRequest;
import io.tideline.proto.v1.ReadConsistency;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.RouteHint;
import io.tideline.proto.v1.ScanDirection;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TimedMessage;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.service.call.SessionToken;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;

/**
 * Rules for requests about timelines that hold whatever the store. What depends on the store, its
 * identifier schema ({@link Identifiers}) and its sequence mode (below), is checked once it is
 * known.
 */
public final class TimelineValidator {

  /** The heartbeat interval of a tail that sets none. */
  public static final int HEARTBEAT_MILLIS_DEFAULT = 15_000;

  private static final int HEARTBEAT_MILLIS_MIN = 1_000;
  private static final int HEARTBEAT_MILLIS_MAX = 60_000;

  private static final FieldPath MESSAGE = FieldPath.of("message");
  private static final FieldPath MEMBER_MESSAGE = FieldPath.of("member_message");
  private static final FieldPath ITEMS = FieldPath.of("items");
  private static final FieldPath SEQUENCE_ID = FieldPath.of("sequence_id");

  private final MessageValidator messages;

  public TimelineValidator(MessageValidator messages) {
    this.messages = messages;
  }

  // --- Writes ---

  /** The message of a valid request with its sender, which counts toward the limits. */
  public Message withSender(Message message, String field, Value sender) {
    Message signed = message.toBuilder().putFields(field, sender).build();
    messages.validate(MEMBER_MESSAGE.field("message"), true, signed);
    return signed;
  }

  private static void validateMemberMessage(FieldPath path, MemberMessage given, boolean hasOther) {
    if (hasOther) {
      throw Check.refuse(
          ERROR_REASON_MALFORMED_REQUEST,
          path,
          "",
          "not beside message or timed_message",
          "is set beside another message; give only one");
    }
    Check.required(
        given.getMessage().getFieldsCount() > 0, path.field("message"), "give at least one field");
  }

  public void validate(AppendRequest request) {
    boolean hasPlain = request.hasMessage() || request.hasTimedMessage();
    if (request.hasExpiringMessage()) {
      FieldPath path = FieldPath.of("expiring_message");
      ExpiringMessage expiring = request.getExpiringMessage();
      validateMemberMessage(
          path.field("member_message"),
          expiring.getMemberMessage(),
          hasPlain || request.hasMemberMessage());
      Check.required(
          expiring.getTtlMs() != 0,
          path.field("ttl_ms"),
          "send a message that stays as member_message");
      MemberValidator.validateTtl(path.field("ttl_ms"), expiring.getTtlMs());
    } else if (request.hasMemberMessage()) {
      validateMemberMessage(MEMBER_MESSAGE, request.getMemberMessage(), hasPlain);
    } else {
      validateMessage(
          messages.of(request.getStore()),
          FieldPath.ROOT,
          request.hasMessage(),
          request.getMessage(),
          request.hasTimedMessage(),
          request.getTimedMessage());
    }
    validateAppend(
        FieldPath.ROOT,
        request.getMessageKey(),
        request.getExpectedLastSequenceId(),
        request.getFirstAttemptTimeMs());
    validateSendTime(request.getSendTimeMs());
    validateRoute(request.getRoute());
  }

  public void validate(BatchAppendRequest request) {
    validateSendTime(request.getSendTimeMs());
    Check.count(ITEMS, request.getItemsCount(), Limits.BATCH_ITEMS_MAX, "send several batches");
    for (int i = 0; i < request.getItemsCount(); i++) {
      BatchAppendItem item = request.getItems(i);
      FieldPath path = ITEMS.index(i);
      validateMessage(
          messages.of(request.getStore()),
          path,
          item.hasMessage(),
          item.getMessage(),
          item.hasTimedMessage(),
          item.getTimedMessage());
      validateAppend(
          path,
          item.getMessageKey(),
          item.getExpectedLastSequenceId(),
          item.getFirstAttemptTimeMs());
    }
    Check.bytes(ITEMS, request.getSerializedSize(), Limits.BATCH_BYTES_MAX, "send several batches");
    validateRoute(request.getRoute());
  }

  public void validate(FanOutRequest request) {
    StoreValidator.validateName(FieldPath.of("inbox_store"), request.getInboxStore());
    if (request.hasConversation()) {
      StoreValidator.validateName(
          FieldPath.of("conversation").field("store"), request.getConversation().getStore());
    }
    Check.required(
        !request.getMessageKey().isEmpty(),
        FieldPath.of("message_key"),
        "give the fan-out a key, so that it can be repeated until every target has the message");
    validateMessage(
        messages,
        FieldPath.ROOT,
        request.hasMessage(),
        request.getMessage(),
        request.hasTimedMessage(),
        request.getTimedMessage());
    validateAppend(FieldPath.ROOT, request.getMessageKey(), 0, request.getFirstAttemptTimeMs());
    validateSendTime(request.getSendTimeMs());
    Check.count(
        FieldPath.of("inboxes"),
        request.getInboxesCount(),
        Limits.FAN_OUT_INBOXES_MAX,
        "send several fan-outs with the same message_key, each to some of the inboxes");
  }

  public void validate(PutRequest request) {
    validateNotExtreme(SEQUENCE_ID, request.getSequenceId());
    messages.of(request.getStore()).validate(MESSAGE, request.hasMessage(), request.getMessage());
    validateRoute(request.getRoute());
  }

  public void validate(TrimRequest request) {
    validateNotExtreme(FieldPath.of("through_sequence_id"), request.getThroughSequenceId());
    validateRoute(request.getRoute());
  }

  public void validate(UpdateRequest request) {
    validateNotExtreme(SEQUENCE_ID, request.getSequenceId());
    OperationValidator.validate(messages.of(request.getStore()), request);
    FilterValidator.validate(
        FieldPath.of("condition"), request.hasCondition(), request.getCondition());
    StoreValidator.validateRequestId(request.getRequestId());
    validateRoute(request.getRoute());
  }

  public void validate(RecallRequest request) {
    FieldPath keep = FieldPath.of("keep_fields");
    Check.countAtMost(keep, request.getKeepFieldsCount(), Limits.FIELDS_MAX, "keep fewer fields");
    for (int i = 0; i < request.getKeepFieldsCount(); i++) {
      Check.fieldName(keep.index(i), request.getKeepFields(i));
    }
    validateNotExtreme(SEQUENCE_ID, request.getSequenceId());
    StoreValidator.validateRequestId(request.getRequestId());
    validateRoute(request.getRoute());
  }

  public void validate(DeleteRequest request) {
    validateNotExtreme(SEQUENCE_ID, request.getSequenceId());
    StoreValidator.validateRequestId(request.getRequestId());
    validateRoute(request.getRoute());
  }

  public void validate(DeleteTimelineRequest request) {
    validateRoute(request.getRoute());
  }

  /** The message of an append, which comes with a time or without. */
  private static void validateMessage(
      MessageValidator messages,
      FieldPath path,
      boolean hasPlain,
      Message plain,
      boolean hasTimed,
      TimedMessage timed) {
    if (!hasTimed) {
      messages.validate(path.field("message"), hasPlain, plain);
      return;
    }
    FieldPath timedPath = path.field("timed_message");
    if (hasPlain) {
      throw Check.refuse(
          ERROR_REASON_MALFORMED_REQUEST,
          timedPath,
          "",
          "not beside message",
          "is set beside message; give one of the two");
    }
    messages.validate(timedPath.field("message"), timed.hasMessage(), timed.getMessage());
    Check.range(
        timedPath.field("append_time_ms"),
        timed.getAppendTimeMs(),
        1,
        Long.MAX_VALUE,
        "give milliseconds since the Unix epoch, or use message for the present time");
  }

  private static void validateAppend(
      FieldPath path, String messageKey, long expectedLast, long firstAttemptMillis) {
    // A char takes at most three bytes of UTF-8, so most keys need no counting.
    if (messageKey.length() * 3 > Limits.MESSAGE_KEY_BYTES_MAX) {
      Check.bytes(
          path.field("message_key"),
          Utf8.encodedLength(messageKey),
          Limits.MESSAGE_KEY_BYTES_MAX,
          "use a UUID or a hash of your key");
    }
    Check.range(
        path.field("expected_last_sequence_id"),
        expectedLast,
        0,
        Limits.SEQUENCE_ID_ABOVE_ALL - 1,
        "0 stands for a timeline that never had an entry");
    validateTime(path.field("first_attempt_time_ms"), firstAttemptMillis);
  }

  private static void validateSendTime(long sendMillis) {
    validateTime(FieldPath.of("send_time_ms"), sendMillis);
  }

  private static void validateTime(FieldPath path, long millis) {
    Check.range(
        path, millis, 0, Long.MAX_VALUE, "give milliseconds since the Unix epoch, or 0 if unknown");
  }

  // --- Reads ---

  public void validate(GetRequest request) {
    validateNotExtreme(SEQUENCE_ID, request.getSequenceId());
    FilterValidator.validate(FieldPath.of("projection"), request.getProjection());
    validateRead(FieldPath.of("read"), request.getRead());
    validateRoute(request.getRoute());
  }

  public void validate(ScanRequest request) {
    Check.known(
        FieldPath.of("direction"),
        request.getDirection(),
        request.getDirectionValue(),
        ScanDirection.SCAN_DIRECTION_BACKWARD_VALUE);
    validateRange(request);
    validatePage(
        request.hasLimit(), request.getLimit(), request.hasLimitBytes(), request.getLimitBytes());
    FilterValidator.validate(FieldPath.of("filter"), request.hasFilter(), request.getFilter());
    FilterValidator.validate(FieldPath.of("projection"), request.getProjection());
    validateRead(FieldPath.of("read"), request.getRead());
    validateRoute(request.getRoute());
  }

  public void validate(LatestRequest request) {
    validateTimelineCount(FieldPath.of("timelines"), request.getTimelinesCount());
    FilterValidator.validate(FieldPath.of("projection"), request.getProjection());
    validateRead(FieldPath.of("read"), request.getRead());
  }

  public void validate(HeadsRequest request) {
    validateTimelineCount(FieldPath.of("timelines"), request.getTimelinesCount());
    validateRead(FieldPath.of("read"), request.getRead());
  }

  public void validate(ListTimelinesRequest request) {
    if (request.hasLimit()) {
      Check.range(
          FieldPath.of("limit"),
          request.getLimit(),
          1,
          Limits.PAGE_ENTRIES_MAX,
          "leave it unset for " + Limits.PAGE_ENTRIES_DEFAULT);
    }
    validateRead(FieldPath.of("read"), request.getRead());
  }

  public void validate(TailRequest request) {
    validatePositions(request.getPositionsList());
    FilterValidator.validate(FieldPath.of("projection"), request.getProjection());
    validateHeartbeat(request.getHeartbeatIntervalMs());
  }

  static void validateHeartbeat(int millis) {
    if (millis != 0) {
      Check.range(
          FieldPath.of("heartbeat_interval_ms"),
          millis,
          HEARTBEAT_MILLIS_MIN,
          HEARTBEAT_MILLIS_MAX,
          "leave it unset for " + HEARTBEAT_MILLIS_DEFAULT);
    }
  }

  public void validate(SyncRequest request) {
    validatePositions(request.getPositionsList());
    validatePage(
        request.hasLimit(), request.getLimit(), request.hasLimitBytes(), request.getLimitBytes());
    if (request.hasLimitPerTimeline()) {
      Check.range(
          FieldPath.of("limit_per_timeline"),
          request.getLimitPerTimeline(),
          1,
          Limits.PAGE_ENTRIES_MAX,
          "leave it unset for " + Limits.SYNC_ENTRIES_PER_TIMELINE_DEFAULT);
    }
    FilterValidator.validate(FieldPath.of("projection"), request.getProjection());
    validateRead(FieldPath.of("read"), request.getRead());
  }

  private static void validatePositions(List<SyncPosition> given) {
    FieldPath positions = FieldPath.of("positions");
    validateTimelineCount(positions, given.size());
    for (int i = 0; i < given.size(); i++) {
      // Any next_sequence_id less one, and so also what lies before all ids.
      Check.range(
          positions.index(i).field("after_sequence_id"),
          given.get(i).getAfterSequenceId(),
          Limits.SEQUENCE_ID_BELOW_ALL,
          Limits.SEQUENCE_ID_ABOVE_ALL - 1,
          "the largest number is reserved as the open bound of ranges");
    }
  }

  private static void validateRange(ScanRequest request) {
    FieldPath from = FieldPath.of("from_sequence_id");
    if (request.hasFromTimeMs()) {
      FieldPath fromTime = FieldPath.of("from_time_ms");
      Check.range(
          fromTime,
          request.getFromTimeMs(),
          0,
          Long.MAX_VALUE,
          "give milliseconds since the epoch");
      if (request.hasFromSequenceId()) {
        throw Check.refuse(
            ERROR_REASON_OUT_OF_RANGE,
            fromTime,
            request.getFromTimeMs(),
            "not together with from_sequence_id",
            "and from_sequence_id are both set; begin at a time or at an id");
      }
    }
    if (request.hasFromSequenceId()
        && request.hasToSequenceId()
        && request.getFromSequenceId() > request.getToSequenceId()) {
      throw Check.refuse(
          ERROR_REASON_INVERTED_RANGE,
          from,
          request.getFromSequenceId(),
          "at most to_sequence_id, " + request.getToSequenceId(),
          "is "
              + request.getFromSequenceId()
              + ", beyond to_sequence_id "
              + request.getToSequenceId()
              + "; give the range from the smaller to the larger id, and use direction BACKWARD to"
              + " read it from its end");
    }
  }

  private static void validatePage(
      boolean hasLimit, int limit, boolean hasLimitBytes, int limitBytes) {
    if (hasLimit) {
      Check.range(
          FieldPath.of("limit"),
          limit,
          1,
          Limits.PAGE_ENTRIES_MAX,
          "leave it unset for the default, and read on from next_sequence_id");
    }
    if (hasLimitBytes) {
      Check.range(
          FieldPath.of("limit_bytes"),
          limitBytes,
          1,
          Limits.PAGE_BYTES_MAX,
          "leave it unset for " + Limits.PAGE_BYTES_DEFAULT);
    }
  }

  /**
   * Refuses a timeline that is named twice.
   *
   * @param where the path of the timeline at a place
   */
  static void validateDistinct(List<TimelineId> timelines, IntFunction<FieldPath> where) {
    // Sorted, for a caller can choose names with one hash.
    Map<ByteString, Integer> places = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    for (int place = 0; place < timelines.size(); place++) {
      Integer first = places.putIfAbsent(timelines.get(place).toByteString(), place);
      if (first != null && timelines.get(place).getFieldsCount() > 0) {
        throw Check.refuse(
            ERROR_REASON_OUT_OF_RANGE,
            where.apply(place),
            "as " + where.apply(first),
            "each timeline once",
            "is the same as " + where.apply(first) + "; name each timeline once");
      }
    }
  }

  static void validateTimelineCount(FieldPath path, int count) {
    Check.count(path, count, Limits.TIMELINES_MAX, "ask for fewer timelines at once");
  }

  static void validateRead(FieldPath path, ReadOptions options) {
    Check.known(
        path.field("consistency"),
        options.getConsistency(),
        options.getConsistencyValue(),
        ReadConsistency.READ_CONSISTENCY_SESSION_VALUE);
    if (!options.getSessionToken().isEmpty()) {
      SessionToken.decode(path.field("session_token"), options.getSessionToken());
    }
  }

  static void validateRoute(RouteHint route) {
    FieldPath path = FieldPath.of("route");
    Check.range(
        path.field("partition_id"),
        route.getPartitionId(),
        0,
        Long.MAX_VALUE,
        "leave the route unset to let the server find the partition");
  }

  static void validateNotExtreme(FieldPath path, long sequenceId) {
    Check.range(
        path,
        sequenceId,
        Limits.SEQUENCE_ID_BELOW_ALL + 1,
        Limits.SEQUENCE_ID_ABOVE_ALL - 1,
        "the two extreme numbers are reserved as the open bounds of ranges");
  }

  // --- What depends on the store's sequence mode ---

  /** An id that an entry of the store can have. */
  public static void validateEntryId(FieldPath path, long sequenceId, SequenceMode mode) {
    if (mode != SequenceMode.SEQUENCE_MODE_MANUAL) {
      Check.range(
          path,
          sequenceId,
          1,
          Limits.SEQUENCE_ID_ABOVE_ALL - 1,
          "ids of a " + mode + " store begin at 1");
    }
  }

  /** A bound or position: an id, or 0 for "before the first". */
  public static void validatePosition(FieldPath path, long sequenceId, SequenceMode mode) {
    if (mode != SequenceMode.SEQUENCE_MODE_MANUAL) {
      Check.range(
          path,
          sequenceId,
          0,
          Limits.SEQUENCE_ID_ABOVE_ALL - 1,
          "ids of a " + mode + " store begin at 1; 0 stands before the first");
    }
  }
}
