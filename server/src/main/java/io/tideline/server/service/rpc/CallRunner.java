package io.tideline.server.service.rpc;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SHUTTING_DOWN;

import com.google.common.io.ByteStreams;
import com.google.common.primitives.Ints;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.lsm.MemoryOnly;
import io.tideline.proto.v1.SlowCall;
import io.tideline.server.access.Permit;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.metrics.CallTotals;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.metrics.RpcMetrics;
import io.tideline.server.service.call.AtOnceOdds;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.call.RefusalDelay;
import io.tideline.server.service.call.RequestReader;
import io.tideline.server.service.call.RightOfWay;
import io.tideline.server.service.call.StreamHandler;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.UserErrors;
import io.tideline.server.slowlog.CallKind;
import io.tideline.server.slowlog.Phase;
import io.tideline.server.slowlog.SlowLog;
import io.tideline.server.trace.Trace;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.SocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs every unary call the same way: memory budget, parse, deadline, handler, errors, metrics. A
 * handler gets a readable request and either returns a reply or throws; how that reaches the caller
 * is decided here alone.
 *
 * <p>Threading: gRPC calls back on virtual threads, so handlers may block. Only the beginning and
 * the end of a call, short reads from memory ({@link CallThreads}) and refusals for want of memory
 * ({@link InboundBudget}) run on Netty's event loop. A refusal that a {@link RefusalDelay} holds
 * back is told by the thread that ends the delay.
 */
public final class CallRunner {

  /** What is special about the calls of a method. */
  enum Manner {
    ORDINARY,

    /**
     * A read that is tried on the network's thread first. Its handler does nothing that must not be
     * done twice, and calls {@link MemoryOnly#beforeWaiting} wherever it would wait.
     */
    AT_ONCE
  }

  /**
   * Requests up to this size, usual batches of messages among them, are some milliseconds' work and
   * wait for no turn.
   */
  private static final int ORDINARY_BYTES_MAX = 512 << 10;

  /**
   * Retry hint of a node that is starting. Short, because the next call most likely goes to another
   * node, which serves: a client must not be slow for as long as one of its nodes starts.
   */
  private static final long START_RETRY_MILLIS = 20;

  /** Share of Netty's memory for what callers of streams leave untaken. */
  private static final int STREAMS_SHARE = 4;

  private static final long UNTAKEN_RETRY_MILLIS = 100;

  private final CallMemory memory;
  private final RpcMetrics metrics;
  private final SlowLog slowLog;
  private final LongSupplier waitMillisMax;
  private final long untakenBytesMax;
  private final MonotonicClock monotonic;

  /** What streams have sent and their callers have not taken: it waits in Netty's memory. */
  private final AtomicLong untakenBytes = new AtomicLong();

  private final LongAdder answeredAtOnce = new LongAdder();
  private final RightOfWay rightOfWay;

  /** Set once, when the node begins to stop: later calls are refused, running ones end. */
  private volatile boolean stopping;

  /** True until the node serves, on a node that opens its port before. */
  private volatile boolean starting;

  /**
   * @param waitMillisMax longest wait of a call for a partition
   * @param networkBytes Netty's memory
   */
  public CallRunner(
      CallMemory memory,
      RpcMetrics metrics,
      SlowLog slowLog,
      LongSupplier waitMillisMax,
      long networkBytes,
      MonotonicClock monotonic) {
    this.monotonic = monotonic;
    this.rightOfWay =
        new RightOfWay(
            Runtime.getRuntime().availableProcessors(), monotonic, LockSupport::parkNanos);
    this.untakenBytesMax = networkBytes / STREAMS_SHARE;
    this.memory = memory;
    this.metrics = metrics;
    this.slowLog = slowLog;
    this.waitMillisMax = waitMillisMax;
  }

  /** Memory of calls in flight. */
  public CallMemory memory() {
    return memory;
  }

  /** Of all calls with one reply. */
  public SlowLog slowLog() {
    return slowLog;
  }

  /** That of the unary calls. */
  public RightOfWay rightOfWay() {
    return rightOfWay;
  }

  /** Bytes that callers of streams have not taken yet. */
  long untakenBytes() {
    return untakenBytes.get();
  }

  /** Registers the metrics of reads and streams. */
  public void bindTo(NodeMetrics metrics) {
    metrics.counter(
        "tideline.calls.at.once",
        "Reads answered from memory by the network's thread",
        answeredAtOnce::sum);
    metrics.gauge(
        "tideline.tails.untaken",
        "Bytes sent to tails whose readers have not taken them yet",
        "bytes",
        this::untakenBytes);
  }

  /** Refuses calls until {@link #started}; before the port opens. */
  public void refuseUntilStarted() {
    starting = true;
  }

  /** Takes calls from now on. */
  public void started() {
    starting = false;
  }

  /** Refuses a call while the node starts. */
  void requireStarted() {
    if (starting) {
      throw Failure.of(
              ERROR_REASON_PARTITION_UNAVAILABLE,
              "the node is starting and waits for a majority of the members; retry on another"
                  + " node, or soon")
          .withRetryAfterMillis(START_RETRY_MILLIS)
          .toException();
    }
  }

  /** Refuses a call while the node starts or stops. */
  public void requireServing() {
    if (stopping) {
      throw shuttingDown().toException();
    }
    requireStarted();
  }

  /** Of a call that no other node has passed on. In the context whose end ends the call. */
  public CallContext newContext(@Nullable Deadline deadline, Permit permit) {
    return new CallContext(
        deadline, waitMillisMax.getAsLong(), memory, permit, false, PeerCalls.NO_LIMIT);
  }

  /** As {@link RpcMetrics#totals}. */
  public List<CallTotals> totals() {
    return metrics.totals();
  }

  /** As {@link RpcMetrics#start}. */
  public RpcMetrics.Call measure(String method) {
    return metrics.start(method);
  }

  /** Adds a call that has ended to the slow log, if it was slow. */
  public void logIfSlow(
      String method,
      CallKind kind,
      CallContext context,
      Status.Code code,
      int requestBytes,
      int replyBytes) {
    if (slowLog.isSlow(kind, context.watch())) {
      slowLog.add(
          context.watch(),
          SlowCall.newBuilder()
              .setMethod(method)
              // The name of an end user is personal data.
              .setAccount(context.permit().shareName())
              .setStatus(code.name())
              .setTraceId(context.traceId())
              .setRequestBytes(requestBytes)
              .setReplyBytes(replyBytes)
              .build());
    }
  }

  /** Counts a read that the network's thread has answered. */
  public void noteAnsweredAtOnce() {
    answeredAtOnce.increment();
  }

  /** Why a call is refused, or a stream ended, once the node stops. */
  public static Failure shuttingDown() {
    return Failure.of(
        ERROR_REASON_SHUTTING_DOWN,
        "the node is shutting down; retry on another node, or when it is back");
  }

  /** Refuses calls that arrive from now on. */
  public void stopAccepting() {
    stopping = true;
  }

  /**
   * @param isRepeatable whether a request that was refused for want of a leader has done nothing,
   *     and may be handled again; see {@link CallContext#waitsOut}
   * @param refusalDelay null if every refusal is told at once
   */
  <Q> UnaryMethod unary(
      String method,
      RequestReader<Q> reader,
      Handler<Q> handler,
      boolean isRepeatable,
      Manner manner,
      @Nullable RefusalDelay refusalDelay) {
    return new Served<>(method, reader, handler, isRepeatable, manner, refusalDelay);
  }

  /** Anybody can send the header; it counts from nodes only. */
  private static boolean isForwarded(Metadata headers, Permit permit) {
    return headers.containsKey(PeerCalls.FORWARDED_BY) && permit.isOfANode();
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

  /** A unary method. */
  private final class Served<Q> implements UnaryMethod {
    private final String method;
    private final CallKind kind;
    private final RequestReader<Q> reader;
    private final Handler<Q> handler;
    private final boolean isRepeatable;
    private final Manner manner;
    private final @Nullable RefusalDelay refusalDelay;
    private final AtOnceOdds odds = new AtOnceOdds();

    Served(
        String method,
        RequestReader<Q> reader,
        Handler<Q> handler,
        boolean isRepeatable,
        Manner manner,
        @Nullable RefusalDelay refusalDelay) {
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
      UnaryListener<Q> listener =
          new UnaryListener<>(
              this, call, permit, isForwarded(headers, permit), entryBytesMax(headers, permit));
      if (listener.context.isForwarded() && headers.containsKey(PeerCalls.ONLY_IF_SMALL)) {
        listener.context.staySmall();
      }
      InboundBudget.Arriving arriving = listener.arriving;
      if (arriving != null) {
        arriving.onRefused(() -> listener.refuse(arriving.failure()));
        if (manner == Manner.AT_ONCE && odds.isWorthTrying()) {
          arriving.threads().stayOnLoop(headers);
        }
      }
      return listener;
    }

    @Override
    public Reply call(byte[] request, CallContext context, @Nullable SocketAddress caller) {
      RpcMetrics.Call measured = metrics.start(method);
      context.timeBy(slowLog.watch(kind));
      context.cameFrom(caller);
      context.watch().end(Phase.QUEUE);
      context.claim(rightOfWay);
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
      Q parsed = accept(reader, request, false, context, null);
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

    Reply handle(Q parsed, CallContext context) throws Exception {
      return isRepeatable
          ? Handler.repeat(handler, parsed, context)
          : handler.handle(parsed, context);
    }

    /** Tells the slow log and the audit log. */
    void ended(CallContext context, Status.Code code, int requestSize, int replySize) {
      logIfSlow(method, kind, context, code, requestSize, replySize);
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

  /** One call; gRPC calls back one method at a time. */
  private final class UnaryListener<Q> extends ServerCall.Listener<InputStream> {
    private final Served<Q> served;
    private final ServerCall<InputStream, InputStream> call;
    private final RpcMetrics.Call measured;
    private final CallContext context;
    private final InboundBudget.@Nullable Arriving arriving = InboundBudget.current();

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
        Served<Q> served,
        ServerCall<InputStream, InputStream> call,
        Permit permit,
        boolean forwarded,
        int entryBytesMax) {
      this.served = served;
      this.call = call;
      this.measured = metrics.start(served.method, forwarded);
      this.context =
          new CallContext(
              Context.current().getDeadline(),
              waitMillisMax.getAsLong(),
              memory,
              permit,
              forwarded,
              entryBytesMax);
      context.timeBy(slowLog.watch(served.kind));
    }

    @Override
    public void onMessage(InputStream message) {
      tooManyRequests = request != null;
      request = read(message, arriving);
      if (arriving != null) {
        noteRead(arriving, tooManyRequests);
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
      requestSize = sizeOf(request);
      context.cameFrom(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
      if (arriving != null && arriving.threads().isOnLoop()) {
        answerAtOnce(arriving.threads());
      } else {
        answer(this::run);
      }
    }

    private void answerAtOnce(CallThreads threads) {
      long start = monotonic.nanos();
      boolean isAnswered = answer(this::runAtOnce);
      served.odds.note(isAnswered, monotonic.nanos() - start);
      if (isAnswered) {
        answeredAtOnce.increment();
      } else {
        context.forgetAttempt();
        context.watch().begin(Phase.QUEUE);
        threads.goOnElsewhere(Context.current().wrap((Runnable) () -> answer(this::run)));
      }
    }

    /** Whether it has; if not, it would have had to wait, and was not allowed to. */
    private boolean answer(Callable<Reply> run) {
      context.watch().end(Phase.QUEUE);
      context.claim(rightOfWay);
      try {
        Reply reply = context.watch().call(run::call);
        served.ended(context, Status.Code.OK, requestSize, reply.size());
        call.sendHeaders(new Metadata());
        call.sendMessage(reply.toStream());
        // Before the caller can know of the answer: his next call must not be refused for this one.
        context.keepOnly(reply.size());
        call.close(Status.OK, context.trailers());
        measured.finish(Status.Code.OK.name(), requestSize, reply.size());
      } catch (MemoryOnly.Miss wouldWait) {
        return false;
      } catch (Exception e) {
        Failure failure = served.failed(e, context, requestSize);
        RefusalDelay delay = served.refusalDelay;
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
        accepted = accept(served.reader, bytes, tooManyRequests, context, arriving);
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

  /**
   * The bytes of a request, decompressed. Of one that is larger than it may be one byte more than
   * that, by which the budget or {@link #accept} knows it.
   */
  static byte[] read(InputStream request, InboundBudget.@Nullable Arriving arriving) {
    int bytesMax = arriving == null ? Limits.REQUEST_BYTES_MAX : arriving.bytesMax();
    try {
      if (request instanceof KnownLength && request.available() <= bytesMax) {
        byte[] bytes = new byte[request.available()];
        ByteStreams.readFully(request, bytes);
        return bytes;
      }
      return ByteStreams.toByteArray(ByteStreams.limit(request, bytesMax + 1L));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static int sizeOf(byte @Nullable [] request) {
    return request == null ? 0 : request.length;
  }

  /** A second one is refused at once: behind a third, gRPC would never tell of the call's end. */
  private static void noteRead(InboundBudget.Arriving arriving, boolean isSecond) {
    if (isSecond) {
      arriving.refuse(notOne("several"));
    } else {
      arriving.awaitsEnd();
    }
  }

  private static Failure notOne(String requests) {
    return Failure.of(
        ERROR_REASON_MALFORMED_REQUEST, "the call carries " + requests + " requests; send one");
  }

  /** The request of a call that may begin; takes its memory. */
  private <Q> Q accept(
      RequestReader<Q> reader,
      byte @Nullable [] bytes,
      boolean tooManyRequests,
      CallContext context,
      InboundBudget.@Nullable Arriving arriving)
      throws InterruptedException {
    requireServing();
    if (bytes == null || tooManyRequests) {
      throw notOne(bytes == null ? "no" : "several").toException();
    }
    if (bytes.length > Limits.REQUEST_BYTES_MAX) {
      throw InboundBudget.tooLarge().toException();
    }
    context.refuseIfExpired();
    // The bytes themselves, and after them the keys and commands that are made of the objects.
    context.reserve(Math.max(CallMemory.CALL_BYTES_MIN, bytes.length));
    if (arriving != null) {
      arriving.release();
    }
    return parse(reader, bytes, context);
  }

  /** Reads a request whose bytes have their memory. A large one waits for its turn. */
  public static <Q> Q parse(RequestReader<Q> reader, byte[] bytes, CallContext context)
      throws InterruptedException {
    if (bytes.length > ORDINARY_BYTES_MAX) {
      context.beginHeavyWork();
    }
    return reader.read(bytes, context);
  }

  <Q> ServerCallHandler<InputStream, InputStream> streaming(
      String method, RequestReader<Q> reader, StreamHandler<Q> handler) {
    return (call, headers) -> {
      call.request(2);
      Permit permit = AccessGuard.permit();
      StreamListener<Q> listener =
          new StreamListener<>(method, reader, handler, call, permit, isForwarded(headers, permit));
      listener.arriving.onRefused(() -> listener.refuse(listener.arriving.failure()));
      return listener;
    };
  }

  /** One call that is answered by a stream. */
  private final class StreamListener<Q> extends ServerCall.Listener<InputStream>
      implements Outbound {
    private final RequestReader<Q> reader;
    private final StreamHandler<Q> handler;
    private final ServerCall<InputStream, InputStream> call;
    private final RpcMetrics.Call measured;
    private final Permit permit;
    private final boolean forwarded;
    private final InboundBudget.Arriving arriving =
        Objects.requireNonNull(InboundBudget.current(), "the server has no InboundBudget");
    private final AtomicLong sentBytes = new AtomicLong();

    /** As {@link UnaryListener#request}. */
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
        String method,
        RequestReader<Q> reader,
        StreamHandler<Q> handler,
        ServerCall<InputStream, InputStream> call,
        Permit permit,
        boolean forwarded) {
      this.permit = permit;
      this.reader = reader;
      this.handler = handler;
      this.call = call;
      this.forwarded = forwarded;
      this.measured = metrics.start(method);
    }

    @Override
    public void onMessage(InputStream message) {
      tooManyRequests = request != null;
      request = read(message, arriving);
      noteRead(arriving, tooManyRequests);
      if (arriving.isRefused()) {
        request = null;
      }
    }

    /** While its request arrives; on any thread. */
    void refuse(Failure failure) {
      request = null;
      close(failure);
    }

    @Override
    public void onHalfClose() {
      if (!arriving.begins()) {
        return;
      }
      requestSize = sizeOf(request);
      CallContext context = newContext(Context.current().getDeadline());
      try {
        Q accepted = accept(reader, request, tooManyRequests, context, arriving);
        stream = handler.open(accepted, context, this);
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
      untakenBytes.addAndGet(reply.size());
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
      untakenBytes.addAndGet(-untaken);
      untaken = 0;
    }

    @Override
    public void requireRoom(long bytes) {
      permit.requireBytes();
      long untakenByAll = untakenBytes.get();
      long limit = CallMemory.isSmall(bytes) ? 2 * untakenBytesMax : untakenBytesMax;
      if (untakenByAll >= limit) {
        throw Failure.of(
                ERROR_REASON_IN_FLIGHT_BYTES,
                "the callers of this node's streams have not read "
                    + untakenByAll
                    + " bytes that were sent to them; more follows when they do")
            .withValue(untakenByAll + " bytes")
            .withLimit(limit + " bytes")
            .withRetryAfterMillis(UNTAKEN_RETRY_MILLIS)
            .toException();
      }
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
      return new CallContext(
          deadline, waitMillisMax.getAsLong(), memory, permit, forwarded, PeerCalls.NO_LIMIT);
    }
  }
}
