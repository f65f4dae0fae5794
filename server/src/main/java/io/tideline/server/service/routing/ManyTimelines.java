package io.tideline.server.service.routing;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.prefetch.Prefetch;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.cluster.Member;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.slowlog.CallWatch;
import io.tideline.server.trace.Trace;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A read of many timelines of one store: groups them by partition, opens one view per partition,
 * all at once when they are read, and keeps what failed beside the timelines it concerns.
 * Partitions without a replica here are read by calls to nodes that have one.
 *
 * <p>Lifetime: {@link #close} closes the views.
 */
public final class ManyTimelines implements AutoCloseable {

  /** Reads a timeline, by its place in the request, at the pace of its partition's thread. */
  public interface TimelineReader {
    void read(ReadView view, int place, Pace pace) throws Exception;
  }

  /** As {@link Prefetch.Hint}, for a timeline by its place in the request. */
  public interface TimelineHint {
    void read(ReadView view, int place) throws Exception;
  }

  /** Reads the timelines of one partition by a call to another node. */
  public interface ElsewhereReader {
    void read(PartitionDescriptor partition, List<Integer> places) throws Exception;
  }

  /** Makes the answer about a timeline, by its place in the request. */
  public interface TimelineAnswer<T> {
    T of(ReadView view, int place, Pace pace) throws Exception;
  }

  /** Has another node answer for the timelines of one partition: an answer each, in their order. */
  public interface ElsewhereAnswers<T> {
    List<T> of(PartitionDescriptor partition, List<Integer> places) throws Exception;
  }

  /** Timelines of one partition, by their place in the request. */
  public record Part(PartitionDescriptor partition, List<Integer> places) {}

  /** A partition's share of a reply's bytes does not fall below this: some usual entries. */
  private static final int SHARE_BYTES_MIN = 4 << 10;

  /** One slice of work. A thread for each of their partitions would cost more than it saves. */
  private static final int ONE_THREAD_TIMELINES_MAX = 64;

  /** A timeline by its place in the request, with the view of its partition. */
  private record Place(ReadView view, int index) {}

  private static final Logger LOG = LoggerFactory.getLogger(ManyTimelines.class);

  private final Forwarding forwarding;
  private final StoreDescriptor store;
  private final CallContext context;
  private final List<byte[]> keys;
  private final Reads reads;
  private final Map<Partition, List<Integer>> groups = new LinkedHashMap<>();
  private final Map<Long, Part> elsewhere = new LinkedHashMap<>();
  private final Map<Partition, ReadView> views = new LinkedHashMap<>();
  private final @Nullable Failure[] failures;

  /** Why the call as a whole cannot go on: its memory or its time is over. */
  private volatile @Nullable FailureException ended;

  private ManyTimelines(
      Forwarding forwarding,
      StoreDescriptor store,
      List<byte[]> keys,
      ReadOptions options,
      CallContext context) {
    this.forwarding = forwarding;
    this.store = store;
    this.context = context;
    this.reads = new Reads(options, context);
    this.keys = keys;
    this.failures = new Failure[keys.size()];
    keys.forEach(key -> context.watch().usesTimeline(store.storeId(), key));
  }

  /** Encodes the identifiers; a wrong one refuses the whole call. */
  public static List<byte[]> encode(
      FieldPath path, List<TimelineId> timelines, StoreDescriptor store) {
    List<byte[]> keys = new ArrayList<>(timelines.size());
    for (int i = 0; i < timelines.size(); i++) {
      keys.add(Identifiers.encode(path.index(i), true, timelines.get(i), store.schema()));
    }
    requireRoom(path, keys);
    return keys;
  }

  /** Refuses identifiers that, repeated in the reply, would leave no room for anything else. */
  public static void requireRoom(FieldPath path, List<byte[]> keys) {
    long bytes = 0;
    for (byte[] key : keys) {
      bytes += key.length;
    }
    Check.bytes(path, bytes, Limits.TIMELINES_BYTES_MAX, "name fewer timelines at once");
  }

  public static ManyTimelines open(
      Stores stores,
      Forwarding forwarding,
      StoreDescriptor store,
      List<byte[]> keys,
      ReadOptions options,
      CallContext context)
      throws Exception {
    ManyTimelines many = new ManyTimelines(forwarding, store, keys, options, context);
    try {
      many.group(stores);
      return many;
    } catch (Throwable e) {
      many.close();
      throw e;
    }
  }

  public StoreDescriptor store() {
    return store;
  }

  public byte[] key(int place) {
    return keys.get(place);
  }

  /** Why the timeline at this place could not be read, null if it could. */
  public @Nullable Failure failure(int place) {
    return failures[place];
  }

  /** As below, but the partitions of one node share a call. */
  public <R, T> List<T> answers(
      RemoteRead<R, T> remote,
      TimelineHint hint,
      TimelineAnswer<T> here,
      Function<Failure, T> failed)
      throws InterruptedException {
    Map<Long, List<T>> byPartition = new ConcurrentHashMap<>();
    if (elsewhere.size() > 1) {
      MemoryOnly.beforeWaiting();
      keepTimeToAnswer();
      List<Runnable> calls = new ArrayList<>();
      forwarding
          .cover()
          .of(elsewhere.keySet(), id -> part(id).partition())
          .forEach(
              (node, ids) ->
                  calls.add(
                      () ->
                          readTogether(
                              node, ids.stream().map(this::part).toList(), remote, byPartition)));
      runAll(calls);
    }
    AtomicReferenceArray<T> answers = new AtomicReferenceArray<>(keys.size());
    byPartition.forEach((id, there) -> put(there, part(id).places(), answers));
    return complete(
        answers,
        (partition, places) ->
            remote
                .answers()
                .apply(
                    forwarding.read(
                        partition,
                        remote.method(),
                        remote.request().apply(places),
                        remote.parser(),
                        context)),
        hint,
        here,
        failed);
  }

  /**
   * Gathers one answer for each timeline, in the order of the request.
   *
   * @param failed the answer for a timeline that could not be read
   */
  public <T> List<T> answers(
      ElsewhereAnswers<T> elsewhere,
      TimelineHint hint,
      TimelineAnswer<T> here,
      Function<Failure, T> failed)
      throws InterruptedException {
    return complete(new AtomicReferenceArray<>(keys.size()), elsewhere, hint, here, failed);
  }

  private Part part(long partitionId) {
    return Objects.requireNonNull(elsewhere.get(partitionId));
  }

  /**
   * Only tries. A partition that it leaves out is asked for alone, from all its replicas in turn.
   */
  private <R, T> void readTogether(
      Member node, List<Part> parts, RemoteRead<R, T> remote, Map<Long, List<T>> byPartition) {
    List<Integer> places = parts.stream().flatMap(part -> part.places().stream()).toList();
    List<PartitionDescriptor> partitions = parts.stream().map(Part::partition).toList();
    try {
      R reply =
          forwarding.read(
              node,
              partitions,
              remote.method(),
              remote.request().apply(places),
              remote.parser(),
              context);
      List<T> there = remote.answers().apply(reply);
      Forwarding.requireCount(places.size(), there.size());
      int from = 0;
      for (Part part : parts) {
        List<T> ofPart = there.subList(from, from + part.places().size());
        from += ofPart.size();
        if (ofPart.stream().allMatch(remote.isFailed())) {
          forwarding.cover().avoid(node);
          forwarding.avoid(part.partition(), node);
        } else {
          byPartition.put(part.partition().partitionId(), ofPart);
        }
      }
    } catch (Exception e) {
      LOG.debug("the partitions of node {} are asked for one by one", node.nodeId(), e);
    }
  }

  private static <T> void put(
      List<T> there, List<Integer> places, AtomicReferenceArray<T> answers) {
    Forwarding.requireCount(places.size(), there.size());
    for (int i = 0; i < places.size(); i++) {
      answers.setRelease(places.get(i), there.get(i));
    }
  }

  private <T> List<T> complete(
      AtomicReferenceArray<T> answers,
      ElsewhereAnswers<T> remote,
      TimelineHint hint,
      TimelineAnswer<T> here,
      Function<Failure, T> failed)
      throws InterruptedException {
    // First, while no view is open: another node may take long to answer.
    forEach(
        elsewhere.values().stream()
            .filter(part -> answers.get(part.places().getFirst()) == null)
            .toList(),
        (partition, places) -> put(remote.of(partition, places), places, answers));
    forEachTimeline(
        hint, (view, place, pace) -> answers.setRelease(place, here.of(view, place, pace)));
    requireAnyRead();
    List<T> all = new ArrayList<>(keys.size());
    for (int place = 0; place < keys.size(); place++) {
      Failure failure = failures[place];
      all.add(
          failure == null
              ? Objects.requireNonNull(answers.get(place), "neither read nor failed")
              : failed.apply(failure));
    }
    return all;
  }

  /**
   * Runs the reader for every timeline that is here, of several partitions at once. What cannot be
   * read of one leaves the others alone; failures that a reader decides on are the call's, and end
   * it.
   */
  public void forEachTimeline(TimelineHint hint, TimelineReader reader)
      throws InterruptedException {
    openViews();
    List<Runnable> tasks = new ArrayList<>();
    List<Place> few = new ArrayList<>();
    views.forEach(
        (partition, view) -> {
          List<Place> places = keys.size() <= ONE_THREAD_TIMELINES_MAX ? few : new ArrayList<>();
          if (places.isEmpty()) {
            tasks.add(() -> read(hint, reader, places));
          }
          Objects.requireNonNull(groups.get(partition))
              .forEach(place -> places.add(new Place(view, place)));
        });
    runAll(tasks);
    FailureException why = ended;
    if (why != null) {
      throw why;
    }
  }

  /** What is read by calls to other nodes. */
  public Collection<Part> elsewhere() {
    return elsewhere.values();
  }

  /**
   * What each partition without a replica here is asked for, so that all their answers, which are
   * held at once, are hardly more than one reply.
   *
   * @param bytesLeft of entries in the reply
   */
  public int shareOf(long bytesLeft) {
    return (int) Math.max(bytesLeft / elsewhere.size(), SHARE_BYTES_MIN);
  }

  /** How many partitions there are. */
  public int partitions() {
    return elsewhere.size() + groups.size();
  }

  /**
   * Runs the reader for every partition without a replica here, at once if there are several;
   * failures stay with it.
   */
  public void forEachElsewhere(ElsewhereReader reader) throws InterruptedException {
    forEach(elsewhere.values(), reader);
  }

  private void forEach(Collection<Part> parts, ElsewhereReader reader) throws InterruptedException {
    keepTimeToAnswer();
    List<Runnable> tasks = new ArrayList<>();
    parts.forEach(part -> tasks.add(() -> read(reader, part)));
    runAll(tasks);
  }

  /** Runs the reader once more for some of a partition's timelines; a failure stays with them. */
  public void readAgain(Part part, ElsewhereReader reader) {
    keepTimeToAnswer();
    read(reader, part);
  }

  private void read(ElsewhereReader reader, Part part) {
    try {
      reader.read(part.partition(), part.places());
    } catch (Exception e) {
      fail(part.places(), e);
    }
  }

  /** One partition alone has all the time there is: without it there is nothing to answer. */
  private void keepTimeToAnswer() {
    if (partitions() > 1) {
      context.keepTimeToAnswer();
    }
  }

  /** Notes the token of another node's answer. */
  public void note(ByteString token) {
    reads.note(token);
  }

  /** Notes that the timeline at this place could not be read. */
  public void fail(int place, Failure failure) {
    failures[place] = failure;
  }

  /**
   * Ends the call if no timeline could be read, each for a reason that passes. Clients repeat calls
   * that fail, on another node too, but not single results.
   */
  public void requireAnyRead() {
    for (Failure failure : failures) {
      if (failure == null || !passes(failure)) {
        return;
      }
    }
    throw Objects.requireNonNull(failures[0]).toException();
  }

  /** Whether a timeline could not be read for a reason that passes. */
  public static boolean passes(Failure failure) {
    return ErrorMapper.code(failure.reason()) == Status.Code.UNAVAILABLE;
  }

  /** What the session has seen after this read. */
  public ByteString token() {
    return reads.token();
  }

  @Override
  public void close() {
    views.values().forEach(ReadView::close);
    views.clear();
  }

  private void group(Stores stores) {
    // Neighbours mostly share a partition, which is then routed once.
    long routedId = -1;
    List<Integer> routed = List.of();
    for (int place = 0; place < keys.size(); place++) {
      PartitionDescriptor partition = store.partitionOf(keys.get(place));
      if (forwarding.isElsewhere(partition, context)) {
        elsewhere
            .computeIfAbsent(partition.partitionId(), id -> new Part(partition, new ArrayList<>()))
            .places()
            .add(place);
        continue;
      }
      try {
        if (partition.partitionId() != routedId) {
          routed =
              groups.computeIfAbsent(stores.route(store, keys.get(place)), _ -> new ArrayList<>());
          routedId = partition.partitionId();
        }
        routed.add(place);
      } catch (FailureException e) {
        failures[place] = e.failure();
      }
    }
  }

  private void openViews() {
    keepTimeToAnswer();
    // All are asked before any is awaited, so that they share their messages to other nodes.
    Map<Partition, CompletableFuture<ReadOutcome>> asked = new LinkedHashMap<>();
    groups.forEach(
        (partition, places) -> {
          try {
            asked.put(partition, reads.ask(partition));
          } catch (MemoryOnly.Miss wouldWait) {
            asked.values().forEach(Reads::closeWhenReady);
            throw wouldWait;
          } catch (RuntimeException e) {
            fail(places, e);
          }
        });
    keepTimeToAnswer(); // Anew: asking may have waited for the lock of one partition.
    asked.forEach(
        (partition, view) -> {
          try {
            views.put(partition, reads.view(partition, view));
          } catch (Exception e) {
            fail(Objects.requireNonNull(groups.get(partition)), e);
          }
        });
  }

  private void read(TimelineHint hint, TimelineReader reader, List<Place> places) {
    try (Pace pace = new Pace(context)) {
      Prefetch.forEach(
          places,
          place -> {
            context.refuseIfOver();
            hint.read(place.view, place.index);
          },
          place -> {
            pace.work(Pace.TIMELINE_BYTES);
            try {
              reader.read(place.view, place.index, pace);
            } catch (FailureException ofTheCall) {
              throw ofTheCall;
            } catch (IOException | RuntimeException e) {
              fail(List.of(place.index), e);
            }
          });
    } catch (FailureException e) {
      ended = e;
    } catch (Exception e) {
      fail(places.stream().map(Place::index).toList(), e);
    }
  }

  private void fail(List<Integer> places, Exception e) {
    Failure failure = CallErrors.toFailure(e).withStore(store.name());
    for (int place : places) {
      failures[place] = failure;
    }
  }

  /** The tasks put their own failures aside. Several that may wait get threads of their own. */
  private static void runAll(List<Runnable> tasks) throws InterruptedException {
    if (tasks.size() <= 1 || MemoryOnly.isAttempt()) {
      tasks.forEach(Runnable::run);
      return;
    }
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("read-", 0).factory())) {
      for (Future<?> task :
          tasks.stream()
              .map(Trace::carried)
              .map(CallWatch.current()::wrap)
              .map(threads::submit)
              .toList()) {
        task.get();
      }
    } catch (ExecutionException e) {
      throw new AssertionError("a partition read let an error escape", e.getCause());
    }
  }
}
