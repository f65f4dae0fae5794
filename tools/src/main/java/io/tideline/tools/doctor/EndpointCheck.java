package io.tideline.tools.doctor;

import io.tideline.client.AdminClient;
import io.tideline.client.NodeStatus;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TidelineException;
import io.tideline.server.health.Diagnosis;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cluster.LostMajority;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Whether a node answers at an endpoint, and who it is.
 *
 * @param endpoint "host:port"
 * @param required whether it is a failure if none does
 * @param wallClock the time of day
 * @param clients begins one for an endpoint, with TLS if that is needed
 */
record EndpointCheck(
    String endpoint,
    boolean required,
    InstantSource wallClock,
    Function<String, TidelineClientBuilder> clients)
    implements Check {
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  /** The node waits for silent nodes first. */
  private static final Duration LISTING_PATIENCE = Duration.ofSeconds(5);

  private static final String NO_MAJORITY =
      "If it lasts, start the nodes that are down. " + LostMajority.ADVICE + ".";

  @Override
  public String name() {
    return "node";
  }

  @Override
  public List<Finding> run() {
    try (TidelineClient client = clients.apply(endpoint).deadline(PATIENCE).build()) {
      NodeStatus status = client.admin().nodeStatus();
      Duration up = Duration.between(status.startTime(), wallClock.instant());
      List<Finding> findings = new ArrayList<>();
      findings.add(
          Finding.ok(
              name(),
              who(status)
                  + " answers at "
                  + endpoint
                  + "; up for "
                  + Humans.duration(up)
                  + ", "
                  + status.partitionCount()
                  + " partitions"));
      unsound(status).ifPresent(findings::add);
      findings.addAll(warnings(client.withDeadline(LISTING_PATIENCE).admin(), status.nodeId()));
      return findings;
    } catch (TidelineException silent) {
      if (LostMajority.isAwaited(silent)) {
        return List.of(
            Finding.warn(
                name(),
                "the node at " + endpoint + " is starting, and waits for a majority",
                NO_MAJORITY));
      }
      String message = "no node answers at " + endpoint + " (" + silent.code() + ")";
      return List.of(
          required
              ? Finding.fail(
                  name(), message, "Start it, or name the right --endpoint; see the ports below.")
              : Finding.ok(name(), message));
    }
  }

  /** What of a node that answers does not serve or is damaged. */
  Optional<Finding> unsound(NodeStatus status) {
    if (status.failedPartitionCount() == 0 && status.damagedTableCount() == 0) {
      return Optional.empty();
    }
    Finding finding =
        Finding.fail(
            name(),
            "node "
                + status.nodeId()
                + " has "
                + status.failedPartitionCount()
                + " partitions that do not serve and "
                + status.damagedTableCount()
                + " damaged table files",
            "Its log names them. What other nodes have too is copied from them by itself."
                + " An only copy needs a restore from a backup. Save what can be read"
                + " (docs/operating/recovery.md) before you stop the node: the partition may not open again."
                + " Then 'tideline inspect --verify' on its data shows what is lost.");
    return Optional.of(finding);
  }

  /** Asked by itself: a node that cannot tell them has answered all the same. */
  private List<Finding> warnings(AdminClient admin, String nodeId) {
    try {
      List<Finding> findings = new ArrayList<>();
      admin.nodes().stream()
          .filter(node -> node.nodeId().equals(nodeId))
          .flatMap(node -> node.warnings().stream())
          .forEach(warning -> findings.add(warned(nodeId, warning)));
      long groups = LostMajority.groups(admin.replicas(""));
      if (groups > 0) {
        findings.add(
            Finding.fail(
                name(),
                groups + " partitions have no majority, counting the catalog",
                NO_MAJORITY));
      }
      return findings;
    } catch (TidelineException silent) {
      return List.of(
          Finding.warn(
              name(),
              "node " + nodeId + " did not send its warnings (" + silent.code() + ")",
              "Try again; if it lasts, look at that node's log."));
    }
  }

  private Finding warned(String nodeId, String warning) {
    String message = "node " + nodeId + ": " + warning;
    String advice = "If it lasts, look at that node's log.";
    return warning.startsWith(Diagnosis.REFUSES_WRITES)
        ? Finding.fail(name(), message, advice)
        : Finding.warn(name(), message, advice);
  }

  private static String who(NodeStatus status) {
    return "node " + status.nodeId() + " (version " + status.version() + ")";
  }
}
