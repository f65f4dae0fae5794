package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Context;
import io.grpc.Status;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.client.testing.FakeServer;
import io.tideline.client.testing.Fault;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.BatchAppendResponse;
import io.tideline.proto.v1.BatchAppendResult;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.DescribeStoreResponse;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FanOutResponse;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.ReplicaDescriptor;
import io.tideline.proto.v1.TimelineServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes find their way to leaders, and past leaders that are gone. */
@Timeout(60)
@Tag("slow")
class RoutesTest {

  private static final TimelineKey ROOM = TimelineKey.of("chat", "room");
  private static final Message HELLO = Message.of("text", "hello");

  private final FakeServer any = FakeServer.started();
  private final FakeServer leader = FakeServer.started();
  private final TidelineClient client = TidelineClient.connect(any.address());

  @BeforeEach
  void oneNodeLeads() {
    any.lead(false);
    describe(leader.address());
  }

  @AfterEach
  void close() {
    client.close();
    any.close();
    leader.close();
  }

  @Test
  void closeCutsACallToANodeThatLeadsNothingAnyMore() throws InterruptedException {
    ClientExecutor executor = new ClientExecutor();
    Connection connection =
        new Connection(
            List.of(ServerAddress.parse(any.address())),
            null,
            "",
            List.of(),
            ManualClock.stepped(),
            executor);
    ServerAddress former = ServerAddress.parse(leader.address());
    leader.faults().next("Append", Fault.hang());
    await().until(() -> connection.connected(former) != null);
    Future<?> call =
        CompletableFuture.supplyAsync(
            () ->
                TimelineServiceGrpc.newBlockingStub(connection.connected(former).channel())
                    .append(AppendRequest.getDefaultInstance()),
            task -> new Thread(task).start());
    leader.faults().awaitUsed("Append");
    connection.keepOnly(Set.of());

    Thread.currentThread().interrupt(); // Else it would give the call some seconds.
    connection.close();

    assertThat(Thread.interrupted()).isTrue();
    await().until(call::isDone);
    executor.close();
  }

  @Test
  void nobodyIsAskedForRoutesWhileNothingIsPassedOn() {
    any.lead(true);
    client.append(ROOM, HELLO);
    client.append(ROOM, HELLO);
    assertThat(any.services().received("DescribeStore", DescribeStoreRequest.class)).isEmpty();
  }

  @Test
  void appendsGoStraightToTheLeaderOnceOneWasPassedOn() {
    awaitDirectAppends();
    int before = appends(any);
    for (int i = 0; i < 10; i++) {
      client.append(ROOM, HELLO);
    }
    assertThat(appends(any)).isEqualTo(before);
    assertThat(any.services().received("DescribeStore", DescribeStoreRequest.class))
        .as("one node is asked, and not the whole cluster")
        .singleElement()
        .matches(DescribeStoreRequest::getSelfOnly);
  }

  @Test
  void batchesGoStraightToTheLeaderToo() {
    awaitDirectAppends();
    try (BatchingAppender appender = client.batchingAppender()) {
      assertThat(appender.add(ROOM, HELLO)).succeedsWithin(Duration.ofSeconds(10));
    }
    assertThat(leader.services().received("BatchAppend", BatchAppendRequest.class)).hasSize(1);
  }

  @Test
  void readsAreAnsweredByAnyNode() {
    awaitDirectAppends();
    client.head(ROOM);
    assertThat(leader.services().received("Heads", io.tideline.proto.v1.HeadsRequest.class))
        .isEmpty();
  }

  @Test
  void aDeadLeaderIsGoneAround() {
    awaitDirectAppends();
    leader.kill();
    int before = appends(any);
    assertThat(client.append(ROOM, HELLO).sequenceId()).isPositive();
    assertThat(appends(any)).isGreaterThan(before);
  }

  /** It has a store of the same name, and would take what it is sent. */
  @Test
  void aLeadersAddressThatPassedToAnotherClusterGetsNothing() {
    awaitDirectAppends();
    int before = appends(leader);
    leader.joinCluster("cluster-2");
    for (int i = 0; i < 100; i++) {
      assertThat(client.append(ROOM, HELLO).sequenceId()).isPositive();
    }
    assertThat(appends(leader)).isEqualTo(before);
  }

  @Test
  void aClusterThatWasNamedIsTheOnlyOneThatIsWrittenTo() {
    any.joinCluster("cluster-2");
    any.lead(true);
    leader.lead(true);
    try (TidelineClient named =
        TidelineClient.builder()
            .addresses(any.address(), leader.address())
            .clusterId("cluster-1")
            .build()) {
      for (int i = 0; i < 10; i++) {
        named.append(ROOM, HELLO);
      }
    }
    assertThat(appends(any)).isZero();
    assertThat(appends(leader)).isEqualTo(10);
  }

  /** It answers nothing while its connection stands: a stopped process, or a host that is gone. */
  @Test
  void aSilentLeaderIsAskedOnceAndThenAvoided() {
    awaitDirectAppends();
    any.lead(true);
    AtomicInteger unanswered = new AtomicInteger();
    Supplier<Fault> silence =
        () -> {
          unanswered.incrementAndGet();
          return Fault.hang();
        };
    leader.faults().always("Append", silence);
    leader.faults().always("BatchAppend", silence);
    try (TidelineClient both = clientOfBoth()) {
      for (int i = 0; i < 50; i++) {
        both.append(ROOM, HELLO);
      }
      assertThat(unanswered).hasValueBetween(1, 2);
    }
  }

  /** Waiting for the dead, it would last as long as the call's deadline. */
  @Test
  void aCallToALeaderThatDiesWithoutAnAnswerIsRepeatedElsewhereAtOnce() throws Exception {
    awaitDirectAppends();
    leader.faults().next("Append", Fault.hang());
    CompletableFuture<AppendResult> append =
        client.withDeadline(Duration.ofHours(1)).appendAsync(ROOM, HELLO);
    leader.faults().awaitUsed("Append");
    leader.kill();
    assertThat(append.get(30, TimeUnit.SECONDS).sequenceId()).isPositive();
  }

  @Test
  void aLeaderThatIsBackIsWrittenToDirectlyAgain() {
    awaitDirectAppends();
    leader.kill();
    client.append(ROOM, HELLO);
    leader.start();
    int before = appends(leader);
    await()
        .atMost(Duration.ofSeconds(10))
        .until(
            () -> {
              client.append(ROOM, HELLO);
              return appends(leader) > before;
            });
  }

  /**
   * As when one call writes to partitions of several leaders; every other node that is asked has no
   * copy of the partition and does not know who leads it.
   */
  @Test
  void whereAskingBringsNothingNewItIsAskedLessAndLess() {
    AtomicInteger asked = new AtomicInteger();
    describe("127.0.0.1:1", () -> asked.getAndIncrement() % 2 == 0 ? "leader" : "");
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(2_400);
    while (System.nanoTime() < end || asked.get() < 2) {
      client.append(ROOM, HELLO);
    }
    assertThat(any.services().received("DescribeStore", DescribeStoreRequest.class))
        .hasSizeBetween(2, 4);
  }

  @Test
  void aNodeThatIsSilentLeavesTimeForAnother() {
    any.lead(true);
    try (TidelineClient both =
        TidelineClient.builder()
            .addresses(any.address(), leader.address())
            .deadline(Duration.ofSeconds(30))
            .retryPolicy(RetryPolicy.defaults().withAttemptTimeout(Duration.ofSeconds(1)))
            .build()) {
      both.append(ROOM, HELLO);
      both.append(ROOM, HELLO);
      any.faults().always("Append", Fault::hang);
      for (int i = 0; i < 2; i++) {
        assertThat(both.append(ROOM, HELLO).sequenceId()).isPositive();
      }
    }
  }

  /** Nobody has heard of the nodes for a while, so they seem to be silent. */
  @Test
  void aReadMayTakeMoreThanAThirdOfTheDeadline() {
    for (FakeServer node : List.of(any, leader)) {
      node.faults()
          .always(
              "Heads",
              () -> {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(3_400));
                return null;
              });
    }
    try (TidelineClient both = clientOfBoth()) {
      assertThat(both.head(ROOM).exists()).isFalse();
    }
  }

  /** The first node is silent for a third of the deadline, and answers before the second. */
  @Test
  void aLongSearchGoesOnBesideItsRepetition() {
    assertThat(searchedTwice(null, Fault.hang())).isCompleted();
  }

  @Test
  void aLongSearchThatIsRefusedEndsItsRepetition() {
    Fault refusal = Fault.refuse(Status.Code.INVALID_ARGUMENT, ErrorReason.ERROR_REASON_TOO_MANY);
    assertThat(searchedTwice(refusal, Fault.hang()))
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withMessageContaining("TOO_MANY");
  }

  @Test
  void aLongSearchOutlivesARepetitionThatFails() {
    assertThat(
            searchedTwice(
                null, Fault.refuse(Status.Code.DATA_LOSS, ErrorReason.ERROR_REASON_CORRUPTION)))
        .isCompleted();
  }

  @Test
  void aSearchOnANodeThatHangsEndsWithTheAnswerOfAnother() {
    assertThat(searchedTwice(Fault.hang(), null)).isCompleted();
  }

  /**
   * A search that has ended, and with it both of its attempts, before its deadline. The first is
   * served once there is a second; null is an answer.
   */
  private CompletableFuture<?> searchedTwice(Fault ofFirst, Fault ofSecond) {
    Queue<Context> attempts = new ConcurrentLinkedQueue<>();
    Supplier<Fault> faults =
        () -> {
          attempts.add(Context.current());
          if (attempts.size() > 1) {
            return ofSecond;
          }
          // For long enough that the second one's answer comes first.
          await().during(Duration.ofMillis(200)).until(() -> attempts.size() > 1);
          return ofFirst;
        };
    any.faults().always("SearchMessages", faults);
    leader.faults().always("SearchMessages", faults);
    try (TidelineClient both = clientOfBoth()) {
      CompletableFuture<?> search =
          both.withDeadline(Duration.ofMillis(4_500))
              .search()
              .messagesAsync(SearchSpec.of("chat", Query.all()));
      await().until(() -> search.isDone() && attempts.stream().allMatch(Context::isCancelled));
      assertThat(attempts).hasSize(2).noneMatch(attempt -> attempt.getDeadline().isExpired());
      return search;
    }
  }

  /** Each node takes one call at a time, and longer for all than a silent one is waited for. */
  @Test
  void aBurstIsNotSentAgainWhileItIsServed() {
    any.lead(true);
    for (FakeServer node : List.of(any, leader)) {
      Semaphore turn = new Semaphore(1, true);
      node.faults()
          .always(
              "Append",
              () -> {
                turn.acquireUninterruptibly();
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(15));
                turn.release();
                return null;
              });
    }
    try (TidelineClient both = clientOfBoth()) {
      both.append(ROOM, HELLO);
      List<CompletableFuture<AppendResult>> burst = new ArrayList<>();
      for (int i = 0; i < 500; i++) {
        burst.add(both.appendAsync(ROOM, HELLO));
      }
      assertThat(CompletableFuture.allOf(burst.toArray(CompletableFuture[]::new)))
          .succeedsWithin(30, TimeUnit.SECONDS);
    }
    assertThat(appends(any) + appends(leader)).isEqualTo(501);
  }

  @Test
  void aRouteThatIsWrongIsAskedAnew() {
    awaitDirectAppends();
    leader.lead(false);
    try (FakeServer next = FakeServer.started()) {
      describe(next.address());
      await()
          .until(
              () -> {
                client.append(ROOM, HELLO);
                return appends(next) > 0;
              });
    }
  }

  /** It is cut off from the others, and the node that is asked has no copy and names no leader. */
  @ParameterizedTest
  @ValueSource(strings = {"Append", "BatchAppend", "FanOut"})
  void aFormerLeaderThatOnlyRefusesIsGoneAround(String method) {
    awaitDirectAppends();
    describe(leader.address(), () -> "");
    ErrorDetail away =
        ErrorDetail.newBuilder().setReason(ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE).build();
    BatchAppendResult.Builder refused = BatchAppendResult.newBuilder();
    refused.getErrorBuilder().setCode(Status.Code.UNAVAILABLE.value()).setDetail(away);
    leader.faults().always("Append", () -> Fault.refuse(Status.Code.UNAVAILABLE, away));
    leader
        .services()
        .script(
            "BatchAppend", request -> BatchAppendResponse.newBuilder().addResults(refused).build());
    leader
        .services()
        .script(
            "FanOut",
            request ->
                FanOutResponse.newBuilder().setConversation(refused).addInboxes(refused).build());

    TidelineClient brief = client.withDeadline(Duration.ofSeconds(3));
    switch (method) {
      case "Append" -> assertThat(brief.append(ROOM, HELLO).sequenceId()).isPositive();
      case "BatchAppend" ->
          assertThat(brief.appendAll(List.of(AppendItem.of(ROOM, HELLO))))
              .allMatch(outcome -> outcome.error() == null);
      default -> {
        FanOut.Builder fanOut = FanOut.builder(HELLO).conversation(ROOM);
        fanOut.inboxes("inbox", List.of(Identifier.of("ana")));
        assertThat(brief.fanOut(fanOut.build()).isComplete()).isTrue();
      }
    }
  }

  @Test
  void routesThatCannotBeToldLeaveEveryNodeUsable() {
    any.faults().next("DescribeStore", Fault.refuse(Status.Code.UNAVAILABLE));
    client.append(ROOM, HELLO);
    assertThat(client.append(ROOM, HELLO).sequenceId()).isEqualTo(2);
  }

  private void awaitDirectAppends() {
    await()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .until(
            () -> {
              client.append(ROOM, HELLO);
              return appends(leader) > 0;
            });
  }

  private TidelineClient clientOfBoth() {
    return TidelineClient.builder()
        .addresses(any.address(), leader.address())
        .deadline(Duration.ofSeconds(9))
        .build();
  }

  private static int appends(FakeServer server) {
    return server.services().received("Append", AppendRequest.class).size();
  }

  private void describe(String leaderAddress) {
    describe(leaderAddress, () -> "leader");
  }

  private void describe(String leaderAddress, Supplier<String> leaderId) {
    any.services()
        .script(
            "DescribeStore",
            request ->
                DescribeStoreResponse.newBuilder()
                    .addPartitions(
                        PartitionDescriptor.newBuilder()
                            .addReplicas(
                                ReplicaDescriptor.newBuilder()
                                    .setNodeId("leader")
                                    .setGrpcAddress(leaderAddress))
                            .setLeaderNodeId(leaderId.get()))
                    .build());
  }
}
