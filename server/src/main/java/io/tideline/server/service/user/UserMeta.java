package io.tideline.server.service.user;

import io.tideline.proto.v1.BatchGetMetaRequest;
import io.tideline.proto.v1.BatchGetMetaResponse;
import io.tideline.proto.v1.BatchGetMetaResult;
import io.tideline.proto.v1.GetMetaRequest;
import io.tideline.proto.v1.ListMetaRequest;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.UserErrors;
import io.tideline.server.service.records.MetaBatches;
import io.tideline.server.service.records.MetaCalls;
import io.tideline.server.service.records.MetaListing;
import io.tideline.server.service.validate.MetaValidator;
import java.io.IOException;
import java.util.List;

/** The methods of MetaService that end users may call, for timelines of which they are members. */
public final class UserMeta {
  private static final FieldPath TIMELINE = FieldPath.of("timeline");

  private final UserGate gate;
  private final MetaCalls metas;
  private final MetaListing listing;
  private final MetaBatches batches;

  public UserMeta(UserGate gate, MetaCalls metas, MetaListing listing, MetaBatches batches) {
    this.batches = batches;
    this.gate = gate;
    this.metas = metas;
    this.listing = listing;
  }

  public Reply get(GetMetaRequest request, CallContext context) throws Exception {
    return gate.read(
        request.getStore(),
        List.of(request.getTimeline()),
        _ -> TIMELINE,
        context,
        sights -> {
          var _ = UserGate.requireMember(sights.getFirst(), request.getStore(), context);
          return metas.get(request.toBuilder().clearRoute().build(), context);
        });
  }

  public Reply getAll(BatchGetMetaRequest request, CallContext context) throws Exception {
    MetaValidator.validate(request);
    return gate.read(
        request.getStore(),
        request.getTimelinesList(),
        FieldPath.of("timelines")::index,
        context,
        sights -> {
          sights.forEach(sight -> UserGate.requireMember(sight, request.getStore(), context));
          return cut(batches.get(request, context), context);
        });
  }

  private static Reply cut(Reply whole, CallContext context) throws IOException {
    if (!whole.hasResultWith(BatchGetMetaResult.ERROR_FIELD_NUMBER)) {
      return whole;
    }
    BatchGetMetaResponse.Builder cut =
        UserReplies.parse(whole, BatchGetMetaResponse.getDefaultInstance(), context).toBuilder();
    for (BatchGetMetaResult.Builder result : cut.getResultsBuilderList()) {
      if (result.hasError()) {
        result.setError(UserErrors.cut(result.getError()));
      }
    }
    return Reply.of(cut.build(), context);
  }

  public Reply list(ListMetaRequest request, CallContext context) throws Exception {
    return gate.list(
        request.getStore(),
        request.getPrefixList(),
        context,
        (prefix, _) ->
            listing.list(request.toBuilder().clearPrefix().addAllPrefix(prefix).build(), context));
  }
}
