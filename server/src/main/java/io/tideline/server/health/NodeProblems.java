package io.tideline.server.health;

import static io.tideline.proto.v1.HealthProblem.Topic.TOPIC_BACKUP;
import static io.tideline.proto.v1.HealthProblem.Topic.TOPIC_CERTIFICATE;
import static io.tideline.proto.v1.HealthProblem.Topic.TOPIC_JOB;
import static io.tideline.proto.v1.HealthProblem.Topic.TOPIC_NODE;

import io.tideline.proto.v1.HealthProblem;
import io.tideline.proto.v1.HealthProblem.Topic;
import io.tideline.proto.v1.HealthState;
import io.tideline.proto.v1.NodeHealth;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What to do about a node that is down, or warns. */
final class NodeProblems {

  /** Warnings are known by their beginning, because nodes send nothing but the text. */
  private record Remedy(Pattern beginning, Topic topic, String advice) {
    Remedy(String beginning, Topic topic, String advice) {
      this(Pattern.compile(beginning), topic, advice);
    }
  }

  private static final String BELOW_FLOOR_ADVICE =
      "'tideline cluster status' shows which members are down or older (docs/operating/upgrades.md)";

  private static final List<Remedy> REMEDIES =
      List.of(
          new Remedy(
              "a backup is overdue",
              TOPIC_BACKUP,
              "see that this node can write to backup.target, then run 'tideline backup create'"),
          new Remedy(
              "(scheduled backups fail|the log is not archived): .* holds the backups of",
              TOPIC_BACKUP,
              "restore what is missing, then set a new backup.target (docs/operating/restore.md)"),
          new Remedy(
              "scheduled backups fail|the log is not archived|the archive of the log is",
              TOPIC_BACKUP,
              "see that backup.target has room and that this node can write to it; the node tries"
                  + " again by itself"),
          new Remedy(
              "the archive of the log has a gap",
              TOPIC_BACKUP,
              "if no backup starts, run 'tideline backup create'"),
          new Remedy(Diagnosis.BELOW_FLOOR, TOPIC_NODE, BELOW_FLOOR_ADVICE),
          new Remedy(
              "has a (certificate|public certificate|CA) that",
              TOPIC_CERTIFICATE,
              "put the new files into this node's tls.directory; it takes them without a restart"
                  + " (docs/operating/security.md)"),
          new Remedy(
              "cooling is paused",
              TOPIC_NODE,
              "free space, or add a disk to node.disks; writes go on while the SSD has room (docs/operating/storage-types.md)"),
          new Remedy(
              Diagnosis.REFUSES_WRITES + " to partition|does not keep up",
              TOPIC_NODE,
              "'tideline top' shows where the load is: spread it or slow the writers, and check"
                  + " this node's disks"),
          new Remedy(
              Diagnosis.REFUSES_WRITES,
              TOPIC_NODE,
              "free space on this node's disks, or fix a slow one; writes then resume by"
                  + " themselves"));

  private static final List<Remedy> OF_WORK =
      Stream.of(Work.values())
          .map(kind -> new Remedy(Pattern.quote(kind.beginning()), TOPIC_JOB, kind.advice()))
          .toList();

  private static final Remedy OTHERWISE =
      new Remedy("", TOPIC_NODE, "if it lasts, look at that node's log");

  private NodeProblems() {}

  static HealthProblem down(NodeHealth node) {
    return problem(
        node,
        TOPIC_NODE,
        "node " + node.getNodeId() + " does not answer on " + node.getGrpcAddress(),
        "start it again, and keep the others running. If it does not start, run 'tideline doctor'"
            + " there");
  }

  static HealthProblem allBelowFloor() {
    return HealthProblem.newBuilder()
        .setState(HealthState.HEALTH_STATE_UNAVAILABLE)
        .setTopic(TOPIC_NODE)
        .setWhat("no node serves applications until the cluster version has risen")
        .setAdvice(BELOW_FLOOR_ADVICE)
        .build();
  }

  static HealthProblem warned(NodeHealth node, String warning) {
    Remedy remedy =
        Stream.concat(OF_WORK.stream(), REMEDIES.stream())
            .filter(known -> known.beginning().matcher(warning).lookingAt())
            .findFirst()
            .orElse(OTHERWISE);
    return problem(
        node, remedy.topic(), "node " + node.getNodeId() + ": " + warning, remedy.advice());
  }

  private static HealthProblem problem(NodeHealth node, Topic topic, String what, String advice) {
    return HealthProblem.newBuilder()
        .setState(HealthState.HEALTH_STATE_DEGRADED)
        .setTopic(topic)
        .setNodeId(node.getNodeId())
        .setWhat(what)
        .setAdvice(advice)
        .build();
  }
}
