package io.tideline.tools.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.AdminClient;
import io.tideline.client.ClusterEvent;
import io.tideline.client.ClusterEventQuery;
import io.tideline.client.TidelineException;
import io.tideline.tools.cli.Output;
import java.time.Duration;
import java.util.List;

/**
 * The nodes that have crashed and are back. The verdict of {@code cluster health} is about the
 * present, so they do not change it.
 */
record RecentCrashes(List<String> nodeIds) {

  /** As in the console: long enough for a weekend. */
  private static final int DAYS = 3;

  private static final ClusterEventQuery QUERY =
      ClusterEventQuery.newest()
          .withKinds(List.of(ClusterEvent.Kind.CRASH))
          .withMaxAge(Duration.ofDays(DAYS))
          .withLimit(1_000);

  /** A failure is only a warning, because the verdict matters more. */
  static RecentCrashes ask(AdminClient admin, Output output) {
    try {
      return new RecentCrashes(
          admin.events(QUERY).events().stream()
              .map(ClusterEvent::nodeId)
              .distinct()
              .sorted()
              .toList());
    } catch (TidelineException e) {
      output.warn("Recent crashes are unknown: " + e.getMessage());
      return new RecentCrashes(List.of());
    }
  }

  void addTo(List<String> lines, ObjectNode json) {
    if (!nodeIds.isEmpty()) {
      nodeIds.forEach(json.putArray("recently_crashed_nodes")::add);
      lines.add(
          "Crashed in the last "
              + DAYS
              + " days: "
              + String.join(", ", nodeIds)
              + ". 'tideline events --kind crash' says when.");
    }
  }
}
