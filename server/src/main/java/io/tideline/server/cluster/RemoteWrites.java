package io.tideline.server.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.tideline.proto.internal.v1.PeerCall;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.WriteRefused;
import io.tideline.proto.internal.v1.WriteRequest;
import io.tideline.proto.internal.v1.WriteResponse;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.cluster.PeerCalls.PeerCallException;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.CommandFormat;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.ResultFormat;
import io.tideline.server.pacing.WriteClass;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Passes writes on to the node that leads their partition.
 *
 * <p>Threading: safe for many threads.
 */
final class RemoteWrites {

  /**
   * What became of a write.
   *
   * @param leaderNodeId where to ask next if the node asked does not lead, empty if it does not
   *     know or leads
   * @param isOfNode whether the node asked says so; not if the caller gave up, or the connection
   */
  record Answer(WriteOutcome<List<CommandResult>> outcome, String leaderNodeId, boolean isOfNode) {

    private Answer(WriteOutcome<List<CommandResult>> outcome, String leaderNodeId) {
      this(outcome, leaderNodeId, true);
    }
  }

  /** Longer than an election and a stalled disk; callers give up earlier on their own. */
  private static final long DEADLINE_MILLIS = 60_000;

  private static final long RETRY_AFTER_MILLIS = 100;

  /** With which a node refuses a call it has not looked at. */
  private static final Set<Status.Code> REFUSALS =
      Set.of(Status.Code.RESOURCE_EXHAUSTED, Status.Code.FAILED_PRECONDITION);

  private final PeerStreams streams;

  RemoteWrites(PeerStreams streams) {
    this.streams = streams;
  }

  /** Has commands written by another node. The future completes normally. */
  CompletableFuture<Answer> write(
      Member target, long partitionId, List<Command> commands, WriteClass kind) {
    WriteRequest request =
        WriteRequest.newBuilder()
            .setPartitionId(partitionId)
            .setCommands(
                UnsafeByteOperations.unsafeWrap(
                    CommandFormat.encode(new CommandBatch(0, commands))))
            .setInternal(kind == WriteClass.INTERNAL)
            .setMayWait(kind == WriteClass.GATHERED)
            .build();
    return send(target, request)
        .thenApply(RemoteWrites::read)
        .exceptionally(error -> failed(target, error))
        .thenCompose(RemoteWrites::offTheNetworkThread);
  }

  /** As {@link io.tideline.server.replica.Partition#releaseGathered}. */
  void releaseGathered(Member target, long partitionId) {
    var _ =
        send(
            target,
            WriteRequest.newBuilder().setPartitionId(partitionId).setReleases(true).build());
  }

  /** The cluster's own commands may wait for longer than a stream lets a call. */
  private CompletableFuture<byte[]> send(Member target, WriteRequest request) {
    var method = ReplicaServiceGrpc.getWriteMethod();
    PeerCall.Builder envelope = PeerCall.newBuilder().setRequest(request.toByteString());
    return request.getInternal()
        ? streams.plainCall(
            target,
            PeerChannels.Use.WRITES,
            method,
            envelope,
            Deadline.after(DEADLINE_MILLIS, TimeUnit.MILLISECONDS))
        : streams.call(target, PeerChannels.Use.WRITES, method, envelope, DEADLINE_MILLIS);
  }

  /** Whoever is refused may go on to write here, which can block. */
  private static CompletableFuture<Answer> offTheNetworkThread(Answer answer) {
    return answer.outcome() instanceof WriteOutcome.Refused
        ? CompletableFuture.supplyAsync(
            () -> answer, Context.current().fixedContextExecutor(PeerStream.THREADS))
        : CompletableFuture.completedFuture(answer);
  }

  private static Answer failed(Member target, Throwable error) {
    if (!(error.getCause() instanceof PeerCallException failed)) {
      return new Answer(new WriteOutcome.Unknown<>("a defect on the way: " + error), "", false);
    }
    Status status = failed.status().getStatus();
    String what = "node " + target.nodeId() + " did not answer: " + status;
    // A node without room for a request, or of another cluster, says so before it looks at it. gRPC
    // gives the same status to calls whose connection was ended for too many pings, which may have
    // been done.
    ErrorDetail told = PeerCallException.toldByNode(failed.status());
    boolean isOfNode = told != null;
    boolean refused =
        told != null
            && (REFUSALS.contains(status.getCode())
                || told.getReason() == ErrorReason.ERROR_REASON_TOO_LARGE);
    boolean mayHaveHappened = failed.wasSent() && !refused;
    return new Answer(
        mayHaveHappened
            ? new WriteOutcome.Unknown<>(what)
            : new WriteOutcome.Refused<>(
                Refusal.of(Refusal.Reason.UNAVAILABLE, what, RETRY_AFTER_MILLIS)),
        "",
        isOfNode);
  }

  private static Answer read(byte[] reply) {
    try {
      return read(WriteResponse.parseFrom(reply));
    } catch (InvalidProtocolBufferException e) {
      return new Answer(
          new WriteOutcome.Unknown<>("the leader's answer is unreadable: " + e.getMessage()), "");
    }
  }

  private static Answer read(WriteResponse response) {
    return switch (response.getOutcomeCase()) {
      case APPLIED -> {
        try {
          yield new Answer(
              new WriteOutcome.Applied<>(
                  ResultFormat.decode(response.getApplied().getResults().toByteArray()),
                  response.getApplied().getPosition()),
              "");
        } catch (FormatException e) {
          yield new Answer(
              new WriteOutcome.Unknown<>("the leader's answer is unreadable: " + e.getMessage()),
              "");
        }
      }
      case REFUSED -> {
        WriteRefused refused = response.getRefused();
        yield new Answer(
            new WriteOutcome.Refused<>(
                new Refusal(
                    reason(refused.getReason()),
                    refused.getDetail(),
                    refused.getUsed(),
                    refused.getLimit(),
                    refused.getRetryAfterMs())),
            refused.getLeaderNodeId());
      }
      case UNKNOWN -> new Answer(new WriteOutcome.Unknown<>(response.getUnknown().getWhy()), "");
      case OUTCOME_NOT_SET ->
          new Answer(new WriteOutcome.Unknown<>("the leader's answer is of another version"), "");
    };
  }

  private static Refusal.Reason reason(String name) {
    for (Refusal.Reason reason : Refusal.Reason.values()) {
      if (reason.name().equals(name)) {
        return reason;
      }
    }
    return Refusal.Reason.UNAVAILABLE;
  }
}
