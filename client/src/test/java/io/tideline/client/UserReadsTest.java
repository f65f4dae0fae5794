package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.tideline.client.testing.FakeServer;
import io.tideline.client.testing.Fault;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.DescribeStoreResponse;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.ListConversationsResponse;
import io.tideline.proto.v1.PartitionDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Where a messenger's reads go, and when they are repeated. */
class UserReadsTest {

  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final String LIST = "ListUserConversations";

  private final FakeServer a = FakeServer.started();
  private final FakeServer b = FakeServer.started();
  private final FakeServer unnamed = FakeServer.started();
  private final ManualClock clock = ManualClock.stepped();
  private final TidelineClient client =
      TidelineClient.builder()
          .addresses(a.address() + ", " + b.address())
          .retryPolicy(RetryPolicy.never())
          .build(clock, () -> {});
  private final Messenger chat = client.messenger("chat");

  @AfterEach
  void close() {
    client.close();
    List.of(a, b, unnamed).forEach(FakeServer::close);
  }

  @Test
  void syncsAndTailsGoToTheInbox() {
    place("in", unnamed);
    repeatUntilReceived(unnamed, "SyncInbox", this::sync);
    DeviceTail tail = chat.tail("ana", DevicePosition.NOW);
    await().until(() -> calls(unnamed, "TailInbox") == 1);
    tail.close();
  }

  @Test
  void listsBadgesAndSearchesGoToTheMemberships() {
    place("of", unnamed);
    repeatUntilReceived(unnamed, "TotalUnread", () -> chat.unread("ana"));

    assertThat(chat.conversations("ana")).isEmpty();
    chat.search("ana", "word");

    assertThat(calls(unnamed, LIST)).isOne();
    assertThat(calls(unnamed, "SearchMessages")).isOne();
  }

  @Test
  void readsGoToTheLeaderThatAReplicaNamesAndAvoidItForAWhileAfterAFailure() {
    try (FakeServer follower = FakeServer.started()) {
      place("in", follower, unnamed);
      DescribeStoreResponse.Builder led = description(List.of(follower, unnamed)).toBuilder();
      led.getPartitionsBuilder(0).setLeaderNodeId(unnamed.address());
      List.of(follower, unnamed)
          .forEach(it -> it.services().script("DescribeStore", request -> led.build()));
      await().until(() -> syncsOn(unnamed) == 10);

      unnamed.faults().always("SyncInbox", () -> Fault.refuse(Status.Code.UNAVAILABLE));
      assertThatThrownBy(this::sync).matches(UserReadsTest::isUnavailable);
      unnamed.faults().clear();
      await().until(() -> syncsOn(follower) == 10);

      clock.advance(REFRESH_NANOS);
      await().until(() -> syncsOn(unnamed) == 10);
    }
  }

  /** Of ten. */
  private int syncsOn(FakeServer node) {
    int before = calls(node, "SyncInbox");
    for (int i = 0; i < 10; i++) {
      sync();
    }
    return calls(node, "SyncInbox") - before;
  }

  @Test
  void readsLeaveAReplicaThatRefusesAndKeepToTheNext() {
    try (FakeServer other = FakeServer.started()) {
      place("in", unnamed, other);
      other.faults().always("SyncInbox", () -> Fault.refuse(Status.Code.UNAVAILABLE));
      repeatUntilReceived(unnamed, "SyncInbox", this::sync);
      other.faults().clear();
      unnamed.faults().always("SyncInbox", () -> Fault.refuse(Status.Code.UNAVAILABLE));
      await()
          .ignoreExceptionsMatching(UserReadsTest::isUnavailable)
          .until(
              () -> {
                sync();
                return true;
              });
      int served = calls(other, "SyncInbox");
      for (int i = 0; i < 10; i++) {
        sync();
      }
      assertThat(calls(other, "SyncInbox")).isEqualTo(served + 10);
    }
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void aClientThatMayNotSeePartitionsAsksOnce(boolean isDenied) {
    if (isDenied) {
      for (FakeServer node : List.of(a, b)) {
        node.faults().always("DescribeStore", () -> Fault.refuse(Status.Code.PERMISSION_DENIED));
      }
    }
    sync();
    await().until(() -> calls(a, "DescribeStore") + calls(b, "DescribeStore") == 1);
    for (int i = 0; i < 20; i++) {
      sync();
      clock.advance(REFRESH_NANOS);
    }
    assertThat(calls(a, "DescribeStore") + calls(b, "DescribeStore")).isOne();
  }

  @ParameterizedTest
  @CsvSource({"0, 1, false", "2, 3, false", "9, 4, true"})
  void aPageWithUnavailableRowsIsRepeatedThreeTimesAtMost(
      int failures, int calls, boolean hasError) {
    a.services().script(LIST, request -> page(calls(a, LIST) <= failures));
    assertThat(firstRow().error() != null).isEqualTo(hasError);
    assertThat(calls(a, LIST)).isEqualTo(calls);
  }

  @Test
  void aFailedRepetitionLeavesThePageBeforeIt() {
    a.services().script(LIST, request -> page(true));
    a.faults().always(LIST, () -> calls(a, LIST) > 1 ? Fault.refuse(Status.Code.INTERNAL) : null);
    assertThat(firstRow().error()).hasMessageContaining("PARTITION_UNAVAILABLE");
  }

  private Conversation firstRow() {
    try (TidelineClient eager =
        TidelineClient.builder().addresses(a.address()).build(ManualClock.eager(0), () -> {})) {
      return eager.messenger("chat").conversations("ana").iterator().next();
    }
  }

  private static ListConversationsResponse page(boolean isUnavailable) {
    ListConversationsResponse.Builder page = ListConversationsResponse.newBuilder();
    var row = page.addConversationsBuilder().setTimeline(WireValues.toWire(Identifier.of("team")));
    row.getCoverageBuilder()
        .setStatus(io.tideline.proto.v1.CoverageStatus.COVERAGE_STATUS_COMPLETE);
    if (isUnavailable) {
      row.getErrorBuilder()
          .setCode(Status.Code.UNAVAILABLE.value())
          .getDetailBuilder()
          .setReason(ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE);
    }
    return page.build();
  }

  /** The inboxes are the store "in", the memberships "of". Other stores have no replicas. */
  private void place(String store, FakeServer... replicas) {
    for (FakeServer node : List.of(a, b)) {
      node.services()
          .script(
              "DescribeStore",
              request ->
                  description(
                      ((DescribeStoreRequest) request).getName().equals(store)
                          ? List.of(replicas)
                          : List.of()));
    }
  }

  private static DescribeStoreResponse description(List<FakeServer> replicas) {
    DescribeStoreResponse.Builder reply = DescribeStoreResponse.newBuilder();
    reply
        .getStoreBuilder()
        .getOptionsBuilder()
        .setDelivery(DeliverySettings.of("in", "of").toWire());
    PartitionDescriptor.Builder partition = reply.addPartitionsBuilder();
    for (FakeServer node : replicas) {
      partition.addReplicasBuilder().setNodeId(node.address()).setGrpcAddress(node.address());
    }
    return reply.build();
  }

  private static boolean isUnavailable(Throwable error) {
    return error instanceof TidelineException refusal && refusal.isRetryable();
  }

  private void sync() {
    chat.sync("ana", DevicePosition.NOW);
  }

  private static void repeatUntilReceived(FakeServer node, String method, Runnable call) {
    await()
        .pollInterval(Duration.ofMillis(10))
        .ignoreExceptionsMatching(UserReadsTest::isUnavailable)
        .until(
            () -> {
              call.run();
              return calls(node, method) > 0;
            });
  }

  private static int calls(FakeServer node, String method) {
    return node.services().received(method, com.google.protobuf.Message.class).size();
  }
}
