package io.tideline.server.service.rpc;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.trace.Trace;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a call that has a valid {@code traceparent} in a context with its {@link Trace}, and names
 * the trace in the call's error.
 */
public final class TracedCalls implements ServerInterceptor {

  private static final Logger LOG = LoggerFactory.getLogger(TracedCalls.class);

  private static final String MULTIPLEX =
      TimelineServiceGrpc.getMultiplexMethod().getFullMethodName();

  /**
   * Logs the end of a traced call, so that a trace shows the nodes that it has passed.
   *
   * @param method with its service
   */
  static void ended(Trace trace, String method, Status.Code code) {
    if (LOG.isDebugEnabled()) {
      String name = MethodDescriptor.extractBareMethodName(method);
      trace.addedTo(Context.current()).run(() -> LOG.debug("{} has ended with {}", name, code));
    }
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Trace trace = Trace.of(headers);
    // The calls of a Multiplex stream come from many traces, and each names its own.
    if (trace == null || MULTIPLEX.equals(call.getMethodDescriptor().getFullMethodName())) {
      return next.startCall(call, headers);
    }
    ServerCall<Q, R> traced =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void close(Status status, Metadata trailers) {
            ErrorMapper.addTraceId(trailers, trace.id());
            ended(trace, getMethodDescriptor().getFullMethodName(), status.getCode());
            super.close(status, trailers);
          }
        };
    return Contexts.interceptCall(trace.addedTo(Context.current()), traced, headers, next);
  }
}
