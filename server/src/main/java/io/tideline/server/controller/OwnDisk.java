package io.tideline.server.controller;

import com.google.common.util.concurrent.RateLimiter;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.NewDisk;
import io.tideline.proto.internal.v1.NodeDisk;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.catalog.CatalogLog;
import io.tideline.server.catalog.Changed;
import io.tideline.server.cluster.Members;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the catalog know on which disk this node runs. It tells of a new one before it opens a
 * partition there. So if it has partitions and the catalog names another disk, they are old.
 *
 * <p>Threading: safe for many threads, which it blocks.
 */
public final class OwnDisk {

  /** It is tried ten times a second. */
  private static final double WARNINGS_PER_SECOND = 0.1;

  private static final Logger LOG = LoggerFactory.getLogger(OwnDisk.class);

  private final CatalogLog log;
  private final PartitionHost partitions;
  private final Members members;
  private final String nodeId;
  private final String dataId;
  private final AtomicBoolean telling = new AtomicBoolean();
  private final RateLimiter warnings = RateLimiter.create(WARNINGS_PER_SECOND);

  /**
   * @param dataId names this node's data; empty if it has no name, and nothing is told
   */
  OwnDisk(CatalogLog log, PartitionHost partitions, Members members, String dataId) {
    this.log = log;
    this.partitions = partitions;
    this.members = members;
    this.nodeId = members.self().nodeId();
    this.dataId = dataId;
  }

  /**
   * Called when the catalog is current here. Changes nothing.
   *
   * @throws IOException if this member has partitions, and has run on another disk since
   */
  public void requireNotOld() throws IOException {
    requireNotOld(log.stored().diskOf(nodeId));
  }

  private void requireNotOld(String known) throws IOException {
    // On its own a node gives what is left after a loss a new name.
    if (isAnother(known) && !members.isAlone() && !partitions.stored().isEmpty()) {
      throw new IOException(
          "the data of node %s is an old copy: it has run on another disk since (data id %s, here %s)."
                  .formatted(nodeId, known, dataId)
              + " Start it on that disk, or in an empty data directory"
              + onlyCopies());
    }
  }

  private boolean isAnother(String known) {
    return !dataId.isEmpty() && !known.isEmpty() && !known.equals(dataId);
  }

  /**
   * Tells the catalog if this node runs on another disk than before. Called when the catalog is
   * current here, before {@link ControlLoop#resume}.
   *
   * @return false if that is to be tried again
   * @throws IOException if the disk is an older one
   */
  public boolean tellIfNew() throws IOException, InterruptedException {
    String known = log.stored().diskOf(nodeId);
    if (!isAnother(known)) {
      return true;
    }
    requireNotOld(known);
    tell(known);
    if (!log.stored().diskOf(nodeId).equals(dataId)) {
      return false;
    }
    long renewing =
        log.stored().changing().stream()
            .filter(partition -> partition.members().renewing().contains(nodeId))
            .count();
    LOG.warn(
        "this node has a new disk: {} of its {} copies become new members of their groups",
        renewing,
        log.stored().countOn(nodeId));
    return true;
  }

  /**
   * The partitions of live stores whose only copy is on a disk that this member had before its new,
   * empty one. Called when the catalog is current here; {@link #tellIfNew} gives them up.
   */
  public List<PartitionDescriptor> lostWithDisk() throws IOException {
    CatalogImage image = log.stored();
    if (dataId.isEmpty()
        || dataId.equals(image.diskOf(nodeId))
        || members.isAlone()
        || !partitions.stored().isEmpty()) {
      return List.of();
    }
    List<PartitionDescriptor> only =
        image.stores().stream()
            .filter(store -> store.state() == StoreState.LIVE)
            .flatMap(store -> store.partitions().stream())
            .filter(partitions::isIrreplaceable)
            .toList();
    boolean hasRunHere = only.stream().anyMatch(one -> partitions.isInLog(one.partitionId()));
    return hasRunHere ? List.of() : only;
  }

  /** A warning, if the old data has what nobody else has. */
  private String onlyCopies() throws IOException {
    List<Long> here = partitions.stored();
    List<Long> only =
        log.stored().on(nodeId).stream()
            .filter(partitions::isOnlyCopy)
            .map(PartitionDescriptor::partitionId)
            .filter(here::contains)
            .toList();
    return only.isEmpty()
        ? ""
        : ". Keep these files: they may be all there is of partitions " + only;
  }

  /** Whether the catalog knows of no disk of this node yet. Cheap. */
  boolean isUntold() {
    return !dataId.isEmpty() && log.stored().diskOf(nodeId).isEmpty();
  }

  /** No start waits for this: copies on a disk that was lost before rejoin their groups. */
  void tellOfFirst() throws InterruptedException {
    if (telling.compareAndSet(false, true)) {
      try {
        tell("");
      } finally {
        telling.set(false);
      }
    }
  }

  private void tell(String replaces) throws InterruptedException {
    // Whatever the answer is, the image shows whether to try again.
    WriteOutcome<Changed> outcome =
        log.change(
            CatalogChange.newBuilder()
                .setNewDisk(
                    NewDisk.newBuilder()
                        .setDisk(NodeDisk.newBuilder().setNodeId(nodeId).setDataId(dataId))
                        .setReplaces(replaces)));
    if (!(outcome instanceof WriteOutcome.Applied) && warnings.tryAcquire()) {
      LOG.warn("the catalog has not taken note of this node's disk yet: {}", outcome);
    }
  }
}
