package io.tideline.server.host;

import static java.util.stream.Collectors.joining;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.PartitionDescriptor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * A member is on an empty disk, and its last one has partitions that no other node has. The message
 * names the ways out.
 */
public final class OnlyCopiesException extends IOException {

  private static final long serialVersionUID = 1L;

  /** Stores that are named; `tideline partition list` has all. */
  private static final int NAMED_MAX = 10;

  OnlyCopiesException(Path data, List<PartitionDescriptor> only, CatalogImage image) {
    super(
        ("data directory %s is new, but this node's last disk has the only copy of %d partition%s,"
                + " of %s; nothing was given up. Is that disk not mounted? Mount it, and start"
                + " again. To replace it, start on it once more and first give those stores more"
                + " copies, or `tideline node drain` this node and undrain it afterwards. If it is"
                + " lost, drop such stores, or %s: those partitions ARE LOST then,"
                + " and the last disk is refused from then on")
            .formatted(
                data,
                only.size(),
                only.size() == 1 ? "" : "s",
                stores(only, image),
                RecoveryAdvice.startWith("--accept-loss", data)));
  }

  private static String stores(List<PartitionDescriptor> only, CatalogImage image) {
    List<String> names =
        only.stream()
            .flatMap(partition -> image.storeOf(partition.partitionId()).stream())
            .map(store -> "store " + store.name())
            .distinct()
            .toList();
    return names.stream().limit(NAMED_MAX).collect(joining(", "))
        + (names.size() > NAMED_MAX ? " and more" : "");
  }
}
