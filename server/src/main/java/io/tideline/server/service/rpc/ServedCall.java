package io.tideline.server.service.rpc;

import io.grpc.Status;
import io.tideline.lsm.MemoryOnly;
import io.tideline.proto.v1.SlowCall;
import io.tideline.server.access.AccessRefusal;
import io.tideline.server.metrics.RpcMetrics;
import io.tideline.server.service.call.AtOnceOdds;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.RefusalDelay;
import io.tideline.server.service.call.Write;
import io.tideline.server.service.call.WriteHandler;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.UserErrors;
import io.tideline.server.slowlog.Phase;
import io.tideline.server.slowlog.SlowLog;
import io.tideline.server.trace.Trace;
import java.net.SocketAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The life cycle of a call with one reply, whether it comes by gRPC, on a Multiplex stream or from
 * an adapter within the node. Its transport takes these steps:
 *
 * <ol>
 *   <li>{@link #admit} when the request is there.
 *   <li>{@link #attempt} or {@link #propose} on an event loop, any number of times, and {@link
 *       #run} where it may block, at most once. The first of them parses the request. A write that
 *       was proposed is {@linkplain #finishWrite finished} before any other step.
 *   <li>{@link #succeed}, or {@link #fail}, which may come at any point.
 *   <li>{@link #finish} as the answer leaves.
 * </ol>
 *
 * <p>The transport gets the permit and chooses the threads. It also gives back the memory of a call
 * that has succeeded, because only it knows how long the reply is held.
 *
 * <p>Threading: one thread at a time has it.
 */
public final class ServedCall<Q> {

  private final CallRunner runner;
  private final ServedMethod<Q> method;
  private final CallContext context;
  private final @Nullable SocketAddress caller;
  private final RpcMetrics.Call measured;

  // The request before and after parsing. Dropped as soon as no budget counts them: a caller can
  // keep the stream of a call that is over, and this object with it.
  private byte @Nullable [] wire;
  private @Nullable Q request;

  /** Null unless one is proposed and not finished. */
  private @Nullable Write<Reply> write;

  private int requestBytes;
  private int replyBytes;
  private Status.Code code = Status.Code.UNKNOWN;

  /**
   * Starts to measure a call, which counts as queued.
   *
   * @param context new
   * @param caller null if the transport has no addresses
   */
  public ServedCall(
      CallRunner runner,
      ServedMethod<Q> method,
      CallContext context,
      @Nullable SocketAddress caller) {
    this.runner = runner;
    this.method = method;
    this.context = context;
    this.caller = caller;
    this.measured = runner.measure(method.name(), context.isForwarded());
    context.timeBy(runner.slowLog().watch(method.kind()));
    context.cameFrom(caller);
    if (method.readsByLease() && runner.allowsLeases()) {
      context.allowLeases();
    }
  }

  /**
   * Takes the memory of the request's bytes, and the right of way. Does not block.
   *
   * @throws FailureException if the node does not serve, or has no room
   */
  public void admit(byte[] bytes) {
    requestBytes = bytes.length;
    runner.admit(bytes, method.isAdministration(), context);
    wire = bytes;
    context.claim(runner.rightOfWay());
  }

  /**
   * Has the handler answer a small request from memory.
   *
   * @throws MemoryOnly.Miss if it would have to wait; the call is queued again then
   */
  public Reply attempt() throws Exception {
    return work(
        () -> {
          Q parsed = request();
          return new MemoryOnly().call(() -> method.handle(parsed, context));
        });
  }

  /**
   * Plans a small write from memory, and proposes it. The future completes when its partitions have
   * answered.
   *
   * @throws MemoryOnly.Miss if it would have to wait; nothing is written, and the call is queued
   *     again
   */
  public CompletableFuture<?> propose() throws Exception {
    WriteHandler<Q> handler = (WriteHandler<Q>) method.handler();
    return work(
        () -> {
          Q parsed = awaitedRequest();
          Write<Reply> planned = new MemoryOnly().call(() -> handler.plan(parsed, context));
          write = planned;
          return planned.propose();
        });
  }

  /** As {@link Write#goesOn}. */
  public boolean writeGoesOn() {
    return Objects.requireNonNull(write).goesOn();
  }

  /** As {@link Write#finish}. A call that fails is queued again, since it may be repeated. */
  public Reply finishWrite() throws Exception {
    Write<Reply> proposed = Objects.requireNonNull(write);
    write = null;
    try {
      return watched(proposed::finish);
    } catch (FailureException refused) {
      context.watch().begin(Phase.QUEUE);
      throw refused;
    }
  }

  /** Gives back what an attempt or a refused write has taken, if there was one. */
  public void forgetAttempt() {
    if (request != null) {
      context.forgetAttempt();
    }
  }

  /** Has the handler answer, unless the caller has gone while the call was queued. May block. */
  public Reply run() throws Exception {
    return work(() -> method.handle(awaitedRequest(), context));
  }

  /** As {@link #run()}, for a method whose calls may be {@linkplain #attempt attempted}. */
  public Reply run(@Nullable AtOnceOdds odds) throws Exception {
    Reply reply = run();
    if (odds != null) {
      odds.noteRun(context.watch());
    }
    return reply;
  }

  private Q awaitedRequest() throws InterruptedException {
    if (context.isOver()) {
      context.refuseIfExpired();
      context.refuseIfOver();
    }
    return request();
  }

  private <R> R work(ScopedValue.CallableOp<R, Exception> work) throws Exception {
    context.watch().end(Phase.QUEUE);
    try {
      return watched(work);
    } catch (MemoryOnly.Miss wouldWait) {
      context.watch().begin(Phase.QUEUE);
      throw wouldWait;
    }
  }

  private <R> R watched(ScopedValue.CallableOp<R, Exception> work) throws Exception {
    try {
      return context.watch().call(work);
    } catch (Error defect) {
      release(); // No transport answers such a call.
      throw defect;
    }
  }

  private Q request() throws InterruptedException {
    if (request == null) {
      byte[] bytes = Objects.requireNonNull(wire, "the call is not admitted, or has ended");
      wire = null;
      request = CallRunner.parse(method.reader(), bytes, context);
      context.accepted();
    }
    return request;
  }

  /**
   * Records the reply in the audit log and the slow log. The call keeps its memory.
   *
   * @throws AccessRefusal if an end user leaves too much untaken; the call must {@link #fail} then
   */
  public void succeed(Reply reply) {
    endWork();
    context.permit().replies(reply.bytes(), reply.size());
    record(Status.Code.OK, reply);
  }

  /** Records a failure likewise, and gives back all memory. Returns what the caller is told. */
  public Failure fail(Failure failure) {
    release();
    Failure told = UserErrors.told(context.withWhatWasSeen(failure), context.permit());
    measured.fail(told.reason());
    record(ErrorMapper.code(told.reason()), null);
    return told;
  }

  private void record(Status.Code result, @Nullable Reply reply) {
    int bytes = reply == null ? 0 : reply.size();
    // First, because it may refuse the reply.
    context.permit().answered(result.name(), bytes);
    code = result;
    replyBytes = bytes;
    SlowLog slowLog = runner.slowLog();
    if (slowLog.isSlow(method.kind(), context.watch())) {
      slowLog.add(
          context.watch(),
          describe(reply == null ? result : method.handler().slowLogStatus(reply)));
    }
  }

  private SlowCall describe(Status.Code status) {
    return SlowCall.newBuilder()
        .setMethod(method.name())
        // The name of an end user is personal data.
        .setAccount(context.permit().shareName())
        .setStatus(status.name())
        .setTraceId(context.traceId())
        .setRequestBytes(requestBytes)
        .setReplyBytes(replyBytes)
        .build();
  }

  /** Completes when a failure is to be told; null if the method tells all at once. */
  public @Nullable CompletableFuture<Void> delayOf(Failure failure) {
    RefusalDelay delay = method.refusalDelay();
    return delay == null ? null : delay.due(failure, caller, requestBytes, context.millisLeft());
  }

  /** Counts the call in the metrics. */
  void finish() {
    if (method.isMeasured()) {
      measured.finish(code.name(), requestBytes, replyBytes);
    }
  }

  /** As {@link #finish}, of a call whose end the interceptor {@link TracedCalls} does not see. */
  public void finishWithTrace() {
    Trace trace = context.trace();
    if (trace != null) {
      TracedCalls.ended(trace, method.name(), code);
    }
    finish();
  }

  /** Gives back all that the call holds. Safe to call again. */
  void release() {
    endWork();
    context.releaseAll();
  }

  private void endWork() {
    wire = null;
    request = null;
    context.giveUpRightOfWay();
  }
}
