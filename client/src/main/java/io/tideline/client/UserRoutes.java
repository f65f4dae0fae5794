package io.tideline.client;

import io.grpc.Status;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.DescribeStoreResponse;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a messenger's reads to a replica of the user's inbox or memberships.
 *
 * <p>Each client ranks the nodes at random, and takes the first connected replica. So its reads
 * meet on few nodes, where they share read barriers, while many clients use all nodes. Stores are
 * described in the background; until then, any node serves. A client with one address keeps to it.
 *
 * <p>Thread-safe.
 */
final class UserRoutes {

  private static final Logger LOG = LoggerFactory.getLogger(UserRoutes.class);

  /** Replicas move rarely, and an outdated route costs one hop. */
  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Caller caller;
  private final Map<String, DeliveryOptions> deliveries = new ConcurrentHashMap<>();

  /** Stores that were described lately, or whose partitions this client may not see. */
  private final Set<String> asked = ConcurrentHashMap.newKeySet();

  /** The lowest is preferred. Below 1 until the node fails. */
  private final Map<ServerAddress, Double> ranks = new ConcurrentHashMap<>();

  private final AtomicLong demotions = new AtomicLong();

  UserRoutes(Caller caller) {
    this.caller = caller;
  }

  StoreCalls toInbox(StoreCalls calls, String user) {
    return to(DeliveryOptions::getInboxStore, calls, user);
  }

  StoreCalls toMemberships(StoreCalls calls, String user) {
    return to(DeliveryOptions::getMembershipStore, calls, user);
  }

  /** Ranks a node last, because it has failed a read. */
  void demote(ServerAddress node) {
    ranks.put(node, (double) demotions.incrementAndGet());
  }

  private StoreCalls to(Function<DeliveryOptions, String> storeOf, StoreCalls calls, String user) {
    // The node refuses an empty name.
    if (!caller.channels().toSeveral() || user.isEmpty()) {
      return calls;
    }
    refresh(calls.store());
    DeliveryOptions delivery = deliveries.get(calls.store());
    if (delivery == null) {
      return calls;
    }
    String store = storeOf.apply(delivery);
    refresh(store);
    return caller.routes().replicasOf(store, Identifier.of(user)).stream()
        .filter(node -> caller.channels().connected(node) != null)
        .min(Comparator.comparingDouble(this::rank))
        .map(node -> new StoreCalls(caller, calls.settings().preferring(node), calls.store()))
        .orElse(calls);
  }

  private double rank(ServerAddress node) {
    return ranks.computeIfAbsent(node, unranked -> caller.clock().random());
  }

  private void refresh(String store) {
    if (asked.contains(store) || !asked.add(store)) {
      return;
    }
    var unused =
        Futures.map(caller.routes().describe(store), described -> learn(store, described))
            .whenComplete(
                (hasPartitions, failure) -> {
                  if (failure != null) {
                    LOG.debug("cannot find the replicas of store {}", store, failure);
                  }
                  if (failure == null ? hasPartitions : !isDenied(failure)) {
                    caller.clock().schedule(REFRESH_NANOS, () -> asked.remove(store));
                  }
                });
  }

  /** Returns false for a description without partitions, which is what end users get. */
  private boolean learn(String store, DescribeStoreResponse described) {
    if (described.getPartitionsCount() == 0) {
      return false;
    }
    if (described.getStore().getOptions().hasDelivery()) {
      deliveries.put(store, described.getStore().getOptions().getDelivery());
    }
    caller.routes().learn(store, described.getPartitionsList());
    return true;
  }

  private static boolean isDenied(Throwable failure) {
    return failure instanceof TidelineException e
        && (e.failure().status() == Status.Code.PERMISSION_DENIED
            || e.failure().status() == Status.Code.UNAUTHENTICATED);
  }
}
