package io.tideline.server.service.messenger.device;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.server.fields.FilterEvaluator;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.replica.Freshness;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.ObjectSize;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.conversation.UserIndexes;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.SyncReads;
import io.tideline.server.service.records.MetaListing;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.VersionGate;
import io.tideline.server.service.tail.InboxFeed;
import io.tideline.server.service.tail.Tails;
import io.tideline.server.service.user.UserGate;
import io.tideline.server.service.validate.UserValidator;
import java.io.IOException;
import java.time.InstantSource;
import java.util.OptionalInt;

/** InboxService, for accounts and end users. Holds no state. */
public final class InboxCalls {
  private static final FieldPath USER = FieldPath.of("user");

  /** A tail sends what it has read, whether the reader still takes it or not. */
  private static final int TAIL_READ_BYTES_MAX = 64 << 10;

  /** Heap for each byte of a position: parsed, changed and encoded again. */
  private static final int POSITION_GROWTH = 16;

  private static final ObjectSize RESPONSE = ObjectSize.of(SyncInboxResponse.getDescriptor());

  private final Stores stores;
  private final UserGate gate;
  private final VersionGate versions;
  private final ClusterSources.Readers readers;
  private final Tails tails;
  private final InstantSource clock;

  public InboxCalls(
      Stores stores,
      UserGate gate,
      VersionGate versions,
      SyncReads inboxes,
      MetaListing memberships,
      MemberReads conversations,
      UserIndexes indexes,
      Tails tails,
      InstantSource clock) {
    this.stores = stores;
    this.gate = gate;
    this.versions = versions;
    this.readers = new ClusterSources.Readers(inboxes, memberships, conversations, indexes);
    this.tails = tails;
    this.clock = clock;
  }

  public Reply sync(SyncInboxRequest request, CallContext context) throws Exception {
    Room room = new Room(limitOf(request), Limits.PAGE_BYTES_DEFAULT);
    Device device = admit(request, context);
    try (ClusterSources sources =
        new ClusterSources(readers, device, device.stores().delivered(), context)) {
      PullReply pulled = next(begin(request, device, sources), request, device, sources, room);
      if (request.getPositionPatches()) {
        pulled =
            new PullReply(
                pulled.events(), PositionPatch.replacing(request.getPosition(), pulled.rest()));
      }
      byte[] reply = encode(pulled, request, context);
      return new Reply(reply, reply.length);
    }
  }

  public OpenStream tail(SyncInboxRequest request, CallContext context, Outbound out)
      throws Exception {
    SyncInboxRequest.Builder kept =
        SyncInboxRequest.newBuilder()
            .setStore(request.getStore())
            .setLimit(limitOf(request))
            .setWithState(request.getWithState());
    if (request.hasRecent()) {
      kept.setRecent(request.getRecent());
    }
    if (request.hasMessageFilter()) {
      kept.setMessageFilter(request.getMessageFilter());
    }
    Device device = admit(request, context);
    kept.setUser(IdentifierCodec.decode(device.user()).getFirst());
    try (ClusterSources sources =
        new ClusterSources(readers, device, device.stores().delivered(), context)) {
      kept.setPosition(begin(request, device, sources).position().encode());
    }
    long inboxStoreId = device.stores().inboxes().storeId();
    TailMemory memory = new TailMemory();
    return new InboxFeed(
            kept.build(),
            device.stores(),
            device.user(),
            (next, groups, isInboxQuiet, isWokenHere, step) ->
                readOn(next, groups, isInboxQuiet, isWokenHere, memory, inboxStoreId, step),
            request.getPosition(),
            request.getPositionPatches() ? PositionPatch::replacing : (_, reply) -> reply)
        .open(tails, context, out);
  }

  private InboxFeed.Pulled readOn(
      SyncInboxRequest request,
      InboxFeed.GroupChoice groups,
      boolean isInboxQuiet,
      boolean isWokenHere,
      TailMemory memory,
      long inboxStoreId,
      CallContext context)
      throws Exception {
    Device device = admit(request, context);
    var _ = SyncReads.requireSame(device.stores().inboxes(), inboxStoreId);
    Freshness ofInbox = isWokenHere ? Freshness.RECENT : device.stores().delivered();
    try (ClusterSources sources = new ClusterSources(readers, device, ofInbox, context)) {
      sources.resumeHints(memory.passedHintAt(request.getPosition()), request.getWithState());
      Pull pull = Pull.resume(device, sources, request.getPosition(), memory.parsed(), groups);
      tellRemovals(pull, request);
      pull.tellCursors(memory.toldCursors);
      if (isInboxQuiet) {
        pull.skipInboxOnce();
      }
      PullReply reply =
          next(pull, request, device, sources, new Room(request.getLimit(), TAIL_READ_BYTES_MAX));
      memory.keep(pull.position().parsed(), sources.passedHint());
      return new InboxFeed.Pulled(
          reply.events().isEmpty()
              ? ByteString.EMPTY
              : UnsafeByteOperations.unsafeWrap(
                  encode(
                      new PullReply(reply.events(), SyncInboxResponse.getDefaultInstance()),
                      request,
                      context)),
          reply.rest(),
          device.stores().conversations(),
          pull.position().followed(),
          pull.finishedGroups());
    }
  }

  private static byte[] encode(PullReply reply, SyncInboxRequest request, CallContext context)
      throws IOException, InterruptedException {
    context.reserve(reply.size());
    byte[] encoded = reply.encode();
    return request.hasMessageFilter()
        ? withVerdicts(encoded, request.getMessageFilter(), context)
        : encoded;
  }

  /** Marks the messages that do not match, so that no client needs to evaluate a filter. */
  private static byte[] withVerdicts(byte[] encoded, Filter filter, CallContext context)
      throws IOException, InterruptedException {
    context.reserve(RESPONSE.measure(encoded, encoded.length) + encoded.length);
    SyncInboxResponse.Builder reply = SyncInboxResponse.newBuilder().mergeFrom(encoded);
    try (Pace pace = new Pace(context)) {
      for (DeviceEvent.Builder event : reply.getEventsBuilderList()) {
        if (event.hasEntry() && event.hasConversation()) {
          event.setFilteredOut(
              !FilterEvaluator.matches(filter, event.getEntry().getMessage(), pace));
        }
      }
    }
    return reply.setIsFiltered(true).build().toByteArray();
  }

  private static int limitOf(SyncInboxRequest request) {
    int usual = request.hasRecent() ? Limits.PAGE_ENTRIES_MAX : Limits.PAGE_ENTRIES_DEFAULT;
    return request.hasLimit() ? request.getLimit() : usual;
  }

  private static PullReply next(
      Pull pull, SyncInboxRequest request, Device device, Sources sources, Room room)
      throws Exception {
    OptionalInt recent =
        request.hasRecent() ? OptionalInt.of(request.getRecent()) : OptionalInt.empty();
    return request.getWithState()
        ? new StatePull(
                device,
                sources,
                pull,
                recent,
                request.hasMessageFilter() ? request.getMessageFilter() : null,
                room)
            .next()
        : pull.next(room);
  }

  private Device admit(SyncInboxRequest request, CallContext context) {
    UserValidator.validate(request);
    DeliveryStores found = stores.requireDelivery(request.getStore(), context);
    byte[] user = found.user(USER, gate.self(found.conversations(), request.getUser(), context));
    if (request.getWithState()) {
      var _ = UserValidator.requireReader(IdentifierCodec.decode(user).getFirst());
    }
    context.reserve((long) POSITION_GROWTH * request.getPosition().size());
    String inboxes = found.inboxes().name();
    boolean getsDirect =
        context.isOfAUser()
            ? context.userPermit().readsOwnIn(inboxes)
            : context.permit().allows(Need.NEED_READ, inboxes);
    return new Device(found, user, getsDirect, clock.millis());
  }

  private Pull begin(SyncInboxRequest request, Device device, Sources sources) throws Exception {
    Pull pull = new Pull(device, sources, request.getPosition());
    tellRemovals(pull, request);
    if (request.getFromNow() && request.getPosition().isEmpty()) {
      pull.skipToNow();
    }
    return pull;
  }

  private void tellRemovals(Pull pull, SyncInboxRequest request) {
    if (!request.getWithState()) {
      pull.tellRemovals(versions.isActiveHere(ClusterVersion.V0_8));
    }
  }
}
