package io.tideline.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Attributes;
import io.grpc.ConnectivityState;
import io.grpc.Context;
import io.grpc.Server;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.tideline.proto.internal.v1.FitToLeadRequest;
import io.tideline.proto.internal.v1.FitToLeadResponse;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.JoinResponse;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.server.FreePorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A member that says of a running node that it does not run lets a second one take its id. */
final class NamesakesTest {

  private final int port = FreePorts.take();
  private final Member other = new Member("n2", "", "127.0.0.1:" + port);
  private final Member self = new Member("n1", "", "");
  private final Members members = new Members("cluster", self, List.of(self, other));
  private final AtomicBoolean takesConnections = new AtomicBoolean(true);
  private final List<JoinRequest> questions = new CopyOnWriteArrayList<>();

  @AutoClose private final PeerChannels channels = new PeerChannels(members);

  @AutoClose("shutdownNow")
  private final Server node =
      NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", port))
          .addTransportFilter(
              new ServerTransportFilter() {
                @Override
                public Attributes transportReady(Attributes transport) {
                  if (!takesConnections.get()) {
                    throw new IllegalStateException("no further connection");
                  }
                  return transport;
                }
              })
          .addService(
              new ReplicaServiceGrpc.ReplicaServiceImplBase() {
                @Override
                public void fitToLead(
                    FitToLeadRequest request, StreamObserver<FitToLeadResponse> answer) {
                  answer.onNext(FitToLeadResponse.getDefaultInstance());
                  answer.onCompleted();
                }

                @Override
                public void join(JoinRequest request, StreamObserver<JoinResponse> answer) {
                  questions.add(request);
                  answer.onNext(JoinResponse.getDefaultInstance());
                  answer.onCompleted();
                }
              })
          .build();

  @Test
  void aNodeIsFoundThatHasStartedSinceTheLastAttemptToConnect() throws IOException {
    assertThat(runs()).isFalse();
    awaitChannel(ConnectivityState.TRANSIENT_FAILURE);

    node.start();

    assertThat(runs()).isTrue();
  }

  /** As one whose name leads to another machine now, or that has no file handles left. */
  @Test
  void soIsOneThatOnlyTheStandingConnectionReaches() throws IOException {
    node.start();
    var _ =
        ReplicaServiceGrpc.newBlockingStub(channels.to(other))
            .fitToLead(FitToLeadRequest.getDefaultInstance());

    takesConnections.set(false);

    assertThat(runs()).isTrue();
  }

  @Test
  void theAnswerHoldsThoughHeWhoAskedIsGone() throws Exception {
    node.start();
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      call.cancel(null);

      assertThat(call.call(this::runs)).isTrue();
    }
  }

  /** A build that does not know {@code starting} would enter the node, unless it is configured. */
  @Test
  void theQuestionAtAStartIsNoRequestToJoinForAnyBuild() throws IOException {
    node.start();

    assertThat(Namesakes.ask(members, channels)).isEmpty();

    await().until(() -> !questions.isEmpty());
    assertThat(questions).allMatch(JoinRequest::getStarting).allMatch(JoinRequest::getConfigured);
  }

  private boolean runs() {
    return Namesakes.runs(other, members, channels);
  }

  private void awaitChannel(ConnectivityState state) {
    await()
        .pollInterval(Duration.ofMillis(5))
        .until(() -> channels.to(other).getState(true) == state);
  }
}
