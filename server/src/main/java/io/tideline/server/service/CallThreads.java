package io.tideline.server.service;

import io.grpc.Metadata;
import io.grpc.ServerBuilder;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import java.util.concurrent.Executor;

/**
 * The threads of one call. Netty's event loop begins it; everything after that runs on threads that
 * may block.
 *
 * <p>A call asks for its request when it begins, and only from then on does gRPC report arriving
 * bytes to {@link InboundBudget}. If calls began on the other threads, each one that waits for a
 * thread would fill its flow-control window uncounted. Beginning at once also saves a short call
 * two changes of thread.
 *
 * <p>So {@code startCall} of a handler or an interceptor must not block, nor may a listener of the
 * call's {@link io.grpc.Context}.
 */
public final class CallThreads implements Executor {

  private final Executor threads;

  /** Set on the event loop, before another thread knows of the call. */
  private boolean begun;

  private CallThreads(Executor threads) {
    this.threads = threads;
  }

  /** Makes a server run its calls this way. */
  public static void use(ServerBuilder<?> server, Executor threads) {
    server.directExecutor().callExecutor(new Supplier(threads));
  }

  @Override
  public void execute(Runnable step) {
    if (begun) {
      threads.execute(step);
    } else {
      begun = true;
      step.run();
    }
  }

  private record Supplier(Executor threads) implements ServerCallExecutorSupplier {
    @Override
    public <Q, R> Executor getExecutor(ServerCall<Q, R> call, Metadata headers) {
      return new CallThreads(threads);
    }
  }
}
