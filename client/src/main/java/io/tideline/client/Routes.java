package io.tideline.client;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.DescribeStoreResponse;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.StoreServiceGrpc;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows the way to leaders, so that writes need not be passed on from node to node.
 *
 * <p>A reply to a write that was passed on ({@link UnaryAttempt}) names the partition and its
 * leader, so after a split or a move nobody needs to be asked. Only if it does not, the client asks
 * a node in the background who leads what. Whenever a route is missing or its node cannot be
 * reached, a write goes to any node. A wrong route costs one hop, never correctness.
 *
 * <p>Thread-safe.
 */
final class Routes {

  private static final Logger LOG = LoggerFactory.getLogger(Routes.class);

  /** An election takes about a second: asking more often only adds load while it lasts. */
  private static final long REFRESH_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * Longest pause. Asking brings nothing new where calls are passed on whatever is known: a call
   * that writes to partitions of several leaders, or a leader this process has no way to.
   */
  private static final long REFRESH_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  private static final long REFRESH_DEADLINE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Caller caller;
  private final Map<String, Route> stores = new ConcurrentHashMap<>();

  private static final class Route {
    final AtomicBoolean refreshing = new AtomicBoolean();
    volatile RouteTable table = RouteTable.EMPTY;

    /** Pause after the next question. */
    volatile long pauseNanos = REFRESH_NANOS_MIN;

    /** Returns whether something was new. */
    synchronized boolean learn(List<PartitionDescriptor> partitions) {
      RouteTable before = table;
      table = before.with(partitions);
      return !table.equals(before);
    }

    synchronized void forgetLeaderOf(Identifier timeline) {
      table = table.withoutLeaderOf(timeline);
    }

    /** Returns whether something was known. */
    synchronized boolean forget() {
      RouteTable before = table;
      table = RouteTable.EMPTY;
      return !table.equals(before);
    }
  }

  Routes(Caller caller) {
    this.caller = caller;
  }

  /** Where to send a write of a timeline; null for any node. */
  @Nullable ServerAddress leaderOf(TimelineKey timeline) {
    Route route = stores.get(timeline.store());
    return route == null ? null : route.table.leaderOf(timeline.identifier());
  }

  /**
   * A node could not take a write of the timeline: if routes of its store are known, they may have
   * changed. Until somebody names its leader, any node is asked: a former one that is cut off from
   * the others refuses for as long as that lasts.
   */
  void suspect(TimelineKey timeline) {
    Route route = stores.get(timeline.store());
    if (route != null) {
      route.forgetLeaderOf(timeline.identifier());
      route.pauseNanos = REFRESH_NANOS_MIN;
      refresh(timeline.store());
    }
  }

  /**
   * Takes note of the partition that a reply names.
   *
   * @param store that the call is about; a fan-out writes to another one, too
   * @param encoded a {@link PartitionDescriptor}
   */
  void learn(String store, byte[] encoded) {
    try {
      PartitionDescriptor partition = PartitionDescriptor.parseFrom(encoded);
      learn(partition.getStore(), List.of(partition));
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      LOG.debug("cannot read a route of store {}; asking for all", store, e);
      refresh(store);
    }
  }

  void learn(String store, List<PartitionDescriptor> partitions) {
    if (route(store).learn(partitions)) {
      caller.channels().keepOnly(nodes());
    }
  }

  Set<ServerAddress> replicasOf(String store, Identifier timeline) {
    Route route = stores.get(store);
    return route == null ? Set.of() : route.table.replicasOf(timeline);
  }

  private Route route(String store) {
    return stores.computeIfAbsent(store, name -> new Route());
  }

  /** A write of the store was passed on: asks who leads what, but not too often. */
  void refresh(String store) {
    Route route = route(store);
    if (!route.refreshing.compareAndSet(false, true)) {
      return;
    }
    CompletableFuture<Void> unusedStage =
        describe(store, null)
            .handle(
                (response, failure) -> {
                  route.pauseNanos =
                      take(store, route, response, failure)
                          ? REFRESH_NANOS_MIN
                          : Math.min(2 * route.pauseNanos, REFRESH_NANOS_MAX);
                  caller.channels().keepOnly(nodes());
                  caller.clock().schedule(route.pauseNanos, () -> route.refreshing.set(false));
                  return null;
                });
  }

  /**
   * Asks one node, once.
   *
   * @param node null for any
   */
  CompletableFuture<DescribeStoreResponse> describe(String store, @Nullable ServerAddress node) {
    CallSettings once = CallSettings.of(REFRESH_DEADLINE_NANOS, RetryPolicy.never());
    return caller.call(
        StoreServiceGrpc.getDescribeStoreMethod(),
        DescribeStoreRequest.newBuilder().setName(store).setSelfOnly(true).build(),
        WriteKind.READ,
        store,
        node == null ? once : once.preferring(node));
  }

  /** Of all stores. */
  private Set<ServerAddress> nodes() {
    return stores.values().stream()
        .flatMap(route -> route.table.nodes().stream())
        .collect(Collectors.toSet());
  }

  /** Returns whether the answer has changed something. Without one, any node is written to. */
  private static boolean take(
      String store,
      Route route,
      @Nullable DescribeStoreResponse response,
      @Nullable Throwable failure) {
    if (response == null) {
      LOG.debug("who leads store {} could not be asked: {}", store, String.valueOf(failure));
      return route.forget();
    }
    try {
      return route.learn(response.getPartitionsList());
    } catch (IllegalArgumentException e) {
      LOG.warn("cannot read the partitions of store {}; asking any node", store, e);
      return route.forget();
    }
  }
}
