package io.tideline.server.replica;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Context;
import io.tideline.server.clock.ManualScheduler;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.pacing.ApplyShares;
import io.tideline.server.slowlog.CallWatch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

@NullMarked
final class CostlyWritesTest {

  private static final int ORDINARY_ROOM = 8 << 10;
  private static final int LARGE_ROOM = 1 << 20;

  private record Started(
      Command.UpdateFields command, CompletableFuture<WriteOutcome<List<CommandResult>>> done) {}

  private final ManualScheduler scheduler = new ManualScheduler();
  private volatile int percent = 20;
  private final ApplyShares shares = new ApplyShares(() -> percent, 2, scheduler);
  private final CostlyWrites writes = new CostlyWrites(7, shares, scheduler);
  private final List<Started> started = new CopyOnWriteArrayList<>();

  @AfterEach
  void endTheWaits() {
    scheduler.advance(CostlyWrites.WAIT_MILLIS_MAX);
  }

  @Test
  void slowWritesGetAFifthOfTheTimeAndOrdinaryOnesPassThem() {
    emptyTheBucket();
    for (int i = 0; i < 10; i++) {
      var _ = submit(1, LARGE_ROOM);
    }
    long from = scheduler.millis();
    for (int turn = 1; turn <= 10; turn++) {
      scheduler.skipPause();
      awaitStarted(2 * turn);
      var _ = submit(1, ORDINARY_ROOM);
      assertThat(started).hasSize(2 * turn + 1);
      apply(2 * turn - 1, 50);
      if (turn < 10) {
        await().until(() -> scheduler.awaitPauses(1).equals(List.of(200L)));
      }
    }
    // The first pause, nine rounds of 250 ms, and the last write.
    assertThat(scheduler.millis() - from).isEqualTo(500 + 9 * 250 + 50);
  }

  @Test
  void writesThatTurnOutCheapNeverPause() {
    for (int i = 0; i < 1_000; i++) {
      var _ = submit(1, LARGE_ROOM);
      assertThat(started).hasSize(i + 1);
      // The entry is long because of the others in it.
      List<Command> entry = new ArrayList<>(Collections.nCopies(200, command(2, ORDINARY_ROOM)));
      entry.add(started.getLast().command());
      writes.applied(entry, MILLISECONDS.toNanos(10));
      started.getLast().done().complete(new WriteOutcome.Applied<>(List.of(), i));
    }
  }

  @Test
  void writesOfUnknownCostAreInFlightOnlyAFewAtATime() {
    for (int i = 0; i < 10; i++) {
      var _ = submit(i, LARGE_ROOM);
    }
    assertThat(started).hasSize(4);

    apply(0, 0);
    awaitStarted(5);
  }

  @Test
  void timelinesTakeTurns() {
    emptyTheBucket();
    for (int timeline : new int[] {1, 1, 1, 2, 3}) {
      var _ = submit(timeline, LARGE_ROOM);
    }
    scheduler.skipPause();
    for (int i = 1; i <= 5; i++) {
      awaitStarted(i + 1);
      apply(i, 0);
    }
    assertThat(started.subList(1, 6))
        .extracting(one -> (int) one.command().timeline()[0])
        .containsExactly(1, 2, 3, 1, 1);
  }

  @Test
  void aWriteThatWaitsAloneIsNeverRefusedButOneWithoutATurnIs() {
    var _ = submit(1, LARGE_ROOM);
    apply(0, 60_000);
    var first = submit(1, LARGE_ROOM);
    var second = submit(1, LARGE_ROOM);

    assertThat(scheduler.skipPause()).isEqualTo(4_000);
    awaitStarted(2);
    assertThat(scheduler.skipPause()).isEqualTo(1_000);
    Refusal refusal = refusalOf(second);
    assertThat(refusal.retryAfterMillis()).isPositive();
    assertThat(refusal.detail()).contains("20%", "partition.costly_writes_percent");
    apply(1, 0);
    assertThat(first.join()).isInstanceOf(WriteOutcome.Applied.class);
  }

  @Test
  void aFullQueueRefusesTheTimelineThatHasFilledIt() {
    emptyTheBucket();
    List<CompletableFuture<WriteOutcome<List<CommandResult>>>> flood = new ArrayList<>();
    // Each holds twice its room, so one more passes 32 MiB.
    for (int i = 0; i < 15; i++) {
      flood.add(submit(1, LARGE_ROOM));
    }

    assertThat(submit(2, LARGE_ROOM)).isNotDone();
    assertThat(flood).filteredOn(CompletableFuture::isDone).containsExactly(flood.getLast());
    assertThat(refusalOf(flood.getLast()).reason()).isEqualTo(Refusal.Reason.COSTLY_WRITES);
  }

  @Test
  void noNumberOfWritesIsRefusedWhileTheyTurnOutCheap() {
    List<CompletableFuture<WriteOutcome<List<CommandResult>>>> burst = new ArrayList<>();
    for (int i = 0; i < 2 * CostlyWrites.WAITING_MAX; i++) {
      burst.add(submit(1, LARGE_ROOM));
    }

    for (int i = 0; i < burst.size(); i++) {
      awaitStarted(i + 1);
      apply(i, 0);
    }
    assertThat(burst).allMatch(write -> write.join() instanceof WriteOutcome.Applied);
  }

  @Test
  void aWriteWhoseCallerHasGoneIsNotStarted() throws Exception {
    emptyTheBucket();
    CompletableFuture<WriteOutcome<List<CommandResult>>> left;
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      left = call.call(() -> submit(1, LARGE_ROOM));
      assertThat(scheduler.awaitPauses(1)).containsExactly(500L);
    }
    scheduler.skipPause();

    assertThat(refusalOf(left).reason()).isEqualTo(Refusal.Reason.COSTLY_WRITES);
    assertThat(started).hasSize(1);
  }

  @Test
  void thePartitionsOfANodeDivideItsShare() {
    shares.noteSlow(8);
    shares.noteSlow(9);
    assertThat(shares.nanosToEarn(10)).isEqualTo(100);

    scheduler.advance(6_000);
    assertThat(shares.nanosToEarn(10)).isEqualTo(50);
  }

  @Test
  void withTheWholeTimeNothingWaits() {
    emptyTheBucket();
    percent = 100;
    for (int i = 0; i < 10; i++) {
      var _ = submit(1, LARGE_ROOM);
    }
    assertThat(started).hasSize(11);
  }

  /** The next turn is in 500 ms. */
  private void emptyTheBucket() {
    var _ = submit(0, LARGE_ROOM);
    apply(0, 300);
  }

  private CompletableFuture<WriteOutcome<List<CommandResult>>> submit(int timeline, int room) {
    Command.UpdateFields command = command(timeline, room);
    return writes.inTurn(
        command,
        CallWatch.OFF,
        () -> {
          Started one = new Started(command, new CompletableFuture<>());
          started.add(one);
          return one.done();
        });
  }

  private static Command.UpdateFields command(int timeline, int room) {
    return new Command.UpdateFields(
        new byte[] {(byte) timeline}, OptionalLong.empty(), room, new byte[0]);
  }

  /** Ends a write, which is charged with so much time. */
  private void apply(int index, long millis) {
    Started one = started.get(index);
    scheduler.advance(millis);
    writes.applied(List.of(one.command()), MILLISECONDS.toNanos(millis) + CostlyWrites.FREE_NANOS);
    one.done().complete(new WriteOutcome.Applied<>(List.of(), index));
  }

  private void awaitStarted(int count) {
    await().until(() -> started.size() >= count);
  }

  private static Refusal refusalOf(CompletableFuture<WriteOutcome<List<CommandResult>>> write) {
    return ((WriteOutcome.Refused<List<CommandResult>>) write.join()).refusal();
  }
}
