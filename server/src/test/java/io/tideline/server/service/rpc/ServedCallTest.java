package io.tideline.server.service.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tideline.lsm.MemoryOnly;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SlowCall;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.access.Permit;
import io.tideline.server.metrics.CallTotals;
import io.tideline.server.metrics.RpcMetrics;
import io.tideline.server.service.Samples;
import io.tideline.server.service.call.AtOnceOdds;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.RequestReader;
import io.tideline.server.service.error.Failure;
import io.tideline.server.slowlog.SlowLog;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** The slow log records every call here. */
final class ServedCallTest {

  private static final byte[] REQUEST = Samples.scan().build().toByteArray();
  private static final Reply REPLY = new Reply(new byte[7], 7);
  private static final SocketAddress CALLER = InetSocketAddress.createUnresolved("caller", 1);

  private final AtomicLong millis = new AtomicLong();
  private final CallMemory memory = new CallMemory(1 << 20, millis::get);
  private final SlowLog slowLog =
      new SlowLog("n1", () -> 0, () -> 0, InstantSource.system(), millis::get);
  private final CallRunner runner =
      new CallRunner(
          memory,
          new RpcMetrics(new SimpleMeterRegistry()),
          slowLog,
          () -> 1_000,
          1 << 20,
          Optional::empty,
          millis::get);
  private final FakeCall grpc = new FakeCall();

  @Test
  void aMissedAttemptIsQueuedAgainAndParsedOnce() throws Exception {
    List<ScanRequest> handled = new ArrayList<>();
    ServedCall<ScanRequest> call =
        admitted(
            (request, context) -> {
              handled.add(request);
              context.reserve(50_000);
              millis.addAndGet(1);
              MemoryOnly.beforeWaiting();
              return REPLY;
            });

    millis.addAndGet(10);
    assertThatThrownBy(call::attempt).isInstanceOf(MemoryOnly.Miss.class);
    call.forgetAttempt();
    assertThat(memory.usedBytes()).isBetween(CallMemory.CALL_BYTES_MIN, 49_999L);
    millis.addAndGet(20);
    call.succeed(call.run());

    assertThat(handled.get(1)).isSameAs(handled.get(0));
    SlowCall logged = slowLog.entries().getFirst().call();
    assertThat(logged.getPhases().getQueueMs()).isEqualTo(30);
    assertThat(logged.getDurationMs()).isEqualTo(32);
    assertThat(logged.getRequestBytes()).isEqualTo(REQUEST.length);
    assertThat(logged.getReplyBytes()).isEqualTo(REPLY.size());
  }

  @Test
  void theHandlerKnowsTheConnection() throws Exception {
    List<Object> connections = new ArrayList<>();

    var _ =
        admitted(
                (_, context) -> {
                  connections.add(context.connection());
                  return REPLY;
                })
            .attempt();

    assertThat(connections).containsExactly(CALLER);
  }

  @Test
  void anErrorOfTheHandlerLeaksNoMemory() {
    ServedCall<ScanRequest> call =
        admitted(
            (_, _) -> {
              throw new StackOverflowError();
            });

    assertThatThrownBy(call::run).isInstanceOf(StackOverflowError.class);
    assertThat(memory.usedBytes()).isZero();
  }

  @Test
  void anAnsweredCallHoldsOnlyItsReplyUntilThatIsTaken() {
    UnaryListener listener = listener(Permit.OPEN);

    send(listener);
    assertThat(memory.usedBytes()).isEqualTo(REPLY.size());
    listener.onComplete();

    assertEndedOnce(Status.Code.OK);
  }

  @Test
  void aCallWhoseCallerHasGoneIsNotHandled() throws Exception {
    UnaryListener listener;
    try (Context.CancellableContext caller = Context.ROOT.withCancellation()) {
      listener = caller.call(() -> listener(Permit.OPEN));
    }

    send(listener);

    assertEndedOnce(Status.Code.DEADLINE_EXCEEDED);
  }

  @Test
  void aCallThatIsRefusedWhileItArrivesIsInTheSlowLog() {
    listener(Permit.OPEN).refuse(full());

    assertEndedOnce(Status.Code.RESOURCE_EXHAUSTED);
  }

  @Test
  void aReplyThatThePermitRefusesIsNotLoggedAsASuccess() {
    Permit permit =
        (Permit)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Permit.class},
                (_, method, arguments) -> {
                  if (method.getName().equals("answered") && arguments[0].equals("OK")) {
                    throw full().toException();
                  }
                  return method.invoke(Permit.OPEN, arguments);
                });

    send(listener(permit));

    assertEndedOnce(Status.Code.RESOURCE_EXHAUSTED);
  }

  private void assertEndedOnce(Status.Code code) {
    assertThat(grpc.closes).containsExactly(code);
    assertThat(slowLog.entries())
        .map(entry -> entry.call().getStatus())
        .containsExactly(code.name());
    assertThat(runner.totals()).map(CallTotals::code).containsExactly(code.name());
    assertThat(memory.usedBytes()).isZero();
  }

  private ServedCall<ScanRequest> admitted(Handler<ScanRequest> handler) {
    ServedCall<ScanRequest> call =
        new ServedCall<>(runner, scan(handler), runner.newContext(null, Permit.OPEN), CALLER);
    call.admit(REQUEST);
    return call;
  }

  private UnaryListener listener(Permit permit) {
    CallContext context = runner.newContext(null, permit);
    return new UnaryListener(runner, scan((_, _) -> REPLY), new AtOnceOdds(), grpc, context, null);
  }

  private static void send(UnaryListener listener) {
    listener.onMessage(new ByteArrayInputStream(REQUEST));
    listener.onHalfClose();
  }

  private static ServedMethod<ScanRequest> scan(Handler<ScanRequest> handler) {
    RequestReader<ScanRequest> reader = RequestReader.of(ScanRequest.getDefaultInstance());
    return ServedMethod.of(TimelineServiceGrpc.getScanMethod(), reader, handler, true, null);
  }

  private static Failure full() {
    return Failure.of(ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES, "full");
  }

  private static final class FakeCall extends ServerCall<InputStream, InputStream> {
    final List<Status.Code> closes = new ArrayList<>();

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(InputStream message) {}

    @Override
    public void close(Status status, Metadata trailers) {
      closes.add(status.getCode());
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<InputStream, InputStream> getMethodDescriptor() {
      throw new UnsupportedOperationException();
    }
  }
}
