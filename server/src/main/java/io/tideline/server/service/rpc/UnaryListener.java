package io.tideline.server.service.rpc;

import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.lsm.MemoryOnly;
import io.tideline.server.metrics.RpcMetrics;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.RefusalDelay;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.slowlog.Phase;
import java.io.InputStream;
import java.net.SocketAddress;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One unary call; gRPC calls back one method at a time. */
final class UnaryListener<Q> extends ServerCall.Listener<InputStream> {
  private final CallRunner runner;
  private final ServedMethod<Q> served;
  private final ServerCall<InputStream, InputStream> call;
  private final RpcMetrics.Call measured;
  private final CallContext context;
  private final InboundBudget.@Nullable Arriving arriving;

  /**
   * Dropped as soon as no budget counts it, by any thread: a caller can keep the stream of a call
   * that is over, and this listener with it.
   */
  private volatile byte @Nullable [] request;

  private int requestSize;
  private boolean tooManyRequests;

  /** From its parsing to its answer. */
  private @Nullable Q accepted;

  /** Tells the refusal when it completes; null unless there is one that may be late. */
  private @Nullable CompletableFuture<Void> refusal;

  UnaryListener(
      CallRunner runner,
      ServedMethod<Q> served,
      ServerCall<InputStream, InputStream> call,
      RpcMetrics.Call measured,
      CallContext context,
      InboundBudget.@Nullable Arriving arriving) {
    this.runner = runner;
    this.served = served;
    this.call = call;
    this.measured = measured;
    this.context = context;
    this.arriving = arriving;
  }

  @Override
  public void onMessage(InputStream message) {
    tooManyRequests = request != null;
    request = CallRunner.read(message, arriving);
    if (arriving != null) {
      CallRunner.noteRead(arriving, tooManyRequests);
      if (arriving.isRefused()) {
        request = null;
      }
    }
  }

  @Override
  public void onHalfClose() {
    if (arriving != null && !arriving.begins()) {
      return;
    }
    requestSize = CallRunner.sizeOf(request);
    context.cameFrom(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    if (arriving != null && arriving.threads().isOnLoop()) {
      answerAtOnce(arriving.threads());
    } else {
      answer(this::run);
    }
  }

  private void answerAtOnce(CallThreads threads) {
    long start = runner.nanos();
    boolean isAnswered = answer(this::runAtOnce);
    served.odds().note(isAnswered, runner.nanos() - start);
    if (isAnswered) {
      runner.noteAnsweredAtOnce();
    } else {
      context.forgetAttempt();
      context.watch().begin(Phase.QUEUE);
      threads.goOnElsewhere(Context.current().wrap((Runnable) () -> answer(this::run)));
    }
  }

  /** Whether it has; if not, it would have had to wait, and was not allowed to. */
  private boolean answer(Callable<Reply> run) {
    context.watch().end(Phase.QUEUE);
    context.claim(runner.rightOfWay());
    try {
      Reply reply = context.watch().call(run::call);
      served.ended(context, Status.Code.OK, requestSize, reply.size());
      call.sendHeaders(new Metadata());
      call.sendMessage(reply.toStream());
      // Before the caller can know of the answer: their next call must not be refused for this one.
      context.keepOnly(reply.size());
      call.close(Status.OK, context.trailers());
      measured.finish(Status.Code.OK.name(), requestSize, reply.size());
    } catch (MemoryOnly.Miss wouldWait) {
      return false;
    } catch (Exception e) {
      Failure failure = served.failed(e, context, requestSize);
      RefusalDelay delay = served.refusalDelay();
      if (delay == null) {
        fail(failure, requestSize);
      } else {
        failAfter(delay, failure, requestSize);
      }
    } finally {
      request = null;
      context.giveUpRightOfWay();
    }
    accepted = null;
    return true;
  }

  private void failAfter(RefusalDelay delay, Failure failure, int requestSize) {
    context.releaseAll();
    SocketAddress caller = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    StatusRuntimeException status = ErrorMapper.toStatus(failure);
    // Only the status is kept: the failure may quote all of the request.
    refusal = delay.due(failure, caller, requestSize, context.millisLeft());
    var _ = refusal.thenRun(() -> close(status, requestSize));
  }

  /** While its request arrives; on any thread. */
  void refuse(Failure failure) {
    request = null;
    fail(failure, 0);
  }

  private void fail(Failure failure, int requestSize) {
    context.releaseAll();
    close(ErrorMapper.toStatus(failure), requestSize);
  }

  private void close(StatusRuntimeException status, int requestSize) {
    Metadata trailers = status.getTrailers();
    call.close(status.getStatus(), trailers == null ? new Metadata() : trailers);
    measured.finish(status.getStatus().getCode().name(), requestSize, 0);
  }

  private Reply runAtOnce() throws Exception {
    Q parsed = accepted();
    return new MemoryOnly().call(() -> served.handle(parsed, context));
  }

  private Reply run() throws Exception {
    return served.handle(accepted(), context);
  }

  private Q accepted() throws InterruptedException {
    if (accepted == null) {
      byte[] bytes = request;
      // Nobody but the parser needs them any more.
      request = null;
      accepted = runner.accept(served.reader(), bytes, tooManyRequests, context, arriving);
      context.accepted();
    }
    return accepted;
  }

  @Override
  public void onComplete() {
    context.releaseAll();
  }

  @Override
  public void onCancel() {
    request = null;
    context.releaseAll();
    if (refusal != null) {
      refusal.complete(null);
    }
  }
}
