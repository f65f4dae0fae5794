package io.tideline.server.cluster;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.tideline.proto.internal.v1.WriteApplied;
import io.tideline.proto.internal.v1.WriteRefused;
import io.tideline.proto.internal.v1.WriteRequest;
import io.tideline.proto.internal.v1.WriteResponse;
import io.tideline.proto.internal.v1.WriteUnknown;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandFormat;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.ResultFormat;
import io.tideline.server.pacing.ApplyWork;
import io.tideline.server.pacing.WriteClass;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.slowlog.CallWatch;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/**
 * Carries out the writes that other nodes pass on to this one, whether they come as plain calls or
 * on a stream.
 *
 * <p>Threading: safe for many threads.
 */
public final class ReplicaWrites {
  /**
   * For a partition that does not run here. As a rule it is being opened after a split, so the hint
   * is short enough for the node that asks to wait for it.
   */
  private static final long RETRY_AFTER_MILLIS = 20;

  private final LongFunction<Optional<PartitionReplica>> replicas;
  private final LongFunction<CompletableFuture<Void>> whenLed;
  private final LongFunction<Optional<String>> lost;

  /**
   * @param replicas the replicas on this node, by partition
   * @param whenLed as {@link SplitWatch#whenLed}
   * @param lost why a partition's only copy, which is on this node, cannot be used, for people
   */
  public ReplicaWrites(
      LongFunction<Optional<PartitionReplica>> replicas,
      LongFunction<CompletableFuture<Void>> whenLed,
      LongFunction<Optional<String>> lost) {
    this.replicas = replicas;
    this.whenLed = whenLed;
    this.lost = lost;
  }

  /** None of a request that only releases. */
  public static List<Command> commandsOf(WriteRequest request) throws FormatException {
    return request.getReleases()
        ? List.of()
        : CommandFormat.decode(request.getCommands().toByteArray()).commands();
  }

  /** What the slow log calls the outcome of a forwarded write. */
  public static Status.Code statusOf(WriteResponse response) {
    return switch (response.getOutcomeCase()) {
      case APPLIED -> Status.Code.OK;
      case REFUSED -> Status.Code.UNAVAILABLE;
      case UNKNOWN, OUTCOME_NOT_SET -> Status.Code.UNKNOWN;
    };
  }

  /** Whether an event loop may {@link #write} them: that neither blocks nor holds them for long. */
  public boolean writesAtOnce(long partitionId, List<Command> commands) {
    return replicas.apply(partitionId).map(PartitionReplica::writesAtOnce).orElse(false)
        && whenLed.apply(partitionId).isDone()
        && (commands.isEmpty()
            || (!(commands.getFirst() instanceof Command.Erase)
                && !ApplyWork.of(commands.getFirst()).isCostly()));
  }

  /**
   * In the context of the call.
   *
   * @param commands {@linkplain #commandsOf those of the request}
   */
  public CompletableFuture<WriteResponse> write(
      WriteRequest request, List<Command> commands, CallWatch watch) {
    long partitionId = request.getPartitionId();
    if (request.getReleases()) {
      replicas.apply(partitionId).ifPresent(PartitionReplica::releaseGathered);
      return CompletableFuture.completedFuture(WriteResponse.getDefaultInstance());
    }
    return HeldWrite.after(
            whenLed.apply(partitionId),
            watch,
            () ->
                replicas
                    .apply(partitionId)
                    .map(replica -> replica.write(commands, classOf(request), watch))
                    .orElseGet(() -> CompletableFuture.completedFuture(notHere(partitionId))))
        .thenApply(outcome -> toProto(outcome, partitionId));
  }

  private static WriteClass classOf(WriteRequest request) {
    if (request.getInternal()) {
      return WriteClass.INTERNAL;
    }
    return request.getMayWait() ? WriteClass.GATHERED : WriteClass.ORDINARY;
  }

  private WriteOutcome<List<CommandResult>> notHere(long partitionId) {
    return new WriteOutcome.Refused<>(
        lost.apply(partitionId)
            .map(why -> Refusal.of(Refusal.Reason.REPLICA_FAILED, why, 0))
            .orElseGet(
                () ->
                    Refusal.of(
                        Refusal.Reason.NOT_LEADER,
                        "partition " + partitionId + " is not running here (yet)",
                        RETRY_AFTER_MILLIS)));
  }

  private WriteResponse toProto(WriteOutcome<List<CommandResult>> outcome, long partitionId) {
    return switch (outcome) {
      case WriteOutcome.Applied<List<CommandResult>> applied ->
          WriteResponse.newBuilder()
              .setApplied(
                  WriteApplied.newBuilder()
                      .setPosition(applied.position())
                      .setResults(
                          UnsafeByteOperations.unsafeWrap(ResultFormat.encode(applied.result()))))
              .build();
      case WriteOutcome.Refused<List<CommandResult>>(Refusal refusal) ->
          WriteResponse.newBuilder()
              .setRefused(
                  WriteRefused.newBuilder()
                      .setReason(refusal.reason().name())
                      .setDetail(refusal.detail())
                      .setUsed(refusal.used())
                      .setLimit(refusal.limit())
                      .setRetryAfterMs(refusal.retryAfterMillis())
                      .setLeaderNodeId(
                          refusal.reason() == Refusal.Reason.NOT_LEADER ? leader(partitionId) : ""))
              .build();
      case WriteOutcome.Unknown<List<CommandResult>> unknown ->
          WriteResponse.newBuilder()
              .setUnknown(WriteUnknown.newBuilder().setWhy(unknown.why()))
              .build();
    };
  }

  private String leader(long partitionId) {
    return replicas.apply(partitionId).flatMap(PartitionReplica::leader).orElse("");
  }
}
