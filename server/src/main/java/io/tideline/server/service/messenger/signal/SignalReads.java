package io.tideline.server.service.messenger.signal;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_A_MEMBER;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.NodeSignalServiceGrpc;
import io.tideline.proto.internal.v1.ReadSignalsRequest;
import io.tideline.proto.internal.v1.ReadSignalsResponse;
import io.tideline.proto.internal.v1.SignalChange;
import io.tideline.proto.internal.v1.SignalMark;
import io.tideline.proto.internal.v1.SignalPage;
import io.tideline.proto.internal.v1.SignalQuery;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.TailSignalsRequest;
import io.tideline.server.command.delivery.ConversationRecords;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.UserErrors;
import io.tideline.server.service.read.MemberReader;
import io.tideline.server.service.read.MemberStatuses;
import io.tideline.server.service.read.SyncReads;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.tail.SignalFeed;
import io.tideline.server.service.tail.Tails;
import io.tideline.server.service.user.UserGate;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.SignalValidator;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** SignalService.TailSignals, and the reads of such tails, here or on a replica. Holds no state. */
public record SignalReads(
    Stores stores, Forwarding forwarding, UserGate gate, SignalBoard board, Tails tails) {
  /** Of the changes in one read. It may end one signal beyond. */
  private static final int READ_BYTES_MAX = 128 << 10;

  /** For accounts and end users. */
  public OpenStream tail(TailSignalsRequest request, CallContext context, Outbound out) {
    SignalValidator.validate(request);
    StoreDescriptor store = stores.requireConversations(request.getStore(), context);
    ReadSignalsRequest.Builder read =
        ReadSignalsRequest.newBuilder().setStore(store.name()).setStoreId(store.storeId());
    if (request.hasUser() || context.isOfAUser()) {
      IdentifierValue user = gate.self(store, request.getUser(), context);
      read.setUser(
          ByteString.copyFrom(
              Identifiers.encodeField(FieldPath.of("user"), user, stores.userField(store))));
    }
    return new SignalFeed(request, store, read.build(), this::read).open(tails, context, out);
  }

  /** NodeSignalService.ReadSignals. */
  public Reply readForNode(ReadSignalsRequest request, CallContext context) throws Exception {
    return Reply.of(read(request, context), context);
  }

  private ReadSignalsResponse read(ReadSignalsRequest request, CallContext context)
      throws Exception {
    StoreDescriptor store =
        SyncReads.requireSame(stores.require(request.getStore(), context), request.getStoreId());
    Round round = new Round(request, store, context);
    List<SignalPage> pages = round.pages();
    if (round.mayLag && !request.getIsLinearizable()) {
      pages =
          new Round(request.toBuilder().setIsLinearizable(true).build(), store, context).pages();
    }
    ReadSignalsResponse.Builder reply = ReadSignalsResponse.newBuilder();
    for (SignalPage page : pages) {
      reply.addPages(
          page.hasError() && context.isOfAUser()
              ? SignalPage.newBuilder().setError(UserErrors.cut(page.getError())).build()
              : page);
    }
    return reply.build();
  }

  static Failure noMember() {
    return Failure.of(
            ERROR_REASON_NOT_A_MEMBER,
            "the user is not a member of the conversation; only present members have signals")
        .withField("user");
  }

  private static SignalPage failed(Failure failure) {
    return SignalPage.newBuilder().setError(ErrorMapper.toItemError(failure)).build();
  }

  /** One pass over the queries. Partitions may be read side by side. */
  private final class Round {
    private final ReadSignalsRequest request;
    private final StoreDescriptor store;
    private final CallContext context;
    private final AtomicLong bytesLeft = new AtomicLong(READ_BYTES_MAX);

    /** Whether a replica here may lack a change of members on which its answer depends. */
    private volatile boolean mayLag;

    Round(ReadSignalsRequest request, StoreDescriptor store, CallContext context) {
      this.request = request;
      this.store = store;
      this.context = context;
    }

    List<SignalPage> pages() throws Exception {
      List<byte[]> keys =
          request.getQueriesList().stream()
              .map(one -> one.getConversation().toByteArray())
              .toList();
      byte[] user = request.getUser().toByteArray();
      ReadOptions options =
          request.getIsLinearizable() ? ReadOptions.getDefaultInstance() : MemberStatuses.LOCAL;
      try (ManyTimelines many =
          ManyTimelines.open(stores, forwarding, store, keys, options, context)) {
        return many.answers(
            this::elsewhere,
            (view, place) -> {
              var _ = ConversationRecords.state(view, keys.get(place));
            },
            (view, place, _) -> page(view, keys.get(place), user, request.getQueries(place)),
            SignalReads::failed);
      }
    }

    private List<SignalPage> elsewhere(PartitionDescriptor partition, List<Integer> places)
        throws Exception {
      ReadSignalsRequest.Builder part = request.toBuilder().clearQueries();
      places.forEach(place -> part.addQueries(request.getQueries(place)));
      return forwarding
          .read(
              partition,
              NodeSignalServiceGrpc.getReadSignalsMethod(),
              part.build(),
              ReadSignalsResponse.parser(),
              context)
          .getPagesList();
    }

    private SignalPage page(ReadView view, byte[] conversation, byte[] user, SignalQuery query)
        throws IOException {
      MemberReader reader = MemberReader.open(view, conversation, user, Sight.NONE);
      if (user.length > 0 && !reader.isPresent()) {
        mayLag = true;
        return failed(noMember());
      }
      long membersVersion = reader.state().getMembersVersion();
      Map<String, HeldSignal> held = board.find(store.storeId(), query);
      long now = board.nowMillis();
      SignalPage.Builder page = SignalPage.newBuilder();
      for (SignalMark known : marks(query, held.keySet())) {
        HeldSignal signal = held.get(known.getId());
        long stamp = signal == null ? 0 : signal.stamp();
        if (stamp < known.getAwaitedStamp()) {
          page.setIsBehind(true);
        } else if (signal != null && signal.membersVersion() > membersVersion) {
          mayLag = true;
          page.setHasMore(true);
        } else if (signal != null && isShown(signal, view, conversation, membersVersion, now)) {
          if (stamp > known.getStamp()) {
            add(page, () -> signal.since(known, now));
          }
        } else if (known.getStamp() != 0 && (signal == null || stamp >= known.getStamp())) {
          add(page, () -> ended(known.getId()));
        }
      }
      return page.build();
    }

    private void add(SignalPage.Builder page, Supplier<SignalChange> next) {
      if (bytesLeft.get() <= 0) {
        page.setHasMore(true);
        return;
      }
      SignalChange change = next.get();
      context.reserve(2L * change.getSerializedSize());
      bytesLeft.addAndGet(-change.getSerializedSize());
      page.addChanges(change);
    }
  }

  /** Those of a query, and an empty one for each further signal. */
  private static Collection<SignalMark> marks(SignalQuery query, Set<String> heldIds) {
    Map<String, SignalMark> marks = new LinkedHashMap<>();
    query.getMarksList().forEach(mark -> marks.put(mark.getId(), mark));
    heldIds.forEach(
        id -> marks.computeIfAbsent(id, _ -> SignalMark.newBuilder().setId(id).build()));
    return marks.values();
  }

  /** A signal ends with its sender's membership. */
  private static boolean isShown(
      HeldSignal signal, ReadView view, byte[] conversation, long membersVersion, long now)
      throws IOException {
    return signal.isLive(now)
        && (signal.membersVersion() == membersVersion
            || MemberReader.open(view, conversation, HeldSignal.userOf(signal.id())).isPresent());
  }

  private static SignalChange ended(String id) {
    return SignalChange.newBuilder()
        .setMark(SignalMark.newBuilder().setId(id))
        .setSignal(HeldSignal.named(id).setEnded(true))
        .build();
  }
}
