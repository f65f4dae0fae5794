package io.tideline.server.service.search;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INDEX_REBUILDING;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEARCH_BUSY;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import io.grpc.Status;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.PartitionHit;
import io.tideline.proto.internal.v1.PartitionResult;
import io.tideline.proto.internal.v1.PartitionSearch;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Which replica answers a search, with other nodes that do as the test says. */
final class ReplicaSearchesTest {

  private static final PartitionDescriptor PARTITION =
      new PartitionDescriptor(
          7, 1, new byte[0], new byte[0], List.of("leader", "follower", "self"), 1, 1);

  private final Map<String, CompletableFuture<byte[]>> answers =
      Map.of(
          "leader",
          new CompletableFuture<>(),
          "follower",
          new CompletableFuture<>(),
          "self",
          new CompletableFuture<>());
  private final List<String> asked = new CopyOnWriteArrayList<>();
  private final ReplicaSearches searches =
      new ReplicaSearches(
          new Members(
              "cluster",
              member("self"),
              List.of(member("leader"), member("follower"), member("self"))),
          (target, method, request, millis, entryBytesMax, onlyIfSmall) -> ask(target.nodeId()),
          MonotonicClock.SYSTEM);

  private static Member member(String id) {
    return new Member(id, id + ":1", id + ":2");
  }

  private CompletableFuture<byte[]> ask(String node) {
    asked.add(node);
    return answers.get(node);
  }

  private String search() throws Exception {
    CallContext context =
        new CallContext(
            Deadline.after(1, TimeUnit.MINUTES),
            60_000,
            new CallMemory(1 << 20, MonotonicClock.SYSTEM));
    return searches
        .search(
            PARTITION,
            within -> PartitionResult.parseFrom(ask("self").get()),
            PartitionSearch::getDefaultInstance,
            context)
        .take()
        .getHits(0)
        .getHit()
        .toStringUtf8();
  }

  private void answer(String node) {
    answers
        .get(node)
        .complete(
            PartitionResult.newBuilder()
                .addHits(PartitionHit.newBuilder().setHit(ByteString.copyFromUtf8(node)))
                .build()
                .toByteArray());
  }

  private void refuse(String node, ErrorReason reason) {
    Failure failure = Failure.of(reason, "as the test says");
    answers
        .get(node)
        .completeExceptionally(
            node.equals("self")
                ? failure.toException()
                : new PeerCalls.PeerCallException(ErrorMapper.toStatus(failure), true));
  }

  @AfterEach
  void endWhatHangs() {
    answers.keySet().forEach(this::answer);
  }

  @Test
  void aSilentReplicaIsPassedAndAskedLastTheNextTime() throws Exception {
    answer("follower");

    assertThat(search()).isEqualTo("follower");
    assertThat(search()).isEqualTo("follower");
    assertThat(asked).startsWith("self", "follower").containsOnlyOnce("self");
  }

  @Test
  void losingTheRaceOfALongSearchIsNotHeldAgainstAReplica() throws Exception {
    FutureTask<String> search = new FutureTask<>(this::search);
    Thread.ofVirtual().start(search);
    Awaitility.await().until(() -> asked.size() == 3);
    answer("follower");
    assertThat(search.get()).isEqualTo("follower");

    answer("self");
    assertThat(search()).isEqualTo("self");
  }

  @Test
  void aSlowReplicaIsNotGivenUpForOthers() throws Exception {
    refuse("follower", ERROR_REASON_SEARCH_BUSY);
    FutureTask<String> search = new FutureTask<>(this::search);
    Thread.ofVirtual().start(search);
    Awaitility.await().until(() -> asked.size() == 3);
    answer("self");

    assertThat(search.get()).isEqualTo("self");
  }

  @Test
  void anIndexThatIsBeingBuiltSaysMoreThanANodeThatIsDown() {
    refuse("self", ERROR_REASON_INDEX_REBUILDING);
    refuse("follower", ERROR_REASON_PARTITION_UNAVAILABLE);
    answers
        .get("leader")
        .completeExceptionally(
            new PeerCalls.PeerCallException(Status.UNAVAILABLE.asRuntimeException(), false));

    assertThatThrownBy(this::search).hasMessageContaining("INDEX_REBUILDING");
  }

  @Test
  void aSilentReplicaIsNotWaitedForWhileTheOthersAreBeingSplit() {
    Failure split =
        Failure.of(ERROR_REASON_PARTITION_UNAVAILABLE, "was split").withRetryAfterMillis(10);
    answers.get("self").completeExceptionally(split.toException());
    refuse("follower", ERROR_REASON_PARTITION_UNAVAILABLE);

    assertThatThrownBy(this::search).hasMessageContaining("was split");
  }

  @Test
  void aSearchThatIsWrongIsNotPassedOn() {
    refuse("self", ERROR_REASON_TOO_MANY);

    assertThatThrownBy(this::search).hasMessageContaining("TOO_MANY");
    assertThat(asked).doesNotContain("leader");
  }
}
