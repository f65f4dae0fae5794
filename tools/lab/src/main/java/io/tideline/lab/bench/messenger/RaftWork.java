package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.NodeFigures;
import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The work of replication that nodes count. */
enum RaftWork {
  LOG_ENTRIES("tideline_raft_entries_total"),
  NODE_MESSAGES("tideline_raft_requests_total"),
  REQUEST_WRITES("tideline_raft_request_writes_total"),
  PEER_CALLS("tideline_peer_calls_sent_total"),
  READ_BARRIERS("tideline_raft_barriers_total"),
  READ_FALLBACKS("tideline_raft_read_fallbacks_total");

  private final String metric;

  RaftWork(String metric) {
    this.metric = metric;
  }

  /** The totals of a cluster, without those whose counter some node lacks. */
  static Map<RaftWork, Double> of(List<NodeFigures> nodes, int replicas) throws IOException {
    Map<RaftWork, Double> totals = new EnumMap<>(RaftWork.class);
    for (RaftWork work : values()) {
      if (nodes.stream().allMatch(node -> node.has(work.metric))) {
        for (NodeFigures node : nodes) {
          totals.merge(work, node.sum(work.metric) * work.weight(replicas), Double::sum);
        }
      }
    }
    return totals;
  }

  /** Every replica counts an entry, and every request has an answer. */
  private double weight(int replicas) {
    return switch (this) {
      case LOG_ENTRIES -> 1.0 / replicas;
      case NODE_MESSAGES -> 2;
      case REQUEST_WRITES, PEER_CALLS, READ_BARRIERS, READ_FALLBACKS -> 1;
    };
  }

  String field() {
    return name().toLowerCase(Locale.ROOT) + "_per_operation";
  }
}
