package io.tideline.server.service.rpc;

import com.google.common.primitives.Ints;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tideline.server.access.Permit;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.metrics.RpcMetrics;
import io.tideline.server.service.call.AtOnceOdds;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.RefusalDelay;
import io.tideline.server.service.call.RequestReader;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.UserErrors;
import io.tideline.server.slowlog.CallKind;
import io.tideline.server.slowlog.Phase;
import io.tideline.server.trace.Trace;
import java.io.InputStream;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/** A unary method of a {@link CallRunner}, for callers through gRPC and within the node. */
final class ServedMethod<Q> implements UnaryMethod {
  private final CallRunner runner;
  private final String method;
  private final CallKind kind;
  private final RequestReader<Q> reader;
  private final Handler<Q> handler;
  private final boolean isRepeatable;
  private final CallRunner.Manner manner;
  private final @Nullable RefusalDelay refusalDelay;
  private final AtOnceOdds odds = new AtOnceOdds();

  ServedMethod(
      CallRunner runner,
      String method,
      RequestReader<Q> reader,
      Handler<Q> handler,
      boolean isRepeatable,
      CallRunner.Manner manner,
      @Nullable RefusalDelay refusalDelay) {
    this.runner = runner;
    this.method = method;
    this.kind = CallKind.of(method);
    this.reader = reader;
    this.handler = handler;
    this.isRepeatable = isRepeatable;
    this.manner = manner;
    this.refusalDelay = refusalDelay;
  }

  @Override
  public ServerCall.Listener<InputStream> startCall(
      ServerCall<InputStream, InputStream> call, Metadata headers) {
    // Two, so that a second message is seen and refused rather than waited for.
    call.request(2);
    Permit permit = AccessGuard.permit();
    boolean isForwarded = CallRunner.isForwarded(headers, permit);
    RpcMetrics.Call measured = runner.measure(method, isForwarded);
    CallContext context =
        runner.newContext(
            Context.current().getDeadline(), permit, isForwarded, entryBytesMax(headers, permit));
    context.timeBy(runner.slowLog().watch(kind));
    InboundBudget.Arriving arriving = InboundBudget.current();
    UnaryListener<Q> listener =
        new UnaryListener<>(runner, this, call, measured, context, arriving);
    if (isForwarded && headers.containsKey(PeerCalls.ONLY_IF_SMALL)) {
      context.staySmall();
    }
    if (arriving != null) {
      arriving.onRefused(() -> listener.refuse(arriving.failure()));
      if (manner == CallRunner.Manner.AT_ONCE && odds.isWorthTrying()) {
        arriving.threads().stayOnLoop(headers);
      }
    }
    return listener;
  }

  /** What another node allows; nothing if it cannot be read. */
  private static int entryBytesMax(Metadata headers, Permit permit) {
    String given = headers.get(PeerCalls.ENTRY_BYTES_MAX);
    if (given == null || !permit.isOfANode()) {
      return PeerCalls.NO_LIMIT;
    }
    Integer bytes = Ints.tryParse(given);
    return bytes == null ? 0 : bytes;
  }

  @Override
  public Reply call(byte[] request, CallContext context, @Nullable SocketAddress caller) {
    RpcMetrics.Call measured = runner.measure(method);
    context.timeBy(runner.slowLog().watch(kind));
    context.cameFrom(caller);
    context.watch().end(Phase.QUEUE);
    context.claim(runner.rightOfWay());
    Failure failure;
    try {
      Reply reply = context.watch().call(() -> acceptAndHandle(request, context));
      ended(context, Status.Code.OK, request.length, reply.size());
      finish(measured, context, Status.Code.OK, request.length, reply.size());
      return reply;
    } catch (Exception e) {
      failure = failed(e, context, request.length);
    } finally {
      context.giveUpRightOfWay();
    }
    if (refusalDelay != null) {
      context.releaseAll();
      refusalDelay.due(failure, caller, request.length, context.millisLeft()).join();
    }
    finish(measured, context, ErrorMapper.code(failure.reason()), request.length, 0);
    throw failure.toException();
  }

  private Reply acceptAndHandle(byte[] request, CallContext context) throws Exception {
    context.refuseIfOver();
    Q parsed = runner.accept(reader, request, false, context, null);
    context.accepted();
    return handle(parsed, context);
  }

  private void finish(
      RpcMetrics.Call measured,
      CallContext context,
      Status.Code code,
      int requestSize,
      int replySize) {
    Trace trace = context.trace();
    if (trace != null) {
      TracedCalls.ended(trace, method, code);
    }
    measured.finish(code.name(), requestSize, replySize);
  }

  RequestReader<Q> reader() {
    return reader;
  }

  AtOnceOdds odds() {
    return odds;
  }

  @Nullable RefusalDelay refusalDelay() {
    return refusalDelay;
  }

  Reply handle(Q parsed, CallContext context) throws Exception {
    return isRepeatable
        ? Handler.repeat(handler, parsed, context)
        : handler.handle(parsed, context);
  }

  /** Tells the slow log and the audit log. */
  void ended(CallContext context, Status.Code code, int requestSize, int replySize) {
    runner.logIfSlow(method, kind, context, code, requestSize, replySize);
    context.permit().answered(code.name(), replySize);
  }

  /** Ends a call that has thrown; returns what its caller is told. */
  Failure failed(Exception thrown, CallContext context, int requestSize) {
    Failure failure =
        UserErrors.told(context.withWhatWasSeen(CallErrors.toFailure(thrown)), context.permit());
    ended(context, ErrorMapper.code(failure.reason()), requestSize, 0);
    return failure;
  }
}
