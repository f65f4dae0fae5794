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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a messenger's reads to a replica of the user's inbox or memberships.
 *
 * <p>The leader comes first. One message confirms the reads of all partitions that a node leads,
 * and its tails need no notice of a commit. If it is unknown, or has failed lately, each client
 * ranks the nodes at random, and takes the first connected replica. Stores are described in the
 * background; until then, any node serves. A client with one address keeps to it.
 *
 * <p>Thread-safe.
 */
final class UserRoutes {

  private static final Logger LOG = LoggerFactory.getLogger(UserRoutes.class);

  /** Replicas move rarely, and an outdated route costs one hop. */
  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Caller caller;
  private final Map<String, DeliveryOptions> deliveries = new ConcurrentHashMap<>();

  /** For a store's description, from one node or with null from any. */
  private record Question(String store, @Nullable ServerAddress node) {}

  /** What was answered lately, and the stores whose partitions this client may not see. */
  private final Set<Question> asked = ConcurrentHashMap.newKeySet();

  /** The lowest is preferred. At most 1 until the node fails. */
  private final Map<ServerAddress, Double> ranks = new ConcurrentHashMap<>();

  /** Nodes that have failed lately. */
  private final Set<ServerAddress> failed = ConcurrentHashMap.newKeySet();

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
    ranks.put(node, 1.0 + demotions.incrementAndGet());
    if (failed.add(node)) {
      caller.clock().schedule(REFRESH_NANOS, () -> failed.remove(node));
    }
  }

  private StoreCalls to(Function<DeliveryOptions, String> storeOf, StoreCalls calls, String user) {
    // The node refuses an empty name.
    if (!caller.channels().toSeveral() || user.isEmpty()) {
      return calls;
    }
    refresh(new Question(calls.store(), null));
    DeliveryOptions delivery = deliveries.get(calls.store());
    if (delivery == null) {
      return calls;
    }
    String store = storeOf.apply(delivery);
    refresh(new Question(store, null));
    ServerAddress node = choose(new TimelineKey(store, Identifier.of(user)));
    return node == null
        ? calls
        : new StoreCalls(caller, calls.settings().preferring(node), calls.store());
  }

  private @Nullable ServerAddress choose(TimelineKey timeline) {
    ServerAddress leader = caller.routes().leaderOf(timeline);
    if (leader != null && !failed.contains(leader) && isConnected(leader)) {
      return leader;
    }
    ServerAddress replica =
        caller.routes().replicasOf(timeline.store(), timeline.identifier()).stream()
            .filter(this::isConnected)
            .min(Comparator.comparingDouble(this::rank))
            .orElse(null);
    if (leader == null && replica != null) {
      // A node knows the leaders of its own replicas only.
      refresh(new Question(timeline.store(), replica));
    }
    return replica;
  }

  private boolean isConnected(ServerAddress node) {
    return caller.channels().connected(node) != null;
  }

  private double rank(ServerAddress node) {
    return ranks.computeIfAbsent(node, unranked -> caller.clock().random());
  }

  private void refresh(Question question) {
    if (asked.contains(question) || !asked.add(question)) {
      return;
    }
    String store = question.store();
    var unused =
        Futures.map(
                caller.routes().describe(store, question.node()),
                described -> learn(store, described))
            .whenComplete(
                (hasPartitions, failure) -> {
                  if (failure != null) {
                    LOG.debug("cannot find the replicas of store {}", store, failure);
                  }
                  if (failure == null ? hasPartitions : !isDenied(failure)) {
                    caller.clock().schedule(REFRESH_NANOS, () -> asked.remove(question));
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
