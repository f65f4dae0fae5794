package io.tideline.server.service.messenger.member;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.Hiding;
import io.tideline.proto.v1.ForgetConversationRequest;
import io.tideline.proto.v1.ForgetConversationResponse;
import io.tideline.proto.v1.HideMessagesRequest;
import io.tideline.proto.v1.HideMessagesResponse;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.UserValidator;

/** UserService.HideMessages and ForgetConversation: what a user removes for themselves alone. */
public record OwnRemovals(Stores stores, Caller caller) {
  /** Tells which user a request means, and refuses an end user who names another. */
  public interface Caller {
    IdentifierValue self(StoreDescriptor conversations, IdentifierValue named, CallContext context);
  }

  public Reply hide(HideMessagesRequest request, CallContext context) throws Exception {
    UserValidator.validate(request);
    Conversation conversation = conversation(request.getStore(), request.getTimeline(), context);
    Hiding.Builder hiding =
        Hiding.newBuilder().setUser(user(conversation, request.getUser(), context));
    if (request.getThroughSequenceId() != 0) {
      hiding.addRangesBuilder().setThrough(request.getThroughSequenceId());
    }
    request
        .getSequenceIdsList()
        .forEach(id -> hiding.addRangesBuilder().setAfter(id - 1).setThrough(id));
    return Reply.of(
        HideMessagesResponse.newBuilder()
            .setSessionToken(
                write(conversation, ConversationWrite.newBuilder().setHide(hiding), context))
            .build());
  }

  public Reply forget(ForgetConversationRequest request, CallContext context) throws Exception {
    Conversation conversation = conversation(request.getStore(), request.getTimeline(), context);
    ByteString user = user(conversation, request.getUser(), context);
    return Reply.of(
        ForgetConversationResponse.newBuilder()
            .setSessionToken(
                write(conversation, ConversationWrite.newBuilder().setForgetFor(user), context))
            .build());
  }

  private Conversation conversation(String store, TimelineId timeline, CallContext context) {
    var _ = stores.requireConversations(store, context);
    return Conversation.of(stores.requireWritable(store, context), timeline);
  }

  private ByteString user(Conversation conversation, IdentifierValue named, CallContext context) {
    StoreDescriptor store = conversation.store();
    return conversation.user(
        FieldPath.of("user"), caller.self(store, named, context), stores.userField(store));
  }

  /** Returns the session token. */
  private ByteString write(
      Conversation conversation, ConversationWrite.Builder write, CallContext context)
      throws Exception {
    return conversation.write(stores, write, context).sessionToken();
  }
}
