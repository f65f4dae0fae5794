package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_UTF8;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.EraseUserRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.ReadHistoryRequest;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import java.util.Optional;

/** Rules for the requests of UserService that hold whatever the store. */
public final class UserValidator {
  private static final FieldPath USER = FieldPath.of("user");
  private static final FieldPath FILTER = FieldPath.of("membership_filter");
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
    validateLimit(request.hasLimit(), request.getLimit());
  }

  public static void validate(ListUserConversationsRequest request) {
    FilterValidator.validate(FILTER, request.hasMembershipFilter(), request.getMembershipFilter());
    validateLimit(request.hasLimit(), request.getLimit());
  }

  public static void validate(TotalUnreadRequest request) {
    FilterValidator.validate(FILTER, request.hasMembershipFilter(), request.getMembershipFilter());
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

  /**
   * The user as a token's sub, a reader or a reaction names them; empty for bytes that are no text.
   */
  public static Optional<String> textOf(IdentifierValue user) {
    return switch (user.getKindCase()) {
      case STRING_VALUE -> Optional.of(user.getStringValue());
      case INT64_VALUE -> Optional.of(Long.toString(user.getInt64Value()));
      case BYTES_VALUE ->
          Optional.of(user.getBytesValue())
              .filter(ByteString::isValidUtf8)
              .map(ByteString::toStringUtf8);
      case KIND_NOT_SET -> Optional.empty();
    };
  }

  /** Refuses a user who can have no cursor. */
  public static String requireReader(IdentifierValue user) {
    String reader =
        textOf(user)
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
