package io.tideline.client;

import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_CLUSTER;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_CRASH;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_DISK;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_ELECTION;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_ERASURE;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_JOB;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_MERGE;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_MOVE;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_SETTING;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_SPLIT;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_START;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_STOP;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_STORE;
import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_UNSPECIFIED;

import io.tideline.proto.v1.ClusterEventKind;
import java.time.Instant;
import java.util.stream.Stream;

/**
 * Something that has happened to a node or to the cluster.
 *
 * @param time of a node that was killed, its last sign of life
 * @param kind what it is about
 * @param nodeId empty for an event of the whole cluster
 * @param store empty unless it is about a store or its partitions
 * @param text for people; its wording may change
 * @param isFailure whether it is a crash, a failed start or a failed job
 */
public record ClusterEvent(
    Instant time, Kind kind, String nodeId, String store, String text, boolean isFailure) {

  /** What an event is about. Later versions may add kinds. */
  public enum Kind {
    /** A serving node ended without an orderly stop, or because of a fatal error. */
    CRASH(CLUSTER_EVENT_KIND_CRASH),
    START(CLUSTER_EVENT_KIND_START),
    STOP(CLUSTER_EVENT_KIND_STOP),
    /** A node began to lead a partition. */
    ELECTION(CLUSTER_EVENT_KIND_ELECTION),
    /** A backup, restore or compaction began or ended. */
    JOB(CLUSTER_EVENT_KIND_JOB),
    /** A setting of a node changed. */
    SETTING(CLUSTER_EVENT_KIND_SETTING),
    SPLIT(CLUSTER_EVENT_KIND_SPLIT),
    MERGE(CLUSTER_EVENT_KIND_MERGE),
    MOVE(CLUSTER_EVENT_KIND_MOVE),
    /** A store's state or options changed. */
    STORE(CLUSTER_EVENT_KIND_STORE),
    ERASURE(CLUSTER_EVENT_KIND_ERASURE),
    /** The members, balancing or the cluster version changed. */
    CLUSTER(CLUSTER_EVENT_KIND_CLUSTER),
    /** One that this client does not know. In a query it matches nothing. */
    UNKNOWN(CLUSTER_EVENT_KIND_UNSPECIFIED),
    /** A disk began or ceased to hang, or a node went on without a disk or its data. */
    DISK(CLUSTER_EVENT_KIND_DISK);

    final ClusterEventKind wire;

    Kind(ClusterEventKind wire) {
      this.wire = wire;
    }
  }

  static ClusterEvent fromWire(io.tideline.proto.v1.ClusterEvent event) {
    return new ClusterEvent(
        Instant.ofEpochMilli(event.getTimeMs()),
        Stream.of(Kind.values())
            .filter(kind -> kind.wire == event.getKind())
            .findFirst()
            .orElse(Kind.UNKNOWN),
        event.getNodeId(),
        event.getStore(),
        event.getText(),
        event.getFailure());
  }
}
