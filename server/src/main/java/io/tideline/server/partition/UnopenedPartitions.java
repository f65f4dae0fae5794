package io.tideline.server.partition;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.fs.ColdLinks;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.PartitionMembers;
import io.tideline.server.command.PartitionOptions;
import io.tideline.server.replica.GroupFailedException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The partitions that could not be opened, with what the catalog has told of them. None of them is
 * running.
 *
 * <p>Threading: safe for many threads.
 */
final class UnopenedPartitions {

  /** A partition whose own files were found damaged when it was to be opened. */
  record Unopened(PartitionFailure failure, PartitionMembers placed, PartitionOptions options) {

    /** With what the catalog has told while the attempt was under way that has failed so. */
    Unopened failedAgain(Unopened attempt) {
      return new Unopened(
          attempt.failure,
          placed.version() > attempt.placed.version() ? placed : attempt.placed,
          attempt.options.isOutdatedBy(options) ? options : attempt.options);
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(UnopenedPartitions.class);

  private final PartitionDisks disks;
  private final Placements placements;
  private final Map<Long, Unopened> damaged = new ConcurrentHashMap<>();

  UnopenedPartitions(PartitionDisks disks, Placements placements) {
    this.disks = disks;
    this.placements = placements;
  }

  @Nullable Unopened get(long partitionId) {
    return damaged.get(partitionId);
  }

  boolean contains(long partitionId) {
    return damaged.containsKey(partitionId);
  }

  /** Forgets a partition; returns what was known of it, null if it was not among these. */
  @Nullable Unopened remove(long partitionId) {
    return damaged.remove(partitionId);
  }

  void forEach(BiConsumer<Long, Unopened> action) {
    damaged.forEach(action);
  }

  /** Takes note of what the catalog says by now; returns whether the partition is among these. */
  boolean update(PartitionDescriptor descriptor, PartitionOptions options) {
    Unopened known =
        damaged.computeIfPresent(
            descriptor.partitionId(),
            (id, unopened) -> new Unopened(unopened.failure(), descriptor.members(), options));
    return known != null;
  }

  /** As {@link PartitionHost#failure}. */
  Optional<PartitionFailure> failure(long partitionId) {
    return Optional.ofNullable(damaged.get(partitionId)).map(Unopened::failure);
  }

  /** As {@link PartitionHost#lostOnlyCopy}. */
  Optional<String> lostOnlyCopy(long partitionId) {
    return Optional.ofNullable(damaged.get(partitionId))
        .filter(unopened -> placements.sources(unopened.placed()).size() == 1)
        .map(unopened -> unopened.failure().message());
  }

  /** As {@link PartitionHost#failures}. */
  List<PartitionFailure> failures() {
    return damaged.values().stream()
        .map(Unopened::failure)
        .sorted(Comparator.comparingLong(PartitionFailure::partitionId))
        .toList();
  }

  /** Notes and logs why an attempt to open a partition has failed. */
  void add(long partitionId, PartitionMembers placed, PartitionOptions options, Exception e) {
    PartitionFailure failure =
        new PartitionFailure(
            partitionId,
            e instanceof CorruptionException damage
                ? damage.file() + " at offset " + damage.offset()
                : disks.path(partitionId).toString(),
            "partition "
                + partitionId
                + " cannot be opened: "
                + e.getMessage()
                + coldPlace(e)
                + (placements.sources(placed).size() > 1
                    ? "; it is repaired from another replica"
                    : wayOut(partitionId, e)));
    damaged.merge(partitionId, new Unopened(failure, placed, options), Unopened::failedAgain);
    LOG.error(
        "{}. UNTIL THEN IT IS NOT SERVED, and the shared log keeps what its files lack",
        failure.message(),
        e);
  }

  /** The name of a cold file does not tell which disk has failed. */
  private static String coldPlace(Exception e) {
    return e instanceof CorruptionException damage
        ? ColdLinks.target(damage.file()).map(bytes -> " (a link to " + bytes + ")").orElse("")
        : "";
  }

  /** What an operator can do about a partition of which there is no other copy. */
  private String wayOut(long partitionId, Exception e) {
    return e instanceof GroupFailedException
        ? "; its data stays as it is: report this, and start the node with a version that fixes it"
        : "; no other node has it. Check the disk and its mount;"
            + " with the node stopped, `tideline inspect --data "
            + disks.inspected(partitionId)
            + " --verify` shows all damage. If the files are lost, restore the store beside this one"
            + " with `tideline restore --store NAME --as OTHER` before you drop it";
  }
}
