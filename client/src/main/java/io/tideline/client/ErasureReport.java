package io.tideline.client;

import java.time.Instant;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A complete erasure, with the backups that it has not reached. A restore from those into another
 * cluster brings the timelines back.
 *
 * @param missedBackupTargets empty, unless a node before 0.8.0 has answered and could not update
 *     these targets. Later nodes answer ERASURE_BLOCKED instead
 * @param unlistedBackupsUntil backups until then may be in targets that the cluster does not
 *     remember, as those from before cluster version 0.5
 */
public record ErasureReport(
    ErasureResult result,
    Map<String, String> missedBackupTargets,
    Optional<Instant> unlistedBackupsUntil) {
  public ErasureReport {
    missedBackupTargets = Collections.unmodifiableMap(new TreeMap<>(missedBackupTargets));
  }
}
