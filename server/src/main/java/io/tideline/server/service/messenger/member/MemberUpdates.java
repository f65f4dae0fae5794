package io.tideline.server.service.messenger.member;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_A_MEMBER;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationFacts;
import io.tideline.proto.v1.UpdateMemberRequest;
import io.tideline.proto.v1.UpdateMemberResponse;
import io.tideline.proto.v1.UpdateMetaRequest;
import io.tideline.proto.v1.UpdateMetaResponse;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.SharedFields;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.records.MetaCalls;
import io.tideline.server.service.repair.Inspections;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.MemberValidator;
import io.tideline.server.service.validate.MessageValidator;
import io.tideline.server.service.validate.MetaValidator;

/** MemberService.UpdateMember: an update of a membership record, for someone on the roster. */
public record MemberUpdates(
    Stores stores, Inspections inspections, MetaCalls metas, MessageValidator messages) {

  public Reply update(UpdateMemberRequest request, CallContext context) throws Exception {
    MemberValidator.validate(request);
    UpdateMetaRequest.Builder update =
        UpdateMetaRequest.newBuilder()
            .putAllOperations(request.getOperationsMap())
            .setRequestId(request.getRequestId())
            .setCreateIfAbsent(true) // The record of a join may be on its way.
            .setOmitValues(true);
    new MetaValidator(messages).validate(update.build());
    StoreDescriptor store = stores.requireConversations(request.getStore(), context);
    StoreDescriptor records = stores.requireMembershipStore(store);
    Conversation conversation = Conversation.of(store, request.getTimeline());
    byte[] key =
        conversation.recordOf(
            conversation.user(
                FieldPath.of("user"), request.getUser(), records.schema().getFirst()));
    ConversationFacts facts = inspections.member(store, key, context);
    if (!facts.hasMember() || Sight.isForgotten(facts.getMember())) {
      throw conversation.refuse(
          Failure.of(
                  ERROR_REASON_NOT_A_MEMBER,
                  "the user has never been a member of the conversation; join them first")
              .withField("user"));
    }
    for (String name : SharedFields.of(facts.getMember()).getFieldsMap().keySet()) {
      if (MemberIds.isPresent(facts.getMember()) && request.containsOperations(name)) {
        throw conversation.refuse(
            Failure.of(
                    ERROR_REASON_INVALID_NAME,
                    "operations names a shared field of the member; change it with ChangeConversation")
                .withField("operations")
                .withValue(name));
      }
    }
    update.setStore(records.name()).setTimeline(Identifiers.decode(key));
    // A part, so that the reply names no route in a store that the caller has not called.
    try (CallContext.Part part = context.part()) {
      Reply done = metas.planUpdate(update.build(), records, key, part.context()).run();
      return Reply.of(
          UpdateMemberResponse.newBuilder()
              .setSessionToken(
                  UpdateMetaResponse.parser()
                      .parseFrom(done.bytes(), 0, done.size())
                      .getSessionToken())
              .build());
    }
  }
}
