package io.tideline.server.service.tail;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SHUTTING_DOWN;

import com.google.common.collect.Lists;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.replica.TimelineWatchers;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.ObjectSize;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.read.SyncReads;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * TimelineService.Tail, and the open tails of this node: of entries and of cursors.
 *
 * <p>All timelines are watched here. Replicas here tell of news, whoever leads; of timelines
 * without one, another node does ({@link NewsElsewhere}). What is new is then read as any read is.
 * {@link TailedReplicas} finds replicas here that tell of nothing any more, and {@link
 * TailedStores} finds dropped stores.
 *
 * <p>Threading: safe for many threads.
 */
public final class Tails {

  /** Heap of a tail with its stream. */
  private static final long TAIL_BYTES = 2_000;

  /** Heap of a timeline in a tail, but for its identifier. */
  private static final long TIMELINE_BYTES = 400;

  /** Heap of what a tail has for each partition. */
  private static final long PART_BYTES = 400;

  /** A tail keeps its request, with projection and all. */
  private static final ObjectSize REQUEST = ObjectSize.of(TailRequest.getDescriptor());

  private static final FieldPath POSITIONS = FieldPath.of("positions");

  private final Stores stores;
  private final TailedStores tailedStores;
  private final Forwarding forwarding;
  private final TimelineValidator validator;
  private final SyncReads sync;
  private final TimelineWatchers watchers;
  private final NewsElsewhere elsewhere;
  private final TailedReplicas replicas;
  private final TailRights rights;
  private final Threads threads;
  private final Set<TailStream> open = ConcurrentHashMap.newKeySet();
  private final TailRoom room;
  private volatile boolean stopping;

  /**
   * What runs tails.
   *
   * @param timer for short tasks; forgets at once those that are cancelled
   * @param workers for those that read and wait
   * @param clock tells heartbeats the time
   */
  public record Threads(ScheduledExecutorService timer, Executor workers, InstantSource clock) {}

  /**
   * @param bytesMax heap that open tails may hold
   */
  public Tails(
      Stores stores,
      TailedStores tailedStores,
      Forwarding forwarding,
      TimelineValidator validator,
      SyncReads sync,
      TimelineWatchers watchers,
      NewsElsewhere elsewhere,
      TailedReplicas replicas,
      TailRights rights,
      Threads threads,
      long bytesMax) {
    this.rights = rights;
    this.room = new TailRoom(bytesMax);
    this.stores = stores;
    this.tailedStores = tailedStores;
    this.forwarding = forwarding;
    this.validator = validator;
    this.sync = sync;
    this.watchers = watchers;
    this.elsewhere = elsewhere;
    this.replicas = replicas;
    this.threads = threads;
  }

  public void bindTo(NodeMetrics metrics) {
    room.bindTo(metrics);
  }

  /** That the room for tails runs out. */
  public List<String> warnings() {
    return room.warnings();
  }

  /** Opens a tail. */
  public OpenStream open(TailRequest request, CallContext context, Outbound out) throws Exception {
    validator.validate(request);
    return open(request, sync::readOn, context, out);
  }

  /** Opens the tail of a valid request, which reads its pages from {@code source}. */
  public OpenStream open(
      TailRequest request, EntryFeed.Source source, CallContext context, Outbound out)
      throws Exception {
    StoreDescriptor store = stores.require(request.getStore(), context);
    if (request.getStoreId() != 0 && request.getStoreId() != store.storeId()) {
      // This node may be the one that is behind.
      store =
          SyncReads.requireSame(
              stores.requireCurrent(request.getStore(), context), request.getStoreId());
    }
    List<byte[]> keys = SyncReads.encode(POSITIONS, request.getPositionsList(), store);
    SequenceMode mode = store.options().getSequenceMode();
    long[] after =
        request.getPositionsList().stream()
            .mapToLong(position -> SyncReads.afterOf(position, mode))
            .toArray();
    byte[] kept = request.toByteArray();
    Subject subject =
        new Subject(
            store,
            Lists.transform(request.getPositionsList(), SyncPosition::getTimeline),
            keys,
            request.getHeartbeatIntervalMs(),
            REQUEST.measure(kept, kept.length));
    Feed feed = new EntryFeed(request, after, source, store.storeId(), store.options());
    return open(subject, feed, context, out);
  }

  /**
   * What a tail follows.
   *
   * @param keys what to watch for each timeline
   * @param heartbeatMillis 0 for the default
   * @param heapBytes what its feed keeps, beyond the positions of a tail of entries
   */
  record Subject(
      StoreDescriptor store,
      List<TimelineId> timelines,
      List<byte[]> keys,
      int heartbeatMillis,
      long heapBytes) {

    static Subject of(StoreDescriptor store, byte[] timeline, long heapBytes) {
      return new Subject(
          store, List.of(Identifiers.decode(timeline)), List.of(timeline), 0, heapBytes);
    }
  }

  OpenStream open(Subject subject, Feed feed, CallContext context, Outbound out) {
    return open(subject, subject.store(), feed, context, out);
  }

  /**
   * @param named the store on which the caller needs the right
   */
  OpenStream open(
      Subject subject, StoreDescriptor named, Feed feed, CallContext context, Outbound out) {
    StoreDescriptor store = subject.store();
    List<byte[]> keys = subject.keys();
    int heartbeat =
        subject.heartbeatMillis() == 0
            ? TimelineValidator.HEARTBEAT_MILLIS_DEFAULT
            : subject.heartbeatMillis();
    Map<PartitionDescriptor, BitSet> partitions = new LinkedHashMap<>();
    for (int place = 0; place < keys.size(); place++) {
      partitions
          .computeIfAbsent(store.partitionOf(keys.get(place)), partition -> new BitSet())
          .set(place);
    }
    List<TailStream.Part> parts = new ArrayList<>(partitions.size());
    partitions.forEach(
        (partition, places) ->
            parts.add(
                new TailStream.Part(
                    places,
                    forwarding.hasReplica(partition),
                    !forwarding.holders(partition).isEmpty())));
    long bytes =
        TAIL_BYTES
            + PART_BYTES * parts.size()
            + subject.heapBytes()
            + keys.stream().mapToLong(key -> TIMELINE_BYTES + key.length).sum();
    Held held = new Held();
    held.add(room.take(context.account(), bytes));
    TailStream stream =
        new TailStream(
            feed, parts, heartbeat, out, new TailStream.Surroundings(threads, held::giveBack));
    try {
      held.add(context.permit().takeTail());
      held.add(rights.watch(stream, context.permit(), named.name()));
      held.add(tailedStores.watch(store, stream));
      if (named.storeId() != store.storeId()) {
        held.add(tailedStores.watch(named, stream));
      }
      feed.opened(new Growth(context.account(), stream, held));
      open.add(stream);
      held.add(() -> open.remove(stream));
      partitions.forEach(
          (partition, places) -> watch(partition, places, subject, stream, stream, held));
      if (stopping) {
        stream.close(shuttingDown());
      }
      stream.begin();
      if (!stopping) { // The timer ends with the node.
        stream.ticksBy(ticks(stream, store.name(), store.storeId(), heartbeat));
      }
    } catch (Throwable e) {
      stream.ended();
      throw e;
    }
    return new OpenStream() {
      @Override
      public void ready() {
        stream.ready();
      }

      @Override
      public void ended() {
        stream.ended();
      }
    };
  }

  private void watch(
      PartitionDescriptor partition,
      BitSet places,
      Subject subject,
      TailStream stream,
      TimelineWatchers.Watcher watcher,
      Held held) {
    List<byte[]> keys = subject.keys();
    for (int place : places.stream().toArray()) {
      TimelineWatchers.Watch watch =
          watchers.watch(partition.partitionId(), keys.get(place), watcher, place);
      held.add(watch::end);
    }
    HeadsRequest read =
        HeadsRequest.newBuilder()
            .setStore(subject.store().name())
            .addTimelines(subject.timelines().get(places.nextSetBit(0)))
            .build();
    if (!forwarding.hasReplica(partition)) {
      held.add(elsewhere.follow(partition, places.stream().mapToObj(keys::get).toList()));
      held.add(replicas.watchRemote(partition, read, stream::close));
    } else {
      held.add(replicas.watch(partition, read, stream::close));
    }
  }

  private final class Growth implements Feed.Extras {
    private final @Nullable String account;
    private final TailStream stream;
    private final Held held;

    Growth(@Nullable String account, TailStream stream, Held held) {
      this.account = account;
      this.stream = stream;
      this.held = held;
    }

    @Override
    public Runnable watch(
        StoreDescriptor store, byte[] timeline, List<byte[]> keys, IntConsumer onNews) {
      Held own = new Held();
      held.add(own::giveBack);
      take(own, PART_BYTES + keys.size() * (TIMELINE_BYTES + 2L * timeline.length));
      BitSet all = new BitSet();
      all.set(0, keys.size());
      Subject subject = new Subject(store, List.of(Identifiers.decode(timeline)), keys, 0, 0);
      Tails.this.watch(
          store.partitionOf(timeline),
          all,
          subject,
          stream,
          key -> {
            onNews.accept(key);
            stream.wake(0);
          },
          own);
      return own::giveBack;
    }

    @Override
    public void hold(long heapBytes) {
      take(held, heapBytes);
    }

    private void take(Held holder, long bytes) {
      try {
        holder.add(room.takeMore(account, bytes));
      } catch (FailureException noRoom) {
        stream.close(noRoom.failure()); // Else the read would only be tried again.
        throw noRoom;
      }
    }
  }

  /**
   * What an open tail holds of this node, given back once. A tail may end while it is still being
   * opened.
   */
  private static final class Held {
    // Guarded by this.
    private final List<Runnable> ends = new ArrayList<>();
    private boolean over;

    /** Has something done at the end; at once if that has come. */
    void add(Runnable end) {
      synchronized (this) {
        if (!over) {
          ends.add(end);
          return;
        }
      }
      end.run();
    }

    void giveBack() {
      List<Runnable> all;
      synchronized (this) {
        if (over) {
          return;
        }
        over = true;
        all = List.copyOf(ends);
        ends.clear();
      }
      all.forEach(Runnable::run);
    }
  }

  private Future<?> ticks(TailStream stream, String store, long storeId, int everyMillis) {
    Runnable tick =
        () -> {
          // No heartbeat may call a dropped store complete, not even before the next look.
          if (tailedStores.isDropped(storeId)) {
            stream.close(Stores.notFound(store));
          }
          stream.tick();
        };
    return threads
        .timer()
        .scheduleWithFixedDelay(
            () -> threads.workers().execute(tick), everyMillis, everyMillis, TimeUnit.MILLISECONDS);
  }

  /** Ends all tails: their readers go to another node. */
  public void stop() {
    stopping = true;
    open.forEach(stream -> stream.close(shuttingDown()));
  }

  private static Failure shuttingDown() {
    return Failure.of(
        ERROR_REASON_SHUTTING_DOWN,
        "the node is shutting down; tail on another node from the last ids");
  }
}
