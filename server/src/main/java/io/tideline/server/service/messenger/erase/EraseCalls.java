package io.tideline.server.service.messenger.erase;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;

import com.google.common.collect.Streams;
import com.google.common.graph.Traverser;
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
import io.tideline.server.service.validate.Feeds;
import io.tideline.server.service.validate.UserValidator;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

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
      erasures.requireRightsOnCopies(store, context);
    }
    // Also a store without delivery may have a copy that has been given one.
    List<DeliveryStores> messengers = messengers(store, context);
    var _ = ErasureCalls.keys(request, store);
    EraseRequest named =
        request.getRequestId().isEmpty() && !messengers.isEmpty()
            ? request.toBuilder().setRequestId(UUID.randomUUID().toString()).build()
            : request;
    List<Cleanup> cleanups =
        messengers.stream().map(all -> new Cleanup(handlers, all, named, null)).toList();
    return Reply.of(complete(store, named, cleanups, context));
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
    StoreDescriptor store = erasures.requireStore(request.getStore(), context);
    DeliveryStores all = requireManaged(store, context);
    var _ = all.user(FieldPath.of("user"), request.getUser());
    EraseRequest last =
        EraseRequest.newBuilder()
            .addPrefixes(TimelineId.newBuilder().addFields(request.getUser()))
            .setRequestId(idOf(request))
            .build();
    List<Cleanup> cleanups = new ArrayList<>();
    List<DeliveryStores> messengers = messengers(store, context);
    // The erasure of a page reaches the copies of a feed, also those without its mark.
    Set<Long> withPage =
        messengers.stream()
            .map(DeliveryStores::conversations)
            .filter(one -> Feeds.isFeed(one.options()))
            .flatMap(feed -> Streams.stream(withDeliveringCopies(feed)))
            .map(StoreDescriptor::storeId)
            .collect(Collectors.toSet());
    for (DeliveryStores one : messengers) {
      if (withPage.contains(one.conversations().storeId())) {
        cleanups.add(new Cleanup(handlers, one, pageOf(request), null));
      }
      cleanups.add(new Cleanup(handlers, one, last, request));
    }
    return Reply.of(
        EraseUserResponse.newBuilder()
            .setErasure(complete(store, last, cleanups, context))
            .build());
  }

  /** The user's conversation in a feed, which the next owner of the name must not inherit. */
  private static EraseRequest pageOf(EraseUserRequest request) {
    return EraseRequest.newBuilder()
        .setStore(request.getStore())
        .addTimelines(TimelineId.newBuilder().addFields(request.getUser()))
        .setRequestId("page/" + Hashing.sha256().hashUnencodedChars(request.getRequestId()))
        .build();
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

  /**
   * Of the store's copies and the store, those that deliver. Each needs a cleanup of its own.
   * Copies come first, because the original's erasure takes the members by which their cleanups go.
   */
  private List<DeliveryStores> messengers(StoreDescriptor store, CallContext context) {
    List<DeliveryStores> messengers = new ArrayList<>();
    for (StoreDescriptor one : withDeliveringCopies(store)) {
      if (one.options().hasDelivery()) {
        context.permit().requireAlso(Need.NEED_MANAGE, one.name());
        messengers.add(requireManaged(one, context));
        three(messengers.getLast()).forEach(its -> erasures.requireRightsOnCopies(its, context));
      }
    }
    return messengers;
  }

  /** Each store comes after its own copies. */
  private Iterable<StoreDescriptor> withDeliveringCopies(StoreDescriptor store) {
    return Traverser.<StoreDescriptor>forGraph(erasures::deliveringCopies)
        .depthFirstPostOrder(store);
  }

  private EraseResponse complete(
      StoreDescriptor named, EraseRequest last, List<Cleanup> cleanups, CallContext context)
      throws Exception {
    List<StoreDescriptor> stores = new ArrayList<>(List.of(named));
    long newestId = 0;
    for (Cleanup cleanup : cleanups) {
      jobs.await(cleanup, context);
      stores.addAll(three(cleanup.stores()));
      newestId = Math.max(newestId, erasures.record(cleanup.lastStore(), cleanup.last(), context));
    }
    if (!named.options().hasDelivery()) {
      newestId = Math.max(newestId, erasures.record(named, last, context));
    }
    return erasures.await(stores, newestId, context);
  }

  private static List<StoreDescriptor> three(DeliveryStores all) {
    return List.of(all.conversations(), all.inboxes(), all.memberships());
  }
}
