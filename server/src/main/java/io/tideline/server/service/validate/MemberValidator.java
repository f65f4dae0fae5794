package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;

import io.tideline.proto.v1.ChangeMembersRequest;
import io.tideline.proto.v1.ErasedBans;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListMembersRequest;
import io.tideline.proto.v1.QueryMembersRequest;
import io.tideline.proto.v1.SetConversationTtlRequest;
import io.tideline.proto.v1.SetMessageTimerRequest;
import io.tideline.proto.v1.UpdateMemberRequest;
import io.tideline.server.command.delivery.Bans;
import io.tideline.server.command.delivery.MembershipRecords;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Rules for the requests of MemberService that hold whatever the store. */
public final class MemberValidator {
  private static final FieldPath JOIN = FieldPath.of("join");

  private MemberValidator() {}

  public static void validate(ChangeMembersRequest request, MessageValidator messages) {
    int count = request.getJoinCount() + request.getRemoveCount();
    Check.required(count > 0, JOIN, "name users who join, or users to remove");
    validateUsers(request.getJoinList(), request.getRemoveList());
    if (request.hasMessage()) {
      messages.validate(FieldPath.of("message"), true, request.getMessage());
    }
    StoreValidator.validateRequestId(request.getRequestId());
  }

  static void validateUsers(List<IdentifierValue> joining, List<IdentifierValue> removed) {
    int count = joining.size() + removed.size();
    FieldPath remove = FieldPath.of("remove");
    FieldPath longer = joining.size() < removed.size() ? remove : JOIN;
    Check.countAtMost(
        longer,
        count,
        Limits.BATCH_ITEMS_MAX,
        "join and remove count together; make several calls");
    Set<IdentifierValue> named = new HashSet<>();
    requireNew(JOIN, joining, named);
    requireNew(remove, removed, named);
    Check.bytes(
        longer,
        named.stream().mapToLong(IdentifierValue::getSerializedSize).sum(),
        Limits.TIMELINES_BYTES_MAX,
        "make several calls");
  }

  static void requireNew(FieldPath path, List<IdentifierValue> users, Set<IdentifierValue> named) {
    for (int i = 0; i < users.size(); i++) {
      if (!named.add(users.get(i))) {
        throw Check.refuse(
            ERROR_REASON_MALFORMED_REQUEST,
            path.index(i),
            "",
            "each user once",
            "repeats a user; name each once, in one of the lists");
      }
    }
  }

  public static void validate(UpdateMemberRequest request) {
    validateFieldNames(FieldPath.of("operations"), request.getOperationsMap().keySet());
  }

  /** Of a member's fields. */
  static void validateFieldNames(FieldPath operations, Set<String> names) {
    Check.required(!names.isEmpty(), operations, "name the fields to change");
    for (String name : MembershipRecords.CLUSTER_FIELDS) {
      if (names.contains(name)) {
        throw Check.refuse(
            ERROR_REASON_INVALID_NAME,
            operations,
            name,
            "none of " + String.join(", ", MembershipRecords.CLUSTER_FIELDS),
            "names " + name + ", which only joining and leaving change; choose another field");
      }
    }
  }

  public static void validate(QueryMembersRequest request) {
    Check.range(
        FieldPath.of("at_sequence_id"),
        request.getAtSequenceId(),
        0,
        Long.MAX_VALUE,
        "give 0 for the present members");
    Check.required(
        request.getAtSequenceId() != 0 || !request.getWithoutSender(),
        FieldPath.of("at_sequence_id"),
        "without_sender needs the message's id");
    if (request.getBanned() && (request.getAtSequenceId() != 0 || request.getUnreadOnly())) {
      throw Check.refuse(
          ERROR_REASON_MALFORMED_REQUEST,
          FieldPath.of("banned"),
          true,
          "not beside at_sequence_id or unread_only",
          "is set beside at_sequence_id or unread_only, which select members; leave those out");
    }
    FilterValidator.validate(FieldPath.of("filter"), request.hasFilter(), request.getFilter());
    FilterValidator.validate(
        FieldPath.of("shared_filter"), request.hasSharedFilter(), request.getSharedFilter());
    validateLimit(request.hasLimit(), request.getLimit());
  }

  static void validate(FieldPath path, ErasedBans bans) {
    if (!Bans.areWellFormed(bans)) {
      throw Check.refuse(
          ERROR_REASON_MALFORMED_REQUEST,
          path,
          "",
          "a key of " + Bans.KEY_BYTES + " bytes, and rising hashes",
          "has a wrong key or wrong fields, or hashes out of order; give it as it was read");
    }
  }

  public static void validate(ListMembersRequest request) {
    validateLimit(request.hasLimit(), request.getLimit());
  }

  private static void validateLimit(boolean isGiven, int limit) {
    if (isGiven) {
      Check.range(
          FieldPath.of("limit"),
          limit,
          1,
          Limits.PAGE_ENTRIES_MAX,
          "read the rest in further pages");
    }
  }

  public static void validate(SetConversationTtlRequest request) {
    validateTtl(FieldPath.of("ttl_ms"), request.getTtlMs());
  }

  public static void validate(SetMessageTimerRequest request) {
    validateTtl(FieldPath.of("timer_ms"), request.getTimerMs());
  }

  static void validateTtl(FieldPath path, long ttlMillis) {
    if (ttlMillis != 0) {
      Check.range(
          path,
          ttlMillis,
          Limits.TTL_MILLIS_MIN,
          Limits.TTL_MILLIS_MAX,
          "give milliseconds, or 0 for no TTL");
    }
  }
}
