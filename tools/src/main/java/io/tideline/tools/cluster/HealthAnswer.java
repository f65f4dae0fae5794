package io.tideline.tools.cluster;

import io.tideline.client.AdminClient;
import io.tideline.client.ClusterHealth;
import io.tideline.client.HealthReport;
import io.tideline.client.TidelineException;
import java.util.Optional;

/**
 * The verdict on a cluster, for every command that shows one.
 *
 * @param report empty from a node that lacks the call
 */
record HealthAnswer(ClusterHealth health, Optional<HealthReport> report) {

  /**
   * @param lagMax log entries that a follower may be behind
   */
  static HealthAnswer ask(AdminClient admin, long lagMax) {
    try {
      HealthReport report = admin.healthReport(lagMax);
      return new HealthAnswer(report.health(), Optional.of(report));
    } catch (TidelineException e) {
      if (!e.status().equals("UNIMPLEMENTED")) {
        throw e;
      }
      return new HealthAnswer(
          new Findings(admin.nodes(), PartitionView.of(admin.replicas("")))
              .health(lagMax, admin.versions()),
          Optional.empty());
    }
  }
}
