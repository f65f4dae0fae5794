package io.tideline.server.http;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.tideline.server.http.HttpCall.End;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.rpc.InboundBudget;
import io.tideline.server.trace.Trace;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Does for one call what gRPC's transport does: begins it, hands over its request, writes what it
 * answers, and tells it of its end. The body is read only when the interceptors have let the call
 * begin, so a stranger's takes no memory.
 *
 * <p>Threading: all on the thread that calls {@link #run}, so the handler's listener is called one
 * method at a time. That of an idle tail waits in {@link HttpCall#next}.
 */
final class CallLoop<Q, R> {

  /**
   * What all calls share.
   *
   * @param tracers give a call the context that handlers expect
   * @param timer for deadlines
   */
  record Surroundings(ServerStreamTracer.Factory tracers, ScheduledExecutorService timer) {}

  private final ServerCallHandler<Q, R> handler;
  private final Exchange exchange;
  private final Dialect dialect;
  private final HttpMemory.Share memory;
  private final HttpCall<Q, R> call;

  /** Does nothing until the call has begun. */
  private ServerCall.Listener<Q> listener = new ServerCall.Listener<>() {};

  CallLoop(
      ServerMethodDefinition<Q, R> method,
      Exchange exchange,
      Dialect dialect,
      HttpMemory.Share memory) {
    this.handler = method.getServerCallHandler();
    this.exchange = exchange;
    this.dialect = dialect;
    this.memory = memory;
    this.call = new HttpCall<>(method.getMethodDescriptor(), exchange.attributes(), memory);
  }

  /**
   * Returns when the response is complete.
   *
   * @throws IOException if the caller has gone
   */
  void run(Surroundings node) throws IOException, InterruptedException {
    Metadata headers = Headers.metadata(exchange);
    Deadline deadline;
    try {
      Headers.requireUnderstood(exchange);
      deadline = Headers.deadline(exchange);
    } catch (RuntimeException e) {
      tell(End.of(CallErrors.toFailure(e)));
      return;
    }
    ServerStreamTracer tracer =
        node.tracers()
            .newServerStreamTracer(call.getMethodDescriptor().getFullMethodName(), headers);
    Context parent = tracer.filterContext(Context.ROOT);
    Context.CancellableContext context =
        deadline == null ? parent.withCancellation() : parent.withDeadline(deadline, node.timer());
    exchange.onGone(context::close);
    Context before = context.attach();
    boolean isComplete = false;
    try {
      begin(headers);
      // Not before: a handler that is at work tells better than this what has become of a write.
      context.addListener(ended -> call.cancel(cancellation(deadline)), Runnable::run);
      isComplete = answer().isHandlers();
    } finally {
      tracer.streamClosed(isComplete ? Status.OK : Status.CANCELLED);
      try {
        if (isComplete) {
          listener.onComplete();
        } else {
          context.close();
          listener.onCancel();
        }
      } finally {
        context.detachAndCancel(before, null);
      }
    }
  }

  private void begin(Metadata headers) throws IOException {
    try {
      listener = handler.startCall(call, headers);
      if (!call.hasEnded()) {
        exchange.isOf(InboundBudget.currentUser());
        int size = handOverRequest();
        // The handler counts its request itself, a moment later.
        memory.release(size);
        listener.onHalfClose();
      }
    } catch (RuntimeException e) {
      call.end(End.of(CallErrors.toFailure(e)));
    }
  }

  /** A method of its own, so that the bytes are let go of while the call is served. */
  private int handOverRequest() throws IOException {
    byte[] wire = dialect.request(memory);
    listener.onMessage(call.getMethodDescriptor().parseRequest(new ByteArrayInputStream(wire)));
    return wire.length;
  }

  private End answer() throws IOException, InterruptedException {
    End end = null;
    while (end == null) {
      end = step();
    }
    return end;
  }

  /** Null unless it was the last. A method of its own, so that no reply is held while waiting. */
  private @Nullable End step() throws IOException, InterruptedException {
    switch (call.next()) {
      case HttpCall.Begin begin -> dialect.begin(begin.headers());
      case HttpCall.Reply reply -> {
        dialect.reply(reply.wire());
        call.written(reply);
      }
      case HttpCall.Ready _ -> listener.onReady();
      case End end -> {
        tell(end);
        return end;
      }
    }
    return null;
  }

  /** An end that is not the handler's has passed no interceptor, so it lacks the trace. */
  private void tell(End end) throws IOException {
    Trace trace = end.isHandlers() ? null : Trace.of(Headers.metadata(exchange));
    if (trace != null) {
      ErrorMapper.addTraceId(end.trailers(), trace.id());
    }
    dialect.end(end.status(), end.trailers());
  }

  private static End cancellation(@Nullable Deadline deadline) {
    if (deadline != null && deadline.isExpired()) {
      return End.of(
          Failure.of(
              ERROR_REASON_DEADLINE_EXCEEDED,
              "the time of Connect-Timeout-Ms has passed; allow more, or none for a tail"));
    }
    return new End(
        Status.CANCELLED.withDescription(
            "the node has ended the call; tail again from the last ids"),
        new Metadata(),
        false);
  }
}
