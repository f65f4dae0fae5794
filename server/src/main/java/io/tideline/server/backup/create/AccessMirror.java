package io.tideline.server.backup.create;

import io.tideline.manager.AccessImage;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.AccessCopy;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.CatchUpResponse;
import io.tideline.proto.internal.v1.UsedTarget;
import io.tideline.server.backup.repository.AccessCopies;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.clock.Periodic;
import io.tideline.server.clock.Timeout;
import io.tideline.server.erasure.UsedTargets;
import io.tideline.server.partition.PartitionHost;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link AccessCopies} of this node's targets up to date: those that it has used, those
 * of nodes that have left, and its {@code backup.target}, in case the node that used it is away.
 *
 * <p>Threading: safe for many threads. Each target has at most one attempt under way, on a thread
 * of its own, which a dead file server may hold for good.
 */
public final class AccessMirror {

  /** For changes that nobody waits for, and for targets that were away. */
  private static final long LOOK_MILLIS = 5_000;

  private static final Duration STOP_WAIT = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(AccessMirror.class);

  /**
   * @param access it writes this, or something newer
   * @param failure completes with the empty text after a success
   */
  private record Attempt(AccessImage access, Thread thread, CompletableFuture<String> failure) {}

  private final Cluster cluster;
  private final Supplier<BackupSettings> settings;

  /** The last of each target. Guarded by this. */
  private final Map<String, Attempt> attempts = new HashMap<>();

  /** Set once, by {@link #start}. */
  private volatile @Nullable Periodic watch;

  AccessMirror(Cluster cluster, Supplier<BackupSettings> settings) {
    this.cluster = cluster;
    this.settings = settings;
  }

  /** The targets that must hear of a change; none while there is nothing that could come back. */
  public static List<String> targetsOf(CatalogImage image) {
    return isWanted(image)
        ? image.erasures().settings().getUsedTargetsList().stream()
            .map(UsedTarget::getLocation)
            .distinct()
            .toList()
        : List.of();
  }

  private static boolean isWanted(CatalogImage image) {
    AccessImage access = image.access();
    return image.activeVersion().isAtLeast(ClusterVersion.V0_8)
        && !(access.accounts().isEmpty()
            && access.issuers().isEmpty()
            && access.retirements().all().isEmpty());
  }

  /** Brings a repository of this cluster up to date. */
  static void update(Cluster cluster, Repository repository)
      throws IOException, InterruptedException {
    if (isWanted(cluster.catalog().image())) {
      AccessCopies.update(repository, () -> present(cluster));
    }
  }

  /** The index is read between two waits: it has all earlier changes, and the image has it. */
  private static AccessCopies.Present present(Cluster cluster)
      throws IOException, InterruptedException {
    awaitCatalog(cluster);
    long index =
        cluster
            .localReplicas()
            .partition(PartitionHost.CATALOG_PARTITION)
            .orElseThrow(() -> new IOException("this node's replica of the catalog is not open"))
            .status()
            .applied()
            .position()
            .index();
    awaitCatalog(cluster);
    return new AccessCopies.Present(
        cluster.catalog().image().access(), index, cluster.clock().millis());
  }

  private static void awaitCatalog(Cluster cluster) throws IOException, InterruptedException {
    try {
      if (!cluster.catalog().current().get()) {
        throw new IOException("the accounts cannot be read: the catalog has no leader");
      }
    } catch (ExecutionException e) {
      throw new IllegalStateException("a defect while reading the catalog", e.getCause());
    }
  }

  public void start() {
    watch =
        cluster
            .monotonic()
            .repeat(
                Thread.ofVirtual().name("backup-access"),
                LOOK_MILLIS,
                LOOK_MILLIS,
                () -> locations(cluster.catalog().image()).forEach(this::attempt));
  }

  /** Waits until this node's targets have what its catalog shows now, and tells which do. */
  @SuppressWarnings("ReferenceEquality") // Each change makes a new image.
  public CatchUpResponse await(long millis) throws InterruptedException {
    Timeout end = cluster.monotonic().after(millis, TimeUnit.MILLISECONDS);
    CatalogImage image = cluster.catalog().image();
    Map<String, Attempt> begun = new HashMap<>();
    locations(image).forEach(location -> begun.put(location, attempt(location)));

    List<String> own = UsedTargets.ofThisNode(image, cluster.members());
    CatchUpResponse.Builder answer = CatchUpResponse.newBuilder();
    for (Map.Entry<String, Attempt> one : begun.entrySet()) {
      String location = one.getKey();
      String failure = failureOf(one.getValue(), end);
      if (one.getValue().access() != image.access() && one.getValue().failure().isDone()) {
        failure = failureOf(attempt(location), end); // That one may have begun too early.
      }
      if (failure.isEmpty()) {
        answer.addUpdatedTargets(location);
      } else if (own.contains(location)) {
        answer.putMissedTargets(location, cluster.members().self().nodeId() + ": " + failure);
      }
    }
    return answer.build();
  }

  private String failureOf(Attempt attempt, Timeout end) throws InterruptedException {
    try {
      return cluster
          .monotonic()
          .await(attempt.failure(), Math.max(0, end.timeRemaining(TimeUnit.MILLISECONDS)));
    } catch (TimeoutException _) {
      return "no answer in time";
    } catch (ExecutionException e) {
      throw new IllegalStateException("a defect while copying accounts", e.getCause());
    }
  }

  private Set<String> locations(CatalogImage image) {
    List<String> all = targetsOf(image);
    Set<String> locations = new LinkedHashSet<>(UsedTargets.ofThisNode(image, cluster.members()));
    settings.get().target().ifPresent(locations::add);
    locations.retainAll(Set.copyOf(all));
    return locations;
  }

  /** The one under way, the last one if it has left nothing to do, or a new one. */
  @SuppressWarnings("ReferenceEquality") // As above.
  private synchronized Attempt attempt(String location) {
    AccessImage access = cluster.catalog().image().access();
    Attempt last = attempts.get(location);
    boolean hasFailed = last != null && last.failure().isDone() && !succeeded(last);
    if (last != null && !hasFailed && (!last.failure().isDone() || last.access() == access)) {
      return last;
    }
    CompletableFuture<String> failure = new CompletableFuture<>();
    Thread thread =
        Thread.ofPlatform()
            .daemon()
            .name("backup-access-copy")
            .start(() -> run(location, hasFailed, failure));
    Attempt next = new Attempt(access, thread, failure);
    attempts.put(location, next);
    return next;
  }

  private static boolean succeeded(Attempt done) {
    return !done.failure().isCompletedExceptionally() && done.failure().join().isEmpty();
  }

  private void run(String location, boolean hasFailed, CompletableFuture<String> failure) {
    try {
      failure.complete(write(location).orElse(""));
    } catch (IOException e) {
      if (!hasFailed) {
        LOG.info("backup target {} may lack changes of accounts: {}", location, e.getMessage());
      }
      failure.complete(String.valueOf(e.getMessage()));
    } catch (InterruptedException _) {
      failure.complete("the node is stopping");
    } catch (RuntimeException e) {
      LOG.error("the accounts cannot be copied to {}", location, e);
      failure.completeExceptionally(e);
    }
  }

  /** Creates no repository: an empty folder may be where a disk is not mounted. */
  private Optional<String> write(String location) throws IOException, InterruptedException {
    try (Repository repository = Repository.open(location, settings.get().access())) {
      if (!isOwn(repository)) {
        return writeToForeign(repository);
      }
      if (!UsedTargets.ofThisNode(cluster.catalog().image(), cluster.members()).contains(location)
          && repository.backupIds().isEmpty()) {
        return Optional.of("it is not the folder that another node has used");
      }
      update(cluster, repository);
      return Optional.empty();
    }
  }

  /**
   * This cluster has restored from it, and so may have its accounts. As with erasures, only a
   * cluster with the same id writes to it: a test cluster must not change production's backups.
   */
  private Optional<String> writeToForeign(Repository repository)
      throws IOException, InterruptedException {
    AccessCopy earlier = AccessCopies.newest(repository).orElse(null);
    if (earlier == null) {
      boolean hasNoAccounts =
          Backups.newestIn(repository).stream().allMatch(AccessMirror::keepsAccessCopies);
      return hasNoAccounts
          ? Optional.empty()
          : Optional.of("it has the backups of another cluster, from before version 0.8");
    }
    if (AccessCopies.continued(earlier, cluster.catalog().image().access()).equals(earlier)) {
      return Optional.empty();
    }
    if (!repository.clusterId().equals(cluster.members().clusterId())) {
      return Optional.of("it belongs to cluster " + repository.clusterId());
    }
    AccessCopies.update(
        repository,
        () -> {
          AccessCopies.Present present = present(cluster);
          AccessCopy now = AccessCopies.continued(earlier, present.access());
          return new AccessCopies.Present(
              AccessCopies.imageOf(now), present.index(), present.timeMillis());
        });
    return Optional.empty();
  }

  private static boolean keepsAccessCopies(BackupManifest backup) {
    return Arrays.stream(ClusterVersion.values())
        .anyMatch(
            version ->
                version.isAtLeast(ClusterVersion.V0_8)
                    && version.toString().equals(backup.getClusterVersion()));
  }

  private boolean isOwn(Repository repository) throws IOException {
    try {
      repository.requireOwnedBy(cluster.owner());
      return true;
    } catch (TargetException e) {
      if (e.kind() != TargetException.Kind.FOREIGN) {
        throw e;
      }
      return false;
    }
  }

  void close() throws InterruptedException {
    Periodic running = watch;
    if (running != null) {
      running.close();
    }
    List<Attempt> last;
    synchronized (this) {
      last = List.copyOf(attempts.values());
    }
    last.forEach(attempt -> attempt.thread().interrupt());
    for (Attempt attempt : last) {
      if (!attempt.thread().join(STOP_WAIT)) {
        LOG.warn("a copy of the accounts does not end; its target may hang");
      }
    }
  }
}
