package io.tideline.server.service.rpc;

import io.grpc.Metadata;
import io.grpc.ServerBuilder;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.tideline.lsm.MemoryOnly;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The threads of one call. Netty's event loop begins it, and ends a unary call that was answered.
 * It also answers a short read, unless that would have to wait ({@link MemoryOnly}): to wake
 * another thread and be woken by it costs more than the read. Everything else runs on threads that
 * may block.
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

  /** Of calls that come another way, in threads of their own. */
  static final CallThreads NO_LOOP = new CallThreads(Runnable::run, null);

  /** Some thirty timelines. A call about more is worth a thread. */
  static final int AT_ONCE_REQUEST_BYTES_MAX = 1 << 10;

  /** A few bytes that are compressed may be megabytes to unpack. */
  static final Metadata.Key<String> ENCODING =
      Metadata.Key.of("grpc-encoding", Metadata.ASCII_STRING_MARSHALLER);

  private final Executor threads;

  /** Null unless the call is unary. */
  private final InboundBudget.@Nullable Arriving unary;

  /** Set on the event loop, before another thread knows of the call. */
  private boolean begun;

  /** Whether all steps so far ran on the event loop, and the next ones may. Set there. */
  private boolean isOnLoop;

  /** Of a {@link DuplexStream}. Confined to the event loop. */
  private boolean neverLeavesLoop;

  /** Completes when what {@link #goOnElsewhere} has begun is over. Confined to the event loop. */
  private @Nullable CompletableFuture<Void> elsewhere;

  private CallThreads(Executor threads, InboundBudget.@Nullable Arriving unary) {
    this.threads = threads;
    this.unary = unary;
  }

  /** Makes a server run its calls this way. */
  public static void use(ServerBuilder<?> server, Executor threads) {
    server.directExecutor().callExecutor(new Supplier(threads));
  }

  /** Has the event loop serve a unary call that begins, as long as its request is small. */
  void stayOnLoop(Metadata headers) {
    if (unary != null && !headers.containsKey(ENCODING)) {
      isOnLoop = true;
    }
  }

  /** Has the event loop run all steps of a call that begins. */
  void neverLeaveLoop() {
    neverLeavesLoop = true;
  }

  /** Whether the step that asks runs on the event loop. */
  boolean isOnLoop() {
    return isOnLoop;
  }

  /** Lets a step on the event loop go on where it may block. Later steps wait for its end. */
  void goOnElsewhere(Runnable rest) {
    isOnLoop = false;
    CompletableFuture<Void> over = new CompletableFuture<>();
    threads.execute(
        () -> {
          try {
            rest.run();
          } catch (RuntimeException | Error defect) {
            Objects.requireNonNull(unary).reset(); // Else its caller would wait for ever.
            throw defect;
          } finally {
            over.complete(null);
          }
        });
    elsewhere = over;
  }

  @Override
  public void execute(Runnable steps) {
    if (!begun || neverLeavesLoop) {
      begun = true;
      steps.run();
    } else if (unary == null) {
      threads.execute(steps);
    } else if (elsewhere != null) {
      // Only its end is left, which does not block.
      var _ = elsewhere.thenRun(steps);
    } else if (unary.isAnswered() || (isOnLoop && unary.heldBytes() <= AT_ONCE_REQUEST_BYTES_MAX)) {
      steps.run();
    } else {
      isOnLoop = false;
      threads.execute(steps);
    }
  }

  private record Supplier(Executor threads) implements ServerCallExecutorSupplier {
    @Override
    public <Q, R> Executor getExecutor(ServerCall<Q, R> call, Metadata headers) {
      // EagerRequests hides how many requests a method takes; all with one reply take one.
      boolean isUnary = call.getMethodDescriptor().getType().serverSendsOneMessage();
      InboundBudget.Arriving arriving = InboundBudget.current();
      CallThreads ofCall = new CallThreads(threads, isUnary ? arriving : null);
      if (arriving != null) {
        arriving.runsOn(ofCall);
      }
      return ofCall;
    }
  }
}
