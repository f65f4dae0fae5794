package io.tideline.server.service.rpc;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.tideline.server.trace.Trace;

/** Runs a call that has a valid {@code traceparent} in a context with its {@link Trace}. */
public final class TracedCalls implements ServerInterceptor {

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Trace trace = Trace.of(headers);
    if (trace == null) {
      return next.startCall(call, headers);
    }
    return Contexts.interceptCall(trace.addedTo(Context.current()), call, headers, next);
  }
}
