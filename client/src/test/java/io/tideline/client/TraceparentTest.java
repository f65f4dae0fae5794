package io.tideline.client;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.grpc.Status;
import io.tideline.client.testing.FakeServer;
import io.tideline.client.testing.Fault;
import io.tideline.proto.v1.BatchGetMetaRequest;
import io.tideline.proto.v1.BatchGetMetaResponse;
import io.tideline.proto.v1.ErrorDetail;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

final class TraceparentTest {
  private static final String ID = "5c1e0f7a9b3d42e68a0c7d19f2b4e653";
  private static final String HEADER = "00-" + ID + "-1d7e3a90c4b2f658-01";
  private static final String OTHER = HEADER.replace('5', '6');

  @Test
  void retryInAnotherThreadKeepsTheTraceAndTheFailureNamesIt() {
    Thread own = Thread.currentThread();
    try (FakeServer server = FakeServer.started();
        TidelineClient client =
            clientOf(server, () -> own.equals(Thread.currentThread()) ? HEADER : null)) {
      server
          .faults()
          .next("Get", Fault.refuse(Status.Code.UNAVAILABLE, ERROR_REASON_PARTITION_UNAVAILABLE));
      server
          .faults()
          .next("Get", Fault.refuse(Status.Code.NOT_FOUND, ERROR_REASON_STORE_NOT_FOUND));

      assertThatExceptionOfType(TidelineException.class)
          .isThrownBy(() -> client.get(TimelineKey.of("chat", "room"), 1))
          .matches(failure -> failure.traceId().equals(ID))
          .withMessageContaining("trace " + ID);
      assertThat(server.traceparents()).containsExactly(HEADER, HEADER);
    }
  }

  @Test
  void batchHasATraceOnlyIfAllItsItemsHaveIt() {
    AtomicReference<String> current = new AtomicReference<>(HEADER);
    try (FakeServer server = FakeServer.started();
        TidelineClient client = clientOf(server, current::get);
        BatchingAppender appender =
            client.batchingAppender(
                BatchingOptions.defaults().withLinger(Duration.ofSeconds(30)))) {
      var unusedFirst = appender.add(TimelineKey.of("chat", "a"), Message.of("text", "m"));
      current.set(OTHER);
      var unusedSecond = appender.add(TimelineKey.of("chat", "b"), Message.of("text", "m"));
      appender.flush();
      assertThat(server.traceparents()).isEmpty();

      var unusedThird = appender.add(TimelineKey.of("chat", "b"), Message.of("text", "m"));
      current.set(HEADER);
      appender.flush();
      assertThat(server.traceparents()).containsExactly(OTHER);
    }
  }

  @Test
  void laterRequestsOfACallKeepItsTrace() {
    Queue<String> once = new ConcurrentLinkedQueue<>(List.of(HEADER));
    try (FakeServer server = FakeServer.started();
        TidelineClient client = clientOf(server, once::poll)) {
      server
          .services()
          .script(
              "BatchGetMeta",
              request -> {
                BatchGetMetaResponse.Builder reply = BatchGetMetaResponse.newBuilder();
                reply.addResultsBuilder();
                if (((BatchGetMetaRequest) request).getTimelinesCount() == 2) {
                  reply.addResultsBuilder().setLeftOut(true);
                }
                return reply.build();
              });

      assertThat(client.meta().getAll("chat", List.of(Identifier.of("a"), Identifier.of("b"))))
          .hasSize(2);
      assertThat(server.traceparents()).containsExactly(HEADER, HEADER);
    }
  }

  @Test
  void failureKeepsTheTraceThatTheNodeNames() {
    try (FakeServer server = FakeServer.started();
        TidelineClient client = TidelineClient.connect(server.address())) {
      ErrorDetail detail =
          ErrorDetail.newBuilder().setReason(ERROR_REASON_STORE_NOT_FOUND).setTraceId(ID).build();
      server.faults().next("Get", Fault.refuse(Status.Code.NOT_FOUND, detail));

      assertThatExceptionOfType(TidelineException.class)
          .isThrownBy(() -> client.get(TimelineKey.of("chat", "room"), 1))
          .matches(failure -> failure.traceId().equals(ID));
    }
  }

  private static TidelineClient clientOf(FakeServer server, Supplier<String> traces) {
    return TidelineClient.builder().addresses(server.address()).traceparent(traces).build();
  }

  @Test
  void supplierThatFailsFailsNoCall() {
    assertThat(
            Traceparent.from(
                () -> {
                  throw new IllegalStateException("no tracer");
                }))
        .isEqualTo(Traceparent.NONE);
  }
}
