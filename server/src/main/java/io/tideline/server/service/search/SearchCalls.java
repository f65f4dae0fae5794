package io.tideline.server.service.search;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_NOT_INDEXED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IDENTIFIER_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INDEX_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.GroupsPlan;
import io.tideline.proto.internal.v1.HitsPlan;
import io.tideline.proto.internal.v1.PartitionHit;
import io.tideline.proto.internal.v1.PartitionResult;
import io.tideline.proto.internal.v1.SearchPlan;
import io.tideline.proto.internal.v1.SortValue;
import io.tideline.proto.internal.v1.TimelineSight;
import io.tideline.proto.v1.AggregateRequest;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.MetaScope;
import io.tideline.proto.v1.Query;
import io.tideline.proto.v1.SearchCoverage;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchMessagesResponse;
import io.tideline.proto.v1.SearchMetaRequest;
import io.tideline.proto.v1.SearchPage;
import io.tideline.proto.v1.SearchScope;
import io.tideline.proto.v1.SortKey;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.delivery.MemberStatus;
import io.tideline.server.search.query.CompiledSearch;
import io.tideline.server.search.query.Groups;
import io.tideline.server.search.query.HitPage;
import io.tideline.server.search.query.InvalidSearchException;
import io.tideline.server.search.query.PageTokens;
import io.tideline.server.search.query.SearchLimits;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.ReplyBuffer;
import io.tideline.server.service.conversation.MembershipWalks;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.FilterValidator;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.IndexSchemas;
import io.tideline.server.service.validate.StoreValidator;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * SearchService: checks a search, finds its scope, and has {@link ScatterSearch} ask partitions.
 */
public final class SearchCalls {

  private static final Logger LOG = LoggerFactory.getLogger(SearchCalls.class);

  private static final FieldPath PAGE = FieldPath.of("page");
  private static final FieldPath SCOPE = FieldPath.of("scope");

  /** Of the caller's time, one part in so many is kept to tell him of a partial answer. */
  private static final int ANSWER_SHARE = 5;

  /** A hit takes so much heap beside its bytes: its sort values are objects. */
  private static final int HIT_BYTES = 512;

  /** So much takes a timeline of a scope beside its bytes: an array, and its places in lists. */
  private static final int TIMELINE_BYTES = 48;

  /**
   * Hits that were found and not kept.
   *
   * @param last the sort values of the last one; empty if there is none
   */
  private record Passed(int count, List<SortValue> last) {}

  /** What the requests have in common. */
  private record Asked(
      String store, IndexKind kind, SearchScope scope, Query query, boolean allowsPartial) {}

  /** What is done with a store whose index has the fields that a search names. */
  private interface Search {
    Reply answer(Round round) throws Exception;
  }

  private final Stores stores;
  private final ScatterSearch.Ways ways;
  private final MembershipWalks memberships;

  public SearchCalls(Stores stores, ScatterSearch.Ways ways, MembershipWalks memberships) {
    this.stores = stores;
    this.ways = ways;
    this.memberships = memberships;
  }

  public Reply searchMessages(SearchMessagesRequest request, CallContext context) throws Exception {
    String whatToDo = "scan the timeline for more";
    int most = SearchLimits.NEIGHBOURS_MAX;
    Check.range(FieldPath.of("entries_before"), request.getEntriesBefore(), 0, most, whatToDo);
    Check.range(FieldPath.of("entries_after"), request.getEntriesAfter(), 0, most, whatToDo);
    HitsPlan hits =
        hits(request.getPage())
            .setEntriesBefore(request.getEntriesBefore())
            .setEntriesAfter(request.getEntriesAfter())
            .build();
    return answer(
        new Asked(
            request.getStore(),
            IndexKind.INDEX_KIND_MESSAGES,
            request.getScope(),
            request.getQuery(),
            request.getAllowPartial()),
        round ->
            request.hasUser()
                ? pageOfUser(round, request, hits, context)
                : page(round, request.getPage(), hits, context),
        context);
  }

  private Reply pageOfUser(
      Round round, SearchMessagesRequest request, HitsPlan hits, CallContext context)
      throws Exception {
    IdentifierValue user = request.getUser();
    DeliveryStores all = stores.requireDelivery(round.store.name(), context);
    byte[] encoded = all.user(FieldPath.of("user"), user);
    round.isForUser = true;
    if (MemberStatus.decidesIn(all.conversations().options())) {
      round.member = ByteString.copyFrom(encoded);
    }
    boolean rostersDecide = !round.member.isEmpty();
    GuessedScope guessed =
        rostersDecide && memberships.needsBarrierHere(all, encoded, context)
            ? round.guess(all, user, context)
            : null;
    if (guessed != null) {
      Reply reply = page(round, request.getPage(), hits, context);
      Scope confirmed = guessed.confirm();
      if (confirmed.isSameAs(round.scope)) {
        return reply;
      }
      round.scope = confirmed;
      return page(round, request.getPage(), hits, context);
    }
    UserScope walk = round.narrowTo(all, user, false, context);
    while (true) {
      Reply reply = page(round, request.getPage(), hits, context);
      // Partitions may go by the membership records, and the user may have left before a hit.
      if (rostersDecide || walk.isUnchanged()) {
        return reply;
      }
      List<TimelineSight> searched = round.scope.sights();
      walk = round.narrowTo(all, user, false, context);
      if (searched.equals(round.scope.sights())) {
        return reply;
      }
    }
  }

  public Reply searchMeta(SearchMetaRequest request, CallContext context) throws Exception {
    HitsPlan hits = hits(request.getPage()).build();
    return answer(
        new Asked(
            request.getStore(),
            IndexKind.INDEX_KIND_META,
            request.getScope(),
            request.getQuery(),
            request.getAllowPartial()),
        round -> page(round, request.getPage(), hits, context),
        context);
  }

  public Reply aggregate(AggregateRequest request, CallContext context) throws Exception {
    Check.known(
        FieldPath.of("index"),
        request.getIndex(),
        request.getIndexValue(),
        IndexKind.INDEX_KIND_META_VALUE);
    GroupsPlan plan =
        GroupsPlan.newBuilder()
            .addAllGroupBy(request.getGroupByList())
            .addAllMetrics(request.getMetricsList())
            .build();
    return answer(
        new Asked(
            request.getStore(),
            request.getIndexValue() == 0 ? IndexKind.INDEX_KIND_MESSAGES : request.getIndex(),
            request.getScope(),
            request.getQuery(),
            request.getAllowPartial()),
        round -> {
          CompiledSearch search = new CompiledSearch(round.plan().setGroups(plan).build());
          Groups groups = search.newGroups();
          SearchCoverage coverage =
              round.scatter(
                  search,
                  result -> {
                    groups.add(result);
                    return groups.heapBytes();
                  });
          return Reply.of(groups.toResponse().setCoverage(coverage).build(), context);
        },
        context);
  }

  /** What partitions are asked for a page; not yet where it begins. */
  private static HitsPlan.Builder hits(SearchPage page) {
    int limit = page.hasLimit() ? page.getLimit() : SearchLimits.HITS_DEFAULT;
    Check.range(
        PAGE.field("limit"), limit, 0, Limits.PAGE_ENTRIES_MAX, "read on by the page token");
    Check.range(
        PAGE.field("offset"),
        page.getOffset(),
        0,
        SearchLimits.WINDOW_MAX - limit,
        "read on by the page token, which has no such limit");
    FilterValidator.validate(PAGE.field("projection"), page.getProjection());
    return HitsPlan.newBuilder().setPage(page.toBuilder().setLimit(limit).clearPageToken());
  }

  private Reply answer(Asked asked, Search search, CallContext context) throws Exception {
    context.mayTakeLong();
    boolean isCurrent = false;
    while (true) {
      long left = context.millisLeft();
      long millis = asked.allowsPartial() ? left - (left / ANSWER_SHARE) : left;
      List<Failure> failures = new ArrayList<>();
      Reply reply;
      try (CallContext.Part part = context.part(Math.min(millis, ways.here().millisMax()))) {
        reply = search.answer(new Round(asked, failures, part.context()));
      } catch (FailureException | InvalidSearchException e) {
        if (isCurrent || !isOfSchema(CallErrors.toFailure(e).reason())) {
          throw e;
        }
        // The index may have been changed through another node a moment ago.
        stores.awaitCurrent();
        isCurrent = true;
        continue;
      }
      // A partition that is being split or handed over is no reason for a partial answer.
      if (!retriesAfterPause(failures, context)) {
        return reply;
      }
    }
  }

  private static boolean isOfSchema(ErrorReason reason) {
    return reason == ERROR_REASON_INDEX_NOT_FOUND
        || reason == ERROR_REASON_FIELD_NOT_INDEXED
        || reason == ERROR_REASON_FIELD_TYPE
        || reason == ERROR_REASON_INVALID_TOKEN;
  }

  private static boolean retriesAfterPause(List<Failure> failures, CallContext context)
      throws InterruptedException {
    for (Failure failure : failures) {
      if (context.retriesAfterPause(failure)) {
        return true;
      }
    }
    return false;
  }

  /** The replies about messages and about meta have the same fields, and hits come encoded. */
  private Reply page(Round round, SearchPage asked, HitsPlan hits, CallContext context)
      throws Exception {
    PageTokens tokens =
        new PageTokens(round.store.storeId(), round.asked.scope(), round.plan().build(), asked);
    HitsPlan.Builder plan = hits.toBuilder();
    if (!asked.getPageToken().isEmpty()) {
      plan.addAllAfter(tokens.decode(asked.getPageToken()));
    } else if (asked.getOffset() > 0) {
      Passed skipped = round.pass(asked.getSortList(), asked.getOffset(), _ -> {});
      if (skipped.count() < asked.getOffset()) {
        plan.getPageBuilder().setLimit(0);
      } else {
        plan.addAllAfter(skipped.last());
      }
    }
    CompiledSearch search = new CompiledSearch(round.plan().setHits(plan).build());
    HitPage page = search.newPage();
    SearchMessagesResponse.Builder rest =
        SearchMessagesResponse.newBuilder()
            .setCoverage(round.scatter(search, gather(page)))
            .setForUser(round.isForUser);
    if (!page.horizon().isEmpty()) {
      rest.setNextPageToken(tokens.encode(page.horizon()));
    }
    if (asked.getExactTotal()) {
      rest.setTotal(page.total());
    }
    ReplyBuffer reply = new ReplyBuffer(context);
    for (PartitionHit hit : page.hits()) {
      reply.encoded(SearchMessagesResponse.HITS_FIELD_NUMBER, hit.getHit().toByteArray());
    }
    reply.append(rest.build());
    return reply.toReply();
  }

  private static ScatterSearch.Gather gather(HitPage page) {
    return new ScatterSearch.Gather() {
      @Override
      public long add(PartitionResult result) {
        page.add(result);
        long bytes = 0;
        for (PartitionHit hit : page.hits()) {
          bytes += HIT_BYTES + hit.getSerializedSize();
        }
        return bytes;
      }

      @Override
      public List<SortValue> horizon() {
        return page.horizon();
      }
    };
  }

  /** One attempt to answer, with the store as it was at its beginning. */
  private final class Round {
    private final Asked asked;
    private final List<Failure> failures;
    private final CallContext context;
    private final StoreDescriptor store;
    private final IndexSchema schema;
    private Scope scope;
    private boolean isForUser;
    private ByteString member = ByteString.EMPTY;
    private @Nullable GuessedScope guessed;
    private SearchCoverage coverage = SearchCoverage.getDefaultInstance();

    /**
     * @param failures gets why partitions are not in the answer
     */
    Round(Asked asked, List<Failure> failures, CallContext context) throws InterruptedException {
      this.asked = asked;
      this.failures = failures;
      this.context = context;
      this.store = stores.require(asked.store(), context);
      this.schema = IndexSchemas.require(store, asked.kind());
      this.scope = scope(asked.scope());
    }

    UserScope narrowTo(DeliveryStores all, IdentifierValue user, boolean mayLag, CallContext call)
        throws Exception {
      UserScope walk = new UserScope(scope, call);
      scope = walk.narrow(all, user, memberships, mayLag);
      return walk;
    }

    /** Narrows the scope without a barrier. Null if that fails, as it may by an outdated record. */
    @Nullable GuessedScope guess(DeliveryStores all, IdentifierValue user, CallContext call)
        throws Exception {
      Scope whole = scope;
      try {
        UserScope walk = narrowTo(all, user, true, call);
        guessed =
            new GuessedScope(
                scope,
                walk,
                () -> new UserScope(whole, call).narrow(all, user, memberships, false));
      } catch (FailureException e) {
        LOG.debug("a search reads memberships again after {}", e.failure().reason());
      }
      return guessed;
    }

    SearchPlan.Builder plan() {
      return SearchPlan.newBuilder()
          .setKind(asked.kind())
          .setSchema(schema)
          .setPrefix(ByteString.copyFrom(scope.prefix()))
          .addAllSights(scope.sights())
          .setMember(member)
          .setQuery(asked.query());
    }

    /** Returns what it covers; or what an earlier one did, if that was partial. */
    SearchCoverage scatter(CompiledSearch search, ScatterSearch.Gather gather)
        throws InterruptedException {
      return scatter(search, gather, context);
    }

    private SearchCoverage scatter(
        CompiledSearch search, ScatterSearch.Gather gather, CallContext within)
        throws InterruptedException {
      ScatterSearch scatter =
          new ScatterSearch(ways, store, scope, search, gather, asked.allowsPartial(), within);
      scatter.run(guessed);
      failures.addAll(scatter.failures());
      SearchCoverage now = scatter.coverage();
      coverage = coverage.getPartial() && !now.getPartial() ? coverage : now;
      return coverage;
    }

    /**
     * Goes through the first hits, without their rows; a page at a time, which bounds what
     * partitions sort and the call holds.
     *
     * @param pages reserves what it keeps of them
     */
    Passed pass(List<SortKey> sort, int count, Consumer<List<PartitionHit>> pages)
        throws InterruptedException {
      Passed passed = new Passed(0, List.of());
      List<SortValue> after = List.of();
      do {
        HitsPlan.Builder hits = HitsPlan.newBuilder().setKeysOnly(true).addAllAfter(after);
        hits.getPageBuilder()
            .addAllSort(sort)
            .setLimit(Math.min(Limits.PAGE_ENTRIES_MAX, count - passed.count()));
        CompiledSearch search = new CompiledSearch(plan().setHits(hits).build());
        HitPage page = search.newPage();
        // A partition that hangs must leave time for the page itself.
        long millis = context.millisLeft() / (asked.allowsPartial() ? 2 : 1);
        try (CallContext.Part part = context.part(millis)) {
          var _ = scatter(search, gather(page), part.context());
        }
        List<PartitionHit> keys = page.hits();
        if (!keys.isEmpty()) {
          pages.accept(keys);
          passed = new Passed(passed.count() + keys.size(), keys.getLast().getSortList());
        }
        after = page.horizon();
      } while (passed.count() < count && !after.isEmpty());
      return passed;
    }

    private Scope scope(SearchScope given) throws InterruptedException {
      return switch (given.getKindCase()) {
        case KIND_NOT_SET -> Scope.ALL;
        case PREFIX ->
            new Scope(
                Identifiers.encodePrefix(
                    SCOPE.field("prefix").field("fields"),
                    given.getPrefix().getFieldsList(),
                    store.schema()),
                null);
        case TIMELINES -> listed(given.getTimelines().getTimelinesList());
        case META -> found(given.getMeta());
      };
    }

    private Scope listed(List<TimelineId> timelines) {
      FieldPath path = SCOPE.field("timelines").field("timelines");
      Check.countAtMost(
          path, timelines.size(), SearchLimits.TIMELINES_MAX, "search in fewer timelines at once");
      return Scope.of(
          path,
          IntStream.range(0, timelines.size())
              .mapToObj(
                  i -> Identifiers.encode(path.index(i), true, timelines.get(i), store.schema()))
              .toList());
    }

    private Scope found(MetaScope meta) throws InterruptedException {
      FieldPath path = SCOPE.field("meta");
      String name = meta.getStore().isEmpty() ? store.name() : meta.getStore();
      StoreValidator.validateName(path.field("store"), name);
      Round metas =
          new Round(
              new Asked(
                  name,
                  IndexKind.INDEX_KIND_META,
                  SearchScope.getDefaultInstance(),
                  meta.getQuery(),
                  false),
              failures,
              context);
      if (!types(metas.store).equals(types(store))) {
        throw Check.refuse(
            ERROR_REASON_IDENTIFIER_TYPE,
            path.field("store"),
            types(metas.store),
            types(store).toString(),
            "has identifiers of other types than the store that is searched; name its timelines in a list");
      }
      List<byte[]> found = new ArrayList<>();
      try {
        var _ =
            metas.pass(List.of(), SearchLimits.TIMELINES_MAX + 1, hits -> keep(hits, found, path));
      } catch (InvalidSearchException e) {
        throw e.within(path.toString());
      }
      if (found.size() > SearchLimits.TIMELINES_MAX) {
        throw Check.refuse(
            ERROR_REASON_TOO_MANY,
            path.field("query"),
            "more than " + SearchLimits.TIMELINES_MAX,
            Integer.toString(SearchLimits.TIMELINES_MAX),
            "finds more than " + SearchLimits.TIMELINES_MAX + " timelines; narrow it");
      }
      return Scope.of(path, found);
    }

    /** Adds the timelines of a page of meta to a scope, unless that would be too large. */
    private void keep(List<PartitionHit> hits, List<byte[]> timelines, FieldPath path) {
      // Meta is sorted by its timeline alone.
      List<ByteString> more = hits.stream().map(hit -> hit.getSort(0).getText()).toList();
      long bytes = more.stream().mapToLong(ByteString::size).sum();
      if (Scope.bytes(timelines) + bytes > Scope.TIMELINES_BYTES_MAX) {
        String limit = Scope.TIMELINES_BYTES_MAX + " bytes";
        throw Check.refuse(
            ERROR_REASON_TOO_LARGE,
            path,
            "more than " + limit,
            limit,
            "finds timelines whose identifiers have more than " + limit + "; narrow its query");
      }
      context.reserve(bytes + ((long) TIMELINE_BYTES * more.size()));
      more.forEach(timeline -> timelines.add(timeline.toByteArray()));
    }
  }

  private static List<String> types(StoreDescriptor store) {
    return store.schema().stream().map(field -> Texts.of(field.getType())).toList();
  }
}
