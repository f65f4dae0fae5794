package io.tideline.server.service.changes;

import static io.tideline.proto.v1.ChangeStart.CHANGE_START_SNAPSHOT;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ChangePosition;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.internal.v1.SnapshotPlace;
import io.tideline.proto.v1.ChangeStart;
import io.tideline.proto.v1.ReadChangesRequest;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.ChangeValidator;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;

/** ChangeService and NodeChangeService. Safe for many threads. */
public final class ChangeCalls {

  private static final int LIMIT_DEFAULT = 500;

  /** Between polls of partitions on other nodes. */
  private static final long POLL_MILLIS = 200;

  /** A waiting call reads again this often: nothing wakes it for a split, a move or a stop. */
  private static final long RECHECK_MILLIS = 1_000;

  /** A wait ends so long before the deadline. */
  private static final long ANSWER_MILLIS = 500;

  /** What a position takes when it is parsed and divided, for each of its bytes. */
  static final int POSITION_EXPANSION = 8;

  private final Stores stores;
  private final PartitionChanges partitions;
  private final String clusterId;
  private final InstantSource clock;
  private final Scheduler scheduler;
  private volatile boolean isStopped;

  public ChangeCalls(
      Stores stores,
      PartitionChanges partitions,
      String clusterId,
      InstantSource clock,
      Scheduler scheduler) {
    this.stores = stores;
    this.partitions = partitions;
    this.clusterId = clusterId;
    this.clock = clock;
    this.scheduler = scheduler;
  }

  /** Ends all waits soon, before the server stops. */
  public void stop() {
    isStopped = true;
  }

  public Reply read(ReadChangesRequest request, CallContext context) throws Exception {
    return read(request, true, context);
  }

  private Reply read(ReadChangesRequest request, boolean mayForward, CallContext context)
      throws Exception {
    stores.require(request.getStore(), context);
    ChangeValidator.validate(request);
    context.reserve((long) POSITION_EXPANSION * request.getPosition().size());
    ChangePosition position =
        request.getPosition().isEmpty()
            ? start(request.getStore(), request.getStart(), context)
            : Positions.decode(Positions.POSITION, request.getPosition());
    Timeout wait = scheduler.after(request.getWaitMs(), TimeUnit.MILLISECONDS);
    while (true) {
      StoreDescriptor store = requireStream(request.getStore(), position, context);
      EventPage page =
          new EventPage(request.hasLimit() ? request.getLimit() : LIMIT_DEFAULT, context);
      try (Round round = new Round(partitions, clock, store, position, page)) {
        round.run(mayForward, context);
        long leftMillis =
            Math.min(
                wait.timeRemaining(TimeUnit.MILLISECONDS), context.millisLeft() - ANSWER_MILLIS);
        if (round.hasProgress() || leftMillis <= 0 || isStopped) {
          // A first position is always told: a retry would begin later.
          if (!request.getPosition().isEmpty()) {
            round.failIfStuck();
          }
          // The node that the reader has called filters, and ends the filter for all ranges.
          return Reply.of(
              mayForward ? EventFilters.apply(round.reply(), round.position()) : round.reply(),
              context);
        }
        position = round.position();
        // The position must not expire meanwhile.
        long pauseMillis =
            Math.min(
                round.hearsAll() ? RECHECK_MILLIS : POLL_MILLIS,
                Positions.retentionMillis(position.getRanges(0), store.options().getChanges()) / 4);
        scheduler.await(round.news(), Math.min(leftMillis, pauseMillis));
      }
      context.refuseIfOver();
    }
  }

  public Reply readLocal(ReadChangesRequest request, CallContext context) throws Exception {
    return read(request, false, context);
  }

  /** The first position of a reader of the whole store. It needs an answer of each partition. */
  ChangePosition start(String name, ChangeStart start, CallContext context) throws Exception {
    StoreDescriptor store = stores.requireCurrent(name, context);
    if (!store.options().hasChanges()) {
      throw Failure.of(
              ERROR_REASON_FEATURE_NOT_ACTIVE,
              "store %s has no change stream; switch it on with `tideline store alter %s --changes 3d`"
                  .formatted(name, name))
          .withStore(name)
          .withField("store")
          .withValue(name)
          .withLimit("a store with a change stream")
          .toException();
    }
    ChangeRange.Builder all = ChangeRange.newBuilder();
    if (start == CHANGE_START_SNAPSHOT) {
      all.setSnapshot(SnapshotPlace.getDefaultInstance());
    }
    ChangePosition unplaced =
        ChangePosition.newBuilder()
            .setClusterId(clusterId)
            .setStore(name)
            .setStoreId(store.storeId())
            .setStreamId(store.options().getChanges().getStreamId())
            .addRanges(all)
            .build();
    try (Round round = new Round(partitions, clock, store, unplaced, new EventPage(1, context))) {
      round.run(true, context);
      return round.position();
    }
  }

  /** The store, if the position is of its present stream. */
  private StoreDescriptor requireStream(String name, ChangePosition position, CallContext context) {
    StoreDescriptor store = stores.require(name, context);
    if (!position.getClusterId().equals(clusterId)) {
      throw Positions.invalid(Positions.POSITION, position.getClusterId(), "is of another cluster");
    }
    if (!Positions.isOf(position, store)) {
      store = stores.requireCurrent(name, context); // This node may be behind.
    }
    if (Positions.isOf(position, store)) {
      return store;
    }
    if (position.getStoreId() == store.storeId()) {
      throw Positions.reset("the stream was switched off");
    }
    throw position.getStore().equals(name)
        ? Positions.reset("the store was restored or created anew")
        : Positions.invalid(Positions.POSITION, position.getStore(), "is of another store");
  }
}
