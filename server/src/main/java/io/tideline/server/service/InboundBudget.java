package io.tideline.server.service;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.tideline.server.metrics.NodeMetrics;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Bytes of requests that are arriving: received, and not yet taken over by {@link CallMemory}. Of a
 * compressed request all that it grows to counts, for it is in memory before the caller has ended
 * it.
 *
 * <p>gRPC hands the flow-control credit of a stream back as bytes come in, so without a budget many
 * large requests at once fill Netty's memory with halves of requests, which ends their connection
 * and every call on it. With it, the call whose bytes do not fit is refused, alone and by name. So
 * is one whose request is larger than any may be, once that much of it is there.
 *
 * <p>The stream of a refused call is reset behind the refusal. gRPC does not do that, and takes no
 * more of the request either: the caller would keep the stream and its unsent bytes for ever. Only
 * clients of gRPC's C core (Python, C++, Ruby) reset it themselves, and would report a reset by the
 * node instead of the refusal.
 *
 * <p>A caller who has sent a request and does not end it would keep its bytes for ever. His stream
 * is reset when another call finds no room.
 *
 * <p>Threading: safe for many threads.
 */
public final class InboundBudget extends ServerStreamTracer.Factory {

  /**
   * A frame keeps the whole buffer in which Netty has put it together, and that is up to so many
   * times as large; 3.4 on average, measured with frames of 16 KiB.
   */
  private static final int BUFFER_FACTOR = 4;

  /**
   * Share of Netty's memory for the buffers of arriving requests: the rest is for replies, and for
   * what refused callers send until they know.
   */
  private static final int NETWORK_SHARE = 2;

  /** About as long as requests of this size take to arrive. */
  private static final long RETRY_AFTER_MILLIS = 100;

  private static final Context.Key<Arriving> ARRIVING = Context.key("tideline-arriving-request");

  private static final Metadata.Key<String> USER_AGENT =
      Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);

  /** Two flow-control windows: a caller that sends more after its refusal does not read answers. */
  private static final long LATE_BYTES_MAX = 2 << 20;

  /** Clients end a request with its last bytes or right behind them; this outlasts their pauses. */
  private static final long END_MILLIS_MAX = 250;

  /** Smaller requests hold less than their stream does; ordinary appends are not kept track of. */
  private static final long TRACKED_BYTES_MIN = 1 << 10;

  private final long limitBytes;

  /** What small requests may take beyond the limit when large ones have reached it. */
  private final long reserve;

  private final AtomicLong usedBytes = new AtomicLong();

  /** Calls that have their request and not its end, with when that is due. */
  private final Map<Arriving, Deadline> unended = new ConcurrentHashMap<>();

  /**
   * @param networkBytes Netty's memory
   */
  public InboundBudget(long networkBytes) {
    long fits = networkBytes / BUFFER_FACTOR;
    // A small node takes more than its share, or the largest request would be refused for ever.
    limitBytes = Math.max(fits / NETWORK_SHARE, Math.min(fits, Limits.REQUEST_BYTES_MAX));
    reserve = limitBytes / CallMemory.SMALL_SHARE;
  }

  long usedBytes() {
    return usedBytes.get();
  }

  long limitBytes() {
    return limitBytes;
  }

  /** Registers what is used, and the limit. */
  public void bindTo(NodeMetrics metrics) {
    metrics.gauge(
        "tideline.calls.arriving", "Bytes of requests arriving", "bytes", this::usedBytes);
    metrics.gauge("tideline.calls.arriving.limit", "Byte limit", "bytes", this::limitBytes);
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    String agent = headers.get(USER_AGENT);
    return new Arriving(agent != null && agent.contains("grpc-c/"));
  }

  /** The request of the call that runs in this context, null outside a server with a budget. */
  static @Nullable Arriving current() {
    return ARRIVING.get();
  }

  /** The answer to a request of more than {@link Limits#REQUEST_BYTES_MAX}. */
  public static Failure tooLarge() {
    return Failure.of(
            ERROR_REASON_TOO_LARGE,
            "the request has more than "
                + Limits.REQUEST_BYTES_MAX
                + " bytes; nothing was done; send several smaller ones")
        .withField("request")
        .withValue("more than " + Limits.REQUEST_BYTES_MAX + " bytes")
        .withLimit(Limits.REQUEST_BYTES_MAX + " bytes");
  }

  private void resetUnended() {
    unended.forEach(
        (call, due) -> {
          if (due.isExpired() && unended.remove(call, due)) {
            call.reset();
          }
        });
  }

  /** The request of one call. */
  final class Arriving extends ServerStreamTracer {
    private volatile Runnable refusal = () -> {};
    private volatile @Nullable Failure failure;
    private volatile boolean answered;
    private final boolean resetsItself;

    /** That have arrived since the refusal. Confined to Netty's thread. */
    private long lateBytes;

    /** Parent of the call's context; set before the call begins. */
    private Context.@Nullable CancellableContext parent;

    // Guarded by this.
    private long heldBytes;
    private long readBytes;
    private boolean taken;
    private boolean isUnended;

    Arriving(boolean resetsItself) {
      this.resetsItself = resetsItself;
    }

    @Override
    public Context filterContext(Context context) {
      parent = context.withCancellation();
      return parent.withValue(ARRIVING, this);
    }

    /**
     * Ends the call's stream at once, with all that is on its way in either direction; again, and
     * at any time. A status that was sent before reaches the caller, unless it waits behind replies
     * that the caller has not taken.
     *
     * <p>gRPC has no method for it, but resets a stream whose deadline passes while it is served.
     * So the context of a call has a parent that can be cancelled with that cause.
     */
    void reset() {
      Objects.requireNonNull(parent, "the call has not begun")
          .cancel(new TimeoutException("the node has ended the call"));
    }

    /** After the call was closed with a refusal, while its request may still be on its way. */
    void endRefused() {
      if (!resetsItself) {
        reset();
      }
    }

    /** On Netty's thread, with each part of the request. */
    @Override
    public void inboundWireSize(long bytes) {
      lateBytes += isRefused() ? bytes : 0;
      if (lateBytes > LATE_BYTES_MAX) {
        reset();
      }
      hold(bytes);
    }

    /** With each part that is read, decompressed if need be; on the call's thread then. */
    @Override
    public void inboundUncompressedSize(long bytes) {
      long read;
      long growth;
      synchronized (this) {
        readBytes += bytes;
        read = readBytes;
        growth = readBytes - heldBytes;
      }
      if (growth > 0) {
        hold(growth);
      }
      // CallRunner stops reading by itself. The parsers of other services do not.
      if (read > 2L * Limits.REQUEST_BYTES_MAX) {
        throw ErrorMapper.toStatus(tooLarge());
      }
    }

    private void hold(long bytes) {
      synchronized (this) {
        if (taken) {
          return;
        }
        heldBytes += bytes;
        Failure why = excess(usedBytes.addAndGet(bytes));
        if (why == null) {
          return;
        }
        failure = why;
        // They are free within one turn of the event loop. Counted until then, they would have all
        // calls beside this one refused, too.
        release();
      }
      refusal.run();
      endRefused();
      resetUnended();
    }

    /** A request has been read; until {@link #ended} the call waits for its caller. */
    synchronized void awaitsEnd() {
      if (heldBytes >= TRACKED_BYTES_MIN) {
        isUnended = true;
        unended.putIfAbsent(this, Deadline.after(END_MILLIS_MAX, TimeUnit.MILLISECONDS));
      }
    }

    /** The caller has said that no more comes. */
    synchronized void ended() {
      if (isUnended) {
        isUnended = false;
        unended.remove(this);
      }
    }

    /** Why the request cannot be held; null if it can. */
    private @Nullable Failure excess(long used) {
      if (heldBytes > Limits.REQUEST_BYTES_MAX) {
        return tooLarge();
      }
      boolean fits = used <= limitBytes + (CallMemory.isSmall(heldBytes) ? reserve : 0);
      return fits ? null : full();
    }

    /**
     * Says how to refuse the call, when it begins: that is before any of its bytes are counted
     * ({@link CallThreads}). The action runs once at most, and before the request has been taken.
     */
    void onRefused(Runnable action) {
      refusal = action;
    }

    /** Whether the call was refused; its request may have arrived whole all the same. */
    boolean isRefused() {
      return failure != null;
    }

    /** Why the call was refused. */
    Failure failure() {
      Failure why = failure;
      if (why == null) {
        throw new IllegalStateException("the call was not refused");
      }
      return why;
    }

    private Failure full() {
      return Failure.of(
              ERROR_REASON_IN_FLIGHT_BYTES,
              "requests arriving on this node fill the "
                  + limitBytes
                  + " bytes it has for them; nothing was done; retry later, with fewer or smaller"
                  + " calls at once")
          .withLimit(limitBytes + " bytes")
          .withRetryAfterMillis(RETRY_AFTER_MILLIS);
    }

    /** The whole request is in the call's own memory now, or is not wanted. */
    synchronized void release() {
      ended();
      taken = true;
      usedBytes.addAndGet(-heldBytes);
      heldBytes = 0;
    }

    /** One of a stream of requests has been taken; the next is counted from nothing. */
    synchronized void releaseOne() {
      ended();
      usedBytes.addAndGet(-heldBytes);
      heldBytes = 0;
      readBytes = 0;
    }

    /** Whether the call has ended with OK, and the network has taken its reply. */
    boolean isAnswered() {
      return answered;
    }

    @Override
    public void streamClosed(Status status) {
      answered = status.isOk();
      release();
    }
  }
}
