package io.tideline.server.service.rpc;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.server.access.AccessRefusal;
import io.tideline.server.access.UserPermit;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Timeout;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Limits;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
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
 * node instead of the refusal. Anybody can say that he is one: a closed node {@linkplain
 * io.tideline.server.tls.RequestFrames ends such streams} in another way.
 *
 * <p>A caller who sends a part of a request, or does not end it, would keep its bytes for ever. So
 * each is due at some time, and is given up after it when another call finds no room. An account
 * could send them anew for ever, so what it has beyond half of the room is given up at once for
 * other accounts.
 *
 * <p>Requests of gRPC's stock services, health and reflection, have a small room of their own:
 * strangers can send them.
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

  /** From a request's first byte to its last: enough for the largest at 35 Mbit/s. */
  static final long ARRIVAL_MILLIS_MAX = 2_000;

  /** Smaller requests, as ordinary appends are, are not kept track of while there is much room. */
  private static final long TRACKED_BYTES_MIN = 1 << 10;

  /** That is while less than this share of it is used. */
  private static final int UNTRACKED_SHARE = 64;

  /** Share of the limit that the stock services have beside it. */
  private static final int STOCK_SHARE = 16;

  /** A health check of this size is never refused: it holds far less than its stream does. */
  private static final long STOCK_FREE_BYTES = 128;

  private final MonotonicClock monotonic;

  private final long limitBytes;

  /** What small requests may take beyond the limit when large ones have reached it. */
  private final long reserve;

  /** What an account's parts of requests may keep from others: half, but the largest request. */
  private final long accountBytesMax;

  private final AtomicLong usedBytes = new AtomicLong();

  private final AtomicLong stockBytes = new AtomicLong();

  /** Calls that have a part of a request, with when the rest is due. */
  private final Map<Arriving, Timeout> partial = new ConcurrentHashMap<>();

  /** Calls that have their request and not its end, with when that is due. */
  private final Map<Arriving, Timeout> unended = new ConcurrentHashMap<>();

  /**
   * @param networkBytes Netty's memory
   */
  public InboundBudget(long networkBytes, MonotonicClock monotonic) {
    this.monotonic = monotonic;
    long fits = networkBytes / BUFFER_FACTOR;
    // A small node takes more than its share, or the largest request would be refused for ever.
    limitBytes = Math.max(fits / NETWORK_SHARE, Math.min(fits, Limits.REQUEST_BYTES_MAX));
    accountBytesMax = Math.max(limitBytes / 2, Limits.REQUEST_BYTES_MAX);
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
    return new Arriving(
        agent != null && agent.contains("grpc-c/"),
        fullMethodName.startsWith("grpc."),
        fullMethodName);
  }

  /** The request of the call that runs in this context, null outside a server with a budget. */
  public static @Nullable Arriving current() {
    return ARRIVING.get();
  }

  /** Of the call that runs in this context, once it has begun; null unless an end user makes it. */
  public static @Nullable UserPermit currentUser() {
    Arriving arriving = current();
    return arriving == null ? null : arriving.user;
  }

  /** The account of the call that this thread serves; null for an end user, a node or nobody. */
  public static @Nullable String currentAccount() {
    Arriving arriving = current();
    return arriving == null || arriving.user != null ? null : arriving.account;
  }

  /** The answer to a request of more than {@link Limits#REQUEST_BYTES_MAX}. */
  public static Failure tooLarge() {
    return tooLarge(Limits.REQUEST_BYTES_MAX);
  }

  private static Failure tooLarge(int bytesMax) {
    return Failure.of(
            ERROR_REASON_TOO_LARGE,
            "the request has more than "
                + bytesMax
                + " bytes; nothing was done; send several smaller ones")
        .withField("request")
        .withValue("more than " + bytesMax + " bytes")
        .withLimit(bytesMax + " bytes");
  }

  private Timeout after(long millis) {
    return monotonic.after(millis, TimeUnit.MILLISECONDS);
  }

  /** Refuses requests whose rest is overdue, then those beyond a share, but no more than needed. */
  private void makeRoom(Arriving needy, BooleanSupplier lacksRoom) {
    for (Map.Entry<Arriving, Timeout> call : partial.entrySet()) {
      if (!call.getKey().equals(needy) && call.getValue().isExpired()) {
        call.getKey().giveUp(call.getKey().tooSlow());
        if (!lacksRoom.getAsBoolean()) {
          return;
        }
      }
    }
    Map<String, Long> held = new HashMap<>();
    for (Arriving call : partial.keySet()) {
      String account = call.account;
      if (account != null
          && !account.equals(needy.account)
          && held.merge(account, call.heldBytes(), Long::sum) > accountBytesMax) {
        call.giveUp(beyondShare(account));
        if (!lacksRoom.getAsBoolean()) {
          return;
        }
      }
    }
  }

  private Failure beyondShare(String account) {
    return Failure.of(
            ERROR_REASON_IN_FLIGHT_BYTES,
            "arriving requests of "
                + account
                + " hold more than "
                + accountBytesMax
                + " bytes, and other callers need that memory; nothing was done; retry later, with"
                + " fewer or smaller calls at once")
        .withLimit(accountBytesMax + " bytes")
        .withRetryAfterMillis(RETRY_AFTER_MILLIS);
  }

  private void refuseUnended() {
    unended.forEach(
        (call, due) -> {
          if (due.isExpired()) {
            call.giveUpUnended();
          }
        });
  }

  /** The request of one call. */
  public final class Arriving extends ServerStreamTracer {
    private volatile Runnable refusal = () -> {};
    private volatile @Nullable Failure failure;
    private volatile boolean answered;

    /** Who calls; null for a node, and where nobody is asked. */
    private volatile @Nullable String account;

    /** Null unless an end user calls. */
    private volatile @Nullable UserPermit user;

    /** Set before the call begins. */
    private CallThreads threads = CallThreads.NO_LOOP;

    private final boolean resetsItself;
    private final boolean isStock;
    private final int userBytesMax;

    /** Where its bytes are counted. */
    private final AtomicLong room;

    /** That have arrived since the refusal. Confined to Netty's thread. */
    private long lateBytes;

    /** Parent of the call's context; set before the call begins. */
    private Context.@Nullable CancellableContext parent;

    // Guarded by this.
    private long heldBytes;
    private long readBytes;
    private boolean taken;
    private boolean isUnended;
    private boolean isPartial;

    Arriving(boolean resetsItself, boolean isStock, String method) {
      this.userBytesMax =
          method.startsWith(InboxServiceGrpc.SERVICE_NAME)
              ? Limits.DEVICE_REQUEST_BYTES_MAX
              : Limits.USER_REQUEST_BYTES_MAX;
      this.resetsItself = resetsItself;
      this.isStock = isStock;
      this.room = isStock ? stockBytes : usedBytes;
    }

    @Override
    public Context filterContext(Context context) {
      parent = context.withCancellation();
      return parent.withValue(ARRIVING, this);
    }

    /**
     * Ends the call's stream at once, with all that is on its way in either direction; again, and
     * until gRPC has told the call that it is complete. A status that was sent before reaches the
     * caller, unless it waits behind replies that the caller has not taken.
     *
     * <p>gRPC has no method for it, but resets a stream whose deadline passes while it is served.
     * So the context of a call has a parent that can be cancelled with that cause.
     */
    void reset() {
      Objects.requireNonNull(parent, "the call has not begun")
          .cancel(new TimeoutException("the node has ended the call"));
    }

    CallThreads threads() {
      return threads;
    }

    void runsOn(CallThreads threadsOfCall) {
      threads = threadsOfCall;
    }

    /** Says who calls, when the call begins. */
    void isOf(String caller) {
      account = caller;
    }

    /** Likewise; the permit is told when the call's stream is closed. */
    void isOfAUser(UserPermit permit) {
      user = permit;
    }

    /** The most that the request may have. */
    int bytesMax() {
      if (isStock) {
        return Limits.STOCK_REQUEST_BYTES_MAX;
      }
      return user == null ? Limits.REQUEST_BYTES_MAX : userBytesMax;
    }

    /** Refuses the call, unless it has ended; only while its caller has not ended his request. */
    void refuse(Failure why) {
      synchronized (this) {
        if (taken) {
          return;
        }
        failure = why;
        release();
      }
      refusal.run();
      endRefused();
    }

    synchronized long heldBytes() {
      return heldBytes;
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
      awaitsRest();
    }

    /** On Netty's thread, with the last part of a request, before the call hears of it. */
    @Override
    public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
      arrived();
    }

    private synchronized void awaitsRest() {
      if (!isPartial && isTracked()) {
        isPartial = true;
        partial.put(this, after(ARRIVAL_MILLIS_MAX));
      }
    }

    private synchronized void arrived() {
      if (isPartial) {
        isPartial = false;
        partial.remove(this);
      }
    }

    private boolean isTracked() {
      return !isStock
          && !taken
          && (heldBytes >= TRACKED_BYTES_MIN || usedBytes.get() > limitBytes / UNTRACKED_SHARE);
    }

    /** On any thread. A call that lacks a part of its request has done nothing. */
    private void giveUp(Failure why) {
      synchronized (this) {
        if (!isPartial) {
          return;
        }
        failure = why;
        release();
      }
      refusal.run();
      endRefused();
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
        chargeUser(growth);
      }
      // CallRunner stops reading by itself. The parsers of other services do not.
      if (read > 2L * Limits.REQUEST_BYTES_MAX) {
        throw ErrorMapper.toStatus(tooLarge());
      }
    }

    /** What a request grows by; {@link UntrustedRequest} charges what has come over the wire. */
    private void chargeUser(long bytes) {
      UserPermit permit = user;
      if (permit != null && !isRefused()) {
        try {
          permit.arrives(bytes);
        } catch (AccessRefusal tooMuch) {
          refuse(CallErrors.toFailure(tooMuch));
        }
      }
    }

    private void hold(long bytes) {
      if (!isStock && usedBytes.get() + bytes > limitBytes && lacksRoom(bytes)) {
        makeRoom(this, () -> lacksRoom(bytes));
      }
      synchronized (this) {
        if (taken) {
          return;
        }
        heldBytes += bytes;
        Failure why = excess(room.addAndGet(bytes));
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
      refuseUnended();
    }

    /** A request has been read; until it {@link #begins}, the call waits for its caller. */
    synchronized void awaitsEnd() {
      if (isTracked()) {
        isUnended = true;
        unended.putIfAbsent(
            this, after(heldBytes >= TRACKED_BYTES_MIN ? END_MILLIS_MAX : ARRIVAL_MILLIS_MAX));
      }
    }

    /**
     * On any thread. By name, for its caller may have ended it long ago: a busy node hears of that
     * late.
     */
    private void giveUpUnended() {
      synchronized (this) {
        if (!isUnended) {
          return;
        }
        failure = full(limitBytes);
        release();
      }
      refusal.run();
      // Whatever he says he is: some listeners keep the request as long as the stream.
      reset();
    }

    /**
     * The caller has said that no more comes. Whether the call may run; if not, he was told that
     * nothing was done.
     */
    synchronized boolean begins() {
      ended();
      return !isRefused();
    }

    private synchronized void ended() {
      if (isUnended) {
        isUnended = false;
        unended.remove(this);
      }
    }

    /** Why the request cannot be held; null if it can. */
    private @Nullable Failure excess(long used) {
      int bytesMax = bytesMax();
      if (heldBytes > bytesMax) {
        return tooLarge(bytesMax);
      }
      if (isStock) {
        long limit = limitBytes / STOCK_SHARE;
        return used <= limit || heldBytes <= STOCK_FREE_BYTES ? null : full(limit);
      }
      return used <= limitFor(heldBytes) ? null : full(limitBytes);
    }

    private synchronized boolean lacksRoom(long bytes) {
      return !taken && usedBytes.get() + bytes > limitFor(heldBytes + bytes);
    }

    private long limitFor(long requestBytes) {
      return limitBytes + (CallMemory.isSmall(requestBytes) ? reserve : 0);
    }

    /**
     * Says how to refuse the call, when it begins: that is before any of its bytes are counted
     * ({@link CallThreads}). The action runs once at most, and before the request has been taken.
     */
    void onRefused(Runnable action) {
      refusal = action;
    }

    /** Whether the call was refused; its request may have arrived whole all the same. */
    public boolean isRefused() {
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

    private Failure tooSlow() {
      return Failure.of(
              ERROR_REASON_IN_FLIGHT_BYTES,
              "the request has not arrived within "
                  + ARRIVAL_MILLIS_MAX
                  + " ms, and other calls need its memory; nothing was done; retry later, or with"
                  + " smaller requests")
          .withLimit(ARRIVAL_MILLIS_MAX + " ms")
          .withRetryAfterMillis(RETRY_AFTER_MILLIS);
    }

    private Failure full(long limit) {
      return Failure.of(
              ERROR_REASON_IN_FLIGHT_BYTES,
              "requests arriving on this node fill the "
                  + limit
                  + " bytes it has for them; nothing was done; retry later, with fewer or smaller"
                  + " calls at once")
          .withLimit(limit + " bytes")
          .withRetryAfterMillis(RETRY_AFTER_MILLIS);
    }

    /** The whole request is in the call's own memory now, or is not wanted. */
    synchronized void release() {
      arrived();
      ended();
      taken = true;
      room.addAndGet(-heldBytes);
      heldBytes = 0;
    }

    /** One of a stream of requests has been taken; the next is counted from nothing. */
    public synchronized void releaseOne() {
      ended();
      room.addAndGet(-heldBytes);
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
      UserPermit permit = user;
      if (permit != null) {
        permit.ended();
      }
    }
  }
}
