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
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A worker against a fake server, whose positions grow by one byte with each page. */
class ChangeWorkerTest {

  private static final ByteString STEP = ByteString.copyFromUtf8("x");

  private final FakeServer server = FakeServer.started();
  private final TidelineClient client = TidelineClient.connect(server.address());

  @AfterEach
  void close() {
    client.close();
    server.close();
  }

  private ChangeWorker consume(int shares, ChangeWorker.Handler handler) {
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
    return client.changes("chat").consume("push", handler);
  }

  private LeaseSharesRequest lastLease() {
    List<LeaseSharesRequest> all =
        server.services().received("LeaseShares", LeaseSharesRequest.class);
    return all.get(all.size() - 1);
  }

  @Test
  void aPageWhoseHandlerFailsIsNotCommitted() {
    ChangeWorker worker =
        consume(
            1,
            page -> {
              if (page.position().toBytes().length == 4) {
                throw new IllegalStateException("no push");
              }
            });

    assertThatThrownBy(worker.done()::join).hasRootCauseMessage("no push");
    assertThat(lastLease().getLeave()).isTrue();
    assertThat(lastLease().getShares(0).getPosition()).hasSize(3);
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
