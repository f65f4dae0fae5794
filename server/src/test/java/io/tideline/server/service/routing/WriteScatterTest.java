package io.tideline.server.service.routing;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DISK_FULL;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REPLICA_FAILED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.Context;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.PartitionRecord;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.Samples;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.SessionToken;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** An item is its own key. The store is split at "b" and "c"; the last partition is unusable. */
final class WriteScatterTest {

  private static final StoreDescriptor STORE =
      StoreDescriptor.of(
          StoreRecord.newBuilder()
              .setStoreId(1)
              .setName("im")
              .addAllIdentifierSchema(Samples.schema(IdentifierType.IDENTIFIER_TYPE_STRING))
              .setState(StoreState.LIVE)
              .build(),
          List.of(partition(1, "", "b"), partition(2, "b", "c"), partition(3, "c", "")));

  private final List<List<String>> proposed = new ArrayList<>();

  @Test
  void eachPartitionGetsOneEntryAndResultsKeepTheirPlaces() throws Exception {
    WriteScatter.Answer<String> answer = answer(scatter("b1", "a1", "b2"));

    assertThat(proposed).containsExactly(List.of("b1", "b2"), List.of("a1"));
    assertThat(answer.results()).containsExactly("b1", "a1", "b2");
    assertThat(answer.sessionToken()).isEqualTo(SessionToken.NONE.and(2, 1).and(1, 2).encode());
  }

  @Test
  void aPartitionFailsOnlyItsOwnItems() throws Exception {
    assertThat(answer(scatter("a full", "b", "c", "a2")).results())
        .containsExactly("DISK_FULL", "b", "REPLICA_FAILED", "DISK_FULL");
    assertThat(answer(scatter("a hangs", "b")).results()).containsExactly("OUTCOME_UNKNOWN", "b");
  }

  @Test
  void theCallIsRefusedOnlyIfCertainlyNothingWasWritten() throws Exception {
    Failure refusal = failure(() -> answer(scatter("a full", "b full")));

    assertThat(refusal.reason()).isEqualTo(ERROR_REASON_DISK_FULL);
    assertThat(refusal.store()).isEqualTo("im");
    assertThat(answer(scatter("a full", "b lost")).results())
        .containsExactly("DISK_FULL", "OUTCOME_UNKNOWN");
  }

  @Test
  void aRefusalHoldsForThePartitionsLaterEntries() throws Exception {
    WriteScatter<String> scatter = scatter("a lost", "a2", "a full", "a4");
    scatter.limitEntries(_ -> 1);

    assertThat(answer(scatter).results())
        .containsExactly("OUTCOME_UNKNOWN", "a2", "DISK_FULL", "DISK_FULL");
    assertThat(proposed).containsExactly(List.of("a lost"), List.of("a2"), List.of("a full"));
  }

  @Test
  void anEntryWaitsOnlyForThoseOfItsPartition() throws Exception {
    WriteScatter<String> scatter = scatter("a hangs", "a2", "b");
    scatter.limitEntries(_ -> 1);

    assertThat(answer(scatter).results())
        .containsExactly("OUTCOME_UNKNOWN", "OUTCOME_UNKNOWN", "b");
    assertThat(proposed).containsExactly(List.of("a hangs"), List.of("b"));
  }

  @Test
  void aWriteOfAllFailsWithAnyPartition() {
    assertThat(failure(() -> scatter("a", "c").writeAll(this::write, _ -> {})).reason())
        .isEqualTo(ERROR_REASON_REPLICA_FAILED);
    assertThat(proposed).isEmpty();
    assertThat(failure(() -> scatter("a", "b full").writeAll(this::write, _ -> {})).reason())
        .isEqualTo(ERROR_REASON_DISK_FULL);
    assertThat(failure(() -> scatter("a full", "b lost").writeAll(this::write, _ -> {})).reason())
        .isEqualTo(ERROR_REASON_OUTCOME_UNKNOWN);
  }

  @Test
  void aCompleteWriteRepeatsOnlyWhatWasRefused() throws Exception {
    assertThat(completeWhileBSplits(false)).containsExactly("a", "b");
    assertThat(proposed).containsExactly(List.of("a"), List.of("b"), List.of("b"));
  }

  @Test
  void aCompleteWriteThatRunsOutOfTimeSaysWhatWasWritten() {
    Failure failure = failure(() -> completeWhileBSplits(true));

    assertThat(failure.reason()).isEqualTo(ERROR_REASON_OUTCOME_UNKNOWN);
    assertThat(failure.message()).contains("1 of 2").doesNotContain("nothing was done");
  }

  /** Returns the results. The first write of "b" is refused. */
  private List<String> completeWhileBSplits(boolean callerGoes) throws Exception {
    try (Context.CancellableContext caller = Context.ROOT.withCancellation()) {
      FakeStores node =
          FakeStores.of(
              STORE,
              _ -> {
                if (callerGoes && !proposed.isEmpty()) {
                  caller.cancel(null);
                }
              },
              (_, method, _) -> {
                throw new UnsupportedOperationException(method);
              });
      CallMemory memory = new CallMemory(1 << 20, MonotonicClock.SYSTEM);
      CallContext context = caller.call(() -> new CallContext(null, 60_000, memory));
      context.mayTakeLong();
      WriteScatter.Writer<String, String> writer =
          (_, items) -> {
            proposed.add(items);
            return CompletableFuture.completedFuture(
                proposed.size() == 2
                    ? new WriteOutcome.Refused<>(
                        new Refusal(Refusal.Reason.SPLIT, "split", 0, 0, 1))
                    : new WriteOutcome.Applied<>(items.getFirst(), 1));
          };
      var write = new CompleteWrite<>(node.stores(), item -> item.getBytes(UTF_8), writer, context);
      return write.write(STORE, List.of("a", "b"), 0).stream()
          .map(WriteScatter.Written::result)
          .toList();
    }
  }

  private static WriteScatter<String> scatter(String... items) {
    FakeStores node =
        FakeStores.of(
            STORE,
            partitionId -> {
              if (partitionId == 3) {
                throw Failure.of(ERROR_REASON_REPLICA_FAILED, "").toException();
              }
            },
            (_, method, _) -> {
              throw new UnsupportedOperationException(method);
            });
    // An outcome is there at once or never, so the call need not wait.
    CallContext context = new CallContext(null, 0, new CallMemory(1 << 20, MonotonicClock.SYSTEM));
    WriteScatter<String> scatter = new WriteScatter<>(node.stores(), context);
    for (String item : items) {
      scatter.add(STORE, item.getBytes(UTF_8), item);
    }
    return scatter;
  }

  private WriteScatter.Answer<String> answer(WriteScatter<String> scatter) throws Exception {
    return scatter
        .planAnswer(
            this::write,
            (items, index, _) -> items.get(index),
            error -> ErrorMapper.fromItemError(error).reason().name().replace("ERROR_REASON_", ""))
        .run();
  }

  /** The first item names the outcome. */
  private CompletableFuture<WriteOutcome<List<String>>> write(Partition to, List<String> items) {
    assertThat(to.partitionId()).isEqualTo(items.getFirst().startsWith("a") ? 1 : 2);
    proposed.add(items);
    return switch (items.getFirst().substring(1)) {
      case " full" ->
          completedFuture(
              new WriteOutcome.Refused<>(Refusal.of(Refusal.Reason.DISK_FULL, "full", 1)));
      case " lost" -> completedFuture(new WriteOutcome.Unknown<>("lost"));
      case " hangs" -> new CompletableFuture<>();
      default -> completedFuture(new WriteOutcome.Applied<>(items, proposed.size()));
    };
  }

  private static Failure failure(ThrowingCallable call) {
    return catchThrowableOfType(FailureException.class, call).failure();
  }

  private static PartitionRecord partition(long id, String start, String end) {
    return new PartitionDescriptor(
            id, 1, start.getBytes(UTF_8), end.getBytes(UTF_8), List.of(), 1, 1)
        .toRecord(false);
  }
}
