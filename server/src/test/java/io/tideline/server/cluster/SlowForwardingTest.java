package io.tideline.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.tideline.proto.internal.v1.FitToLeadRequest;
import io.tideline.proto.internal.v1.FitToLeadResponse;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.WriteRefused;
import io.tideline.proto.internal.v1.WriteRequest;
import io.tideline.proto.internal.v1.WriteResponse;
import io.tideline.server.command.Command;
import io.tideline.server.pacing.WriteClass;
import io.tideline.server.raft.ThinLink;
import io.tideline.server.replica.WriteOutcome;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class SlowForwardingTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final long BYTES_PER_SECOND = 16_000;

  /** A ping is sent after 10 s, and has 5 s on a connection for small calls. */
  private static final long SECONDS = 17;

  @AutoClose("shutdownNow")
  private final Server leader =
      NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
          .flowControlWindow(1 << 20)
          .permitKeepAliveTime(1, TimeUnit.SECONDS)
          .addService(
              new ReplicaServiceGrpc.ReplicaServiceImplBase() {
                @Override
                public void write(WriteRequest request, StreamObserver<WriteResponse> answer) {
                  answer.onNext(
                      WriteResponse.newBuilder()
                          .setRefused(WriteRefused.newBuilder().setDetail("it has arrived"))
                          .build());
                  answer.onCompleted();
                }

                @Override
                public void fitToLead(
                    FitToLeadRequest request, StreamObserver<FitToLeadResponse> answer) {
                  answer.onNext(FitToLeadResponse.getDefaultInstance());
                  answer.onCompleted();
                }
              })
          .build();

  @Test
  void aLargeWriteOutlastsTheKeepAliveAndHoldsUpNoOtherCall() throws Exception {
    leader.start();
    try (ThinLink link = new ThinLink(new InetSocketAddress("127.0.0.1", leader.getPort()))) {
      Member self = new Member("n1", "", "");
      Member other = new Member("n2", "", link.address());
      try (PeerChannels channels =
          new PeerChannels(new Members("cluster", self, List.of(self, other)))) {
        RemoteWrites writes = new RemoteWrites(new PeerStreams(channels, "self"));
        link.limit(BYTES_PER_SECOND);
        CompletableFuture<RemoteWrites.Answer> large =
            writes.write(other, 1, append(1_000_000), WriteClass.ORDINARY);
        await().atMost(PATIENCE).until(() -> link.carriedBytes() > BYTES_PER_SECOND);

        assertThat(writes.write(other, 2, append(10), WriteClass.ORDINARY))
            .succeedsWithin(PATIENCE)
            .matches(RemoteWrites.Answer::isOfNode);
        assertThat(
                ReplicaServiceGrpc.newFutureStub(channels.to(other))
                    .fitToLead(FitToLeadRequest.getDefaultInstance()))
            .succeedsWithin(PATIENCE);
        await()
            .atMost(PATIENCE)
            .until(() -> large.isDone() || link.carriedBytes() > SECONDS * BYTES_PER_SECOND);
        link.limit(0);

        assertThat(large).succeedsWithin(PATIENCE).matches(RemoteWrites.Answer::isOfNode);
      }
    }
  }

  @Test
  void aLargeWriteToAFrozenNodeEndsBeforeItsDeadlineAndTheNextOneArrives() throws Exception {
    leader.start();
    try (ThinLink link = new ThinLink(new InetSocketAddress("127.0.0.1", leader.getPort()))) {
      Member self = new Member("n1", "", "");
      Member other = new Member("n2", "", link.address());
      try (PeerChannels channels =
          new PeerChannels(new Members("cluster", self, List.of(self, other)))) {
        RemoteWrites writes = new RemoteWrites(new PeerStreams(channels, "self"));
        assertThat(writes.write(other, 1, append(100_000), WriteClass.ORDINARY))
            .succeedsWithin(PATIENCE)
            .matches(RemoteWrites.Answer::isOfNode);
        link.delay(2 * PATIENCE.toMillis());

        // Its deadline and its connection's keep-alive would both end it after a minute.
        assertThat(writes.write(other, 1, append(100_000), WriteClass.ORDINARY))
            .succeedsWithin(PATIENCE.minusSeconds(10))
            .matches(answer -> answer.outcome() instanceof WriteOutcome.Unknown);

        link.delay(0);
        link.drop();
        assertThat(writes.write(other, 1, append(100_000), WriteClass.ORDINARY))
            .succeedsWithin(PATIENCE)
            .matches(RemoteWrites.Answer::isOfNode);
      }
    }
  }

  @Test
  void theFirstLargeWriteToAFrozenNodeIsRefusedBeforeItsDeadline() throws Exception {
    leader.start();
    try (ThinLink link = new ThinLink(new InetSocketAddress("127.0.0.1", leader.getPort()))) {
      Member self = new Member("n1", "", "");
      Member other = new Member("n2", "", link.address());
      try (PeerChannels channels =
          new PeerChannels(new Members("cluster", self, List.of(self, other)))) {
        link.delay(2 * PATIENCE.toMillis());

        // The node's kernel accepts the connection, which never gets ready and has no keep-alive.
        assertThat(
                new RemoteWrites(new PeerStreams(channels, "self"))
                    .write(other, 1, append(100_000), WriteClass.ORDINARY))
            .succeedsWithin(PATIENCE.minusSeconds(10))
            .matches(answer -> answer.outcome() instanceof WriteOutcome.Refused);
      }
    }
  }

  private static List<Command> append(int bytes) {
    return List.of(
        new Command.Append(
            new byte[] {1}, new byte[0], OptionalLong.empty(), 0, 1, new byte[bytes]));
  }
}
