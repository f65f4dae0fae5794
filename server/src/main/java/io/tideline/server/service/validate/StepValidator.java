package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;

import com.google.common.base.Utf8;
import com.google.common.primitives.Booleans;
import io.tideline.proto.v1.ChangeConversationRequest;
import io.tideline.proto.v1.Ending;
import io.tideline.proto.v1.Guard;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.MessageChange;
import io.tideline.proto.v1.SharedChange;
import io.tideline.server.fields.EarlierVersions;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Rules for a request of ChangeConversation that hold whatever the store. */
public final class StepValidator {
  private static final FieldPath GUARD = FieldPath.of("guard");
  private static final FieldPath MEMBERS = FieldPath.of("members");
  private static final FieldPath UPDATE = FieldPath.of("update");
  private static final FieldPath ENDING = FieldPath.of("ending");

  private StepValidator() {}

  public static void validate(ChangeConversationRequest request, MessageValidator messages) {
    Check.required(
        request.hasMessage() || isMoreThanASend(request),
        FieldPath.of("message"),
        "give at least one part, such as message, join or meta");
    validateGuard(request);
    MemberValidator.validateUsers(request.getJoinList(), request.getRemoveList());
    validateBans(request);
    validateShared(request, messages);
    OperationValidator.validate(messages, FieldPath.of("meta"), request.getMetaMap());
    if (request.hasUpdate()) {
      validate(request.getUpdate(), request.getGuard(), messages);
    }
    if (request.hasMessage() || request.getMessageTtlMs() != 0) {
      messages.validate(FieldPath.of("message"), request.hasMessage(), request.getMessage());
    }
    MemberValidator.validateTtl(FieldPath.of("message_ttl_ms"), request.getMessageTtlMs());
    validateEnding(request);
    StoreValidator.validateRequestId(request.getRequestId());
  }

  /** Whether it has another part than the message. */
  public static boolean isMoreThanASend(ChangeConversationRequest request) {
    return namesUsers(request)
        || request.getMetaCount() > 0
        || request.hasUpdate()
        || request.getEndingValue() != 0;
  }

  public static boolean namesUsers(ChangeConversationRequest request) {
    return request.getJoinCount() + request.getRemoveCount() + request.getMembersCount() > 0
        || request.getBanCount() + request.getUnbanCount() > 0;
  }

  /** A user may be in both unban and join, and else in only one list. */
  private static void validateBans(ChangeConversationRequest request) {
    List<IdentifierValue> all = new ArrayList<>(request.getBanList());
    all.addAll(request.getUnbanList());
    if (all.isEmpty()) {
      return;
    }
    all.addAll(request.getJoinList());
    all.addAll(request.getRemoveList());
    request.getMembersList().forEach(change -> all.add(change.getUser()));
    FieldPath ban = FieldPath.of("ban");
    FieldPath unban = FieldPath.of("unban");
    FieldPath longer = request.getBanCount() < request.getUnbanCount() ? unban : ban;
    Set<IdentifierValue> users = new HashSet<>(all);
    Check.countAtMost(
        longer,
        users.size(),
        Limits.BATCH_ITEMS_MAX,
        "the users of all lists count together; make several calls");
    Check.bytes(
        longer,
        users.stream().mapToLong(IdentifierValue::getSerializedSize).sum(),
        Limits.TIMELINES_BYTES_MAX,
        "make several calls");
    Set<IdentifierValue> named = new HashSet<>(request.getRemoveList());
    MemberValidator.requireNew(unban, request.getUnbanList(), named);
    named.addAll(all.subList(request.getBanCount(), all.size()));
    MemberValidator.requireNew(ban, request.getBanList(), named);
  }

  private static void validateGuard(ChangeConversationRequest request) {
    Guard guard = request.getGuard();
    FilterValidator.validate(
        GUARD.field("member_filter"), guard.hasMemberFilter(), guard.getMemberFilter());
    FilterValidator.validate(
        GUARD.field("meta_filter"), guard.hasMetaFilter(), guard.getMetaFilter());
    FilterValidator.validate(
        GUARD.field("target_filter"), guard.hasTargetFilter(), guard.getTargetFilter());
    Check.required(
        guard.hasUser() || !guard.hasMemberFilter(),
        GUARD.field("user"),
        "name the member whose shared fields must match");
    if (guard.getIsNew()) {
      refuseIf(
          guard.hasMemberFilter() || guard.hasMetaFilter(),
          GUARD.field("is_new"),
          "not beside a filter",
          "is set beside a filter, but a new conversation has no fields; leave one out");
      refuseIf(
          guard.hasUser() && !request.getJoinList().contains(guard.getUser()),
          GUARD.field("user"),
          "one of join",
          "creates the conversation, but does not join it; add them to join");
    }
  }

  private static void validateShared(ChangeConversationRequest request, MessageValidator messages) {
    Set<IdentifierValue> barred = new HashSet<>(request.getRemoveList());
    Set<IdentifierValue> all = new HashSet<>(barred);
    all.addAll(request.getJoinList());
    request.getMembersList().forEach(change -> all.add(change.getUser()));
    Check.countAtMost(
        MEMBERS,
        all.size(),
        Limits.BATCH_ITEMS_MAX,
        "the users of join, remove and members count together; make several calls");
    Check.bytes(
        MEMBERS,
        request.getMembersList().stream().mapToLong(SharedChange::getSerializedSize).sum(),
        Limits.TIMELINES_BYTES_MAX,
        "make several calls");
    for (int i = 0; i < request.getMembersCount(); i++) {
      SharedChange change = request.getMembers(i);
      refuseIf(
          !barred.add(change.getUser()),
          MEMBERS.index(i).field("user"),
          "each user once",
          "is also in remove, or earlier in members; name them once");
      FieldPath operations = MEMBERS.index(i).field("operations");
      MemberValidator.validateFieldNames(operations, change.getOperationsMap().keySet());
      OperationValidator.validate(messages, operations, change.getOperationsMap());
    }
  }

  private static void validate(MessageChange change, Guard guard, MessageValidator messages) {
    Check.range(
        UPDATE.field("sequence_id"),
        change.getSequenceId(),
        1,
        Long.MAX_VALUE - 1,
        "name a message of the conversation");
    FilterValidator.validate(
        UPDATE.field("condition"), change.hasCondition(), change.getCondition());
    Check.required(
        guard.hasUser() || !(change.getOnlyOwn() || change.hasOrMember()),
        GUARD.field("user"),
        "name the member whose own message it must be");
    boolean edits = change.getOperationsCount() > 0;
    int effects =
        Booleans.countTrue(edits, change.getRecall(), change.getDelete(), change.hasReaction());
    Check.required(
        effects > 0 || change.getPurgeEarlier(),
        UPDATE.field("operations"),
        "or set recall, delete, reaction or purge_earlier");
    FilterValidator.validate(UPDATE.field("or_member"), change.hasOrMember(), change.getOrMember());
    refuseIf(
        change.getPurgeEarlier() && (change.getKeepEarlier() != 0 || (effects > 0 && !edits)),
        UPDATE.field("purge_earlier"),
        "alone, or with operations",
        "is set beside keep_earlier, recall, delete or reaction; leave one out");
    refuseIf(
        effects > 1,
        UPDATE,
        "one of operations, recall, delete and reaction",
        "has more than one of operations, recall, delete and reaction; give one");
    if (change.hasReaction()) {
      validateKind(UPDATE.field("reaction").field("kind"), change.getReaction().getKind());
      Check.required(
          guard.hasUser() || change.getReaction().hasUser(),
          UPDATE.field("reaction").field("user"),
          "name who reacts, here or in guard.user");
    }
    OperationValidator.validate(messages, UPDATE.field("operations"), change.getOperationsMap());
    Check.range(
        UPDATE.field("keep_earlier"),
        change.getKeepEarlier(),
        0,
        edits ? EarlierVersions.COUNT_MAX : 0,
        edits ? "keep fewer versions" : "only operations keep earlier values");
    FieldPath kept = UPDATE.field("keep_fields");
    Check.countAtMost(
        kept,
        change.getKeepFieldsCount(),
        change.getRecall() ? Limits.FIELDS_MAX : 0,
        change.getRecall() ? "keep fewer fields" : "only a recall keeps fields");
    for (int i = 0; i < change.getKeepFieldsCount(); i++) {
      Check.fieldName(kept.index(i), change.getKeepFields(i));
    }
  }

  /** Of a reaction. */
  static void validateKind(FieldPath path, String kind) {
    Check.required(!kind.isEmpty(), path, "give a word or an emoji, such as \"like\"");
    Check.bytes(path, Utf8.encodedLength(kind), Limits.FIELD_NAME_BYTES_MAX, "use a shorter one");
    if (kind.indexOf(0) >= 0) {
      throw Check.refuse(
          ERROR_REASON_INVALID_NAME, path, kind, "no NUL", "has a NUL character; leave it out");
    }
  }

  private static void validateEnding(ChangeConversationRequest request) {
    Check.known(ENDING, request.getEnding(), request.getEndingValue(), Ending.ENDING_NONE_VALUE);
    refuseIf(
        request.getEnding() != Ending.ENDING_UNSPECIFIED && namesUsers(request),
        ENDING,
        "not beside join, remove or members",
        "removes all members, but is set beside join, remove, members or a ban; leave those out");
    refuseIf(
        request.getEnding() != Ending.ENDING_UNSPECIFIED && request.getUpdate().getPurgeEarlier(),
        ENDING,
        "not beside update.purge_earlier",
        "is set beside update.purge_earlier; make two steps");
    refuseIf(
        request.getEnding() == Ending.ENDING_DISSOLVE
            && (request.hasMessage() || request.hasUpdate() || request.getMetaCount() > 0),
        ENDING,
        "not beside message, update or meta",
        "deletes all messages and meta, but is set beside message, update or meta; leave those out");
  }

  private static void refuseIf(boolean isWrong, FieldPath path, String limit, String problem) {
    if (isWrong) {
      throw Check.refuse(ERROR_REASON_MALFORMED_REQUEST, path, "", limit, problem);
    }
  }
}
