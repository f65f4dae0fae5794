package io.tideline.client;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.grpc.Status;
import io.tideline.client.testing.FakeServer;
import io.tideline.client.testing.Fault;
import org.junit.jupiter.api.Test;

final class TraceparentTest {
  private static final String ID = "5c1e0f7a9b3d42e68a0c7d19f2b4e653";
  private static final String HEADER = "00-" + ID + "-1d7e3a90c4b2f658-01";

  @Test
  void retryInAnotherThreadKeepsTheTraceAndTheFailureNamesIt() {
    Thread own = Thread.currentThread();
    try (FakeServer server = FakeServer.started();
        TidelineClient client =
            TidelineClient.builder()
                .addresses(server.address())
                .traceparent(() -> own.equals(Thread.currentThread()) ? HEADER : null)
                .build()) {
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
  void supplierThatFailsFailsNoCall() {
    assertThat(
            Traceparent.from(
                () -> {
                  throw new IllegalStateException("no tracer");
                }))
        .isEqualTo(Traceparent.NONE);
  }
}
