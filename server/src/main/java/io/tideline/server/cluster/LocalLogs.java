package io.tideline.server.cluster;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.tideline.lsm.LogPosition;
import io.tideline.proto.internal.v1.CommittedEntry;
import io.tideline.proto.internal.v1.HoldLogRequest;
import io.tideline.proto.internal.v1.HoldLogResponse;
import io.tideline.proto.internal.v1.LogRead;
import io.tideline.proto.internal.v1.LogServiceGrpc;
import io.tideline.proto.internal.v1.ReadLogRequest;
import io.tideline.proto.internal.v1.ReadLogResponse;
import io.tideline.proto.internal.v1.ReplicaLog;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Timeout;
import io.tideline.server.log.GroupLog;
import io.tideline.server.log.LogEntry;
import io.tideline.server.log.LogGroup;
import io.tideline.server.log.LogHolds;
import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.Refusal;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;

/**
 * Serves the committed entries in this node's log, also of replicas that no longer run.
 *
 * <p>Threading: safe for many threads. gRPC calls it on threads that may block.
 */
public final class LocalLogs extends LogServiceGrpc.LogServiceImplBase {

  /** An answer ends with the entry that reaches this size. */
  private static final int ANSWER_BYTES = 4 << 20;

  /** What an entry takes in memory beside its bytes. */
  private static final int ENTRY_OVERHEAD_BYTES = 100;

  /** The reader looks for a seal, which is far smaller. */
  private static final int LAST_DATA_BYTES_MAX = 1 << 10;

  /** A read index takes a round trip. After longer the reader does better to ask another node. */
  private static final long CONFIRM_MILLIS = 3_000;

  /** How long a call waits for entries that are committed to reach this node's disk. */
  private static final long STORED_MILLIS = 500;

  private final GroupLog log;
  private final MonotonicClock monotonic;
  private final LongFunction<Optional<PartitionReplica>> replicas;

  /**
   * @param replicas the replicas on this node, by partition
   */
  public LocalLogs(
      GroupLog log, LongFunction<Optional<PartitionReplica>> replicas, MonotonicClock monotonic) {
    this.monotonic = monotonic;
    this.log = log;
    this.replicas = replicas;
  }

  @Override
  public void holdLog(HoldLogRequest request, StreamObserver<HoldLogResponse> answer) {
    answer.onNext(hold(request));
    answer.onCompleted();
  }

  @Override
  public void readLog(ReadLogRequest request, StreamObserver<ReadLogResponse> answer) {
    try {
      answer.onNext(read(request));
      answer.onCompleted();
    } catch (IOException e) {
      answer.onError(Status.UNAVAILABLE.withDescription(e.getMessage()).withCause(e).asException());
    }
  }

  HoldLogResponse hold(HoldLogRequest request) {
    if (request.getLeaseMs() == 0) {
      log.holds().release(request.getHolder());
      return HoldLogResponse.getDefaultInstance();
    }
    LogHolds.Renewed renewed =
        log.holds().renew(request.getHolder(), request.getFirstSegment(), request.getLeaseMs());
    return HoldLogResponse.newBuilder()
        .setNewestSegment(renewed.newestSegment())
        .setUrgent(renewed.isUrgent())
        .setWrittenBytes(log.stats().writtenBytes())
        .build();
  }

  ReadLogResponse read(ReadLogRequest request) throws IOException {
    List<CompletableFuture<String>> confirming =
        request.getPartitionsList().stream().map(this::confirm).toList();
    List<String> problems = confirming.stream().map(CompletableFuture::join).toList();
    Timeout stored = monotonic.after(STORED_MILLIS, TimeUnit.MILLISECONDS);
    ReadLogResponse.Builder response = ReadLogResponse.newBuilder();
    long roomBytes = ANSWER_BYTES;
    for (int i = 0; i < problems.size(); i++) {
      LogRead asked = request.getPartitions(i);
      ReplicaLog.Builder answer = response.addPartitionsBuilder();
      answer.setProblem(problems.get(i));
      answer.setConfirmed(asked.getConfirm() && answer.getProblem().isEmpty());
      Optional<LogGroup> group = log.readable(asked.getPartitionId());
      if (group.isEmpty()) {
        answer.setConfirmed(false);
      } else if (findEnd(group.get(), asked, stored, answer)) {
        if (asked.getWithLastData()) {
          addLastData(group.get(), asked.getLastIndex(), answer);
        }
        roomBytes = addEntries(group.get(), asked.getLastIndex() + 1, roomBytes, answer);
      }
    }
    return response.build();
  }

  /** Completes with why the replica may lack acknowledged writes; with no text if it has all. */
  private CompletableFuture<String> confirm(LogRead asked) {
    if (!asked.getConfirm()) {
      return CompletableFuture.completedFuture("");
    }
    return replicas
        .apply(asked.getPartitionId())
        .map(replica -> ReadOutcome.closeView(replica.read(Freshness.LINEARIZABLE)))
        .map(read -> read.thenApply(refusal -> refusal.map(Refusal::detail).orElse("")))
        .orElseGet(() -> CompletableFuture.completedFuture("no replica runs"))
        .completeOnTimeout("no read index in time", CONFIRM_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Sets how far the log is committed; false if the reader's log is not a prefix of this one. */
  private boolean findEnd(LogGroup group, LogRead asked, Timeout stored, ReplicaLog.Builder answer)
      throws IOException {
    LogGroup.Committed noted = group.committed();
    LogPosition end = new LogPosition(noted.index(), noted.term());
    long appliedIndex = Long.MAX_VALUE;
    Optional<PartitionReplica> replica = replicas.apply(group.id());
    if (replica.isPresent()) {
      // After a start, or with another member's snapshot, the engine is ahead of what was noted.
      var status = replica.get().status();
      end = status.applied().position().index() > end.index() ? status.applied().position() : end;
      appliedIndex = Math.max(status.appliedIndex(), end.index());
    }
    while (group.lastIndex() < end.index() && replica.isPresent() && !stored.isExpired()) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
    }
    long cutIndex = group.firstIndex() - 1;
    boolean isStored = end.index() <= cutIndex || termAt(group, end.index()) == end.term();
    if (!isStored && answer.getConfirmed()) {
      // Raft applies what a majority has stored, and this log may have older entries there.
      answer.setConfirmed(false).setProblem("the log has yet to store entry " + end.index());
    }
    long committedIndex = isStored ? Math.max(end.index(), cutIndex) : cutIndex;
    answer
        .setCommittedIndex(committedIndex)
        .setLastIndex(Math.max(committedIndex, group.lastIndex()));

    long term = asked.getLastIndex() <= committedIndex ? termAt(group, asked.getLastIndex()) : 0;
    if ((term != 0 && asked.getLastTerm() != 0 && term != asked.getLastTerm())
        || (answer.getConfirmed() && asked.getLastIndex() > appliedIndex)) {
      answer.setState(ReplicaLog.State.DIVERGED);
      return false;
    }
    return true;
  }

  private static long termAt(LogGroup group, long index) throws IOException {
    LogEntry entry = group.read(index);
    return entry == null ? 0 : entry.term();
  }

  private static void addLastData(LogGroup group, long index, ReplicaLog.Builder answer)
      throws IOException {
    LogEntry entry = index <= answer.getCommittedIndex() ? group.read(index) : null;
    if (entry != null && entry.tag() == 0 && entry.payload().length <= LAST_DATA_BYTES_MAX) {
      answer.setLastData(UnsafeByteOperations.unsafeWrap(entry.payload()));
    }
  }

  /** Returns the room that is left. */
  private static long addEntries(
      LogGroup group, long firstIndex, long roomBytes, ReplicaLog.Builder answer)
      throws IOException {
    long left = roomBytes;
    answer.setState(ReplicaLog.State.COMPLETE);
    for (long index = firstIndex; index <= answer.getCommittedIndex(); index++) {
      LogEntry entry = left > 0 ? group.read(index) : null;
      if (entry == null) {
        answer.setState(left > 0 ? ReplicaLog.State.GONE : ReplicaLog.State.MORE);
        break;
      }
      CommittedEntry.Builder added = CommittedEntry.newBuilder().setTerm(entry.term());
      if (entry.tag() == 0) {
        added.setData(UnsafeByteOperations.unsafeWrap(entry.payload()));
      }
      answer.addEntries(added);
      left -= ENTRY_OVERHEAD_BYTES + added.getData().size();
    }
    return left;
  }
}
