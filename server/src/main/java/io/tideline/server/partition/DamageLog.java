package io.tideline.server.partition;

import io.tideline.lsm.Damage;
import io.tideline.server.replica.PartitionReplica;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says once of each damaged table what it means and what to do.
 *
 * <p>Threading: confined to the host's maintenance thread.
 */
public final class DamageLog {

  private static final Logger LOG = LoggerFactory.getLogger(DamageLog.class);

  private final Path dataDirectory;
  private final Set<Path> told = new HashSet<>();

  public DamageLog(Path dataDirectory) {
    this.dataDirectory = dataDirectory;
  }

  /**
   * @param repaired whether other members have the partition too, so that it is repaired from them
   */
  public void tell(PartitionReplica replica, boolean repaired) {
    for (Damage table : replica.damage()) {
      if (!told.add(table.file())) {
        continue;
      }
      if (repaired) {
        LOG.warn(
            "partition {} has a DAMAGED table: {}. Reads of these keys fail here until another"
                + " replica's files are copied; this has begun",
            replica.partitionId(),
            table);
      } else {
        LOG.error(
            "partition {} has a DAMAGED table: {}. Reads of these keys fail, all else is served; its"
                + " files are not merged any more. No other node has the partition, so only"
                + " a restore from a backup brings all of it back. Save what can be read (docs/operating/recovery.md)"
                + " before you stop this node: the partition may not open again. Then `tideline inspect"
                + " --data {}"
                + " --verify` shows all damage; quarantine/"
                + " beside the file keeps the damaged bytes",
            replica.partitionId(),
            table,
            dataDirectory);
      }
    }
  }
}
