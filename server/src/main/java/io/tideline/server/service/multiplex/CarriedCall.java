package io.tideline.server.service.multiplex;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.tideline.lsm.MemoryOnly;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.server.metrics.RpcMetrics;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.rpc.CallRunner;
import io.tideline.server.service.rpc.TracedCalls;
import io.tideline.server.slowlog.CallWatch;
import io.tideline.server.slowlog.Phase;
import io.tideline.server.trace.Trace;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One call on a stream, from its admission to its {@link Answer}. It takes the steps of a plain
 * call in {@link CallRunner}: memory, parsing, rights, handler, audit, metrics.
 *
 * <p>Threading: one thread at a time has it.
 */
final class CarriedCall<Q> {

  final CarriedMethod<Q> method;
  final CallContext context;
  final int requestBytes;

  /** Null if the caller has set none. */
  final @Nullable Deadline deadline;

  /** That of its envelope; null if it has none. */
  final @Nullable Trace trace;

  private final long id;
  private final CallRunner runner;
  private final RpcMetrics.Call measured;

  /** Null once it is parsed. */
  private byte @Nullable [] wire;

  private @Nullable Q request;

  /** Measures the work that the call waits for together with others; null if there is none. */
  private @Nullable CallWatch shared;

  /**
   * In the {@link Context} of the stream, with the trace of the envelope.
   *
   * @param context has the deadline
   */
  CarriedCall(
      CarriedMethod<Q> method,
      Envelope envelope,
      @Nullable Deadline deadline,
      CallContext context,
      CallRunner runner) {
    this.method = method;
    this.id = envelope.id();
    this.trace = envelope.trace();
    this.wire = envelope.request();
    this.requestBytes = envelope.request().length;
    this.deadline = deadline;
    this.context = context;
    this.runner = runner;
    this.measured = runner.measure(method.rule().name());
    context.timeBy(runner.slowLog().watch(method.kind()));
  }

  /** Takes the memory of the request's bytes, or refuses the call. */
  void admit() {
    runner.requireServing();
    context.reserve(Math.max(CallMemory.CALL_BYTES_MIN, requestBytes));
    context.claim(runner.rightOfWay());
  }

  /** Parses the request the first time. Waits only if it is very large. */
  Q request() throws InterruptedException {
    if (request == null) {
      byte[] bytes = Objects.requireNonNull(wire);
      wire = null;
      context.refuseIfExpired();
      request = CallRunner.parse(method.reader(), bytes, context);
      context.accepted();
    }
    return request;
  }

  /**
   * Answers a read from memory.
   *
   * @throws MemoryOnly.Miss if it would have to wait; it can be begun again then
   */
  Answer attempt() {
    try {
      return answered(fromMemory(this::handle));
    } catch (Exception e) {
      return failed(CallErrors.toFailure(e));
    }
  }

  /** A step of the call. */
  interface Step<Q, R> {
    R take(Q request) throws Exception;
  }

  /**
   * Takes a step on the event loop. The call counts as queued again afterwards.
   *
   * @throws MemoryOnly.Miss if it would have to wait
   */
  <R> R fromMemory(Step<Q, R> step) throws Exception {
    context.watch().end(Phase.QUEUE);
    try {
      Q parsed = request();
      return context.watch().call(() -> new MemoryOnly().call(() -> step.take(parsed)));
    } finally {
      context.watch().begin(Phase.QUEUE);
    }
  }

  /** From now until {@link #stopSharing}, its time goes where that of a new watch goes. */
  void share(CallWatch ofTheRound) {
    shared = ofTheRound;
  }

  void stopSharing() {
    if (shared != null) {
      context.watch().include(shared);
      shared = null;
    }
  }

  /** Gives back what an attempt has taken, if there was one. */
  void forgetAttempt() {
    if (request != null) {
      context.forgetAttempt();
    }
  }

  /** Answers it as its plain method does; may block. */
  Answer run() {
    context.watch().end(Phase.QUEUE);
    try {
      Reply reply = context.watch().call(() -> handle(request()));
      return answered(reply, context.passedOn());
    } catch (Exception e) {
      return failed(CallErrors.toFailure(e));
    }
  }

  private Reply handle(Q parsed) throws Exception {
    return Handler.repeat(method.handler(), parsed, context);
  }

  Answer answered(Reply reply) {
    return answered(reply, MultiplexReply.getDefaultInstance());
  }

  private Answer answered(Reply reply, MultiplexReply routing) {
    end(Status.Code.OK, reply.size());
    context.keepOnly(Math.max(CallMemory.CALL_BYTES_MIN, reply.bytes().length));
    return Answer.of(id, routing, method.field(), reply, context);
  }

  Answer failed(Failure failure) {
    end(ErrorMapper.code(failure.reason()), 0);
    context.releaseAll();
    return Answer.ofFailure(id, context.withWhatWasSeen(failure), context.traceId());
  }

  private void end(Status.Code code, int replyBytes) {
    context.permit().answered(code.name(), replyBytes);
    context.giveUpRightOfWay();
    if (trace != null) {
      TracedCalls.ended(trace, method.rule().name(), code);
    }
    runner.logIfSlow(method.rule().name(), method.kind(), context, code, requestBytes, replyBytes);
    measured.finish(code.name(), requestBytes, replyBytes);
  }
}
