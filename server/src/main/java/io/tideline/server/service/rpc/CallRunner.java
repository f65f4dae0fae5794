package io.tideline.server.service.rpc;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SHUTTING_DOWN;

import com.google.common.io.ByteStreams;
import io.grpc.Deadline;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.ServerCallHandler;
import io.tideline.server.access.MethodRule;
import io.tideline.server.access.Permit;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.metrics.CallTotals;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.metrics.RpcMetrics;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.RefusalDelay;
import io.tideline.server.service.call.RequestReader;
import io.tideline.server.service.call.RightOfWay;
import io.tideline.server.service.call.StreamHandler;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Limits;
import io.tideline.server.slowlog.SlowLog;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What all calls of a node share: whether it serves, the memory budget, the slow log and the
 * metrics. {@link ServedCall} takes one call through them.
 *
 * <p>Threading: gRPC calls back on virtual threads, so handlers may block. Only the beginning and
 * the end of a call, short reads from memory ({@link CallThreads}) and refusals for want of memory
 * ({@link InboundBudget}) run on Netty's event loop. A refusal that a {@link RefusalDelay} holds
 * back is told by the thread that ends the delay.
 */
public final class CallRunner {

  /**
   * Retry hint of a node that is starting. Short, because the next call most likely goes to another
   * node, which serves: a client must not be slow for as long as one of its nodes starts.
   */
  private static final long START_RETRY_MILLIS = 20;

  private final CallMemory memory;
  private final RpcMetrics metrics;
  private final SlowLog slowLog;
  private final LongSupplier waitMillisMax;
  private final Supplier<Optional<String>> belowFloor;
  private final MonotonicClock monotonic;
  private final UntakenBytes untakenBytes;
  private final LongAdder answeredAtOnce = new LongAdder();
  private final RightOfWay rightOfWay;
  private volatile boolean allowsLeases;

  /** Set once, when the node begins to stop: later calls are refused, running ones end. */
  private volatile boolean stopping;

  /** True until the node serves, on a node that opens its port before. */
  private volatile boolean starting;

  /**
   * @param waitMillisMax longest wait of a call for a partition
   * @param networkBytes Netty's memory
   * @param belowFloor as {@link io.tideline.server.catalog.VersionFloor#obstacle}
   */
  public CallRunner(
      CallMemory memory,
      RpcMetrics metrics,
      SlowLog slowLog,
      LongSupplier waitMillisMax,
      long networkBytes,
      Supplier<Optional<String>> belowFloor,
      MonotonicClock monotonic) {
    this.belowFloor = belowFloor;
    this.monotonic = monotonic;
    this.rightOfWay =
        new RightOfWay(
            Runtime.getRuntime().availableProcessors(), monotonic, LockSupport::parkNanos);
    this.untakenBytes = new UntakenBytes(networkBytes);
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

  /** Lets the methods with the option {@code reads_by_lease} use leases. Before the port opens. */
  public void allowLeases() {
    allowsLeases = true;
  }

  boolean allowsLeases() {
    return allowsLeases;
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
    return newContext(deadline, permit, false, PeerCalls.NO_LIMIT);
  }

  /** As {@link CallContext} takes them. */
  public CallContext newContext(
      @Nullable Deadline deadline, Permit permit, boolean isForwarded, int entryBytesMax) {
    return new CallContext(
        deadline, waitMillisMax.getAsLong(), memory, permit, isForwarded, entryBytesMax);
  }

  long nanos() {
    return monotonic.nanos();
  }

  /** As {@link RpcMetrics#totals}. */
  public List<CallTotals> totals() {
    return metrics.totals();
  }

  /** As {@link RpcMetrics#start}. */
  RpcMetrics.Call measure(String method) {
    return metrics.start(method);
  }

  RpcMetrics.Call measure(String method, boolean isForwarded) {
    return metrics.start(method, isForwarded);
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

  /** Anybody can send the header; it counts from nodes only. */
  static boolean isForwarded(Metadata headers, Permit permit) {
    return headers.containsKey(PeerCalls.FORWARDED_BY) && permit.isOfANode();
  }

  /**
   * The bytes of a request, decompressed. Of one that is larger than it may be one byte more than
   * that, by which the budget or {@link #admit} knows it.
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

  static int sizeOf(byte @Nullable [] request) {
    return request == null ? 0 : request.length;
  }

  /** A second one is refused at once: behind a third, gRPC would never tell of the call's end. */
  static void noteRead(InboundBudget.Arriving arriving, boolean isSecond) {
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

  /** Refuses a gRPC call that has not brought exactly one request. */
  static byte[] requireOne(byte @Nullable [] request, boolean tooManyRequests) {
    if (request == null || tooManyRequests) {
      throw notOne(request == null ? "no" : "several").toException();
    }
    return request;
  }

  /**
   * Takes the memory of a request's bytes, or refuses its call. The calls of every port pass here.
   *
   * @param isAdministration as {@link MethodRule#isAdministration}
   */
  void admit(byte[] bytes, boolean isAdministration, CallContext context) {
    requireServing();
    if (!isAdministration) {
      requireFloor();
    }
    if (bytes.length > Limits.REQUEST_BYTES_MAX) {
      throw InboundBudget.tooLarge().toException();
    }
    // The bytes themselves, and after them the keys and commands that are made of the objects.
    context.reserve(Math.max(CallMemory.CALL_BYTES_MIN, bytes.length));
  }

  /**
   * Clients retry this refusal, because the version rises by itself and older nodes still serve.
   */
  private void requireFloor() {
    Optional<String> obstacle = belowFloor.get();
    if (obstacle.isPresent()) {
      throw Failure.of(ERROR_REASON_PARTITION_UNAVAILABLE, "this node " + obstacle.get())
          .withRetryAfterMillis(START_RETRY_MILLIS)
          .toException();
    }
  }

  /** Reads a request that was admitted. A large one waits for its turn. */
  static <Q> Q parse(RequestReader<Q> reader, byte[] bytes, CallContext context)
      throws InterruptedException {
    context.refuseIfExpired();
    return reader.read(bytes, context);
  }

  <Q> ServerCallHandler<InputStream, InputStream> streaming(
      MethodRule method, RequestReader<Q> reader, StreamHandler<Q> handler) {
    return (call, headers) -> {
      call.request(2);
      Permit permit = AccessGuard.permit();
      StreamListener<Q> listener =
          new StreamListener<>(
              this,
              untakenBytes,
              method,
              reader,
              handler,
              call,
              permit,
              isForwarded(headers, permit));
      listener.listenForRefusal();
      return listener;
    };
  }
}
