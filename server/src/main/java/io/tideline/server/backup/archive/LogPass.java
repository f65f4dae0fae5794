package io.tideline.server.backup.archive;

import io.tideline.proto.internal.v1.LogCursor;
import io.tideline.proto.internal.v1.LogRead;
import io.tideline.proto.internal.v1.ReadLogRequest;
import io.tideline.proto.internal.v1.ReadLogResponse;
import io.tideline.proto.internal.v1.ReplicaLog;
import io.tideline.server.backup.repository.ArchivedLog;
import io.tideline.server.backup.repository.Transfers;
import io.tideline.server.cluster.ClusterLogs;
import io.tideline.server.cluster.Member;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Asks node after node for the entries of some partitions, and stores them. It ends when each
 * partition is confirmed, or every node was asked. One answer is in memory at a time.
 *
 * <p>Threading: confined.
 */
final class LogPass {

  /** Partitions in one call. Each may cost a read index. */
  private static final int PARTITIONS_MAX = 256;

  private static final long UNKNOWN = Long.MAX_VALUE;

  /** The reading of one partition, and what became of it. */
  static final class Reading {
    LogCursor cursor;
    List<LogCursor> successors = List.of();

    /** By node, the last entry of its log of the partition. */
    final Map<String, Long> lastIndexes = new HashMap<>();

    /** The nodes that could not be asked. */
    final Set<String> unanswered = new HashSet<>();

    /** Why a node lacks the next entry for good; empty if none has said so. */
    String loss = "";

    /** Why the last node could not confirm. */
    String problem = "no node has a replica";

    private final Deque<Member> nodes;
    private final boolean confirms;

    /** Every acknowledged write is at or before this index. */
    private long goalIndex = UNKNOWN;

    /**
     * @param nodes in the order in which they are asked
     * @param confirms whether a replica should be running, which can confirm its log
     */
    Reading(LogCursor cursor, List<Member> nodes, boolean confirms) {
      this.cursor = cursor;
      this.nodes = new ArrayDeque<>(nodes);
      this.confirms = confirms;
    }

    boolean isConfirmed() {
      return cursor.getIndex() >= goalIndex;
    }

    private boolean isOver() {
      return nodes.isEmpty() || isConfirmed() || !successors.isEmpty();
    }
  }

  private final ClusterLogs logs;
  private final ArchivedLog target;
  private final InstantSource clock;

  /** Why nodes could not be asked, by id. They are not asked again in this pass. */
  private final Map<String, String> failures = new HashMap<>();

  private long storedBytes;

  LogPass(ClusterLogs logs, ArchivedLog target, InstantSource clock) {
    this.logs = logs;
    this.target = target;
    this.clock = clock;
  }

  long storedBytes() {
    return storedBytes;
  }

  /**
   * A cursor moves only after its entries are stored.
   *
   * @throws IOException if the target fails
   */
  void run(List<Reading> readings) throws IOException, InterruptedException {
    Deque<Reading> open = new ArrayDeque<>(readings);
    while (!open.isEmpty()) {
      Member node = open.getFirst().nodes.getFirst();
      List<Reading> batch =
          open.stream().filter(r -> r.nodes.getFirst().equals(node)).limit(PARTITIONS_MAX).toList();
      ask(node, batch);
      open.removeIf(Reading::isOver);
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
  }

  private void ask(Member node, List<Reading> batch) throws IOException, InterruptedException {
    String failure = failures.get(node.nodeId());
    if (failure != null) {
      for (Reading reading : batch) {
        reading.unanswered.add(node.nodeId());
        reading.problem = node.nodeId() + ": " + failure;
        reading.nodes.removeFirst();
      }
      return;
    }
    ReadLogResponse response;
    try {
      response = logs.read(node, request(batch));
    } catch (IOException e) {
      failures.put(node.nodeId(), String.valueOf(e.getMessage()));
      return;
    }
    List<Advance> advances = new ArrayList<>();
    for (int i = 0; i < batch.size(); i++) {
      advances.add(Advance.of(batch.get(i).cursor, response.getPartitions(i), clock.millis()));
    }
    storedBytes +=
        Transfers.run(
            advances.stream().filter(advance -> advance.chunk() != null).toList(),
            advance -> advance.storeIn(target));
    for (int i = 0; i < batch.size(); i++) {
      note(batch.get(i), advances.get(i), response.getPartitions(i), node);
    }
  }

  private static ReadLogRequest request(List<Reading> batch) {
    ReadLogRequest.Builder request = ReadLogRequest.newBuilder();
    for (Reading reading : batch) {
      LogCursor cursor = reading.cursor;
      request.addPartitions(
          LogRead.newBuilder()
              .setPartitionId(Frontier.idOf(cursor))
              .setLastIndex(cursor.getIndex())
              .setLastTerm(cursor.getTerm())
              .setConfirm(reading.confirms && reading.goalIndex == UNKNOWN)
              // No entry has been seen yet, and the snapshot may end with a seal.
              .setWithLastData(cursor.getTimeMs() == 0));
    }
    return request.build();
  }

  private static void note(Reading reading, Advance advance, ReplicaLog answer, Member node) {
    reading.cursor = advance.cursor();
    reading.successors = advance.successors();
    if (answer.getState() != ReplicaLog.State.ABSENT) {
      reading.lastIndexes.put(
          node.nodeId(),
          answer.hasLastIndex() ? answer.getLastIndex() : answer.getCommittedIndex());
    }
    if (advance.chunk() != null) {
      reading.loss = "";
    }
    long next = reading.cursor.getIndex() + 1;
    if (answer.getState() == ReplicaLog.State.DIVERGED) {
      reading.loss = "was put back to before entry " + reading.cursor.getIndex();
    } else if (answer.getConfirmed()) {
      reading.goalIndex = answer.getCommittedIndex();
    } else if (answer.getState() != ReplicaLog.State.ABSENT) {
      reading.problem = node.nodeId() + ": " + answer.getProblem();
    }
    if (answer.getState() == ReplicaLog.State.GONE) {
      reading.loss = "no longer has entry " + next + " in its log";
    }
    if (answer.getState() != ReplicaLog.State.MORE) {
      reading.nodes.removeFirst();
    }
  }
}
