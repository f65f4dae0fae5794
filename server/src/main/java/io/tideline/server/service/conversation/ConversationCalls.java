package io.tideline.server.service.conversation;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.OwnIds;
import io.tideline.proto.internal.v1.ReadUserIndexRequest;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.ListConversationsResponse;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.ReusedMemory;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.ConversationValidator;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntFunction;

/**
 * TimelineService.ListConversations. A call looks at every selected timeline, unless an {@link
 * IndexedSelection} rules the rest out.
 *
 * <p>If they all fit the page, as a user's conversations usually do, each is read once. Otherwise
 * only their order is read, a thousand at a time, and then the rest for those on the {@link Page}.
 * A summary that is larger than its share of memory is read again too, once it is known to be on
 * the page. A timeline takes the position that its last read gives it, so a page is always sorted.
 * Later pages keep the order of the first; see {@link PageToken}.
 *
 * <p>Threading: safe for many threads; blocks the caller's.
 */
public final class ConversationCalls {

  static final Failure MALFORMED =
      Failure.of(ERROR_REASON_CONDITION_FAILED, "a membership record is malformed")
          .withField("memberships")
          .withLimit("after, through: int64; earlier: strings like 7-12");

  private final Stores stores;
  private final Forwarding forwarding;
  private final Summaries summaries;
  private final InstantSource clock;

  public ConversationCalls(
      Stores stores, Forwarding forwarding, Summaries summaries, InstantSource clock) {
    this.stores = stores;
    this.forwarding = forwarding;
    this.summaries = summaries;
    this.clock = clock;
  }

  public Reply list(ListConversationsRequest request, CallContext context) throws Exception {
    ConversationValidator.validate(request);
    return list(request, _ -> Sight.WHOLE, new byte[0], context);
  }

  /**
   * Answers a valid request.
   *
   * @param sights of the named timelines by their places; at 0, of all that have the prefix
   * @param member the encoded user whose sights these are, if rosters decide; else empty
   */
  public Reply list(
      ListConversationsRequest request,
      IntFunction<Sight> sights,
      byte[] member,
      CallContext context)
      throws Exception {
    return page(
        request,
        member,
        store -> selection(request, store, sights, context),
        summaries::read,
        context);
  }

  /** Answers a valid request for the memberships in {@code records}, which needs no right. */
  public Reply listMemberships(
      ListConversationsRequest request, StoreDescriptor records, CallContext context)
      throws Exception {
    return page(
        request,
        new byte[0],
        store ->
            new MembershipSelection(stores, forwarding, store, records, request.getMemberships()),
        summaries::read,
        context);
  }

  /**
   * The same for a user's memberships, as far as they are delivered.
   *
   * @param isFromInbox whether rows may come from the inbox too; they have all fields and meta
   */
  public Reply listDelivered(
      ListConversationsRequest request,
      DeliveryStores all,
      UserIndexes indexes,
      boolean isFromInbox,
      List<OwnIds> own,
      CallContext context)
      throws Exception {
    boolean takesPreviews =
        isFromInbox
            && !request.hasMessageFilter()
            && request.getCountsCount() == 0
            && indexes.areComplete(all.conversations(), context);
    if (takesPreviews) {
      // The inbox's leader lacks only the read index of the memberships, if it follows those.
      context.shareReadIndexWithParts();
    }
    int limit = request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_DEFAULT;
    return page(
        request,
        new byte[0],
        store ->
            new IndexedSelection(
                indexes,
                all,
                new MembershipSelection(
                    stores, forwarding, store, all.memberships(), request.getMemberships()),
                ReadUserIndexRequest.newBuilder()
                    .setNewest(true)
                    .setLimit(limit + 1)
                    .addAllOwn(own)),
        takesPreviews
            ? new InboxSummaries(
                new Previews(stores, forwarding, indexes.hints(), clock), all, own, summaries::read)
            : summaries::read,
        context);
  }

  private Reply page(
      ListConversationsRequest request,
      byte[] member,
      Function<StoreDescriptor, Selection> selection,
      Summaries.Reader reader,
      CallContext context)
      throws Exception {
    long begunMillis = clock.millis();
    context.failsByRow();
    while (true) {
      StoreDescriptor store = stores.require(request.getStore(), context);
      Selection selected = selection.apply(store);
      Query query =
          member.length == 0 ? Query.of(request, store) : Query.of(request, store, member);
      Attempt attempt = new Attempt(query, reader, context);
      attempt.select(selected);
      attempt.complete();
      Optional<Failure> momentary = attempt.page.momentaryFailure();
      if (momentary.isEmpty() || !context.retriesAfterPause(momentary.get())) {
        return attempt.page.toReply(
            ListConversationsResponse.newBuilder()
                .setSessionToken(attempt.read.getSessionToken())
                .setIsFiltered(query.isFiltered()),
            begunMillis,
            context);
      }
    }
  }

  private Selection selection(
      ListConversationsRequest request,
      StoreDescriptor store,
      IntFunction<Sight> sights,
      CallContext context) {
    return switch (request.getSelectionCase()) {
      case NAMED -> new NamedSelection(store, request.getNamed().getTimelinesList(), sights);
      case PREFIX ->
          new PrefixSelection(
              stores, forwarding, store, request.getPrefix().getFieldsList(), sights.apply(0));
      case MEMBERSHIPS ->
          new MembershipSelection(
              stores,
              forwarding,
              store,
              stores.require(request.getMemberships().getStore(), context),
              request.getMemberships());
      case SELECTION_NOT_SET ->
          throw new IllegalArgumentException("a request without a selection was not refused");
    };
  }

  /** Fills one page. Each batch is a part of the call, so that only the page keeps memory. */
  private static final class Attempt {
    private final Query query;
    private final Summaries.Reader reader;
    private final CallContext context;
    private final Page page;
    private final ReusedMemory pageMemory;

    /** With all that was seen so far, so that no later read is older. */
    private ReadOptions read;

    Attempt(Query query, Summaries.Reader reader, CallContext context) {
      this.reader = reader;
      ListConversationsRequest request = query.request();
      this.query = query;
      this.context = context;
      this.page =
          new Page(
              query.token(),
              request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_DEFAULT,
              request.hasPrefix());
      this.pageMemory = new ReusedMemory(context);
      this.read = request.getRead();
    }

    void select(Selection selection) throws Exception {
      ByteString token = ByteString.EMPTY;
      int examined = 0;
      do {
        try (CallContext.Part work = context.part()) {
          Selection.Part part = selection.part(token, read, work.context());
          saw(part.sessionToken());
          examined += part.examined();
          requireFewEnough(examined);
          part.malformed().forEach(candidate -> page.fail(candidate, MALFORMED));
          boolean areAll = token.isEmpty() && part.nextToken().isEmpty();
          if (!part.candidates().isEmpty()) {
            add(page.batchOf(part.candidates(), areAll), work.context());
          }
          token = part.nextToken();
        }
      } while (!token.isEmpty() && !page.isDecidedIn(selection));
    }

    void complete() throws Exception {
      for (Optional<Summaries.Batch> batch = page.takeIncomplete();
          batch.isPresent();
          batch = page.takeIncomplete()) {
        context.refuseIfOver();
        try (CallContext.Part work = context.part()) {
          add(batch.get(), work.context());
        }
      }
    }

    private void add(Summaries.Batch batch, CallContext work) throws Exception {
      Summaries.Result result = reader.read(query, batch, read, work);
      saw(result.sessionToken());
      page.add(batch.candidates(), result.summaries());
      pageMemory.fit(page.heapBytes());
    }

    private void saw(ByteString sessionToken) {
      read = read.toBuilder().setSessionToken(sessionToken).build();
    }

    private void requireFewEnough(int examined) {
      int max = Limits.CONVERSATIONS_SELECTED_MAX;
      if (examined > max) {
        throw Check.refuse(
            ERROR_REASON_TOO_MANY,
            FieldPath.of(query.request().hasPrefix() ? "prefix" : "memberships"),
            "more than " + max,
            Integer.toString(max),
            "selects more than " + max + " timelines; give a longer prefix, or name them");
      }
    }
  }
}
