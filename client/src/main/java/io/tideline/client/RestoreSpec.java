package io.tideline.client;

import io.tideline.proto.v1.RestoreRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;

/**
 * What to restore. By default that is every store, with accounts and issuers, at the newest time
 * that the target covers. Immutable; the {@code with} methods return changed copies.
 */
public final class RestoreSpec {

  final RestoreRequest request;

  private RestoreSpec(RestoreRequest.Builder request) {
    this.request = request.build();
  }

  /**
   * @param target the absolute path of a folder on the node, or {@code s3://BUCKET/PREFIX}; empty
   *     for the node's {@code backup.target}
   */
  public static RestoreSpec from(String target) {
    return new RestoreSpec(RestoreRequest.newBuilder().setTarget(target));
  }

  /** The stores as they were at this time. */
  public RestoreSpec withTime(Instant time) {
    if (time.isBefore(Instant.ofEpochMilli(1))) {
      throw new IllegalArgumentException("time is " + time + ", but must be after 1970 began");
    }
    return new RestoreSpec(request.toBuilder().setTimeMs(time.toEpochMilli()));
  }

  /** Only this store, and no accounts. */
  public RestoreSpec withStore(String store) {
    return new RestoreSpec(request.toBuilder().setStore(requireName("store", store)));
  }

  /** The name that the one store gets, so that it can stand beside the live one. */
  public RestoreSpec withNewName(String name) {
    return new RestoreSpec(request.toBuilder().setNewName(requireName("name", name)));
  }

  /** The node would take an empty name for none, and restore something else. */
  private static String requireName(String argument, String name) {
    if (Objects.requireNonNull(name, argument).isEmpty()) {
      throw new IllegalArgumentException(argument + " is empty; name a store");
    }
    return name;
  }

  /**
   * Adds one of at most 100 timelines of the one store, and leaves out all others. They go to a
   * store whose name ends in {@code _restored}, unless it has a {@linkplain #withNewName new name}.
   */
  public RestoreSpec withTimeline(Identifier timeline) {
    return new RestoreSpec(request.toBuilder().addTimelines(WireValues.toWire(timeline)));
  }

  /** Replaces the TTL of the stores that have one; zero keeps their entries for ever. */
  public RestoreSpec withTtl(Duration ttl) {
    if (ttl.isNegative() || (!ttl.isZero() && ttl.toMillis() == 0)) {
      throw new IllegalArgumentException("ttl is " + ttl + ", but must be 0 or at least a second");
    }
    return new RestoreSpec(request.toBuilder().setTtlMs(ttl.toMillis()));
  }

  /** 1, 3 or 5. By default as many as the store had, or as the cluster can give. */
  public RestoreSpec withReplicas(int replicas) {
    return new RestoreSpec(request.toBuilder().setReplicas(replicas));
  }

  /** A store whose name is taken gets one that ends in {@code _restored}; the plan tells it. */
  public RestoreSpec besideExisting() {
    return new RestoreSpec(request.toBuilder().setBeside(true));
  }

  /**
   * As {@link #besideExisting}, but only beside live stores that were created, and not restored,
   * after the restored time. Applications make those on a rebuilt cluster. It cannot be planned;
   * plan {@link #replacingExisting} instead.
   */
  public RestoreSpec besideRecreated() {
    return new RestoreSpec(request.toBuilder().setBesideRecreated(true));
  }

  /**
   * A restored store takes the place of the one that has its name, which is purged at that moment.
   * A restore that fails leaves it as it is. With {@link #withStore} any store is replaced, and
   * without it only those that {@link #besideRecreated} describes.
   */
  public RestoreSpec replacingExisting() {
    return new RestoreSpec(request.toBuilder().setReplace(true));
  }

  /** Leaves out accounts and issuers. */
  public RestoreSpec withoutAccounts() {
    return new RestoreSpec(request.toBuilder().setWithoutAccounts(true));
  }

  /** Also restores the inboxes and memberships of {@link #withStore}, to the same time. */
  public RestoreSpec withDeliveryStores() {
    return new RestoreSpec(request.toBuilder().setWithDeliveryStores(true));
  }
}
