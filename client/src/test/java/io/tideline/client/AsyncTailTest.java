package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;
import static org.awaitility.Awaitility.await;

import io.grpc.Deadline;
import io.grpc.Status;
import io.tideline.client.testing.FakeServer;
import io.tideline.client.testing.Fault;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.TailRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The fake server tells a stream two entries of each timeline, and then nothing. */
class AsyncTailTest {

  private static final Duration LONG = Duration.ofSeconds(20);
  private static final TimelineKey ANA = TimelineKey.of("inbox", "ana");
  private static final TimelineKey BOB = TimelineKey.of("inbox", "bob");

  /** An event, and what says that it is handled. */
  private record Told(String what, CompletableFuture<Void> handled) {}

  private final FakeServer server = FakeServer.started();
  private final TidelineClient client = TidelineClient.connect(server.address());
  private final BlockingQueue<Told> told = new LinkedBlockingQueue<>();

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  @Test
  void anEventComesAndItsPositionMovesOnlyWhenTheLastOneIsHandled() throws Exception {
    AsyncTail tail = tail(ANA, BOB);
    Told first = next("ana 1..2");
    assertThat(told.poll(100, TimeUnit.MILLISECONDS)).isNull();
    assertThat(tail.positions()).containsOnly(entry(ANA, 0L), entry(BOB, 0L));

    first.handled.complete(null);
    next("bob 1..2");
    assertThat(tail.positions()).containsOnly(entry(ANA, 2L), entry(BOB, 0L));
  }

  @Test
  void timelinesAreAddedWhileItRunsAndTheOthersGoOnWhereTheyStood() throws Exception {
    AsyncTail tail = tail();
    fill(ANA);
    fill(BOB);
    assertThat(tail.add(ANA.identifier(), 0)).isTrue();
    next("ana 1..2").handled.complete(null);

    assertThat(tail.add(ANA.identifier(), 0)).isFalse();
    assertThat(tail.add(BOB.identifier(), 3)).isTrue();
    next("ana 3..4").handled.complete(null);
    next("bob 4..4").handled.complete(null);
    assertThat(server.services().received("Tail", TailRequest.class)).hasSize(2);
  }

  @Test
  void whatWasFetchedOrIsBeingHandledOfARemovedTimelineDoesNotCountWhenItIsAddedAgain()
      throws Exception {
    AsyncTail tail = tail(ANA, BOB);
    Told old = next("ana 1..2");
    assertThat(tail.remove(ANA.identifier())).as("it was told").hasValue(2);
    assertThat(tail.remove(BOB.identifier())).hasValue(0);
    assertThat(tail.remove(BOB.identifier())).isEmpty();
    tail.add(ANA.identifier(), 1);
    old.handled.complete(null);

    next("ana 2..3");
    assertThat(tail.positions()).containsOnly(entry(ANA, 1L));
  }

  @Test
  void changesWithoutAPauseLeaveTheOthersTheirEvents() throws Exception {
    AsyncTail tail = tail(ANA);
    Deadline end = Deadline.after(LONG.toSeconds(), TimeUnit.SECONDS);
    for (String expected : List.of("ana 1..2", "ana 3..4")) {
      while (told.isEmpty() && !end.isExpired()) {
        tail.add(BOB.identifier(), 0);
        tail.remove(BOB.identifier());
        LockSupport.parkNanos(100_000);
      }
      assertThat(told).as("while the changes go on").isNotEmpty();
      next(expected).handled.complete(null);
    }
  }

  @Test
  void aHandlerThatFailsEndsItBeforeItsEvent() throws Exception {
    AsyncTail tail = tail(ANA, BOB);
    IllegalStateException failure = new IllegalStateException("the socket is closed");
    next("ana 1..2").handled.completeExceptionally(failure);

    assertThat(tail.ended())
        .failsWithin(LONG)
        .withThrowableOfType(ExecutionException.class)
        .havingCause()
        .isSameAs(failure);
    assertThat(tail.positions()).containsEntry(ANA, 0L);
    assertThat(told).isEmpty();
  }

  @Test
  void aRefusalEndsIt() {
    server
        .faults()
        .next(
            "Tail", Fault.refuse(Status.Code.NOT_FOUND, ErrorReason.ERROR_REASON_STORE_NOT_FOUND));

    assertThat(tail(ANA).ended())
        .failsWithin(LONG)
        .withThrowableOfType(ExecutionException.class)
        .withMessageContaining("STORE_NOT_FOUND");
  }

  @Test
  void itEndsWithTheClientWhenItsLastEventIsHandled() throws Exception {
    AsyncTail idle = tail();
    AsyncTail tail = tail(ANA, BOB);
    Told last = next("ana 1..2");
    client.close();
    await().atMost(LONG).until(() -> idle.ended().isDone());
    assertThat(tail.ended()).isNotDone();

    last.handled.complete(null);
    assertThat(tail.ended()).succeedsWithin(LONG);
    assertThat(tail.positions()).containsEntry(ANA, 2L);
    assertThat(told).isEmpty();
    assertThat(tail().ended()).as("of a closed client").succeedsWithin(LONG);
  }

  private AsyncTail tail(TimelineKey... timelines) {
    TailSpec.Builder spec = TailSpec.builder("inbox");
    for (TimelineKey timeline : timelines) {
      fill(timeline);
      spec.after(timeline.identifier(), 0);
    }
    return client.tailAsync(
        spec.build(),
        event -> {
          SyncResult news = ((TailEvent.Entries) event).result();
          List<Entry> entries = news.entries();
          String what =
              "%s %d..%d"
                  .formatted(
                      ((Value.Text) news.timeline().identifier().values().get(0)).value(),
                      entries.get(0).sequenceId(),
                      entries.get(entries.size() - 1).sequenceId());
          Told one = new Told(what, new CompletableFuture<>());
          told.add(one);
          return one.handled;
        });
  }

  private void fill(TimelineKey timeline) {
    for (int i = 0; i < 4; i++) {
      client.append(timeline, Message.of("text", "hello"));
    }
  }

  private Told next(String expected) throws InterruptedException {
    Told next = told.poll(LONG.toSeconds(), TimeUnit.SECONDS);
    assertThat(next).extracting(Told::what).isEqualTo(expected);
    return next;
  }
}
