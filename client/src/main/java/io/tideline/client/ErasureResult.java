package io.tideline.client;

import java.util.List;

/**
 * An erasure that is complete on all nodes.
 *
 * @param backupTargets those whose restores leave the timelines out from now on. Any other target
 *     learns of the erasure with the next backup to it
 * @param relatedStores if the store is a restored copy: its live original, and that one's other
 *     copies. Nothing was erased in them. An erasure in the original reaches all its copies
 */
public record ErasureResult(List<String> backupTargets, List<String> relatedStores) {

  public ErasureResult {
    backupTargets = List.copyOf(backupTargets);
    relatedStores = List.copyOf(relatedStores);
  }
}
