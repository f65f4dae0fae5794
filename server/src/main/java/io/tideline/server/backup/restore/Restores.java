package io.tideline.server.backup.restore;

import io.tideline.lsm.fs.FileSystem;
import io.tideline.proto.v1.RestorePlan;
import io.tideline.proto.v1.RestoreResponse;
import io.tideline.server.backup.repository.Lease;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetSettings;
import io.tideline.server.job.Job;
import io.tideline.server.partition.PartitionDisks;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The restores of one node.
 *
 * <p>Threading: safe for many threads. Lifetime: all calls end before the node's replicas close.
 */
public final class Restores {

  private static final Logger LOG = LoggerFactory.getLogger(Restores.class);

  private final RestoreParts node;
  private final Supplier<String> ownTarget;
  private final Supplier<TargetSettings> settings;
  private final ReplicaSeeds seeds;

  /**
   * Deletes the files that restores have left when the node last ended.
   *
   * @param ownTarget the setting backup.target; empty text for none
   */
  public Restores(
      RestoreParts node, Supplier<String> ownTarget, Supplier<TargetSettings> settings) {
    this.node = node;
    this.ownTarget = ownTarget;
    this.settings = settings;
    this.seeds = new ReplicaSeeds(node);
    delete(node.directory());
  }

  /** The setting backup.target; empty text for none. */
  public String ownTarget() {
    return ownTarget.get();
  }

  /** Receives replicas from other nodes. */
  public ReplicaSeeds seeds() {
    return seeds;
  }

  /**
   * Restores, and returns when the stores are live. An interrupt cancels it.
   *
   * @param progress told by one thread at a time, first of the plan
   * @throws IOException with a message for the caller
   */
  public RestorePlan run(RestoreOrder order, Job<?> job, Consumer<RestoreResponse> progress)
      throws IOException, InterruptedException {
    Path directory = node.directory().resolve(UUID.randomUUID().toString());
    try (Repository repository =
        Repository.open(order.request().getTarget(), settings.get().forJob())) {
      Optional<Lease> lease = lease(repository);
      try {
        node.resources().fileSystem().createDirectories(directory);
        return new RestoreJob(node, seeds, order, repository, directory, progress).run(job);
      } finally {
        lease.ifPresent(Lease::close);
        delete(directory);
      }
    }
  }

  /** A target may be read-only or full. Without a lease, a prune can only make the restore fail. */
  private Optional<Lease> lease(Repository repository) throws IOException {
    try {
      return Optional.of(repository.lease(Lease.Purpose.RESTORE, node.monotonic()));
    } catch (TargetException e) {
      LOG.info("restoring without a lease, so do not prune meanwhile: {}", e.getMessage());
      return Optional.empty();
    }
  }

  private void delete(Path directory) {
    FileSystem fileSystem = node.resources().fileSystem();
    try {
      if (fileSystem.exists(directory)) {
        PartitionDisks.deleteTree(fileSystem, directory);
      }
    } catch (IOException e) {
      LOG.warn("files of a restore stay in {} until the next start", directory, e);
    }
  }
}
