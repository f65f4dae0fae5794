package io.tideline.server.service.routing;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REPLICA_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STALE_EPOCH;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;

import io.tideline.lsm.MemoryOnly;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.RouteHint;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.catalog.Router;
import io.tideline.server.cluster.Members;
import io.tideline.server.command.delivery.MemberStatus;
import io.tideline.server.partition.PartitionFailure;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Texts;
import io.tideline.server.service.validate.StoreValidator;
import io.tideline.server.slowlog.CallWatch;
import io.tideline.server.slowlog.Phase;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Finds stores by name and partitions by identifier, or says why not. */
public final class Stores {

  /** For a catalog that cannot be read: a part of what an election takes. */
  private static final long RETRY_AFTER_MILLIS = 100;

  /** Longest wait for what the others know: less than most deadlines. */
  private static final long CURRENT_MILLIS_MAX = 2_000;

  private static final FieldPath STORE = FieldPath.of("store");

  private final Catalog catalog;
  private final Router router;
  private final LocalReplicas localReplicas;
  private final Members members;
  private final StoreProtos protos;

  /** The conversation stores of one image, by the names of their membership stores. */
  private record Guards(CatalogImage image, Map<String, StoreDescriptor> byName) {}

  private volatile @Nullable Guards guards;

  public Stores(
      Catalog catalog,
      Router router,
      LocalReplicas localReplicas,
      Members members,
      StoreProtos protos) {
    this.catalog = catalog;
    this.router = router;
    this.localReplicas = localReplicas;
    this.members = members;
    this.protos = protos;
  }

  /**
   * The live store of this name. One that was dropped through another node may still be found,
   * until this node hears of it.
   *
   * <p>This is the gate: every name of a store that a call uses becomes a store here, and the
   * caller's right is checked first. So he learns nothing of stores that are not his, and causes no
   * question to other nodes.
   */
  public StoreDescriptor require(String name, CallContext context) {
    context.permit().requireStore(name);
    StoreDescriptor store =
        catalog
            .find(name)
            .orElseGet(
                () -> {
                  // No store has a name that none may have, so only one that is not found is looked
                  // at.
                  StoreValidator.validateName(STORE, name);
                  return requireCurrent(name, context);
                });
    context.watch().usesStore(store.storeId(), store.name());
    return store;
  }

  /** As {@link #require}, but refuses a store that is being loaded: a write would take its ids. */
  public StoreDescriptor requireWritable(String name, CallContext context) {
    StoreDescriptor store = require(name, context);
    if (store.options().getLoading().isEmpty()) {
      return store;
    }
    // The load may have ended through another node.
    store = requireCurrent(name, context);
    if (store.options().getLoading().isEmpty()) {
      return store;
    }
    throw Failure.of(
            ERROR_REASON_CONDITION_FAILED,
            "store " + name + " is being loaded and takes no other writes; finish the load first")
        .withStore(name)
        .withField("store")
        .withValue(name)
        .toException();
  }

  /** The live store of this name, whichever node has created, altered or dropped it before. */
  public StoreDescriptor requireCurrent(String name, CallContext context) {
    context.permit().requireStore(name);
    awaitCurrent();
    // Only now may the permit see that the store has all calls audited.
    context.permit().requireStore(name);
    return catalog.find(name).orElseThrow(() -> notFound(name).toException());
  }

  /** As {@link #require}, with the stores that it delivers to. Those need no right. */
  public DeliveryStores requireDelivery(String name, CallContext context) {
    StoreDescriptor store = requireConversations(name, context);
    DeliveryOptions delivery = store.options().getDelivery();
    return new DeliveryStores(
        store,
        requireTarget(store, delivery.getInboxStore()),
        requireTarget(store, delivery.getMembershipStore()));
  }

  /** As {@link #require}, but refuses a store without delivery. Its targets may be missing. */
  public StoreDescriptor requireConversations(String name, CallContext context) {
    StoreDescriptor store = require(name, context);
    if (!store.options().hasDelivery()) {
      store = requireCurrent(name, context); // It may have been set through another node.
    }
    if (!store.options().hasDelivery()) {
      throw noDelivery(name).toException();
    }
    return store;
  }

  /** The field that names a user of a store with delivery. Either of its targets tells. */
  public IdentifierField userField(StoreDescriptor conversations) {
    DeliveryOptions delivery = conversations.options().getDelivery();
    return catalog
        .find(delivery.getMembershipStore())
        .orElseGet(() -> requireTarget(conversations, delivery.getInboxStore()))
        .schema()
        .getFirst();
  }

  /** By what this node has heard so far. */
  public boolean hasInboxStore(StoreDescriptor conversations) {
    return catalog.find(conversations.options().getDelivery().getInboxStore()).isPresent();
  }

  public StoreDescriptor requireMembershipStore(StoreDescriptor conversations) {
    return requireTarget(conversations, conversations.options().getDelivery().getMembershipStore());
  }

  /** Whether a delete of this store's meta must leave the records of members. */
  public boolean guardsDeletes(StoreDescriptor store) {
    return guardOf(store).filter(one -> one.options().hasDelivery()).isPresent();
  }

  /** The conversation store whose membership records this store has. Its delivery may be off. */
  @SuppressWarnings("ReferenceEquality") // Each change makes a new image.
  public Optional<StoreDescriptor> guardOf(StoreDescriptor store) {
    CatalogImage image = catalog.image();
    Guards known = guards;
    if (known == null || known.image() != image) {
      known = new Guards(image, new HashMap<>());
      for (StoreDescriptor one : image.stores()) {
        if (one.state() != StoreState.LIVE) {
          continue;
        }
        if (MemberStatus.decidesIn(one.options())) {
          known.byName().put(one.options().getDelivery().getMembershipStore(), one);
        } else if (!one.options().hasDelivery() && one.facts().hasLastDelivery()) {
          known.byName().putIfAbsent(one.facts().getLastDelivery().getMembershipStore(), one);
        }
      }
      guards = known;
    }
    return Optional.ofNullable(known.byName().get(store.name()))
        .filter(one -> store.schema().size() == one.schema().size() + 1);
  }

  private StoreDescriptor requireTarget(StoreDescriptor conversations, String name) {
    Optional<StoreDescriptor> found = catalog.find(name);
    if (found.isEmpty()) {
      awaitCurrent();
      found = catalog.find(name);
    }
    return found.orElseThrow(
        () ->
            Failure.of(
                    ERROR_REASON_STORE_NOT_FOUND,
                    "there is no store \"%s\", to which %s delivers; recover it, or create it again"
                        .formatted(name, conversations.name()))
                .withStore(name)
                .withField("store")
                .withValue(name)
                .toException());
  }

  public static Failure noDelivery(String name) {
    return Failure.of(
            ERROR_REASON_FEATURE_NOT_ACTIVE,
            ("store %s has no delivery; name the store of the conversations, or set it with"
                    + " `tideline store alter %s --inboxes STORE --memberships STORE`")
                .formatted(name, name))
        .withStore(name)
        .withField("store")
        .withValue(name)
        .withLimit("a store with delivery");
  }

  /** Returns when this node knows all changes of stores that were acknowledged before. */
  public void awaitCurrent() {
    if (members.isAlone()) {
      return;
    }
    MemoryOnly.beforeWaiting();
    try {
      if (CallWatch.current()
          .during(Phase.READ_INDEX, catalog.current())
          .get(CURRENT_MILLIS_MAX, TimeUnit.MILLISECONDS)) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (TimeoutException e) {
      // Told below: nobody knows which stores there are.
    } catch (ExecutionException e) {
      throw new IllegalStateException("a defect while reading the catalog", e.getCause());
    }
    throw Failure.of(
            ERROR_REASON_PARTITION_UNAVAILABLE,
            "this node cannot read the list of stores at the moment; retry")
        .withRetryAfterMillis(RETRY_AFTER_MILLIS)
        .toException();
  }

  public static Failure notFound(String name) {
    return Failure.of(
            ERROR_REASON_STORE_NOT_FOUND,
            "there is no store \""
                + Texts.shorten(name, 64)
                + "\"; create it, or list the stores to find the name")
        .withStore(name)
        .withField("store")
        .withValue(name);
  }

  /** The partition of a timeline, if the caller's belief about it is not stale. */
  public Partition route(StoreDescriptor store, byte[] timeline, RouteHint hint) {
    CallWatch watch = CallWatch.current();
    watch.usesTimeline(store.storeId(), timeline);
    refuseIfStale(store, timeline, hint);
    Partition partition = route(store, timeline);
    watch.usesPartition(partition.partitionId());
    return partition;
  }

  /** Refuses a call whose belief about the partition of a timeline is stale. */
  public void refuseIfStale(StoreDescriptor store, byte[] timeline, RouteHint hint) {
    PartitionDescriptor descriptor = store.partitionOf(timeline);
    if (isStale(hint, descriptor)) {
      MemoryOnly.beforeWaiting(); // To name the leader takes a lock of Raft.
      throw Failure.of(
              ERROR_REASON_STALE_EPOCH,
              "the route hint names partition "
                  + hint.getPartitionId()
                  + " at range version "
                  + hint.getRangeVersion()
                  + ", but the timeline is in partition "
                  + descriptor.partitionId()
                  + " at range version "
                  + descriptor.rangeVersion()
                  + "; take the partition of this error and retry")
          .withStore(store.name())
          .withField("route")
          .withPartition(protos.partition(store.name(), descriptor))
          .toException();
    }
  }

  /** The partition of a timeline; refuses if it is this node's alone and cannot be used. */
  public Partition route(StoreDescriptor store, byte[] timeline) {
    return router
        .route(store, timeline)
        .orElseThrow(() -> unavailable(store, store.partitionOf(timeline)).toException());
  }

  /** A partition of a store. */
  public Partition partition(StoreDescriptor store, PartitionDescriptor descriptor) {
    return router.route(descriptor).orElseThrow(() -> unavailable(store, descriptor).toException());
  }

  /** Empty unless it has a replica that runs here. */
  Optional<Partition> findPartition(PartitionDescriptor descriptor) {
    return router.route(descriptor);
  }

  private Failure unavailable(StoreDescriptor store, PartitionDescriptor descriptor) {
    MemoryOnly.beforeWaiting();
    return localReplicas
        .failure(descriptor.partitionId())
        .map(failure -> failed(failure).withPartition(protos.partition(store.name(), descriptor)))
        .orElseGet(() -> notRunning(store, descriptor))
        .withStore(store.name());
  }

  /** The answer for a partition that could not be opened. */
  public static Failure failed(PartitionFailure failure) {
    return Failure.of(ERROR_REASON_REPLICA_FAILED, failure.message()).withValue(failure.place());
  }

  private Failure notRunning(StoreDescriptor store, PartitionDescriptor descriptor) {
    return Failure.of(
            ERROR_REASON_PARTITION_UNAVAILABLE,
            "partition "
                + descriptor.partitionId()
                + " of store "
                + store.name()
                + " is not running on this node (yet); retry")
        .withRetryAfterMillis(CallContext.MOMENT_MILLIS)
        .withPartition(protos.partition(store.name(), descriptor));
  }

  private static boolean isStale(RouteHint hint, PartitionDescriptor descriptor) {
    if (hint.getPartitionId() == 0) {
      return false;
    }
    return hint.getPartitionId() != descriptor.partitionId()
        || differs(hint.getRangeVersion(), descriptor.rangeVersion())
        || differs(hint.getMembershipVersion(), descriptor.membershipVersion());
  }

  private static boolean differs(long believed, long present) {
    return believed != 0 && believed != present;
  }
}
