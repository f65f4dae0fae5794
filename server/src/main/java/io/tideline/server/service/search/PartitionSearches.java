package io.tideline.server.service.search;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INDEX_REBUILDING;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.FurtherSearch;
import io.tideline.proto.internal.v1.HitsPlan;
import io.tideline.proto.internal.v1.OwnIndexesRequest;
import io.tideline.proto.internal.v1.PartitionResult;
import io.tideline.proto.internal.v1.PartitionSearch;
import io.tideline.proto.internal.v1.SearchPlan;
import io.tideline.proto.internal.v1.SortValue;
import io.tideline.proto.v1.DescribeIndexesResponse;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexReplica;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.Members;
import io.tideline.server.command.IdFloor;
import io.tideline.server.command.delivery.UnexpiredView;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.partition.CatalogFollower;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.Replica;
import io.tideline.server.search.index.IndexStatus;
import io.tideline.server.search.index.IndexUnavailableException;
import io.tideline.server.search.index.IndexView;
import io.tideline.server.search.index.PartitionIndexes;
import io.tideline.server.search.query.CompiledSearch;
import io.tideline.server.search.query.HitPage;
import io.tideline.server.search.query.SearchLimits;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.RightOfWay;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import io.tideline.server.service.routing.Reads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.FilterValidator;
import io.tideline.server.service.validate.IndexSchemas;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** PartitionSearchService: searches and describes the indexes of this node's replicas. */
public final class PartitionSearches {

  /** A small index is built by then; for a large one it does no harm to ask. */
  private static final long REBUILDING_RETRY_MILLIS = 200;

  /** The end of a search's time that is kept to tell its caller that it got no thread. */
  private static final int REFUSAL_SHARE = 5;

  /**
   * A search that has asked for its read index. It runs at most once, and not after any thread has
   * closed it.
   */
  interface Begun extends AutoCloseable {
    PartitionResult run(List<SortValue> before) throws Exception;

    @Override
    void close();
  }

  private final LocalReplicas localReplicas;
  private final Members members;
  private final Stores stores;
  private final SearchThreads threads;
  private final LongSupplier millisMax;
  private final AtomicLong timeouts = new AtomicLong();

  public PartitionSearches(
      LocalReplicas localReplicas,
      Members members,
      Stores stores,
      RightOfWay rightOfWay,
      LongSupplier millisMax,
      MonotonicClock monotonic) {
    this.threads = new SearchThreads(rightOfWay, monotonic);
    this.localReplicas = localReplicas;
    this.members = members;
    this.stores = stores;
    this.millisMax = millisMax;
  }

  /** The longest that a search which begins now may take. */
  long millisMax() {
    return millisMax.getAsLong();
  }

  /** As {@link SearchThreads#close}. */
  public void close() {
    threads.close();
  }

  public void bindTo(NodeMetrics metrics) {
    metrics.gauge(
        "tideline.search.waiting",
        "Searches of partitions that wait for a thread",
        "",
        threads::waiting);
    metrics.counter(
        "tideline.search.timeouts", "Searches of partitions that ran out of time", timeouts::get);
  }

  /** The store, with options that are not older than those of the node that asks. */
  private StoreDescriptor store(String name, long optionsRevision, CallContext context) {
    StoreDescriptor store = stores.require(name, context);
    return store.optionsRevision() < optionsRevision ? stores.requireCurrent(name, context) : store;
  }

  public Reply describeOwnIndexes(OwnIndexesRequest request, CallContext context) {
    return Reply.of(
        describe(store(request.getStore(), request.getOptionsRevision(), context)), context);
  }

  public Reply searchPartition(PartitionSearch request, CallContext context) throws Exception {
    StoreDescriptor store = store(request.getStore(), request.getOptionsRevision(), context);
    validate(request);
    PartitionDescriptor partition =
        store.partition(request.getPartitionId()).orElseThrow(() -> gone(request.getPartitionId()));
    try (CallContext.Part part = context.part(millisMax())) {
      CompiledSearch search = new CompiledSearch(request.getPlan());
      part.context().reserve(search.heapBytes());
      Scope.Share first = share(partition, request.getTimelinesList());
      Map<Long, PartitionResult> found =
          searchTogether(store, search, first, request, part.context());
      PartitionResult own = found.remove(partition.partitionId());
      if (own == null) {
        own =
            search(
                store,
                partition,
                search,
                first.timelines(),
                request.getBeforeList(),
                part.context());
      }
      byte[] result = own.toBuilder().putAllFurther(found).build().toByteArray();
      context.reserve(result.length);
      return new Reply(result, result.length);
    }
  }

  /** By partition, those that were searched at once, up to a page's bytes in all. */
  private Map<Long, PartitionResult> searchTogether(
      StoreDescriptor store,
      CompiledSearch search,
      Scope.Share first,
      PartitionSearch request,
      CallContext context)
      throws InterruptedException {
    List<Scope.Share> shares = new ArrayList<>(List.of(first));
    for (FurtherSearch further : request.getFurtherList()) {
      store
          .partition(further.getPartitionId())
          .ifPresent(partition -> shares.add(share(partition, further.getTimelinesList())));
    }
    Map<Long, PartitionResult> found = new HashMap<>();
    AtomicLong room = new AtomicLong(SearchLimits.PAGE_BYTES_MAX);
    // Its horizon is no nearer than that of the node that asks, which gets all of these hits.
    HitPage page = search.newPage();
    BiConsumer<Integer, PartitionResult> keep =
        (place, result) -> {
          if (room.addAndGet(-result.getSerializedSize()) >= 0) {
            context.reserve(result.getSerializedSize());
            found.put(shares.get(place).partition().partitionId(), result);
            page.add(result);
          }
        };
    Supplier<List<SortValue>> horizon =
        () -> page.horizon().isEmpty() ? request.getBeforeList() : page.horizon();
    if (shares.size() > 1) {
      new LocalSearches(this, store, search, shares, horizon, keep)
          .run(partition -> partition.isOn(members.self().nodeId()), () -> {}, context);
    }
    return found;
  }

  private static Scope.Share share(PartitionDescriptor partition, List<ByteString> timelines) {
    return new Scope.Share(partition, timelines.stream().map(ByteString::toByteArray).toList());
  }

  /** What the node that asks has checked: anybody may call this port. */
  private static void validate(PartitionSearch request) {
    SearchPlan plan = request.getPlan();
    FieldPath path = FieldPath.of("plan");
    String whatToDo = "call tideline.v1.SearchService";
    Check.knownAndSet(path, plan.getKind(), plan.getKindValue(), IndexKind.INDEX_KIND_META_VALUE);
    IndexSchemas.validate(path.field("schema"), plan.getSchema());
    Check.countAtMost(
        path, request.getTimelinesCount(), Limits.CONVERSATIONS_SELECTED_MAX, whatToDo);
    Check.bytes(path, plan.getPrefix().size(), IdentifierCodec.ENCODED_BYTES_MAX, whatToDo);
    Check.countAtMost(path, request.getFurtherCount(), LocalSearches.PARTITIONS_MAX, whatToDo);
    HitsPlan hits = plan.getHits();
    Check.range(path, hits.getPage().getLimit(), 0, Limits.PAGE_ENTRIES_MAX, whatToDo);
    Check.range(path, hits.getEntriesBefore(), 0, SearchLimits.NEIGHBOURS_MAX, whatToDo);
    Check.range(path, hits.getEntriesAfter(), 0, SearchLimits.NEIGHBOURS_MAX, whatToDo);
    FilterValidator.validate(path, hits.getPage().getProjection());
  }

  /**
   * Searches the replica on this node.
   *
   * @param timelines as in {@link CompiledSearch#run}, and so is {@code before}
   * @param context has a deadline
   */
  PartitionResult search(
      StoreDescriptor store,
      PartitionDescriptor partition,
      CompiledSearch search,
      List<byte[]> timelines,
      List<SortValue> before,
      CallContext context)
      throws Exception {
    try (Begun begun = begin(store, partition, search, timelines, context)) {
      return begun.run(before);
    }
  }

  /** The first half of {@link #search}. Searches that begin together share their read barrier. */
  Begun begin(
      StoreDescriptor store,
      PartitionDescriptor partition,
      CompiledSearch search,
      List<byte[]> timelines,
      CallContext context) {
    long id = partition.partitionId();
    Partition readable = stores.partition(store, partition);
    // Before the view: if the replica is opened again in between, these are closed and say so.
    PartitionIndexes indexes = indexes(store, id).orElseThrow(() -> gone(id));
    Reads reads = new Reads(ReadOptions.getDefaultInstance(), context);
    CompletableFuture<ReadOutcome> asked = reads.ask(readable);
    return new Begun() {
      private final AtomicBoolean isTaken = new AtomicBoolean();

      @Override
      public PartitionResult run(List<SortValue> before) throws Exception {
        if (isTaken.getAndSet(true)) {
          throw new CancellationException("the search was given up");
        }
        ReadView rows = reads.view(readable, asked);
        long nowMillis = CompiledSearch.NO_EXPIRY;
        if (IdFloor.detached(rows) instanceof UnexpiredView unexpired) {
          rows = unexpired.stored(); // The index must find the rows of all its documents.
          nowMillis = unexpired.mayExpire() ? unexpired.nowMillis() : nowMillis;
        }
        CompletableFuture<IndexView> view =
            indexes.view(
                search.plan().getKind(),
                search.fields(),
                rows,
                search.isScored() ? List.of() : timelines);
        return searchView(id, view, nowMillis, search, timelines, before, context);
      }

      @Override
      public void close() {
        if (!isTaken.getAndSet(true)) {
          Reads.closeWhenReady(asked);
        }
      }
    };
  }

  private PartitionResult searchView(
      long id,
      CompletableFuture<IndexView> view,
      long nowMillis,
      CompiledSearch search,
      List<byte[]> timelines,
      List<SortValue> before,
      CallContext context)
      throws Exception {
    CompletableFuture<Boolean> left = new CompletableFuture<>();
    // Otherwise an indexer completes it, and must not search.
    boolean isAtHand = view.isDone();
    CompletableFuture<PartitionResult> result =
        view.thenCompose(
            index -> {
              SearchThreads.Search<PartitionResult> work =
                  (isOver, mayReadHdd) ->
                      search.run(index, nowMillis, timelines, before, isOver, mayReadHdd);
              CompletableFuture<PartitionResult> found =
                  isAtHand && search.isShort(index, timelines)
                      ? threads.runShort(work, context, left)
                      : threads.run(work, context, left);
              return found.whenComplete((_, _) -> index.close());
            });
    try {
      return await(result, context);
    } catch (TimeoutException e) {
      throw countTimeout(id);
    } catch (ExecutionException e) {
      throw switch (e.getCause()) {
        case TimeoutException _ -> countTimeout(id);
        case IndexUnavailableException why -> why.isRebuilding() ? rebuilding(id, why) : gone(id);
        case FailureException failure -> failure;
        case null, default -> e;
      };
    } finally {
      view.cancel(false);
      left.complete(true);
    }
  }

  private PartitionResult await(CompletableFuture<PartitionResult> result, CallContext context)
      throws InterruptedException, ExecutionException, TimeoutException {
    long millis = context.millisLeft();
    try {
      return result.get(millis - (millis / REFUSAL_SHARE), TimeUnit.MILLISECONDS);
    } catch (TimeoutException nearlyOver) {
      threads.refuseIfWaiting(context);
      return result.get(context.millisLeft(), TimeUnit.MILLISECONDS);
    }
  }

  /** The catalog tells them too, but may be a moment later than a search. */
  private Optional<PartitionIndexes> indexes(StoreDescriptor store, long partitionId) {
    Optional<PartitionIndexes> indexes =
        localReplicas.partition(partitionId).flatMap(Replica::indexes);
    indexes.ifPresent(found -> found.want(CatalogFollower.optionsOf(store)));
    return indexes;
  }

  private static FailureException gone(long partitionId) {
    return Failure.of(
            ERROR_REASON_PARTITION_UNAVAILABLE,
            "partition " + partitionId + " has no such index on this node at the moment; retry")
        .withRetryAfterMillis(CallContext.MOMENT_MILLIS)
        .toException();
  }

  private static FailureException rebuilding(long partitionId, IndexUnavailableException why) {
    String progress = String.valueOf(why.getMessage());
    return Failure.of(
            ERROR_REASON_INDEX_REBUILDING,
            "the index of partition %d is being built (%s); retry later, `tideline store index show` tells how far it is"
                .formatted(partitionId, progress))
        .withValue(progress)
        .withRetryAfterMillis(REBUILDING_RETRY_MILLIS)
        .toException();
  }

  private FailureException countTimeout(long partitionId) {
    timeouts.incrementAndGet();
    return timedOut(partitionId).toException();
  }

  static Failure timedOut(long partitionId) {
    return Failure.of(
        ERROR_REASON_DEADLINE_EXCEEDED,
        "partition %d was not searched within the deadline, which is at most the setting limits.search_ms_max; narrow the scope or the query, or keep the default order"
            .formatted(partitionId));
  }

  /** The indexes of the replicas that run here. */
  DescribeIndexesResponse describe(StoreDescriptor store) {
    DescribeIndexesResponse.Builder reply = DescribeIndexesResponse.newBuilder();
    for (PartitionDescriptor partition : store.partitions()) {
      Optional<PartitionIndexes> indexes = indexes(store, partition.partitionId());
      for (IndexKind kind : PartitionIndexes.KINDS) {
        indexes
            .flatMap(found -> found.status(kind))
            .ifPresent(status -> reply.addReplicas(toProto(partition, kind, status)));
      }
    }
    return reply.build();
  }

  private IndexReplica toProto(PartitionDescriptor partition, IndexKind kind, IndexStatus status) {
    return IndexReplica.newBuilder()
        .setPartitionId(partition.partitionId())
        .setNodeId(members.self().nodeId())
        .setKind(kind)
        .setState(status.state())
        .setDocuments(status.documents())
        .setBytes(status.bytes())
        .setBacklog(status.backlog())
        .setTimelinesBuilt(status.timelinesBuilt())
        .setTimelinesTotal(status.timelinesTotal())
        .setDetail(Texts.shorten(status.failure(), Limits.ITEM_DETAIL_BYTES_MAX))
        .build();
  }
}
