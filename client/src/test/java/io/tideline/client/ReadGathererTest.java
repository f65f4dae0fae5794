package io.tideline.client;

import static io.tideline.client.ReadGatherer.CALLS_AT_ONCE;
import static io.tideline.client.ReadGatherer.READS_MAX;
import static io.tideline.client.ReadGatherer.WAIT_NANOS_MAX;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.tideline.client.testing.FakeServer;
import io.tideline.client.testing.Fault;
import io.tideline.proto.v1.BatchReadRequest;
import io.tideline.proto.v1.BatchReadResponse;
import io.tideline.proto.v1.ReadResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Reads share calls only while the client is busy, and nobody can tell by their results. */
@Timeout(60)
class ReadGathererTest {

  private final FakeServer server = FakeServer.started();
  private final ManualClock clock = ManualClock.stepped();
  private final List<CompletableFuture<Page>> stuck = new ArrayList<>();
  private TidelineClient client = connect(true);

  private TidelineClient connect(boolean gathers) {
    return TidelineClient.builder()
        .addresses(server.address())
        .deadline(Duration.ofMinutes(1))
        .gatherReads(gathers)
        .build(clock, () -> {});
  }

  @AfterEach
  void close() {
    stuck.forEach(read -> read.cancel(true));
    client.close();
    server.close();
  }

  /** Timeline number n has n + 1 entries. */
  private void beBusy(int timelines) throws InterruptedException {
    for (int number = 0; number < timelines; number++) {
      client.appendAll(
          Collections.nCopies(number + 1, AppendItem.of(key(number), Message.of("text", "hi"))));
    }
    for (int i = 0; i < CALLS_AT_ONCE; i++) {
      server.faults().next("Scan", Fault.hang());
      stuck.add(scan(0));
    }
    server.faults().awaitUsed("Scan");
  }

  private static TimelineKey key(int number) {
    return TimelineKey.of("chat", "room" + number);
  }

  private CompletableFuture<Page> scan(int number) {
    return client.scanPageAsync(ScanSpec.of(key(number)));
  }

  private List<CompletableFuture<Page>> scans(int count) {
    return IntStream.range(0, count).mapToObj(this::scan).toList();
  }

  private static void assertEachHasItsOwn(List<CompletableFuture<Page>> pages) {
    for (int number = 0; number < pages.size(); number++) {
      assertThat(pages.get(number).join().entries()).hasSize(number + 1);
    }
  }

  private void handBackAll() {
    server
        .services()
        .script(
            "BatchRead",
            request ->
                BatchReadResponse.newBuilder()
                    .addAllResults(
                        Collections.nCopies(
                            ((BatchReadRequest) request).getReadsCount(),
                            ReadResult.getDefaultInstance()))
                    .build());
  }

  private List<Integer> batches() {
    return server.services().received("BatchRead", BatchReadRequest.class).stream()
        .map(BatchReadRequest::getReadsCount)
        .toList();
  }

  @Test
  void readsOneAfterTheOtherNeverWait() {
    for (int i = 0; i < 10; i++) {
      assertThat(scan(0).join().entries()).isEmpty();
    }
    assertThat(batches()).isEmpty();
  }

  @Test
  void aFullBatchGoesAtOnce() throws InterruptedException {
    beBusy(READS_MAX);

    assertEachHasItsOwn(scans(READS_MAX));

    assertThat(batches()).containsExactly(READS_MAX);
  }

  @Test
  void scansAndSyncsWaitNoLongerThanTheTimerForCallsThatAreStuck() throws InterruptedException {
    beBusy(3);
    List<CompletableFuture<Page>> pages = scans(3);
    var news = client.syncAsync(SyncSpec.builder("chat").after(key(2).identifier(), 1).build());

    clock.advance(WAIT_NANOS_MAX);

    assertEachHasItsOwn(pages);
    assertThat(news.join().get(0).entries()).hasSize(2);
    assertThat(batches()).containsExactly(4);
  }

  @Test
  void theyGoWhenACallEnds() throws InterruptedException {
    beBusy(2);
    List<CompletableFuture<Page>> pages = scans(2);

    stuck.get(0).cancel(true);

    assertEachHasItsOwn(pages);
    assertThat(batches()).containsExactly(2);
  }

  @Test
  void whatIsHandedBackGoesAloneAndThenNothingIsGatheredForAWhile() throws InterruptedException {
    handBackAll();
    beBusy(READS_MAX);
    assertEachHasItsOwn(scans(READS_MAX));
    stuck.forEach(read -> read.cancel(true));
    beBusy(0);

    assertEachHasItsOwn(scans(5));
    assertThat(batches()).hasSize(1);

    clock.advance(ReadGatherer.PAUSE_NANOS);
    assertEachHasItsOwn(scans(READS_MAX));
    assertThat(batches()).hasSize(2);
  }

  @ParameterizedTest
  @EnumSource(names = {"UNIMPLEMENTED", "RESOURCE_EXHAUSTED", "PERMISSION_DENIED", "INTERNAL"})
  void aNodeThatTakesNoBatchesIsAskedOneByOne(Status.Code refusal) throws InterruptedException {
    server.faults().always("BatchRead", () -> Fault.refuse(refusal));
    beBusy(READS_MAX);

    assertEachHasItsOwn(scans(READS_MAX));
  }

  @Test
  void aBatchThatHasUsedUpItsAttemptsFailsAllItsReads() throws InterruptedException {
    client = client.withRetryPolicy(RetryPolicy.defaults().withMaxAttempts(1));
    server.faults().next("BatchRead", Fault.refuse(Status.Code.UNAVAILABLE));
    beBusy(1);

    for (CompletableFuture<Page> page : scans(READS_MAX)) {
      assertThatThrownBy(page::join)
          .cause()
          .isInstanceOfSatisfying(
              TidelineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.UNAVAILABLE));
    }
  }

  @Test
  void aCallbackThatBlocksHoldsUpNoOtherRead() throws InterruptedException {
    beBusy(2);
    CountDownLatch bothRun = new CountDownLatch(2);
    List<CompletableFuture<Page>> pages = scans(2);
    for (CompletableFuture<Page> page : pages) {
      var unused =
          page.thenRun(
              () -> {
                bothRun.countDown();
                await().until(() -> bothRun.getCount() == 0);
              });
    }

    clock.advance(WAIT_NANOS_MAX);

    bothRun.await();
  }

  @Test
  void whatIsCancelledWhileItWaitsIsNotSent() throws InterruptedException {
    beBusy(2);
    List<CompletableFuture<Page>> pages = scans(2);
    scan(0).cancel(true);

    clock.advance(WAIT_NANOS_MAX);

    assertEachHasItsOwn(pages);
    assertThat(batches()).containsExactly(2);
  }

  @Test
  void closeSendsWhatWaitsAndWhatIsHandedBack() throws InterruptedException {
    handBackAll();
    beBusy(2);
    List<CompletableFuture<Page>> pages = scans(2);

    CompletableFuture<Void> closed = CompletableFuture.runAsync(client::close);

    assertEachHasItsOwn(pages);
    stuck.forEach(read -> read.cancel(true));
    closed.join();
  }

  @Test
  void itCanBeTurnedOff() throws InterruptedException {
    client.close();
    client = connect(false);
    beBusy(READS_MAX);

    assertEachHasItsOwn(scans(READS_MAX));

    assertThat(batches()).isEmpty();
  }
}
