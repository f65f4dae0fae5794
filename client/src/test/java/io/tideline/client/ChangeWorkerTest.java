package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tideline.client.testing.FakeServer;
import io.tideline.proto.v1.LeaseSharesRequest;
import io.tideline.proto.v1.LeaseSharesResponse;
import io.tideline.proto.v1.ReadChangesRequest;
import io.tideline.proto.v1.ReadChangesResponse;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A worker against a fake server, whose positions grow by one byte with each page. */
class ChangeWorkerTest {

  private static final ByteString STEP = ByteString.copyFromUtf8("x");
  private static final Duration PATIENCE = Duration.ofMillis(200);

  /** A handler hangs by joining it, which no interrupt ends. */
  private final CompletableFuture<Void> released = new CompletableFuture<>();

  private final FakeServer server = FakeServer.started();
  private final TidelineClient client = TidelineClient.connect(server.address());

  @AfterEach
  void close() {
    released.complete(null);
    client.close();
    server.close();
  }

  private ChangeWorker consume(int shares, ChangeWorker.Handler handler) {
    grant(shares);
    return client.changes("chat").consume("push", handler);
  }

  private ChangeWorker retry(int shares, ChangeWorker.Handler handler) {
    grant(shares);
    return client
        .changes("chat")
        .consume("push", WorkerOptions.retrying().withPatience(PATIENCE), handler);
  }

  private void grant(int shares) {
    LeaseSharesResponse.Builder lease = LeaseSharesResponse.newBuilder();
    for (int id = 1; id <= shares; id++) {
      lease
          .addSharesBuilder()
          .setLeaseId(id)
          .setPosition(ByteString.copyFrom(new byte[] {(byte) id}));
    }
    LeaseSharesResponse granted = lease.build();
    server.services().script("LeaseShares", request -> granted);
    server
        .services()
        .script(
            "ReadChanges",
            request ->
                ReadChangesResponse.newBuilder()
                    .addEvents(io.tideline.proto.v1.ChangeEvent.getDefaultInstance())
                    .setPosition(((ReadChangesRequest) request).getPosition().concat(STEP))
                    .build());
  }

  private LeaseSharesRequest lastLease() {
    List<LeaseSharesRequest> all =
        server.services().received("LeaseShares", LeaseSharesRequest.class);
    return all.get(all.size() - 1);
  }

  @Test
  void aPageWhoseHandlerFailsIsTriedAgainAndNotCommitted() {
    AtomicInteger failures = new AtomicInteger();
    ChangeWorker worker =
        consume(
            1,
            page -> {
              if (page.position().toBytes().length == 4) {
                failures.incrementAndGet();
                throw new IllegalStateException("no push");
              }
            });

    await().until(() -> failures.get() > 1 || worker.done().isDone());
    assertThat(worker.done()).isNotDone();
    worker.close();

    assertThat(worker.done()).isCompleted();
    assertThat(lastLease().getLeave()).isTrue();
    assertThat(lastLease().getShares(0).getPosition()).hasSize(3);
    assertThat(lastLease().getShares(0).getFailure().getError()).contains("no push");
  }

  @Test
  void aSlowHandlerKeepsItsSharesAndCommitsNothingEarly() {
    CountDownLatch release = new CountDownLatch(1);
    ChangeWorker worker = consume(1, page -> release.await());
    try {
      await().until(() -> lastLease().getBusy());
      assertThat(lastLease().getShares(0).getPosition()).hasSize(1);
    } finally {
      release.countDown();
    }
    client.close();

    assertThat(worker.done()).isCompleted();
    assertThat(lastLease().getShares(0).getPosition()).hasSizeGreaterThan(1);
  }

  @Test
  void anEventWhoseHandlerHangsOnceIsTriedAgainAndTheLateReturnTakesNothingBack() {
    AtomicInteger calls = new AtomicInteger();
    AtomicInteger furthest = new AtomicInteger();
    CountDownLatch returned = new CountDownLatch(1);
    ChangeWorker worker =
        retry(
            1,
            page -> {
              int size = page.position().toBytes().length;
              if (calls.incrementAndGet() == 1) {
                released.join();
                returned.countDown();
              } else if (size <= 4) {
                furthest.accumulateAndGet(size, Math::max);
              } else {
                released.complete(null);
                returned.await();
                furthest.set(size);
                throw new IllegalStateException("far enough");
              }
            });

    await().until(() -> furthest.get() == 5);
    worker.close();

    assertThat(lastLease().getShares(0).getPosition()).hasSize(4);
  }

  @Test
  void retriesOfAnEventThatHangsForEverHoldUpNeitherOtherSharesNorClose() {
    AtomicInteger hanging = new AtomicInteger();
    AtomicLong beganNanoTime = new AtomicLong();
    AtomicBoolean isBesideARetry = new AtomicBoolean();
    ChangeWorker worker =
        retry(
            2,
            page -> {
              if (page.position().toBytes()[0] == 1) {
                beganNanoTime.set(System.nanoTime());
                hanging.incrementAndGet();
                released.join();
              } else if (hanging.get() > 1
                  && System.nanoTime() - beganNanoTime.get() < PATIENCE.toNanos() / 2) {
                isBesideARetry.set(true);
              } else {
                Thread.sleep(10); // The fake server keeps every request.
              }
            });

    await().untilTrue(isBesideARetry);
    worker.close();

    assertThat(worker.done()).isCompleted();
    assertThat(lastLease().getShares(0).getPosition()).hasSize(1);
    assertThat(lastLease().getShares(0).getFailure().getError())
        .isEqualTo("the handler has not returned within 200 ms");
  }

  @Test
  void manyBusySharesTakeTurnsUntilARefusalEndsTheWorker() {
    Set<Byte> seen = ConcurrentHashMap.newKeySet();
    ChangeWorker worker = consume(50, page -> seen.add(page.position().toBytes()[0]));
    await().until(() -> seen.size() == 50);

    server
        .services()
        .script(
            "ReadChanges",
            request -> {
              throw Status.FAILED_PRECONDITION.withDescription("expired").asRuntimeException();
            });

    assertThatThrownBy(worker.done()::join).hasMessageContaining("expired");
  }
}
