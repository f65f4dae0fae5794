package io.tideline.client;

import java.time.Instant;
import java.util.List;

/**
 * What a restore will do, or has done.
 *
 * @param nodeId the node that restores
 * @param target where it reads
 * @param time the time that the stores go back to
 * @param backupId the backup that the archived log is applied to
 * @param stores by name
 * @param accounts names of the accounts that are added
 * @param issuers names of the issuers that are added
 * @param warnings where the result differs from the backup, and what else the operator must know
 */
public record RestorePlan(
    String nodeId,
    String target,
    Instant time,
    String backupId,
    List<RestoredStore> stores,
    List<String> accounts,
    List<String> issuers,
    List<String> warnings) {

  public RestorePlan {
    stores = List.copyOf(stores);
    accounts = List.copyOf(accounts);
    issuers = List.copyOf(issuers);
    warnings = List.copyOf(warnings);
  }

  /** Whether a wanted store is not restored. The warnings name it, with the cause. */
  public boolean leavesStoresOut() {
    return warnings.stream().anyMatch(warning -> warning.contains(" is LEFT OUT, "));
  }
}
