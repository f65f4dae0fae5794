package io.tideline.server.cluster;

import io.tideline.proto.internal.v1.FitToLeadRequest;
import io.tideline.proto.internal.v1.FitToLeadResponse;
import io.tideline.proto.internal.v1.OfferSnapshotRequest;
import io.tideline.proto.internal.v1.OfferSnapshotResponse;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Asks other nodes what their replicas can do for this one's: give a copy of their content, or
 * lead.
 *
 * <p>Threading: safe for many threads. Futures fail with what gRPC says.
 */
public final class ReplicaOffers {

  /** The asked node flushes first, which writes a memtable to a disk that may be busy. */
  static final long COPY_MILLIS = 30_000;

  /** It is answered from memory. */
  private static final long ALIVE_MILLIS = 1_000;

  private final PeerChannels channels;

  ReplicaOffers(PeerChannels channels) {
    this.channels = channels;
  }

  /** What {@code SnapshotTransfers.fetch} takes: a snapshot of all that the replica had applied. */
  public CompletableFuture<String> ask(Member member, long partitionId) {
    return ask(member, partitionId, 0);
  }

  /** The same, once the replica's compactions have ended, or after so many milliseconds. */
  CompletableFuture<String> ask(Member member, long partitionId, long settleMillis) {
    return Answers.of(
        stub(member, COPY_MILLIS + settleMillis)
            .offerSnapshot(
                OfferSnapshotRequest.newBuilder()
                    .setPartitionId(partitionId)
                    .setSettleMs(settleMillis)
                    .build()),
        OfferSnapshotResponse::getUri);
  }

  /** Why a member should not lead a partition; empty text if it may. */
  public CompletableFuture<String> unfitToLead(Member member, long partitionId) {
    return Answers.of(
        stub(member, ALIVE_MILLIS)
            .fitToLead(FitToLeadRequest.newBuilder().setPartitionId(partitionId).build()),
        FitToLeadResponse::getUnfit);
  }

  /** Why the copy of a member cannot do without others; empty text if it has everything. */
  public CompletableFuture<String> incomplete(Member member, long partitionId) {
    return Answers.of(
        stub(member, ALIVE_MILLIS)
            .fitToLead(FitToLeadRequest.newBuilder().setPartitionId(partitionId).build()),
        FitToLeadResponse::getIncomplete);
  }

  private ReplicaServiceGrpc.ReplicaServiceFutureStub stub(Member member, long millis) {
    return ReplicaServiceGrpc.newFutureStub(channels.to(member))
        .withDeadlineAfter(millis, TimeUnit.MILLISECONDS);
  }
}
