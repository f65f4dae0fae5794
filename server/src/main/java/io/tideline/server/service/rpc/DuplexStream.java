package io.tideline.server.service.rpc;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_IMPLEMENTED;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.internal.ThreadExecutorMap;
import io.tideline.server.access.Permit;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import java.io.InputStream;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A call with a stream in each direction, which the event loop of its connection serves.
 *
 * <p>Threading: the listener and all tasks run on that loop, in the call's context, and must not
 * block. The methods are safe for many threads.
 */
public final class DuplexStream implements Executor {

  private static final Logger log = LoggerFactory.getLogger(DuplexStream.class);

  /** Begins to serve a stream. */
  public interface Opener {
    /**
     * Returns who serves it. Nothing can be sent yet.
     *
     * @throws FailureException to refuse it
     */
    Listener open(DuplexStream stream);
  }

  /** What happens to a stream. */
  public interface Listener {
    /** Those of the response. */
    Metadata headers();

    /** The first message, or one that was asked for with {@link DuplexStream#requestMessage}. */
    void onMessage(byte[] message);

    /** No more messages come. */
    void onHalfClose();

    /** The caller has taken all but a little of what was sent. */
    void onReady();

    /** The stream is over, whichever side has ended it. Called once. */
    void onEnd();
  }

  private final ServerCall<InputStream, InputStream> call;
  private final Metadata headers;
  private final Context context = Context.current();
  private final Permit permit = AccessGuard.permit();
  private final InboundBudget.Arriving arriving =
      Objects.requireNonNull(InboundBudget.current(), "the server has no InboundBudget");

  /** gRPC does not tell a call its loop, but begins the call there. */
  private final EventExecutor loop =
      Objects.requireNonNull(ThreadExecutorMap.currentExecutor(), "not on an event loop");

  /** Guarded by this: the budget refuses a call on any thread. */
  private boolean isClosed;

  private DuplexStream(ServerCall<InputStream, InputStream> call, Metadata headers) {
    this.call = call;
    this.headers = headers;
  }

  static ServerCallHandler<InputStream, InputStream> handler(Opener opener) {
    return (call, headers) -> {
      DuplexStream stream = new DuplexStream(call, headers);
      try {
        requireUncompressed(headers);
        return stream.begin(opener.open(stream));
      } catch (FailureException refused) {
        return ClusterGuard.refuse(call, refused.failure());
      }
    };
  }

  /** A few bytes may be megabytes to unpack, and other connections would wait for that. */
  private static void requireUncompressed(Metadata headers) {
    String encoding = headers.get(CallThreads.ENCODING);
    if (encoding != null && !encoding.equals("identity")) {
      throw Failure.of(
              ERROR_REASON_NOT_IMPLEMENTED,
              "this method takes no compressed messages; turn compression off for it")
          .withField(CallThreads.ENCODING.name())
          .withValue(encoding)
          .withLimit("identity")
          .toException();
    }
  }

  private ServerCall.Listener<InputStream> begin(Listener listener) {
    arriving.threads().neverLeaveLoop();
    arriving.onRefused(() -> close(arriving.failure()));
    call.sendHeaders(listener.headers());
    call.request(1);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(InputStream message) {
        if (!arriving.isRefused()) {
          byte[] bytes = CallRunner.read(message, arriving);
          arriving.releaseOne();
          listener.onMessage(bytes);
        }
      }

      @Override
      public void onHalfClose() {
        listener.onHalfClose();
      }

      @Override
      public void onReady() {
        listener.onReady();
      }

      @Override
      public void onCancel() {
        listener.onEnd();
      }

      @Override
      public void onComplete() {
        listener.onEnd();
      }
    };
  }

  /** As the caller has sent them. */
  public Metadata headers() {
    return headers;
  }

  /** That of the stream itself, from when it began. */
  public Permit permit() {
    return permit;
  }

  /** The TLS session, if there is one, and the caller's address. */
  public Attributes connection() {
    return call.getAttributes();
  }

  /** Ends with the stream. */
  public Context context() {
    return context;
  }

  /** Asks for one more message. On the loop, the listener may get it before this returns. */
  public void requestMessage() {
    call.request(1);
  }

  /** Whether the caller has taken all but a little of what was sent. */
  public boolean isReady() {
    return call.isReady();
  }

  /** Does nothing once the stream is closed. */
  public synchronized void send(InputStream message) {
    if (!isClosed) {
      call.sendMessage(message);
    }
  }

  /**
   * Ends the stream behind what was sent; safe to call again.
   *
   * @param failure null for OK
   */
  public synchronized void close(@Nullable Failure failure) {
    if (isClosed) {
      return;
    }
    isClosed = true;
    if (failure == null) {
      call.close(Status.OK, new Metadata());
    } else {
      StatusRuntimeException status = ErrorMapper.toStatus(failure);
      call.close(status.getStatus(), Objects.requireNonNull(status.getTrailers()));
    }
  }

  /** Ends the stream at once, after a defect: else its caller would wait for ever. */
  public void reset() {
    arriving.reset();
  }

  /** For the deadlines of contexts. */
  public ScheduledExecutorService timer() {
    return loop;
  }

  /** Runs a task on the loop, after those that are there. */
  @Override
  public void execute(Runnable task) {
    try {
      loop.execute(() -> run(task));
    } catch (RejectedExecutionException stopped) {
      log.debug("a stream has outlived its port", stopped);
    }
  }

  /** Runs a task on the loop later. */
  public Future<?> schedule(Runnable task, long nanos) {
    return loop.schedule(() -> run(task), nanos, TimeUnit.NANOSECONDS);
  }

  private void run(Runnable task) {
    try {
      context.run(task);
    } catch (RuntimeException | Error defect) {
      reset();
      throw defect;
    }
  }
}
