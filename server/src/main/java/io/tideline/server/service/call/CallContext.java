package io.tideline.server.service.call;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.tideline.lsm.MemoryOnly;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.server.access.Permit;
import io.tideline.server.access.UserPermit;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Outcomes;
import io.tideline.server.slowlog.CallWatch;
import io.tideline.server.slowlog.Phase;
import io.tideline.server.trace.Trace;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;

/**
 * What a handler may ask of the call it serves: time and memory.
 *
 * <p>Threading: used by the call's handler and by threads it waits for.
 */
public final class CallContext {

  /** Retry hint when the node itself gave up waiting for a partition. */
  private static final long RETRY_AFTER_MILLIS = 200;

  private static final long NANOS_PER_MILLI = 1_000_000;

  /**
   * Up to this hint a partition is without a leader for a moment only, as while it is split, merged
   * or handed over. A call waits here for that: its caller would come back later than need be.
   */
  public static final long MOMENT_MILLIS = 20;

  /** How long it does so in all. Then whoever called may want to ask another node. */
  static final long MOMENTS_MILLIS_MAX = 500;

  /** The same for {@link #failsByRow}. A hand-over on a saturated machine takes about a second. */
  static final long ROW_MOMENTS_MILLIS_MAX = 2_000;

  /** Part of the caller's time for that: a node that says nothing for longer is taken for dead. */
  private static final int MOMENTS_SHARE = 4;

  /** Each pause is twice as long as the one before, up to this. */
  private static final long PAUSE_MILLIS_MAX = 40;

  /**
   * Memory that a call takes and bytes that it looks at while the network's thread serves it: a
   * usual page, or thirty timelines; half a millisecond. Less than a slice of {@link Pace}.
   */
  public static final long AT_ONCE_BYTES_MAX = 128 << 10;

  private static final Object UNKNOWN_CONNECTION = new Object();

  /** Tells whether the caller has gone. */
  private final Context caller = Context.current();

  private final @Nullable Deadline callerDeadline;
  private final long waitMillisMax;
  private final Permit permit;
  private final boolean forwarded;
  private final int entryBytesMax;
  private final CallMemory memory;

  /** Whose share of it counts; null for nobody's. */
  private final @Nullable String account;

  private final PassedOn passedOn = new PassedOn();

  /** Both are set before another thread knows of it, or by the call's thread between its reads. */
  private SharedReadIndex readIndex = new SharedReadIndex();

  private boolean partsShareReadIndex;

  /** Held while a large request is parsed, checked and encoded. */
  private final AtomicReference<@Nullable Pace> heavyWork = new AtomicReference<>();

  /** When waits for partitions end; null with the caller's deadline. */
  private volatile @Nullable Deadline waitsEnd;

  // Guarded by this.
  private long smallBytes;
  private long largeBytes;

  // What the request itself takes, of the two above. Guarded by this.
  private long requestSmallBytes;
  private long requestLargeBytes;

  /** When the caller is to hear of partitions without a leader. */
  private volatile @Nullable Timeout momentsEnd;

  private volatile long momentsMillisMax = MOMENTS_MILLIS_MAX;

  /** Times those waits. Set before another thread knows of the call. */
  private Scheduler scheduler = Scheduler.REAL;

  private volatile Object connection = UNKNOWN_CONNECTION;
  private int pauses;

  /** Shared with its parts. Set before another thread knows of the call. */
  private CallWatch watch = CallWatch.OFF;

  /** Null unless an adapter makes the call. Set before another thread knows of it. */
  private @Nullable RequestMemory ofRequest;

  /** What is left of {@link #AT_ONCE_BYTES_MAX}. Confined to the network's thread. */
  private long atOnceBytesLeft = AT_ONCE_BYTES_MAX;

  /** The call of which it is a part; null if it is none. Set before another thread knows of it. */
  private @Nullable CallContext whole;

  /** Set by {@link #endWaits}. */
  private volatile boolean hasWaited;

  /** Null unless it is to {@link #staySmall}. Set before another thread knows of it. */
  private @Nullable AtomicLong smallBytesLeft;

  /** Where it {@link #writesTo}, and up to which index it has seen that one's log; 0 for none. */
  private volatile long writtenPartitionId;

  private volatile long seenIndex;

  /** Set before another thread knows of the call. */
  private boolean mayUseLeases;

  private DefaultFreshness freshness = DefaultFreshness.LINEARIZABLE;

  private volatile boolean isHeavy;
  private volatile boolean isLong;
  private volatile boolean isEnded;

  /** Shared with its parts; null if it has never had one. */
  private volatile RightOfWay.@Nullable Claim claim;

  /**
   * Of a call to an open node.
   *
   * @param callerDeadline null if the caller set none
   * @param waitMillisMax longest wait for a partition, whatever the caller allows
   */
  public CallContext(@Nullable Deadline callerDeadline, long waitMillisMax, CallMemory memory) {
    this(callerDeadline, waitMillisMax, memory, false);
  }

  /**
   * Of a call to an open node.
   *
   * @param forwarded whether another node has passed the call on
   */
  public CallContext(
      @Nullable Deadline callerDeadline, long waitMillisMax, CallMemory memory, boolean forwarded) {
    this(callerDeadline, waitMillisMax, memory, Permit.OPEN, forwarded, PeerCalls.NO_LIMIT);
  }

  /**
   * @param entryBytesMax see {@link #entryBytesMax}
   */
  public CallContext(
      @Nullable Deadline callerDeadline,
      long waitMillisMax,
      CallMemory memory,
      Permit permit,
      boolean forwarded,
      int entryBytesMax) {
    this.permit = permit;
    this.account = permit.isOfANode() ? null : permit.shareName();
    this.forwarded = forwarded;
    this.entryBytesMax = entryBytesMax;
    this.callerDeadline = callerDeadline;
    this.waitMillisMax = waitMillisMax;
    this.memory = memory;
  }

  /** Before another thread knows of the call. */
  public void timeBy(CallWatch ofTheCall) {
    watch = ofTheCall;
  }

  /**
   * Has {@link #retriesAfterPause} follow another time than the machine's. Before {@link
   * #accepted}.
   */
  void pauseBy(Scheduler other) {
    scheduler = other;
  }

  /** Of an adapter's call: the memory of its request counts as the call's own. */
  public void belongTo(RequestMemory request) {
    ofRequest = request;
  }

  /** Measures the call for the slow log. */
  public CallWatch watch() {
    return watch;
  }

  /** What the caller may do. */
  public Permit permit() {
    return permit;
  }

  /** The W3C trace that the caller has named; null if there is none. */
  public @Nullable Trace trace() {
    return Trace.of(caller);
  }

  /** The id of its {@link #trace}; empty if there is none. */
  public String traceId() {
    Trace trace = trace();
    return trace == null ? "" : trace.id();
  }

  /** Whose share of the node the call takes; null for a node, and where nobody is asked. */
  public @Nullable String account() {
    return account;
  }

  /** Whether the caller is an end user. */
  public boolean isOfAUser() {
    return permit instanceof UserPermit;
  }

  /** The permit of the calling end user. Only for a call that {@link #isOfAUser}. */
  public UserPermit userPermit() {
    return (UserPermit) permit;
  }

  /** Whether another node has passed the call on: it is not to be passed on again. */
  public boolean isForwarded() {
    return forwarded;
  }

  /**
   * Bytes of entries that the answer may have, were it none; {@link PeerCalls#NO_LIMIT} if the
   * request alone says, and one always fits.
   */
  public int entryBytesMax() {
    return entryBytesMax;
  }

  /**
   * @param caller null if the transport has no addresses
   */
  public void cameFrom(@Nullable SocketAddress caller) {
    connection = caller == null ? UNKNOWN_CONNECTION : caller;
  }

  /** Equal for all calls that came through one connection. */
  public Object connection() {
    return connection;
  }

  /** A part of a call, with time and memory of its own. */
  public record Part(CallContext context) implements AutoCloseable {
    /** Gives back its memory; work for it that is still under way ends. */
    @Override
    public void close() {
      context.isEnded = true;
      context.releaseAll();
    }
  }

  /** Begins a part that ends after so long at most. In a thread that has the call's context. */
  public Part part(long millisMax) {
    return partUntil(Deadline.after(Math.min(millisMax, millisLeft()), TimeUnit.MILLISECONDS));
  }

  /** Begins a part that has all of the call's time. In a thread that has the call's context. */
  public Part part() {
    return partUntil(callerDeadline);
  }

  /**
   * Begins a part that has all of the call's time, but is refused as TOO_LARGE once it has taken or
   * looked at {@link #AT_ONCE_BYTES_MAX}. In a thread that has the call's context.
   */
  public Part smallPart() {
    Part part = part();
    part.context().staySmall();
    return part;
  }

  /** Limits it as a {@link #smallPart}. Before another thread knows of it. */
  public void staySmall() {
    smallBytesLeft = new AtomicLong(AT_ONCE_BYTES_MAX);
  }

  /** Whether it is limited as a {@link #smallPart}; so is what it passes on to other nodes. */
  public boolean isSmall() {
    return smallBytesLeft != null;
  }

  /** Has its reads use leases unless they name a consistency. Before another thread knows of it. */
  public void allowLeases() {
    mayUseLeases = true;
  }

  /** Also for the parts that it begins from now on. By the call's thread, between its reads. */
  public void readWith(DefaultFreshness wanted) {
    freshness = wanted;
  }

  public DefaultFreshness freshness() {
    return freshness;
  }

  public boolean mayUseLeases() {
    return mayUseLeases;
  }

  /** The headers by which what it passes on to other nodes is served as it is. */
  public List<Metadata.Key<String>> flags() {
    if (isSmall()) {
      return mayUseLeases
          ? List.of(PeerCalls.ONLY_IF_SMALL, PeerCalls.BY_LEASE)
          : List.of(PeerCalls.ONLY_IF_SMALL);
    }
    return mayUseLeases ? List.of(PeerCalls.BY_LEASE) : List.of();
  }

  private Part partUntil(@Nullable Deadline end) {
    endHeavyWork();
    CallContext part =
        new CallContext(end, waitMillisMax, memory, permit, forwarded, PeerCalls.NO_LIMIT);
    part.whole = whole == null ? this : whole;
    part.claim = claim;
    part.mayUseLeases = mayUseLeases;
    part.freshness = freshness;
    if (partsShareReadIndex) {
      part.readIndex = readIndex;
      part.partsShareReadIndex = true;
    }
    part.watch = watch;
    part.ofRequest = ofRequest;
    part.connection = connection;
    return new Part(part);
  }

  /** Has long searches give way to this call, until {@link #giveUpRightOfWay}. */
  public void claim(RightOfWay rightOfWay) {
    claim = rightOfWay.claim();
  }

  /** That of the whole call. Any thread; safe to call again. */
  public void giveUpRightOfWay() {
    RightOfWay.Claim held = claim;
    if (held != null) {
      held.giveUp();
    }
  }

  /** Its caller has gone, though the call's gRPC context goes on. Any thread. */
  public void cancel() {
    isEnded = true;
  }

  /** Whether nobody waits for its answer any more. Any thread. */
  public boolean isOver() {
    return isEnded
        || caller.isCancelled()
        || (callerDeadline != null && callerDeadline.isExpired());
  }

  /** Refuses work whose answer nobody waits for any more. */
  public void refuseIfExpired() {
    if (callerDeadline != null && callerDeadline.isExpired()) {
      throw Failure.of(
              ERROR_REASON_DEADLINE_EXCEEDED,
              "the deadline passed before the call was begun; nothing was done")
          .toException();
    }
  }

  /** Ends work that nobody waits for any more; before it has written anything. */
  public void refuseIfOver() {
    if (isOver()) {
      throw Failure.of(
              ERROR_REASON_DEADLINE_EXCEEDED,
              "the deadline passed, or the caller has gone, before there was an answer; nothing was"
                  + " done; allow more time, or ask for less at once")
          .toException();
    }
  }

  /**
   * Waits for a turn and keeps it until the call waits for something else or ends: nothing that is
   * done with a large request can be cut into slices.
   */
  public void beginHeavyWork() throws InterruptedException {
    isHeavy = true;
    Pace pace = new Pace(this);
    pace.work(Pace.SLICE_BYTES);
    heavyWork.set(pace);
  }

  private void endHeavyWork() {
    Pace pace = isHeavy ? heavyWork.getAndSet(null) : null;
    if (pace != null) {
      pace.close();
    }
  }

  /** Notes work on so many bytes: much of it is not for the network's thread. */
  void work(long bytes) {
    if (smallBytesLeft != null) {
      if (smallBytesLeft.addAndGet(-bytes) < 0) {
        throw Failure.of(ERROR_REASON_TOO_LARGE, "it is too much work for a part").toException();
      }
    } else if (MemoryOnly.isAttempt()) {
      CallContext call = whole == null ? this : whole;
      call.atOnceBytesLeft -= bytes;
      if (call.atOnceBytesLeft < 0) {
        throw MemoryOnly.giveUp();
      }
    }
  }

  /** What its attempts have used of {@link #AT_ONCE_BYTES_MAX}. On the network's thread. */
  public long attemptedBytes() {
    return AT_ONCE_BYTES_MAX - Math.max(0, atOnceBytesLeft);
  }

  /** Takes memory, given back when the call has ended. */
  public synchronized void reserve(long bytes) {
    work(bytes);
    long held = smallBytes + largeBytes + (ofRequest == null ? 0 : ofRequest.ownBytes());
    memory.reserve(bytes, held, account);
    if (CallMemory.isSmall(bytes)) {
      smallBytes += bytes;
    } else {
      largeBytes += bytes;
    }
  }

  /**
   * Gives back the memory of the call but for its reply, which waits in the network's buffers.
   *
   * @param replyBytes at most what the call has reserved
   */
  public synchronized void keepOnly(long replyBytes) {
    endHeavyWork();
    long kept = Math.min(replyBytes, smallBytes + largeBytes);
    long large = Math.min(kept, largeBytes);
    long small = kept - large;
    memory.release(smallBytes - small, largeBytes - large, account);
    smallBytes = small;
    largeBytes = large;
  }

  /** Gives back all memory of the call; safe to call again. */
  public synchronized void releaseAll() {
    endHeavyWork();
    memory.release(smallBytes, largeBytes, account);
    smallBytes = 0;
    largeBytes = 0;
  }

  /** The request is there: what is reserved from now on is for one attempt to answer it. */
  public synchronized void accepted() {
    beginMoments();
    requestSmallBytes = smallBytes;
    requestLargeBytes = largeBytes;
  }

  private void beginMoments() {
    momentsEnd =
        scheduler.after(
            Math.min(momentsMillisMax, millisUntil(callerDeadline) / MOMENTS_SHARE),
            TimeUnit.MILLISECONDS);
  }

  /**
   * Of a call that may work for seconds: {@link #retriesAfterPause} counts from its first refusal.
   */
  public void mayTakeLong() {
    isLong = true;
  }

  /**
   * Of a call that would succeed with failed rows. Its caller asks no other node, so it waits
   * longer.
   */
  public void failsByRow() {
    mayTakeLong();
    momentsMillisMax = ROW_MOMENTS_MILLIS_MAX;
  }

  /** Whether a partition is without a leader for a moment only. */
  public static boolean isMomentary(Failure refusal) {
    return refusal.reason() == ERROR_REASON_PARTITION_UNAVAILABLE
        && refusal.retryAfterMillis() > 0
        && refusal.retryAfterMillis() <= MOMENT_MILLIS;
  }

  /**
   * Waits for a partition that is without a leader for a moment.
   *
   * @return whether the request is to be handled again; false if the caller is to hear of the
   *     refusal, at once
   */
  public boolean retriesAfterPause(Failure refusal) throws InterruptedException {
    long hint = refusal.retryAfterMillis();
    if (isLong && pauses == 0) {
      beginMoments();
    }
    Timeout end = momentsEnd;
    if (forwarded || !isMomentary(refusal) || end == null || end.isExpired()) {
      return false;
    }
    MemoryOnly.beforeWaiting();
    // At random, so that many calls do not come back in step.
    long longest = Math.min(PAUSE_MILLIS_MAX, hint << Math.min(pauses++, Short.SIZE));
    long millis = ThreadLocalRandom.current().nextLong(longest / 2, longest + 1);
    forgetAttempt();
    watch.begin(Phase.LEADER_WAIT);
    try {
      scheduler.sleep(millis);
    } finally {
      watch.end(Phase.LEADER_WAIT);
    }
    refuseIfOver();
    if (isHeavy) {
      beginHeavyWork();
    }
    return true;
  }

  /** Gives back what an attempt to answer has taken; another follows. */
  public void forgetAttempt() {
    endHeavyWork();
    synchronized (this) {
      // Less is there if the caller has just gone.
      long small = Math.min(smallBytes, requestSmallBytes);
      long large = Math.min(largeBytes, requestLargeBytes);
      memory.release(smallBytes - small, largeBytes - large, account);
      smallBytes = small;
      largeBytes = large;
    }
    if (smallBytesLeft != null) {
      smallBytesLeft.set(AT_ONCE_BYTES_MAX);
    }
    passedOn.clear();
    watch.forgetRows();
    hasWaited = false;
    waitsEnd = null;
  }

  /**
   * Notes where the call is about to write, for {@link #trailers}; returns it.
   *
   * @throws MemoryOnly.Miss within an attempt, unless the partition {@link Partition#writesAtOnce}
   */
  public Partition writesTo(Partition partition) {
    if (MemoryOnly.isAttempt() && !partition.writesAtOnce()) {
      throw MemoryOnly.giveUp();
    }
    passedOn.writesTo(partition);
    writtenPartitionId = partition.partitionId();
    seenIndex = 0;
    return partition;
  }

  /** Notes a view that the call has got: a write may be refused for what it shows. */
  public void saw(long partitionId, long appliedIndex) {
    if (partitionId == writtenPartitionId) {
      seenIndex = appliedIndex;
    }
  }

  /** A refusal of a write to one partition, with the token of the state that has decided it. */
  public Failure withWhatWasSeen(Failure failure) {
    return seenIndex == 0
        ? failure
        : failure.withSessionToken(SessionToken.of(writtenPartitionId, seenIndex));
  }

  /** Of the reply: whether other nodes decided something of what the call wrote. */
  public Metadata trailers() {
    // They have the bounds of a partition, which are other users' names.
    return isOfAUser() ? new Metadata() : passedOn.trailers();
  }

  /** What {@link #trailers} says, as fields of a reply on a stream. */
  public MultiplexReply passedOn() {
    return isOfAUser() ? MultiplexReply.getDefaultInstance() : passedOn.fields();
  }

  /** The read index that the call may share with others. */
  public SharedReadIndex readIndex() {
    return readIndex;
  }

  /**
   * Lets the parts that it begins from now on use its {@link #readIndex}. For a call that mostly
   * lacks at most one: any other would be attempted twice, and still need a thread.
   */
  public void shareReadIndexWithParts() {
    partsShareReadIndex = true;
  }

  /** As {@link SharedReadIndex#readsAhead}. */
  public boolean readsAhead(Partition partition) {
    return waitsEnd == null && readIndex.readsAhead(partition);
  }

  /** Notes that an attempt could not read a partition linearizably. */
  public void missedReadIndex(Partition partition) {
    // A call about several partitions must not spend all its time on one.
    if (waitsEnd == null) {
      readIndex.missed(partition);
    }
  }

  /**
   * Has waits for partitions end from now on when half of the time that is left has passed: one
   * that hangs costs a call about several its own part, and the caller hears of the others in time.
   */
  public void keepTimeToAnswer() {
    waitsEnd = Deadline.after(millisUntil(callerDeadline) / 2, TimeUnit.MILLISECONDS);
  }

  /** Waits for a read, or for what else leaves nothing behind when it is given up. */
  public <T> T awaitRead(CompletableFuture<T> future)
      throws InterruptedException, ExecutionException {
    try {
      return await(future);
    } catch (TimeoutException e) {
      throw nothingDone().toException();
    }
  }

  /** Takes a lock within the call's time; the caller unlocks it. */
  public void awaitLock(Lock lock) throws InterruptedException {
    MemoryOnly.beforeWaiting();
    endHeavyWork();
    watch.begin(Phase.QUEUE);
    try {
      if (!lock.tryLock(millisLeft(), TimeUnit.MILLISECONDS)) {
        throw nothingDone().toException();
      }
    } finally {
      watch.end(Phase.QUEUE);
    }
  }

  /** Takes permits within the call's time; the caller releases them. */
  public void awaitPermits(Semaphore semaphore, int permits) throws InterruptedException {
    endHeavyWork();
    // With a timeout, it does not overtake those who wait.
    if (semaphore.tryAcquire(permits, 0, TimeUnit.MILLISECONDS)) {
      return;
    }
    MemoryOnly.beforeWaiting();
    watch.begin(Phase.QUEUE);
    try {
      if (!semaphore.tryAcquire(permits, millisLeft(), TimeUnit.MILLISECONDS)) {
        throw nothingDone().toException();
      }
    } finally {
      watch.end(Phase.QUEUE);
    }
  }

  /** Takes a turn, which the caller gives back; false if none was free for so long. */
  boolean awaitTurn(Semaphore turns, long turnMillisMax) throws InterruptedException {
    MemoryOnly.beforeWaiting();
    endHeavyWork();
    long millis = Math.min(turnMillisMax, millisUntil(callerDeadline));
    boolean hasTurn;
    watch.begin(Phase.QUEUE);
    try {
      hasTurn = turns.tryAcquire(millis, TimeUnit.MILLISECONDS);
    } finally {
      watch.end(Phase.QUEUE);
    }
    if (!hasTurn) {
      refuseIfOver();
    }
    return hasTurn;
  }

  /** Why a call fails that has given up waiting for a partition, and has written nothing. */
  public Failure nothingDone() {
    if (callerDeadline != null && callerDeadline.isExpired()) {
      return Failure.of(
          ERROR_REASON_DEADLINE_EXCEEDED,
          "the deadline passed while the partition was asked; nothing was done");
    }
    return Failure.of(
            ERROR_REASON_PARTITION_UNAVAILABLE,
            "the partition did not answer in time (at most "
                + waitMillisMax
                + " ms); it may be electing a leader or be overloaded; retry")
        .withRetryAfterMillis(RETRY_AFTER_MILLIS);
  }

  /** Waits for a write: giving it up leaves its outcome unknown. */
  public <T> T awaitWrite(CompletableFuture<T> future)
      throws InterruptedException, ExecutionException {
    try {
      return await(future);
    } catch (TimeoutException e) {
      throw writeGivenUp().toException();
    }
  }

  /** Why a call fails that has given up waiting for its write. */
  private Failure writeGivenUp() {
    boolean deadline = callerDeadline != null && callerDeadline.isExpired();
    return Failure.of(
        deadline ? ERROR_REASON_DEADLINE_EXCEEDED : ERROR_REASON_OUTCOME_UNKNOWN,
        (deadline
                ? "the deadline passed"
                : "the partition did not answer within " + waitMillisMax + " ms")
            + " while the write was being replicated; it may or may not have happened: retry"
            + " it only with a message_key or request_id, or read the timeline first");
  }

  /** As {@link #awaitWrite}; throws the failure of a write that was not applied. */
  public <R> WriteOutcome.Applied<R> awaitApplied(CompletableFuture<WriteOutcome<R>> future)
      throws InterruptedException, ExecutionException {
    return switch (awaitWrite(future)) {
      case WriteOutcome.Applied<R> applied -> {
        seenIndex = applied.position();
        yield applied;
      }
      case WriteOutcome.Refused<R> refused ->
          throw Outcomes.toFailure(refused.refusal()).toException();
      case WriteOutcome.Unknown<R> unknown -> throw Outcomes.unknown(unknown.why()).toException();
    };
  }

  /**
   * Waits for what one partition writes of a call that may be about several. After {@link
   * #keepTimeToAnswer}, giving it up leaves the outcome of that part unknown, and the caller hears
   * of the others.
   */
  public <R> WriteOutcome<R> awaitPart(CompletableFuture<WriteOutcome<R>> future)
      throws InterruptedException, ExecutionException {
    if (waitsEnd == null) {
      return awaitWrite(future);
    }
    try {
      return await(future);
    } catch (TimeoutException e) {
      return new WriteOutcome.Unknown<>("the partition did not answer in time");
    }
  }

  private <T> T await(CompletableFuture<T> future)
      throws InterruptedException, ExecutionException, TimeoutException {
    endHeavyWork();
    if (future.isDone()) {
      return future.get();
    }
    MemoryOnly.beforeWaiting();
    return Scheduler.REAL.await(future, hasWaited ? 0 : millisLeft());
  }

  /**
   * The call has spent {@link #millisLeft} without a thread. Its waits for partitions time out at
   * once.
   */
  public void endWaits() {
    hasWaited = true;
  }

  /** How long a partition may still be waited for. */
  public long millisLeft() {
    Deadline end = waitsEnd;
    return millisUntil(end == null ? callerDeadline : end);
  }

  /** Rounded up: who has waited for so long is told that the deadline has passed. */
  private long millisUntil(@Nullable Deadline end) {
    if (end == null) {
      return waitMillisMax;
    }
    long nanos = end.timeRemaining(TimeUnit.NANOSECONDS) + NANOS_PER_MILLI - 1;
    return Math.clamp(nanos / NANOS_PER_MILLI, 0, waitMillisMax);
  }
}
