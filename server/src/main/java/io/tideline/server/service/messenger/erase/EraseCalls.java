package io.tideline.server.service.messenger.erase;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;

import com.google.common.hash.Hashing;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.EraseResponse;
import io.tideline.proto.v1.EraseUserRequest;
import io.tideline.proto.v1.EraseUserResponse;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.service.admin.ErasureCalls;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.validate.UserValidator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/** ErasureService.Erase and UserService.EraseUser. */
public final class EraseCalls {
  private final Handlers handlers;
  private final ErasureCalls erasures;
  private final CleanupJobs jobs;

  public EraseCalls(Handlers handlers, CleanupJobs jobs) {
    this.handlers = handlers;
    this.erasures = handlers.erasures();
    this.jobs = jobs;
  }

  public Reply erase(EraseRequest request, CallContext context) throws Exception {
    StoreDescriptor store = erasures.requireStore(request.getStore(), context);
    if (!store.options().hasDelivery()) {
      requireNoCopies(store);
      return Reply.of(complete(store, request, context));
    }
    DeliveryStores all = requireManaged(store, context);
    var _ = ErasureCalls.keys(request, store);
    EraseRequest named =
        request.getRequestId().isEmpty()
            ? request.toBuilder().setRequestId(UUID.randomUUID().toString()).build()
            : request;
    jobs.await(new Cleanup(handlers, all, named, null), context);
    return Reply.of(withRelated(complete(store, named, context), all, context));
  }

  /**
   * A store that was restored under another name has its original's delivery id, but no copies
   * until it delivers itself.
   */
  private static void requireNoCopies(StoreDescriptor store) {
    List<String> sources = store.facts().getRestore().getRestoredFromList();
    boolean mayHaveDelivered =
        sources.isEmpty() || sources.contains(store.name()) || store.facts().hasLastDelivery();
    if (store.options().getDeliveryId() != 0 && mayHaveDelivered) {
      throw Failure.of(
              ERROR_REASON_CONDITION_FAILED,
              "the delivery of store "
                  + store.name()
                  + " is switched off, so copies and membership records would stay; nothing was erased. Set it again, with new stores if the old ones are purged")
          .withStore(store.name())
          .withField("store")
          .withValue(store.name())
          .toException();
    }
  }

  public Reply eraseUser(EraseUserRequest request, CallContext context) throws Exception {
    UserValidator.validate(request);
    DeliveryStores all =
        requireManaged(erasures.requireStore(request.getStore(), context), context);
    var _ = all.user(FieldPath.of("user"), request.getUser());
    EraseRequest last =
        EraseRequest.newBuilder()
            .addPrefixes(TimelineId.newBuilder().addFields(request.getUser()))
            .setRequestId(idOf(request))
            .build();
    jobs.await(new Cleanup(handlers, all, last, request), context);
    return Reply.of(
        EraseUserResponse.newBuilder()
            .setErasure(withRelated(complete(all.memberships(), last, context), all, context))
            .build());
  }

  /** A request that asks for more than an earlier one with its id must not pass for done. */
  private static String idOf(EraseUserRequest request) {
    return "%s/%b/%s"
        .formatted(
            request.getRequestId(),
            request.getWithMessages(),
            Hashing.crc32c().hashUnencodedChars(request.getReactionPrefix()));
  }

  private DeliveryStores requireManaged(StoreDescriptor store, CallContext context) {
    if (store.options().hasDelivery()) {
      context.permit().requireAlso(Need.NEED_MANAGE, store.options().getDelivery().getInboxStore());
      context
          .permit()
          .requireAlso(Need.NEED_MANAGE, store.options().getDelivery().getMembershipStore());
    }
    return handlers.stores().requireDelivery(store.name(), context);
  }

  private EraseResponse complete(StoreDescriptor store, EraseRequest request, CallContext context)
      throws Exception {
    return erasures.await(store, erasures.record(store, request, context), context);
  }

  private EraseResponse withRelated(EraseResponse reply, DeliveryStores all, CallContext context) {
    List<String> related =
        Stream.of(all.conversations(), all.inboxes(), all.memberships())
            .flatMap(store -> erasures.related(store, context).stream())
            .distinct()
            .toList();
    return reply.toBuilder().clearRelatedStores().addAllRelatedStores(related).build();
  }
}
