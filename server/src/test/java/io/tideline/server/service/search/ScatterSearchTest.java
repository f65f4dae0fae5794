package io.tideline.server.service.search;

import static io.tideline.proto.v1.PartitionAnswer.PARTITION_ANSWER_COMPLETE;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Deadline;
import io.grpc.Status;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.SearchPlan;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.search.query.CompiledSearch;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Which partitions are in an answer, with other nodes that do as the test says. */
final class ScatterSearchTest {

  /** More than are asked at a time. */
  private static final int HANGING = 10;

  private final CompletableFuture<byte[]> hanging = new CompletableFuture<>();

  @Test
  void partitionsThatHangTakeNoHealthyOneOutOfAPartialAnswer() throws Exception {
    Members members =
        new Members(
            "cluster", member("self"), List.of(member("self"), member("hangs"), member("well")));
    ReplicaSearches replicas =
        new ReplicaSearches(
            members,
            (target, method, request, millis, entryBytesMax, onlyIfSmall) -> ask(target.nodeId()),
            MonotonicClock.SYSTEM);
    ScatterSearch scatter =
        new ScatterSearch(
            new ScatterSearch.Ways(null, replicas),
            store(),
            Scope.ALL,
            new CompiledSearch(SearchPlan.getDefaultInstance()),
            result -> 0,
            true,
            new CallContext(
                Deadline.after(10, TimeUnit.SECONDS),
                10_000,
                new CallMemory(1 << 20, MonotonicClock.SYSTEM)));

    scatter.run(null);

    assertThat(scatter.failures()).hasSize(HANGING);
    assertThat(scatter.coverage().getPartitions(HANGING).getAnswer())
        .isEqualTo(PARTITION_ANSWER_COMPLETE);
  }

  /** The one node hangs until the other is asked, so that the test need not wait for a deadline. */
  private CompletableFuture<byte[]> ask(String node) {
    if (node.equals("hangs")) {
      return hanging;
    }
    hanging.completeExceptionally(
        new PeerCalls.PeerCallException(Status.DEADLINE_EXCEEDED.asRuntimeException(), true));
    return CompletableFuture.completedFuture(new byte[0]);
  }

  private static Member member(String id) {
    return new Member(id, id + ":1", id + ":2");
  }

  /** Only its last partition is on the node that is well. */
  private static StoreDescriptor store() {
    return StoreDescriptor.of(
        StoreRecord.newBuilder().setStoreId(1).setName("im").build(),
        IntStream.rangeClosed(0, HANGING)
            .mapToObj(
                i ->
                    new PartitionDescriptor(
                        i + 1,
                        1,
                        i == 0 ? new byte[0] : new byte[] {(byte) i},
                        i == HANGING ? new byte[0] : new byte[] {(byte) (i + 1)},
                        List.of(i == HANGING ? "well" : "hangs"),
                        1,
                        1))
            .map(partition -> partition.toRecord(false))
            .toList());
  }
}
