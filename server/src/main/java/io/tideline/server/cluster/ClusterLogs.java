package io.tideline.server.cluster;

import io.grpc.BindableService;
import io.grpc.StatusRuntimeException;
import io.tideline.proto.internal.v1.HoldLogRequest;
import io.tideline.proto.internal.v1.HoldLogResponse;
import io.tideline.proto.internal.v1.LogServiceGrpc;
import io.tideline.proto.internal.v1.ReadLogRequest;
import io.tideline.proto.internal.v1.ReadLogResponse;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Holds and reads the log of any node of the cluster, this one included.
 *
 * <p>Threading: safe for many threads.
 */
public final class ClusterLogs {

  /** A hold is answered from memory. */
  private static final long HOLD_MILLIS = 2_000;

  /** Enough for a full answer over a link of 2 Mbit/s. */
  private static final long READ_MILLIS = 30_000;

  /** A full answer and the largest entry. */
  private static final int ANSWER_BYTES_MAX = 64 << 20;

  private final Members members;
  private final PeerChannels channels;
  private final LocalLogs local;

  ClusterLogs(Members members, PeerChannels channels, LocalLogs local) {
    this.members = members;
    this.channels = channels;
    this.local = local;
  }

  public Members members() {
    return members;
  }

  /** What other nodes call on this one. */
  public BindableService service() {
    return local;
  }

  /** The future fails with what gRPC says. */
  public CompletableFuture<HoldLogResponse> hold(Member member, HoldLogRequest request) {
    return isSelf(member)
        ? CompletableFuture.completedFuture(local.hold(request))
        : Answers.of(
            LogServiceGrpc.newFutureStub(channels.to(member))
                .withDeadlineAfter(HOLD_MILLIS, TimeUnit.MILLISECONDS)
                .holdLog(request),
            answer -> answer);
  }

  /** Blocks. */
  public ReadLogResponse read(Member member, ReadLogRequest request) throws IOException {
    if (isSelf(member)) {
      return local.read(request);
    }
    try {
      return LogServiceGrpc.newBlockingStub(channels.to(member, PeerChannels.Use.BULK))
          .withMaxInboundMessageSize(ANSWER_BYTES_MAX)
          .withDeadlineAfter(READ_MILLIS, TimeUnit.MILLISECONDS)
          .readLog(request);
    } catch (StatusRuntimeException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private boolean isSelf(Member member) {
    return member.nodeId().equals(members.self().nodeId());
  }
}
