package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_UTF8;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;

import io.tideline.proto.v1.EraseUserRequest;
import io.tideline.proto.v1.HideMessagesRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListReactionsRequest;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.OwnWrite;
import io.tideline.proto.v1.ReadFeedRequest;
import io.tideline.proto.v1.ReadHistoryRequest;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.server.messenger.Sight;
import io.tideline.server.messenger.UserNames;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import java.util.List;

/** Rules for the requests of UserService that hold whatever the store. */
public final class UserValidator {
  public static final FieldPath OWN_WRITES = FieldPath.of("own_writes");

  private static final FieldPath USER = FieldPath.of("user");
  private static final FieldPath FILTER = FieldPath.of("membership_filter");
  private static final FieldPath MESSAGE_FILTER = FieldPath.of("message_filter");
  private static final FieldPath REQUEST_ID = FieldPath.of("request_id");

  /** It leaves room for a suffix in the id of an erasure. */
  private static final int REQUEST_ID_BYTES_MAX = 100;

  private UserValidator() {}

  public static void validate(ReadHistoryRequest request) {
    Check.range(
        FieldPath.of("before_sequence_id"),
        request.getBeforeSequenceId(),
        0,
        Long.MAX_VALUE,
        "give 0 for the newest messages");
    switch (request.getStartCase()) {
      case FROM_SEQUENCE_ID ->
          validateStart("from_sequence_id", request.getFromSequenceId(), 1, request);
      case AROUND_SEQUENCE_ID ->
          validateStart("around_sequence_id", request.getAroundSequenceId(), 1, request);
      case AROUND_TIME_MS -> validateStart("around_time_ms", request.getAroundTimeMs(), 0, request);
      case START_NOT_SET -> {}
    }
    FilterValidator.validate(FieldPath.of("filter"), request.hasFilter(), request.getFilter());
    validateLimit(request.hasLimit(), request.getLimit());
  }

  private static void validateStart(
      String field, long value, long min, ReadHistoryRequest request) {
    Check.range(
        FieldPath.of(field), value, min, Sight.OPEN, "leave it unset for the newest messages");
    if (request.getBeforeSequenceId() != 0) {
      throw Check.refuse(
          ERROR_REASON_MALFORMED_REQUEST,
          FieldPath.of(field),
          value,
          "not beside before_sequence_id",
          "is set beside before_sequence_id; give one of them");
    }
  }

  public static void validate(ReadFeedRequest request) {
    validateOwnWrites(request.getOwnWritesList());
    FilterValidator.validate(FILTER, request.hasMembershipFilter(), request.getMembershipFilter());
    FilterValidator.validate(FieldPath.of("filter"), request.hasFilter(), request.getFilter());
    validateLimit(request.hasLimit(), request.getLimit());
  }

  /**
   * @param hasUser also for an end user who names nobody
   */
  public static void validate(ListReactionsRequest request, boolean hasUser) {
    Check.range(
        FieldPath.of("sequence_id"),
        request.getSequenceId(),
        hasUser || !request.getKind().isEmpty() ? 1 : 0,
        Sight.OPEN,
        "name a message");
    if (!request.getKind().isEmpty()) {
      StepValidator.validateKind(FieldPath.of("kind"), request.getKind());
    }
    validateLimit(request.hasLimit(), request.getLimit());
  }

  public static void validate(ListUserConversationsRequest request) {
    validateOwnWrites(request.getOwnWritesList());
    FilterValidator.validate(
        MESSAGE_FILTER, request.hasMessageFilter(), request.getMessageFilter());
    ConversationValidator.validateCounts(request.getCountsMap());
    FilterValidator.validate(FILTER, request.hasMembershipFilter(), request.getMembershipFilter());
    validateLimit(request.hasLimit(), request.getLimit());
  }

  public static void validate(TotalUnreadRequest request) {
    validateOwnWrites(request.getOwnWritesList());
    FilterValidator.validate(
        MESSAGE_FILTER, request.hasMessageFilter(), request.getMessageFilter());
    ConversationValidator.validateCounts(request.getCountsMap());
    FilterValidator.validate(FILTER, request.hasMembershipFilter(), request.getMembershipFilter());
  }

  private static void validateOwnWrites(List<OwnWrite> writes) {
    Check.countAtMost(OWN_WRITES, writes.size(), Limits.OWN_WRITES_MAX, "give the newest");
    for (int i = 0; i < writes.size(); i++) {
      FieldPath path = OWN_WRITES.index(i);
      OwnWrite write = writes.get(i);
      String advice = "give the id from the write's reply";
      Check.range(path.field("sent_sequence_id"), write.getSentSequenceId(), 0, Sight.OPEN, advice);
      Check.range(path.field("read_sequence_id"), write.getReadSequenceId(), 0, Sight.OPEN, advice);
    }
  }

  public static void validate(HideMessagesRequest request) {
    FieldPath ids = FieldPath.of("sequence_ids");
    Check.required(
        request.getSequenceIdsCount() > 0 || request.getThroughSequenceId() != 0,
        ids,
        "give these, or through_sequence_id");
    Check.countAtMost(
        ids, request.getSequenceIdsCount(), Limits.PAGE_ENTRIES_MAX, "hide them in several calls");
    for (int i = 0; i < request.getSequenceIdsCount(); i++) {
      Check.range(ids.index(i), request.getSequenceIds(i), 1, Sight.OPEN, "name a message");
    }
    Check.range(
        FieldPath.of("through_sequence_id"),
        request.getThroughSequenceId(),
        0,
        Sight.OPEN,
        "name a message");
  }

  public static void validate(SyncInboxRequest request) {
    validateLimit(request.hasLimit(), request.getLimit());
    Check.bytes(
        FieldPath.of("position"),
        request.getPosition().size(),
        Limits.REPLY_BYTES_MAX,
        "give that of this device's last reply");
    FilterValidator.validate(
        MESSAGE_FILTER, request.hasMessageFilter(), request.getMessageFilter());
    Check.required(
        request.getWithState() || !request.hasMessageFilter(),
        FieldPath.of("with_state"),
        "message_filter needs it, because it is about rows");
    if (request.hasRecent()) {
      Check.range(
          FieldPath.of("recent"),
          request.getRecent(),
          0,
          Limits.PAGE_ENTRIES_MAX,
          "leave it unset for all messages");
      Check.required(
          request.getWithState(),
          FieldPath.of("with_state"),
          "recent needs it, because it leaves messages out");
    }
  }

  public static void validate(EraseUserRequest request) {
    Check.required(
        !request.getRequestId().isEmpty(),
        REQUEST_ID,
        "choose one at random, and repeat it until the call succeeds");
    Check.bytes(
        REQUEST_ID,
        request.getRequestIdBytes().size(),
        REQUEST_ID_BYTES_MAX,
        "use a shorter one, such as a UUID");
    if (!request.getReactionPrefix().isEmpty()) {
      Check.fieldName(FieldPath.of("reaction_prefix"), request.getReactionPrefix());
    }
  }

  private static void validateLimit(boolean isGiven, int limit) {
    if (isGiven) {
      Check.range(
          FieldPath.of("limit"),
          limit,
          1,
          Limits.PAGE_ENTRIES_MAX,
          "leave it unset for " + Limits.PAGE_ENTRIES_DEFAULT);
    }
  }

  /** Refuses a user who can have no cursor. */
  public static String requireReader(IdentifierValue user) {
    String reader =
        UserNames.textOf(user)
            .orElseThrow(
                () ->
                    Check.refuse(
                        ERROR_REASON_INVALID_UTF8,
                        USER,
                        user.getBytesValue().size() + " bytes",
                        "UTF-8",
                        "is no text, so it names no reader; call ListConversations with a reader"));
    CursorValidator.validateNewReader(USER, reader);
    return reader;
  }
}
