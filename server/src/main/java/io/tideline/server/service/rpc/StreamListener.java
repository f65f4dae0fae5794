package io.tideline.server.service.rpc;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.server.access.MethodRule;
import io.tideline.server.access.Permit;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.metrics.RpcMetrics;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.call.RequestReader;
import io.tideline.server.service.call.StreamHandler;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.UserErrors;
import java.io.InputStream;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** One call that is answered by a stream. */
final class StreamListener<Q> extends ServerCall.Listener<InputStream> implements Outbound {
  private final CallRunner runner;
  private final UntakenBytes untakenBytes;
  private final RequestReader<Q> reader;
  private final StreamHandler<Q> handler;
  private final ServerCall<InputStream, InputStream> call;
  private final RpcMetrics.Call measured;
  private final Permit permit;
  private final boolean forwarded;
  private final boolean isAdministration;
  private final InboundBudget.Arriving arriving =
      Objects.requireNonNull(InboundBudget.current(), "the server has no InboundBudget");
  private final AtomicLong sentBytes = new AtomicLong();

  /** Dropped as early as that of a {@link UnaryListener}. */
  private volatile byte @Nullable [] request;

  private boolean tooManyRequests;
  private int requestSize;
  private volatile @Nullable OpenStream stream;

  /** Its part of {@link #untakenBytes}. Guarded by this. */
  private long untaken;

  /** Guarded by this. */
  private boolean hasSentHeaders;

  /** Set under the lock of this. */
  private volatile boolean closed;

  StreamListener(
      CallRunner runner,
      UntakenBytes untakenBytes,
      MethodRule method,
      RequestReader<Q> reader,
      StreamHandler<Q> handler,
      ServerCall<InputStream, InputStream> call,
      Permit permit,
      boolean forwarded) {
    this.runner = runner;
    this.untakenBytes = untakenBytes;
    this.permit = permit;
    this.reader = reader;
    this.handler = handler;
    this.call = call;
    this.forwarded = forwarded;
    this.isAdministration = method.isAdministration();
    this.measured = runner.measure(method.name());
  }

  /** From now on the budget for arriving requests can refuse the call. */
  void listenForRefusal() {
    arriving.onRefused(() -> refuse(arriving.failure()));
  }

  @Override
  public void onMessage(InputStream message) {
    tooManyRequests = request != null;
    request = CallRunner.read(message, arriving);
    CallRunner.noteRead(arriving, tooManyRequests);
    if (arriving.isRefused()) {
      request = null;
    }
  }

  /** While its request arrives; on any thread. */
  private void refuse(Failure failure) {
    request = null;
    close(failure);
  }

  @Override
  public void onHalfClose() {
    if (!arriving.begins()) {
      return;
    }
    requestSize = CallRunner.sizeOf(request);
    CallContext context = newContext(Context.current().getDeadline());
    try {
      byte[] bytes = CallRunner.requireOne(request, tooManyRequests);
      runner.admit(bytes, isAdministration, context);
      arriving.release();
      stream = handler.open(CallRunner.parse(reader, bytes, context), context, this);
      sendHeadersOnce();
      permit.answered(Status.Code.OK.name(), 0);
    } catch (Exception e) {
      Failure failure = CallErrors.toFailure(e);
      permit.answered(ErrorMapper.code(failure.reason()).name(), 0);
      close(failure);
    } finally {
      request = null;
      context.releaseAll();
    }
  }

  /** Not before the stream is open: gRPC's own retries repeat no call that has got headers. */
  private synchronized void sendHeadersOnce() {
    if (!hasSentHeaders && !closed) {
      hasSentHeaders = true;
      call.sendHeaders(new Metadata());
    }
  }

  @Override
  public void onReady() {
    noteTaken();
    OpenStream open = stream;
    if (open != null) {
      open.ready();
    }
  }

  @Override
  public void onCancel() {
    end();
    if (!closed) {
      measured.finish(Status.Code.CANCELLED.name(), requestSize, sentBytes.get());
    }
  }

  @Override
  public void onComplete() {
    end();
  }

  private void end() {
    request = null;
    OpenStream open = stream;
    if (open != null) {
      open.ended();
    }
    giveBack();
  }

  @Override
  public boolean isReady() {
    return call.isReady();
  }

  @Override
  public synchronized void send(Reply reply) {
    permit.sent(reply.size());
    sentBytes.addAndGet(reply.size());
    untaken += reply.size();
    untakenBytes.add(reply.size());
    sendHeadersOnce();
    call.sendMessage(reply.toStream());
    noteTaken();
  }

  /** A caller who takes more has taken all but a little. */
  private synchronized void noteTaken() {
    if (call.isReady()) {
      giveBack();
    }
  }

  private synchronized void giveBack() {
    untakenBytes.add(-untaken);
    untaken = 0;
  }

  @Override
  public void requireRoom(long bytes) {
    permit.requireBytes();
    untakenBytes.requireRoom(bytes);
  }

  @Override
  public void close(@Nullable Failure failure) {
    synchronized (this) {
      closed = true;
    }
    if (failure == null) {
      call.close(Status.OK, new Metadata());
      measured.finish(Status.Code.OK.name(), requestSize, sentBytes.get());
      return;
    }
    StatusRuntimeException status = ErrorMapper.toStatus(UserErrors.told(failure, permit));
    Metadata trailers = status.getTrailers();
    call.close(status.getStatus(), trailers == null ? new Metadata() : trailers);
    measured.finish(status.getStatus().getCode().name(), requestSize, sentBytes.get());
  }

  @Override
  public void reset() {
    arriving.reset();
  }

  @Override
  public CallContext newContext() {
    return newContext(null);
  }

  private CallContext newContext(@Nullable Deadline deadline) {
    return runner.newContext(deadline, permit, forwarded, PeerCalls.NO_LIMIT);
  }
}
