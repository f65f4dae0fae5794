package io.tideline.server.cluster;

import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.ManagedChannel;
import io.tideline.proto.internal.v1.GetGenerationRequest;
import io.tideline.proto.internal.v1.GetGenerationResponse;
import io.tideline.proto.internal.v1.ListCopiesRequest;
import io.tideline.proto.internal.v1.NodeCopies;
import io.tideline.proto.internal.v1.RecoverRequest;
import io.tideline.proto.internal.v1.RecoverResponse;
import io.tideline.proto.internal.v1.RecoveryServiceGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Calls the {@code RecoveryService} of other nodes.
 *
 * <p>Threading: safe for many threads. Futures fail with what gRPC says.
 */
public final class PeerRecovery {

  /** Answered from memory. A start waits so long for a machine that is off. */
  private static final long GENERATION_MILLIS = 2_000;

  /** A node may read the manifests of thousands of partitions. */
  private static final long COPIES_MILLIS = 20_000;

  /** The asked node asks all others, and waits for the catalog. */
  private static final long RECOVER_MILLIS = 90_000;

  private final Members members;
  private final PeerChannels channels;

  PeerRecovery(Members members, PeerChannels channels) {
    this.members = members;
    this.channels = channels;
  }

  public CompletableFuture<GetGenerationResponse> generation(Member member, String asking) {
    return Answers.of(
        RecoveryServiceGrpc.newFutureStub(channels.to(member))
            .withDeadlineAfter(
                GENERATION_MILLIS + members.transport().handshakeMillis(), TimeUnit.MILLISECONDS)
            .getGeneration(GetGenerationRequest.newBuilder().setNodeId(asking).build()),
        answer -> answer);
  }

  public CompletableFuture<NodeCopies> copies(Member member) {
    return once(
        member, COPIES_MILLIS, stub -> stub.listCopies(ListCopiesRequest.getDefaultInstance()));
  }

  public CompletableFuture<RecoverResponse> recover(Member member, RecoverRequest request) {
    return once(member, RECOVER_MILLIS, stub -> stub.recover(request));
  }

  /** Over a new connection: the usual one may still remember that the node was down. */
  private <R> CompletableFuture<R> once(
      Member member,
      long millis,
      Function<RecoveryServiceGrpc.RecoveryServiceFutureStub, ListenableFuture<R>> call) {
    ManagedChannel channel = channels.openForOneCall(member);
    return Answers.of(
            call.apply(
                RecoveryServiceGrpc.newFutureStub(channel)
                    .withDeadlineAfter(millis, TimeUnit.MILLISECONDS)),
            answer -> answer)
        .whenComplete((_, _) -> channel.shutdownNow());
  }
}
