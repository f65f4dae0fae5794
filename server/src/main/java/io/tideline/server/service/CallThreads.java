package io.tideline.server.service;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerBuilder;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The threads of one call. Netty's event loop begins it, and ends a unary call that was answered.
 * Everything else runs on threads that may block.
 *
 * <p>A call asks for its request when it begins, and only from then on does gRPC report arriving
 * bytes to {@link InboundBudget}. If calls began on the other threads, each one that waits for a
 * thread would fill its flow-control window uncounted. Also, a short call changes threads only once
 * each way.
 *
 * <p>So these must not block: {@code startCall} of a handler or an interceptor, {@code onComplete}
 * of a unary call, and listeners of a call's {@link io.grpc.Context}.
 */
public final class CallThreads implements Executor {

  private final Executor threads;

  /** Null unless the call is unary. */
  private final InboundBudget.@Nullable Arriving unary;

  /** Set on the event loop, before another thread knows of the call. */
  private boolean begun;

  private CallThreads(Executor threads, InboundBudget.@Nullable Arriving unary) {
    this.threads = threads;
    this.unary = unary;
  }

  /** Makes a server run its calls this way. */
  public static void use(ServerBuilder<?> server, Executor threads) {
    server.directExecutor().callExecutor(new Supplier(threads));
  }

  @Override
  public void execute(Runnable steps) {
    if (!begun) {
      begun = true;
      steps.run();
    } else if (unary != null && unary.isAnswered()) {
      steps.run();
    } else {
      threads.execute(steps);
    }
  }

  private record Supplier(Executor threads) implements ServerCallExecutorSupplier {
    @Override
    public <Q, R> Executor getExecutor(ServerCall<Q, R> call, Metadata headers) {
      boolean isUnary = call.getMethodDescriptor().getType() == MethodType.UNARY;
      return new CallThreads(threads, isUnary ? InboundBudget.current() : null);
    }
  }
}
