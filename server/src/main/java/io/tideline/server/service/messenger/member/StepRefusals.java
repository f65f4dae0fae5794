package io.tideline.server.service.messenger.member;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CORRUPTION;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ENTRY_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_A_MEMBER;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.StepOutcome;
import io.tideline.proto.v1.ChangeConversationRequest;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.MessageChange;
import io.tideline.proto.v1.ReactionChange;
import io.tideline.server.command.delivery.DeliveryDefaults;
import io.tideline.server.command.delivery.StepChecks;
import io.tideline.server.fields.EarlierVersions;
import io.tideline.server.fields.ReactionCounts;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.MissingMessage;
import io.tideline.server.service.write.OperationRefusals;
import io.tideline.server.service.write.RuleRefusals;
import io.tideline.server.service.write.TimelineWrites;

/** Words for the faults of a step, which only the partition can find. */
final class StepRefusals {
  private StepRefusals() {}

  static Failure of(StepOutcome refused, ChangeConversationRequest request, StoreDescriptor store) {
    long number = refused.getNumber();
    String id = Long.toString(request.getUpdate().getSequenceId());
    return switch (refused.getFault()) {
      case USER_IS_NO_MEMBER ->
          failure(ERROR_REASON_NOT_A_MEMBER, "guard.user", "is not a member of the conversation");
      case NOT_NEW -> failed("guard.is_new", "is set, but the conversation exists");
      case MEMBER_FILTER ->
          failed("guard.member_filter", "does not match the shared fields of guard.user");
      case META_FILTER -> failed("guard.meta_filter", "does not match the conversation's meta");
      case TARGET_FILTER ->
          failed(
                  "guard.target_filter",
                  "does not match the shared fields of a user in remove, ban or members")
              .withValue(refused.getRefusal().getValue());
      case BANNED, MEMBER_RULE, META_RULE ->
          RuleRefusals.of(refused.getFault(), refused.getRefusal().getValue());
      case FILTERS_TOO_LONG ->
          failure(
                  ERROR_REASON_TOO_LARGE,
                  "guard",
                  "and update.condition read too much; check fewer or smaller fields")
              .withLimit(StepChecks.FILTER_BYTES_MAX + " bytes");
      case SHARED_OF_NO_MEMBER ->
          failure(
              ERROR_REASON_NOT_A_MEMBER,
              "members[" + number + "].user",
              "is not a member of the conversation; add them to join");
      case SHARED_OPERATIONS ->
          OperationRefusals.of(
              refused.getRefusal(),
              FieldPath.of("members").index((int) number).field("operations"),
              request.getMembers((int) number).getOperationsMap());
      case META_OPERATIONS ->
          OperationRefusals.of(refused.getRefusal(), FieldPath.of("meta"), request.getMetaMap());
      case MESSAGE_OPERATIONS ->
          OperationRefusals.of(
              refused.getRefusal(),
              FieldPath.of("update").field("operations"),
              request.getUpdate().getOperationsMap());
      case MESSAGE_MISSING ->
          MissingMessage.failure("update.sequence_id", request.getUpdate().getSequenceId());
      case MESSAGE_UNSEEN ->
          failure(
                  ERROR_REASON_ENTRY_NOT_FOUND,
                  "update.sequence_id",
                  "is " + id + ", which guard.user cannot see; join them with history first")
              .withValue(id);
      case SENDER_CHANGED ->
          failed(
                  "update.operations",
                  "would change who has sent message " + id + "; leave that field out")
              .withValue(store.options().getDelivery().getSenderField());
      case MESSAGE_CONDITION -> failed("update.condition", "does not match message " + id);
      case MESSAGE_NOT_OWN -> notOwn(request).withValue(id);
      case MESSAGE_RECALLED ->
          failed("update.sequence_id", "is " + id + ", which was recalled").withValue(id);
      case EARLIER_TOO_LARGE ->
          failure(
                  ERROR_REASON_TOO_LARGE,
                  "update.keep_earlier",
                  "would keep %d bytes, more than %d; edit without it"
                      .formatted(number, EarlierVersions.BYTES_MAX))
              .withValue(number + " bytes")
              .withLimit(EarlierVersions.BYTES_MAX + " bytes");
      case KEPT_FIELD_IS_PATH ->
          failure(
                  ERROR_REASON_FIELD_TYPE,
                  "update.keep_fields",
                  "names a path into a JSON value; keep the whole field")
              .withValue(refused.getRefusal().getFieldName());
      case REACTION_KINDS ->
          failure(
                  ERROR_REASON_TOO_MANY,
                  "update.reaction.kind",
                  "would be kind %d on message %s; choose one that it has"
                      .formatted(ReactionCounts.KINDS_MAX + 1, id))
              .withValue(request.getUpdate().getReaction().getKind())
              .withLimit(ReactionCounts.KINDS_MAX + " kinds");
      case BACKLOG ->
          TimelineWrites.backlogged(
              number, DeliveryDefaults.backlogEntriesMax(store.options().getDelivery()));
      case DAMAGED ->
          failure(
              ERROR_REASON_CORRUPTION,
              "timeline",
              "has meta or a message that cannot be read; replace or delete it");
      case NONE, NEEDS_ROOM, UNRECOGNIZED ->
          throw new IllegalArgumentException(
              "a step was not refused, but has " + refused.getFaultValue());
    };
  }

  private static Failure notOwn(ChangeConversationRequest request) {
    MessageChange update = request.getUpdate();
    ReactionChange reaction = update.getReaction();
    boolean isOfAnother =
        reaction.hasUser() && !reaction.getUser().equals(request.getGuard().getUser());
    String problem =
        isOfAnother
            ? "the reaction is not that of guard.user"
            : "guard.user has not sent message " + update.getSequenceId();
    String wayOut;
    if (isOfAnother && !reaction.getRemove()) {
      wayOut = "; take the step as the user who reacts";
    } else if (update.hasOrMember()) {
      wayOut = ", and guard.user does not match or_member";
    } else {
      wayOut = "; let moderators pass with or_member (onlyOwnOr)";
    }
    return failed("update.only_own", "holds, but " + problem + wayOut);
  }

  private static Failure failed(String field, String problem) {
    return failure(ERROR_REASON_CONDITION_FAILED, field, problem);
  }

  private static Failure failure(ErrorReason reason, String field, String problem) {
    return Failure.of(reason, field + " " + problem + ". Nothing was changed").withField(field);
  }
}
