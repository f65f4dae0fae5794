package io.tideline.server.service.messenger.erase;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.ListRostersRequest;
import io.tideline.proto.internal.v1.MembersChange;
import io.tideline.proto.v1.EraseUserRequest;
import io.tideline.proto.v1.ListMetaRequest;
import io.tideline.proto.v1.ListTimelinesRequest;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.routing.Listing;
import io.tideline.server.service.validate.Identifiers;
import java.util.List;

/** Removes all of a user but their memberships, which are erased last. Lifetime: one job. */
final class UserErasure {
  private final Steps steps;
  private final EraseUserRequest request;
  private final ByteString user;
  private long conversationCount;

  UserErasure(Steps steps, EraseUserRequest request, ByteString user) {
    this.steps = steps;
    this.request = request;
    this.user = user;
  }

  void run() throws Exception {
    DeliveryStores all = steps.cleanup().stores();
    // While it is restored in place, a conversation may have no entries, and is in no listing.
    ConversationSteps.forEach(
        steps, ListRostersRequest.newBuilder(), ConversationSteps::awaitRestore);
    cleanByMemberships();
    cleanByRosters(); // A membership record may be unwritten or deleted.
    cleanAllConversations();
    long cleanedCount;
    do {
      cleanedCount = conversationCount;
      clearStores(all);
      cleanByRosters(); // The user may have joined meanwhile.
    } while (conversationCount > cleanedCount);
  }

  private void cleanByRosters() throws Exception {
    ConversationSteps.forEach(steps, ListRostersRequest.newBuilder().setUser(user), this::clean);
  }

  /** A user can write and react without being a member, also where nobody is one. */
  private void cleanAllConversations() throws Exception {
    steps.report("reading all conversations");
    ListTimelinesRequest.Builder list = ListTimelinesRequest.newBuilder().setStore(steps.store());
    do {
      Listing.Page<TimelineHead> page =
          steps.ask(
              context ->
                  steps
                      .handlers()
                      .timelines()
                      .page(
                          list.build(), steps.cleanup().present(context).conversations(), context));
      for (TimelineHead head : page.items()) {
        byte[] key = IdentifierCodec.encode(head.getTimeline().getFieldsList());
        new Contributions(new ConversationSteps(steps, ByteString.copyFrom(key)), request)
            .remove(false);
      }
      list.setPageToken(page.nextPageToken());
    } while (!list.getPageToken().isEmpty());
  }

  private void clearStores(DeliveryStores all) throws Exception {
    new StoreFiles(steps, all.conversations()).removeCursors(request.getUser());
    StoreFiles inboxes = new StoreFiles(steps, all.inboxes());
    inboxes.awaitErasure(inboxes.beginErasure(List.of(Identifiers.decode(user.toByteArray()))));
    inboxes.compact();
    new StoreFiles(steps, all.conversations()).compact();
  }

  private void cleanByMemberships() throws Exception {
    ListMetaRequest.Builder list =
        ListMetaRequest.newBuilder()
            .setStore(steps.cleanup().stores().memberships().name())
            .addPrefix(request.getUser())
            .setProjection(Projection.newBuilder().setIdsOnly(true));
    do {
      Listing.Page<Meta> page =
          steps.ask(
              context ->
                  steps
                      .handlers()
                      .metas()
                      .page(list.build(), steps.cleanup().present(context).memberships(), context));
      for (Meta record : page.items()) {
        ByteString key =
            ByteString.copyFrom(IdentifierCodec.encode(record.getTimeline().getFieldsList()));
        clean(new ConversationSteps(steps, key.substring(user.size())));
      }
      list.setPageToken(page.nextPageToken());
    } while (!list.getPageToken().isEmpty());
  }

  private void clean(ConversationSteps conversation) throws Exception {
    conversationCount++;
    steps.report("removing the user from conversation number " + conversationCount);
    boolean isKnown = conversation.knows(user);
    if (isKnown) {
      conversation.write(
          ConversationWrite.newBuilder().setChange(MembersChange.newBuilder().addRemove(user)));
    }
    new Contributions(conversation, request).remove(true);
    if (isKnown) {
      ConversationWrite.Builder forget = ConversationWrite.newBuilder();
      forget
          .getForgetBuilder()
          .addMembersBuilder()
          .setUser(user)
          .getStateBuilder()
          .setVersion(Long.MAX_VALUE);
      conversation.write(forget);
    }
  }
}
