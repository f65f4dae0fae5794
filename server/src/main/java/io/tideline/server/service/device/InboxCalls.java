package io.tideline.server.service.device;

import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.ObjectSize;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.SyncReads;
import io.tideline.server.service.records.MetaListing;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.tail.InboxFeed;
import io.tideline.server.service.tail.Tails;
import io.tideline.server.service.user.UserGate;
import java.io.IOException;
import java.time.InstantSource;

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
  private final ClusterSources.Readers readers;
  private final Tails tails;
  private final InstantSource clock;

  public InboxCalls(
      Stores stores,
      UserGate gate,
      SyncReads inboxes,
      MetaListing memberships,
      MemberReads conversations,
      Tails tails,
      InstantSource clock) {
    this.stores = stores;
    this.gate = gate;
    this.readers = new ClusterSources.Readers(inboxes, memberships, conversations);
    this.tails = tails;
    this.clock = clock;
  }

  public Reply sync(SyncInboxRequest request, CallContext context) throws Exception {
    Room room = new Room(limitOf(request), Limits.PAGE_BYTES_DEFAULT);
    Device device = admit(request, context);
    try (ClusterSources sources = new ClusterSources(readers, device, context)) {
      byte[] reply = encode(begin(request, device, sources).next(room), context);
      return new Reply(reply, reply.length);
    }
  }

  public OpenStream tail(SyncInboxRequest request, CallContext context, Outbound out)
      throws Exception {
    SyncInboxRequest.Builder kept =
        SyncInboxRequest.newBuilder().setStore(request.getStore()).setLimit(limitOf(request));
    Device device = admit(request, context);
    kept.setUser(IdentifierCodec.decode(device.user()).getFirst());
    try (ClusterSources sources = new ClusterSources(readers, device, context)) {
      kept.setPosition(begin(request, device, sources).position().encode());
    }
    long inboxStoreId = device.stores().inboxes().storeId();
    return new InboxFeed(kept.build(), (next, step) -> readOn(next, inboxStoreId, step))
        .open(tails, device.stores(), device.user(), context, out);
  }

  private InboxFeed.Pulled readOn(SyncInboxRequest request, long inboxStoreId, CallContext context)
      throws Exception {
    Device device = admit(request, context);
    var _ = SyncReads.requireSame(device.stores().inboxes(), inboxStoreId);
    try (ClusterSources sources = new ClusterSources(readers, device, context)) {
      Pull pull = begin(request, device, sources);
      byte[] reply = encode(pull.next(new Room(request.getLimit(), TAIL_READ_BYTES_MAX)), context);
      context.reserve(RESPONSE.measure(reply, reply.length));
      return new InboxFeed.Pulled(
          SyncInboxResponse.parseFrom(reply),
          device.stores().conversations(),
          pull.position().followed());
    }
  }

  private static byte[] encode(PullReply reply, CallContext context) throws IOException {
    context.reserve(reply.size());
    return reply.encode();
  }

  private static int limitOf(SyncInboxRequest request) {
    int limit = request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_DEFAULT;
    Check.range(
        FieldPath.of("limit"),
        limit,
        1,
        Limits.PAGE_ENTRIES_MAX,
        "leave it unset for " + Limits.PAGE_ENTRIES_DEFAULT);
    return limit;
  }

  private Device admit(SyncInboxRequest request, CallContext context) {
    int positionBytes = request.getPosition().size();
    Check.bytes(
        FieldPath.of("position"),
        positionBytes,
        Limits.REPLY_BYTES_MAX,
        "give that of this device's last reply");
    DeliveryStores found = stores.requireDelivery(request.getStore(), context);
    byte[] user = found.user(USER, gate.self(found.conversations(), request.getUser(), context));
    context.reserve((long) POSITION_GROWTH * positionBytes);
    String inboxes = found.inboxes().name();
    boolean getsDirect =
        context.isOfAUser()
            ? context.userPermit().readsOwnIn(inboxes)
            : context.permit().allows(Need.NEED_READ, inboxes);
    return new Device(found, user, getsDirect, clock.millis());
  }

  private static Pull begin(SyncInboxRequest request, Device device, Sources sources)
      throws Exception {
    Pull pull = new Pull(device, sources, request.getPosition());
    if (request.getFromNow() && request.getPosition().isEmpty()) {
      pull.skipToNow();
    }
    return pull;
  }
}
