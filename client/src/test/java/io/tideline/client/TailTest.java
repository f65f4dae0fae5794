package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.tideline.client.testing.FakeServer;
import io.tideline.client.testing.Fault;
import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.TailRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TailTest {

  private static final Duration LONG = Duration.ofSeconds(20);
  private static final Identifier ANA = Identifier.of("ana");
  private static final TimelineKey INBOX = new TimelineKey("inbox", ANA);

  private final FakeServer server = FakeServer.started();
  private final TidelineClient client = TidelineClient.connect(server.address());

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  /** The fake sends two entries and then breaks off, again and again. */
  @Test
  void aStreamThatBreaksIsOpenedAgainWhereItStood() throws Exception {
    append(6);
    server
        .faults()
        .next(
            "Tail",
            Fault.loseAnswer(Status.Code.UNAVAILABLE),
            Fault.refuse(Status.Code.UNAVAILABLE, ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE),
            Fault.loseAnswer(Status.Code.UNAVAILABLE));
    try (Tail tail = client.tail(TailSpec.builder("inbox").after(ANA, 1).build())) {
      assertThat(take(tail, 5)).containsExactly(2L, 3L, 4L, 5L, 6L);
      assertThat(tail.positions()).containsEntry(INBOX, 6L);
    }
    List<TailRequest> calls = server.services().received("Tail", TailRequest.class);
    assertThat(calls.stream().map(call -> call.getPositions(0).getAfterSequenceId()))
        .containsExactly(1L, 3L, 3L, 5L);
    assertThat(calls).map(TailRequest::getStoreId).containsExactly(0L, 1L, 1L, 1L);
  }

  /** The next stream asks for what comes after the events of the one before: they have arrived. */
  @Test
  void itStandsWhereTheApplicationIsAndNotWhereItHasRead() throws Exception {
    append(4);
    server.faults().next("Tail", Fault.loseAnswer(Status.Code.UNAVAILABLE));
    try (Tail tail = client.tail(TailSpec.builder("inbox").after(ANA, 0).build())) {
      await().until(() -> server.services().received("Tail", TailRequest.class).size() == 2);
      assertThat(tail.positions()).containsEntry(INBOX, 0L);
      long taken = take(tail, 1).stream().mapToLong(id -> id).max().orElseThrow();
      assertThat(tail.positions()).containsEntry(INBOX, taken);
    }
  }

  /** Every stream breaks, and leaves events that are taken while the next one begins. */
  @Test
  void nothingIsLostThatIsTakenWhileAStreamBegins() throws Exception {
    int timelines = 6;
    int breaks = 30;
    TailSpec.Builder spec = TailSpec.builder("inbox");
    for (int i = 0; i < timelines; i++) {
      Identifier timeline = Identifier.of(i);
      spec.after(timeline, 0);
      for (int entry = 0; entry < 2 * breaks; entry++) {
        client.append(new TimelineKey("inbox", timeline), Message.of("text", "hello"));
      }
    }
    Fault[] faults = new Fault[breaks];
    Arrays.fill(faults, Fault.loseAnswer(Status.Code.UNAVAILABLE));
    server.faults().next("Tail", faults);
    Random pauses = new Random(TestSeed.pick());
    try (TidelineClient hurried =
            TidelineClient.builder()
                .addresses(server.address())
                .build(ManualClock.eager(0), () -> {});
        Tail tail = hurried.tail(spec.build())) {
      for (int taken = 0; taken < 2 * breaks * timelines; ) {
        taken += take(tail, 1).size();
        LockSupport.parkNanos(pauses.nextInt(500_000));
      }
    }
  }

  @Test
  void itSurvivesTheServersRestart() throws Exception {
    append(2);
    try (Tail tail = client.tail(TailSpec.builder("inbox").after(ANA, 0).build())) {
      assertThat(take(tail, 2)).containsExactly(1L, 2L);
      server.kill();
      // Before the tail is back: the fake tells it only what is there when it comes.
      BatchAppendItem hello =
          BatchAppendItem.newBuilder()
              .setTimeline(WireValues.toWire(ANA))
              .setMessage(WireValues.toWire(Message.of("text", "hello")))
              .build();
      var unused =
          server
              .services()
              .store("inbox")
              .appendAll(BatchAppendRequest.newBuilder().addItems(hello).addItems(hello).build());
      server.start();
      assertThat(take(tail, 2)).containsExactly(3L, 4L);
    }
  }

  @Test
  void whatCannotBeMendedIsThrown() throws Exception {
    server
        .faults()
        .next(
            "Tail", Fault.refuse(Status.Code.NOT_FOUND, ErrorReason.ERROR_REASON_STORE_NOT_FOUND));
    try (Tail tail = client.tail(TailSpec.builder("inbox").after(ANA, 0).build())) {
      assertThatThrownBy(() -> tail.next(LONG))
          .isInstanceOfSatisfying(
              TidelineException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.STORE_NOT_FOUND));
    }
  }

  @Test
  void aDamagedTimelineEndsNothingButItself() throws Exception {
    append(2);
    Identifier bob = Identifier.of("bob");
    server.services().store("inbox").damage(WireValues.toWire(bob));
    try (Tail tail = client.tail(TailSpec.builder("inbox").after(bob, -7).after(ANA, 0).build())) {
      TailEvent.Entries event = (TailEvent.Entries) tail.next(LONG).orElseThrow();
      assertThatThrownBy(() -> event.result().orThrow())
          .isInstanceOfSatisfying(
              TidelineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.CORRUPTION));
      assertThat(take(tail, 2)).containsExactly(1L, 2L);
      assertThat(tail.positions()).containsEntry(new TimelineKey("inbox", bob), -7L);
    }
  }

  @Test
  void aClosedTailTellsNothingAndNothingIsAwaited() throws Exception {
    Tail tail = client.tail(TailSpec.builder("inbox").after(ANA, 0).build());
    assertThat(tail.next(Duration.ofMillis(1))).isEmpty();
    assertThat(tail.isClosed()).isFalse();
    tail.close();
    assertThat(tail.isClosed()).isTrue();
    assertThat(tail.next(LONG)).isEmpty();
    Tail other = client.tail(TailSpec.builder("inbox").after(ANA, 0).build());
    client.close();
    assertThat(other.next(LONG)).isEmpty();
  }

  @Test
  void aLoopOnAClosedTailWaitsAndNeverFails() throws Exception {
    Tail tail = client.tail(TailSpec.builder("inbox").after(ANA, 0).build());
    client.close();
    for (int round = 0; round < 3; round++) {
      assertThat(tail.next(LONG)).isEmpty();
    }

    // Only a call that waits notices an interrupt.
    Thread.currentThread().interrupt();
    try {
      assertThatThrownBy(() -> tail.next(LONG)).isInstanceOf(InterruptedException.class);
    } finally {
      var unused = Thread.interrupted();
    }
  }

  /** A server takes 1,000 streams on one connection. */
  @Test
  void anyNumberOfTailsLeavesRoomForOtherCalls() throws Exception {
    for (int i = 0; i < 1_050; i++) {
      Tail unused = client.tail(TailSpec.builder("inbox").after(ANA, 0).build());
    }
    await().until(() -> server.services().received("Tail", TailRequest.class).size() == 1_050);
    assertThat(client.append(INBOX, Message.of("text", "hello")).sequenceId()).isEqualTo(1);
  }

  @Test
  void whatCannotBeTailedIsRefusedBeforeItIsSent() {
    TailSpec.Builder most = TailSpec.builder("inbox");
    IntStream.range(0, Limits.ITEMS_MAX).forEach(i -> most.after(Identifier.of(i), 0));
    try (Tail tail = client.tail(most.build())) {
      assertThatThrownBy(() -> tail.add(ANA, 0)).hasMessageContaining("number of timelines");
    }
    assertThatThrownBy(() -> most.after(ANA, 0).build())
        .hasMessageContaining("number of positions");
    assertThatThrownBy(() -> TailSpec.builder("inbox").heartbeat(Duration.ofMillis(1)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("heartbeat");
  }

  private void append(int count) {
    for (int i = 0; i < count; i++) {
      client.append(INBOX, Message.of("text", "hello"));
    }
  }

  private static List<Long> take(Tail tail, int count) throws InterruptedException {
    List<Long> ids = new ArrayList<>();
    while (ids.size() < count) {
      Optional<TailEvent> event = tail.next(LONG);
      assertThat(event).as("after %s", ids).isPresent();
      if (event.get() instanceof TailEvent.Entries news) {
        news.result().entries().forEach(entry -> ids.add(entry.sequenceId()));
      }
    }
    return ids;
  }
}
