package io.tideline.server.service.search;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Context;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.FurtherSearch;
import io.tideline.proto.internal.v1.PartitionResult;
import io.tideline.proto.internal.v1.PartitionSearch;
import io.tideline.proto.internal.v1.SearchPlan;
import io.tideline.proto.internal.v1.SortValue;
import io.tideline.proto.internal.v1.TimelineSight;
import io.tideline.proto.v1.PartitionAnswer;
import io.tideline.proto.v1.PartitionCoverage;
import io.tideline.proto.v1.SearchCoverage;
import io.tideline.server.cluster.Member;
import io.tideline.server.search.query.CompiledSearch;
import io.tideline.server.search.query.HitPage;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One round of a search: asks one replica of each partition, several at a time, and says what the
 * answers cover.
 *
 * <p>Threading: {@link #run} is called once, and blocks.
 */
public final class ScatterSearch {

  /** Each answer may take some mebibytes until it is joined with the others. */
  private static final int PARALLEL = 8;

  /**
   * Where partitions may be left out, those that hang keep the next one waiting only for so long.
   */
  private static final long PLACE_MILLIS = 20;

  /** Partitions whose failure is told in words: all of them must fit into a reply. */
  private static final int DETAILS_MAX = 20;

  /** What the searches of a node use. */
  public record Ways(PartitionSearches here, ReplicaSearches replicas) {}

  /** Joins what partitions answer. Called by one thread at a time. */
  interface Gather {
    /** Returns the heap that all answers take from now on, in bytes. */
    long add(PartitionResult result);

    /** As {@link HitPage#horizon}. */
    default List<SortValue> horizon() {
      return List.of();
    }
  }

  private final Ways ways;
  private final StoreDescriptor store;
  private final CompiledSearch search;
  private final List<Scope.Share> shares;
  private final Gather gather;
  private final boolean allowsPartial;
  private final CallContext context;

  // Guarded by this; by the place of the share.
  private final long[] positions;
  private final BitSet answered = new BitSet();
  private final SortedMap<Integer, Failure> failures = new TreeMap<>();
  private long reservedBytes;

  /** What ends the whole search; null while nothing does. */
  private volatile @Nullable Failure fatal;

  /**
   * @param context ends when partitions are not waited for any more
   */
  ScatterSearch(
      Ways ways,
      StoreDescriptor store,
      Scope scope,
      CompiledSearch search,
      Gather gather,
      boolean allowsPartial,
      CallContext context) {
    this.ways = ways;
    this.store = store;
    this.search = search;
    this.shares = scope.shares(store);
    this.gather = gather;
    this.allowsPartial = allowsPartial;
    this.context = context;
    this.positions = new long[shares.size()];
  }

  /**
   * Returns when all partitions have answered or failed; throws unless the search goes on then.
   *
   * @param guessed null unless the scope is a guess
   */
  void run(@Nullable GuessedScope guessed) throws InterruptedException {
    context.reserve(search.heapBytes());
    if (shares.size() > 1 || guessed != null) {
      searchTogether(guessed == null ? () -> {} : guessed::ask);
    }
    if (guessed != null) {
      confirm(guessed);
    }
    searchOneByOne(unanswered());
    Failure failure = fatal;
    if (failure != null) {
      throw failure.withStore(store.name()).toException();
    }
  }

  /** Only tries: the short searches of each node share a barrier, and all nodes begin at once. */
  private void searchTogether(Runnable alongside) throws InterruptedException {
    // Asked once for each partition, because the answer changes with time.
    Set<Long> here =
        shares.stream()
            .map(Scope.Share::partition)
            .filter(ways.replicas()::beginsHere)
            .map(PartitionDescriptor::partitionId)
            .collect(Collectors.toSet());
    Predicate<PartitionDescriptor> isHere = partition -> here.contains(partition.partitionId());
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      byOtherNode(isHere).entrySet().stream()
          .limit(PARALLEL)
          .forEach(
              node ->
                  threads.execute(
                      Context.current().wrap(() -> searchOn(node.getKey(), node.getValue()))));
      new LocalSearches(ways.here(), store, search, shares, this::horizon, this::add)
          .run(isHere, alongside, context);
    }
  }

  /** The places of short searches that can share a call to another node. */
  private Map<Member, List<Integer>> byOtherNode(Predicate<PartitionDescriptor> isHere) {
    List<Integer> places =
        IntStream.range(0, shares.size())
            .filter(i -> !isHere.test(shares.get(i).partition()))
            .filter(i -> LocalSearches.takes(store, search, shares.get(i)))
            .limit(LocalSearches.PARTITIONS_MAX)
            .boxed()
            .toList();
    return places.size() < 2
        ? Map.of()
        : ways.replicas().cover().of(places, i -> shares.get(i).partition());
  }

  /** Before any long wait, so that a node that is cut off soon sends its caller to another. */
  private void confirm(GuessedScope guessed) throws InterruptedException {
    try {
      var _ = guessed.confirm();
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      throw CallErrors.toFailure(e).toException();
    }
  }

  private synchronized int[] unanswered() {
    return IntStream.range(0, shares.size()).filter(place -> !answered.get(place)).toArray();
  }

  private void searchOneByOne(int[] left) throws InterruptedException {
    if (left.length <= 1) {
      if (left.length == 1 && fatal == null) {
        search(left[0]);
      }
      return;
    }
    Semaphore places = new Semaphore(PARALLEL);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < left.length && fatal == null; i++) {
        int place = left[i];
        boolean hasPlace =
            places.tryAcquire(allowsPartial ? PLACE_MILLIS : Long.MAX_VALUE, TimeUnit.MILLISECONDS);
        // With the call's context, its calls to other nodes end when it does.
        threads.execute(
            Context.current()
                .wrap(
                    () -> {
                      search(place);
                      places.release(hasPlace ? 1 : 0);
                    }));
      }
    }
  }

  private void searchOn(Member node, List<Integer> places) {
    PartitionSearch request = request(places.stream().map(shares::get).toList(), horizon());
    ways.replicas().attempt(node, request, context).ifPresent(answer -> addAll(places, answer));
  }

  private synchronized void addAll(List<Integer> places, ReplicaSearches.Result answer) {
    try {
      PartitionResult first = answer.take();
      for (int place : places) {
        PartitionResult result =
            place == places.getFirst()
                ? first
                : first.getFurtherMap().get(shares.get(place).partition().partitionId());
        if (result != null) {
          add(place, result);
        }
      }
    } catch (InvalidProtocolBufferException e) {
      fatal = CallErrors.toFailure(e);
    }
  }

  private void search(int place) {
    try {
      add(place, ask(shares.get(place)));
    } catch (Throwable e) {
      fail(place, CallErrors.toFailure(e));
    }
  }

  private ReplicaSearches.Result ask(Scope.Share share) throws Exception {
    List<SortValue> before = horizon();
    return ways.replicas()
        .search(
            share.partition(),
            within ->
                ways.here()
                    .search(store, share.partition(), search, share.timelines(), before, within),
            () -> request(List.of(share), before),
            context);
  }

  private PartitionSearch request(List<Scope.Share> asked, List<SortValue> before) {
    Scope.Share share = asked.getFirst();
    PartitionSearch.Builder request =
        PartitionSearch.newBuilder()
            .setStore(store.name())
            .setOptionsRevision(store.optionsRevision())
            .setPartitionId(share.partition().partitionId())
            .setPlan(planOf(asked))
            .addAllBefore(before);
    share.timelines().forEach(one -> request.addTimelines(UnsafeByteOperations.unsafeWrap(one)));
    for (Scope.Share other : asked.subList(1, asked.size())) {
      FurtherSearch.Builder further =
          request.addFurtherBuilder().setPartitionId(other.partition().partitionId());
      other.timelines().forEach(one -> further.addTimelines(UnsafeByteOperations.unsafeWrap(one)));
    }
    return request.build();
  }

  /** Without the sights of other partitions' timelines. */
  private SearchPlan planOf(List<Scope.Share> asked) {
    SearchPlan.Builder plan = search.plan().toBuilder().clearSights();
    for (TimelineSight sight : search.plan().getSightsList()) {
      long id = store.partitionOf(sight.getTimeline().toByteArray()).partitionId();
      if (asked.stream().anyMatch(share -> share.partition().partitionId() == id)) {
        plan.addSights(sight);
      }
    }
    return plan.build();
  }

  private synchronized List<SortValue> horizon() {
    return gather.horizon();
  }

  /** One answer at a time is parsed: groups take many times their bytes. */
  private synchronized void add(int place, ReplicaSearches.Result answer)
      throws InvalidProtocolBufferException {
    add(place, answer.take());
  }

  private synchronized void add(int place, PartitionResult result) {
    positions[place] = result.getPosition();
    answered.set(place);
    try {
      long bytes = result.getSerializedSize() + gather.add(result);
      if (bytes > reservedBytes) {
        context.reserve(bytes - reservedBytes);
        reservedBytes = bytes;
      }
    } catch (RuntimeException e) {
      fatal = CallErrors.toFailure(e); // Some of it may be in the answer already.
    }
  }

  private synchronized void fail(int place, Failure failure) {
    failures.put(place, failure);
    if (fatal == null && !(allowsPartial && ReplicaSearches.isOfPartition(failure))) {
      fatal = failure;
    }
  }

  /** Why partitions have not answered. */
  synchronized List<Failure> failures() {
    return List.copyOf(failures.values());
  }

  synchronized SearchCoverage coverage() {
    SearchCoverage.Builder coverage = SearchCoverage.newBuilder().setPartial(!failures.isEmpty());
    int details = 0;
    for (int i = 0; i < shares.size(); i++) {
      PartitionCoverage.Builder partition =
          coverage.addPartitionsBuilder().setPartitionId(shares.get(i).partition().partitionId());
      Failure failure = failures.get(i);
      if (failure == null) {
        partition.setAnswer(PartitionAnswer.PARTITION_ANSWER_COMPLETE).setPosition(positions[i]);
        continue;
      }
      partition.setAnswer(
          switch (failure.reason()) {
            case ERROR_REASON_DEADLINE_EXCEEDED -> PartitionAnswer.PARTITION_ANSWER_TIMED_OUT;
            case ERROR_REASON_INDEX_REBUILDING -> PartitionAnswer.PARTITION_ANSWER_REBUILDING;
            default -> PartitionAnswer.PARTITION_ANSWER_UNAVAILABLE;
          });
      if (++details <= DETAILS_MAX) {
        partition.setDetail(Texts.shorten(failure.message(), Limits.ERROR_MESSAGE_CHARS_MAX));
      }
    }
    return coverage.build();
  }
}
