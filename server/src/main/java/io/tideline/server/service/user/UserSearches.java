package io.tideline.server.service.user;

import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchMessagesResponse;
import io.tideline.proto.v1.SortKey;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.FieldPath;
import java.util.List;

/**
 * SearchService.SearchMessages for end users: a search in their name, which tells of nothing else.
 */
public record UserSearches(UserGate gate, Handler<SearchMessagesRequest> handler) {
  /** A search counts as so many further calls, and as more if it is long or wide. */
  private static final int FURTHER_CALLS = 2;

  private static final int QUERY_BYTES_PER_CALL = 128;

  private static final int PARTITIONS_PER_CALL = 4;

  public Reply search(SearchMessagesRequest request, CallContext context) throws Exception {
    Actor actor = Actor.of(gate, request, request.getStore(), context, request.getUser());
    List<SortKey> sort = request.getPage().getSortList();
    for (int i = 0; i < sort.size(); i++) {
      if (sort.get(i).getField().equals("_score")) {
        throw UserFields.refusal(
            FieldPath.of("page").field("sort").index(i).key("_score"),
            request.getStore(),
            actor.permit());
      }
    }
    charge(actor, FURTHER_CALLS + request.getQuery().getSerializedSize() / QUERY_BYTES_PER_CALL);
    SearchMessagesResponse.Builder found =
        UserReplies.parse(
            handler.handle(request.toBuilder().setUser(actor.user()).build(), context),
            SearchMessagesResponse.getDefaultInstance(),
            context)
            .toBuilder();
    charge(actor, found.getCoverage().getPartitionsCount() / PARTITIONS_PER_CALL);
    found.getCoverageBuilder().clearPartitions();
    return Reply.of(found.build(), context);
  }

  private static void charge(Actor actor, int calls) {
    for (int i = 0; i < calls; i++) {
      actor.permit().chargeCall();
    }
  }
}
