package io.tideline.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.WriteApplied;
import io.tideline.proto.internal.v1.WriteRefused;
import io.tideline.proto.internal.v1.WriteRequest;
import io.tideline.proto.internal.v1.WriteResponse;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.FreePorts;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.ResultFormat;
import io.tideline.server.command.result.TrimResult;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Writes of a node without a copy, over real connections to nodes that are scripted. */
final class RoutedPartitionTest {

  private static final Command.Trim TRIM = new Command.Trim(new byte[] {1}, 5);
  private static final TrimResult DONE = new TrimResult.Done(6);

  private final List<Node> nodes;
  private final PeerChannels channels;
  private final RoutedPartition partition;
  private volatile CompletableFuture<Void> led = CompletableFuture.completedFuture(null);

  RoutedPartitionTest() throws IOException {
    nodes = List.of(new Node("n2"), new Node("n3"), new Node("n4"));
    Member self = new Member("n1", "127.0.0.1:1", "127.0.0.1:2");
    List<Member> holders = nodes.stream().map(node -> node.member).toList();
    List<Member> all = new ArrayList<>(holders);
    all.add(self);
    Members members = new Members("cluster", self, all);
    channels = new PeerChannels(members);
    partition =
        new RoutedPartition(
            7,
            Optional::empty,
            List.of("n2", "n3", "n4"),
            members,
            new RemoteWrites(new PeerStreams(channels, "self")),
            new SplitWatch() {
              @Override
              public void noteSplit(long partitionId) {}

              @Override
              public CompletableFuture<Void> whenLed(long partitionId) {
                return led;
              }

              @Override
              public boolean isAhead(SortedMap<Long, Long> seen, long partitionId) {
                return false;
              }
            },
            MonotonicClock.SYSTEM);
  }

  @AfterEach
  void stop() {
    channels.close();
    nodes.forEach(Node::stop);
  }

  @Test
  void aHolderThatIsAwayIsPassedOver() throws Exception {
    nodes.get(1).start();
    assertThat(trim()).isEqualTo(new WriteOutcome.Applied<>(DONE, 9));
  }

  @Test
  void aWriteWaitsForTheFirstLeaderOfANewPartitionAndAsksNobodyBefore() throws Exception {
    nodes.get(0).start();
    CompletableFuture<Void> elected = new CompletableFuture<>();
    led = elected;
    var held = partition.write(TRIM);
    led = CompletableFuture.completedFuture(null);
    trim(); // Takes as long as the other one would have.
    assertThat(nodes.get(0).asked).hasValue(1);
    assertThat(held).isNotDone();

    elected.complete(null);
    assertThat(held.get(20, TimeUnit.SECONDS)).isEqualTo(new WriteOutcome.Applied<>(DONE, 9));
  }

  @Test
  void aWriteWhoseCallHasEndedMeanwhileIsNotMade() throws Exception {
    nodes.get(0).start();
    led = new CompletableFuture<>();
    Context.CancellableContext call = Context.current().withCancellation();
    var held = call.call(() -> partition.write(TRIM));
    call.close();
    led.complete(null);
    assertThat(held.get(20, TimeUnit.SECONDS))
        .isInstanceOfSatisfying(
            WriteOutcome.Refused.class,
            refused -> assertThat(refused.refusal().detail()).contains("the call ended"));
  }

  @Test
  void whoHasWrittenIsAskedFirstTheNextTime() throws Exception {
    nodes.get(0).start().answer = refused("NOT_LEADER", "");
    nodes.get(1).start();
    trim();
    trim();
    assertThat(nodes.get(0).asked).hasValue(1);
    assertThat(nodes.get(1).asked).hasValue(2);
  }

  @Test
  void theLeaderThatAHolderNamesIsAsked() throws Exception {
    nodes.get(0).start().answer = refused("NOT_LEADER", "n4");
    nodes.get(1).start();
    nodes.get(2).start();
    assertThat(trim()).isEqualTo(new WriteOutcome.Applied<>(DONE, 9));
    assertThat(nodes.get(1).asked).hasValue(0);
  }

  @Test
  void ifNobodyAnswersTheWriteMayBeRepeated() throws Exception {
    assertThat(trim())
        .isInstanceOfSatisfying(
            WriteOutcome.Refused.class,
            refused ->
                assertThat(refused.refusal().reason()).isEqualTo(Refusal.Reason.UNAVAILABLE));
  }

  @Test
  void aWriteThatMayHaveHappenedIsNotMadeElsewhere() throws Exception {
    nodes.get(0).start().failure = Status.UNAVAILABLE.asRuntimeException();
    nodes.get(1).start();
    assertThat(trim()).isInstanceOf(WriteOutcome.Unknown.class);
    assertThat(nodes.get(1).asked).hasValue(0);
  }

  /** It may have led when it was stopped; the others elect another one. */
  @Test
  void whoHangsIsAskedLast() throws Exception {
    nodes.get(0).start();
    nodes.get(1).start();
    trim();
    nodes.get(0).hangs = true;
    await().atMost(Duration.ofSeconds(20)).until(this::isDoneSoon);
    assertThat(nodes.get(1).asked).hasPositiveValue();
  }

  /** By a caller who gives up soon, which ends the call to the other node as well. */
  private boolean isDoneSoon() throws Exception {
    try (Context.CancellableContext caller = Context.current().withCancellation()) {
      return caller
              .call(() -> partition.write(TRIM))
              .completeOnTimeout(new WriteOutcome.Unknown<>("late"), 300, TimeUnit.MILLISECONDS)
              .join()
          instanceof WriteOutcome.Applied;
    }
  }

  /** gRPC gives it to calls that were under way when it ended their connection. */
  @Test
  void resourceExhaustedOfTheTransportIsNoRefusal() throws Exception {
    nodes.get(0).start().failure = Status.RESOURCE_EXHAUSTED.asRuntimeException();
    assertThat(trim()).isInstanceOf(WriteOutcome.Unknown.class);
  }

  @Test
  void resourceExhaustedOfTheNodeIsOne() throws Exception {
    nodes.get(0).start().failure =
        StatusProto.toStatusRuntimeException(
            com.google.rpc.Status.newBuilder()
                .setCode(Status.Code.RESOURCE_EXHAUSTED.value())
                .addDetails(Any.pack(ErrorDetail.getDefaultInstance()))
                .build());
    nodes.get(1).start();
    assertThat(trim()).isEqualTo(new WriteOutcome.Applied<>(DONE, 9));
  }

  @Test
  void whatTheNodeFindsTooLargeIsSurelyNotWritten() throws Exception {
    ErrorDetail detail =
        ErrorDetail.newBuilder().setReason(ErrorReason.ERROR_REASON_TOO_LARGE).build();
    nodes.get(0).start().failure =
        StatusProto.toStatusRuntimeException(
            com.google.rpc.Status.newBuilder()
                .setCode(Status.Code.INVALID_ARGUMENT.value())
                .addDetails(Any.pack(detail))
                .build());
    assertThat(trim()).isInstanceOf(WriteOutcome.Refused.class);
  }

  @Tag("long")
  @Test
  void aNodeThatWasAwayForLongIsReachedSoonAfterItIsBack() throws Exception {
    Node away = nodes.get(0);
    AtomicInteger attempts = new AtomicInteger();
    Thread refusing;
    try (ServerSocket port = new ServerSocket(away.port, 50, InetAddress.getLoopbackAddress())) {
      refusing = Thread.ofVirtual().start(() -> hangUpOnAll(port, attempts));
      // By itself gRPC makes each pause 1.6 times as long, and takes two minutes for so many.
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> trim() instanceof WriteOutcome.Refused && attempts.get() >= 10);
    }
    refusing.join();
    away.start();
    await().atMost(Duration.ofSeconds(30)).until(() -> trim() instanceof WriteOutcome.Applied);
  }

  /** Counts connections and closes them, until the port is closed. */
  private static void hangUpOnAll(ServerSocket port, AtomicInteger connections) {
    try {
      while (true) {
        port.accept().close();
        connections.incrementAndGet();
      }
    } catch (IOException e) {
      if (!port.isClosed()) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private WriteOutcome<TrimResult> trim() throws Exception {
    return partition.write(TRIM).get(20, TimeUnit.SECONDS);
  }

  private static WriteResponse refused(String reason, String leader) {
    return WriteResponse.newBuilder()
        .setRefused(WriteRefused.newBuilder().setReason(reason).setLeaderNodeId(leader))
        .build();
  }

  /** Answers every write alike; away until it is started. */
  private static final class Node extends ReplicaServiceGrpc.ReplicaServiceImplBase {
    final int port;
    final Member member;
    final AtomicInteger asked = new AtomicInteger();
    private Server server;
    volatile RuntimeException failure;
    volatile boolean hangs;
    volatile WriteResponse answer =
        WriteResponse.newBuilder()
            .setApplied(
                WriteApplied.newBuilder()
                    .setPosition(9)
                    .setResults(ByteString.copyFrom(ResultFormat.encode(List.of(DONE)))))
            .build();

    Node(String id) throws IOException {
      port = FreePorts.take();
      member = new Member(id, "127.0.0.1:" + (port + 1), "127.0.0.1:" + port);
    }

    Node start() throws IOException {
      server =
          NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", port))
              .addService(this)
              .build()
              .start();
      return this;
    }

    void stop() {
      if (server != null) {
        server.shutdownNow();
        FreePorts.awaitReleased(port);
      }
    }

    @Override
    public void write(WriteRequest request, StreamObserver<WriteResponse> observer) {
      asked.incrementAndGet();
      if (hangs) {
        return;
      }
      if (failure != null) {
        observer.onError(failure);
        return;
      }
      observer.onNext(answer);
      observer.onCompleted();
    }
  }
}
