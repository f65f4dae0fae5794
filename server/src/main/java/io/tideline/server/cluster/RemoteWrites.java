package io.tideline.server.cluster;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ClientCalls;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.WriteRefused;
import io.tideline.proto.internal.v1.WriteRequest;
import io.tideline.proto.internal.v1.WriteResponse;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.CommandFormat;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.ResultFormat;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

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
  private static final long DEADLINE_SECONDS = 60;

  private static final long RETRY_AFTER_MILLIS = 100;

  /** With which a node refuses a call it has not looked at. */
  private static final Set<Status.Code> REFUSALS =
      Set.of(Status.Code.RESOURCE_EXHAUSTED, Status.Code.FAILED_PRECONDITION);

  private final PeerChannels channels;

  RemoteWrites(PeerChannels channels) {
    this.channels = channels;
  }

  /** Has commands written by another node. The future completes normally. */
  CompletableFuture<Answer> write(
      Member target, long partitionId, List<Command> commands, boolean internal) {
    WriteRequest request =
        WriteRequest.newBuilder()
            .setPartitionId(partitionId)
            .setCommands(
                UnsafeByteOperations.unsafeWrap(
                    CommandFormat.encode(new CommandBatch(0, commands))))
            .setInternal(internal)
            .build();
    SentFlag sent = new SentFlag();
    return Answers.of(
            ClientCalls.futureUnaryCall(
                channels
                    .to(target, PeerChannels.Use.WRITES.orBulk(request.getCommands().size()))
                    .newCall(
                        ReplicaServiceGrpc.getWriteMethod(),
                        CallOptions.DEFAULT
                            .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                            .withStreamTracerFactory(sent)),
                request),
            RemoteWrites::read)
        .exceptionally(error -> failed(target, error, sent.isSet()));
  }

  private static Answer failed(Member target, Throwable error, boolean sent) {
    Status status = Status.fromThrowable(error);
    String what = "node " + target.nodeId() + " did not answer: " + status;
    // A node without room for a request, or of another cluster, says so before it looks at it. gRPC
    // gives the same status to calls whose connection was ended for too many pings, which may have
    // been done.
    ErrorDetail told = toldByNode(error);
    boolean isOfNode = told != null;
    boolean refused =
        told != null
            && (REFUSALS.contains(status.getCode())
                || told.getReason() == ErrorReason.ERROR_REASON_TOO_LARGE);
    boolean mayHaveHappened = sent && !refused;
    return new Answer(
        mayHaveHappened
            ? new WriteOutcome.Unknown<>(what)
            : new WriteOutcome.Refused<>(
                Refusal.of(Refusal.Reason.UNAVAILABLE, what, RETRY_AFTER_MILLIS)),
        "",
        isOfNode);
  }

  /** Null unless the other node says so itself, readably, and not gRPC in its name. */
  private static @Nullable ErrorDetail toldByNode(Throwable error) {
    com.google.rpc.Status told = StatusProto.fromThrowable(error);
    if (told != null) {
      for (Any detail : told.getDetailsList()) {
        if (detail.is(ErrorDetail.class)) {
          try {
            return detail.unpack(ErrorDetail.class);
          } catch (InvalidProtocolBufferException _) {
            return null;
          }
        }
      }
    }
    return null;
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
