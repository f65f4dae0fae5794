package io.tideline.server.service.messenger.device;

import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.MemberPage;
import io.tideline.proto.internal.v1.MemberRead;
import io.tideline.proto.internal.v1.NodeMemberServiceGrpc;
import io.tideline.proto.internal.v1.ReadAsMemberRequest;
import io.tideline.proto.internal.v1.ReadAsMemberResponse;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.conversation.Summaries;
import io.tideline.server.service.conversation.UserRows;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.TimelineFacts;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.Stores;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Reads conversations for a user, wherever their replicas are. Holds no state. */
public final class MemberReads {
  /** Heap of a page, but for its events. */
  private static final int PAGE_BYTES = 128;

  /** A partition's share of the bytes does not fall below some usual messages. */
  private static final int SHARE_BYTES_MIN = 4 << 10;

  private final Stores stores;
  private final Forwarding forwarding;
  private final Summaries summaries;

  public MemberReads(Stores stores, Forwarding forwarding, Summaries summaries) {
    this.summaries = summaries;
    this.stores = stores;
    this.forwarding = forwarding;
  }

  /** NodeMemberService.ReadAsMember. */
  public Reply readAsMember(ReadAsMemberRequest request, CallContext context) throws Exception {
    StoreDescriptor store = stores.require(request.getStore(), context);
    validate(request, store);
    return Reply.of(
        ReadAsMemberResponse.newBuilder().addAllPages(read(store, request, context)).build(),
        context);
  }

  private void validate(ReadAsMemberRequest request, StoreDescriptor store) {
    String advice = "ask for less at once";
    FieldPath reads = FieldPath.of("reads");
    Check.count(reads, request.getReadsCount(), Position.CONVERSATIONS_MAX, advice);
    Check.range(FieldPath.of("limit"), request.getLimit(), 1, Limits.PAGE_ENTRIES_MAX, advice);
    Check.range(
        FieldPath.of("limit_bytes"), request.getLimitBytes(), 1, Limits.PAGE_BYTES_DEFAULT, advice);
    Check.bytes(
        FieldPath.of("user"),
        request.getUser().size(),
        Limits.IDENTIFIER_BYTES_MAX,
        "give an encoded identifier");
    if (request.getReadsList().stream().anyMatch(MemberRead::hasState)) {
      Check.required(
          store.options().hasDelivery()
              && Position.isConversation(request.getUser(), List.of(stores.userField(store))),
          FieldPath.of("user"),
          "give an encoded user of a store with delivery");
    }
    for (int i = 0; i < request.getReadsCount(); i++) {
      Check.required(
          Position.isConversation(request.getReads(i).getConversation(), store.schema()),
          reads.index(i).field("conversation"),
          "give an encoded identifier of the store");
    }
  }

  /** Each partition may fill the request's count of events, and its share of the bytes. */
  List<MemberPage> read(StoreDescriptor store, ReadAsMemberRequest request, CallContext context)
      throws Exception {
    context.reserve((long) PAGE_BYTES * request.getReadsCount());
    List<byte[]> keys =
        request.getReadsList().stream().map(read -> read.getConversation().toByteArray()).toList();
    byte[] user = request.getUser().toByteArray();
    Map<Filter, UserRows> rows = new ConcurrentHashMap<>();
    ConversationViews views =
        new ConversationViews(
            store.options(),
            asked ->
                rows.computeIfAbsent(
                    asked.getMessageFilter(),
                    filter ->
                        summaries.rowsOf(
                            store, user, asked.hasMessageFilter() ? filter : null, context)));
    Map<ReadView, MemberView.Budget> budgets = new ConcurrentHashMap<>();
    try (ManyTimelines many =
        ManyTimelines.open(
            stores, forwarding, store, keys, ReadOptions.getDefaultInstance(), context)) {
      int bytes =
          Math.max(SHARE_BYTES_MIN, request.getLimitBytes() / Math.max(1, many.partitions()));
      return many.answers(
          (partition, places) -> {
            ReadAsMemberRequest.Builder part =
                request.toBuilder().clearReads().setLimitBytes(bytes);
            places.forEach(place -> part.addReads(request.getReads(place)));
            return forwarding
                .read(
                    partition,
                    NodeMemberServiceGrpc.getReadAsMemberMethod(),
                    part.build(),
                    ReadAsMemberResponse.parser(),
                    context)
                .getPagesList();
          },
          (view, place) ->
              MemberView.prefetch(
                  TimelineFacts.read(view, keys.get(place), store),
                  user,
                  request.getReads(place),
                  budgets.get(view)),
          (view, place, pace) -> {
            MemberView.Budget budget =
                budgets.computeIfAbsent(
                    view,
                    _ -> new MemberView.Budget(new Room(request.getLimit(), bytes), pace, context));
            TimelineFacts facts = TimelineFacts.read(view, keys.get(place), store);
            return MemberView.read(facts, user, request.getReads(place), views, budget);
          },
          MemberReads::failed);
    }
  }

  static MemberPage failed(Failure failure) {
    return MemberPage.newBuilder().setError(ErrorMapper.toItemError(failure)).build();
  }
}
