package io.tideline.server.service.multiplex;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tideline.server.access.AccessRefusal;
import io.tideline.server.access.Permit;
import io.tideline.server.handoff.HandOffs;
import io.tideline.server.replica.WriteRound;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.rpc.CallRunner;
import io.tideline.server.service.rpc.DuplexStream;
import io.tideline.server.trace.Trace;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One Multiplex stream.
 *
 * <p>A call is admitted when its message arrives: its deadline begins, the doorkeeper gives it a
 * permit of its own, and it takes its memory. The stream then works in <i>turns</i>, each a task of
 * the event loop behind the reading of the connection. A turn begins queued calls, sends all
 * replies that are ready in one message, and asks for more input if there is room. So whatever
 * arrives together is served together, and nothing waits for a timer.
 *
 * <p>A call takes one of three ways, by how its method is bound: {@link ReadRounds}, {@link
 * ProposedWrites}, or {@link ThreadedCalls}, which also takes what the other two cannot serve.
 *
 * <p>Invariants: (1) every admitted call gets one answer; (2) nothing here blocks; (3) the stream
 * is not read while it has too many open calls or its caller leaves small replies waiting.
 *
 * <p>Threading: confined to the connection's event loop, but for {@link #stop} and {@link #onLoop}.
 */
final class MultiplexStream implements DuplexStream.Listener {

  /** Reads of a turn. Their replies leave before the next, so the caller has work meanwhile. */
  private static final int TURN_READS = 16;

  /** A message costs as much as several empty polls. So more reads with short replies share one. */
  private static final int TURN_SHORT_READS_MAX = 64;

  /** Writes of a turn: as many as make a log entry worth its cost. */
  private static final int TURN_WRITES_MAX = 256;

  /** The work of a turn's reads, and of its edits, which read their entries. */
  private static final long TURN_BYTES_MAX = TURN_READS * CallContext.AT_ONCE_BYTES_MAX;

  /** A sync of some thirty timelines. A larger read is worth a thread. */
  private static final int LOOP_READ_BYTES_MAX = 1 << 10;

  /** So the writes of a turn are no larger than a batch may be. */
  private static final int LOOP_WRITE_BYTES_MAX = 8 << 10;

  /** How long a stopping node waits for the caller to end the stream: a slow round trip. */
  private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final Multiplexer node;
  private final DuplexStream duplex;
  private final @Nullable SocketAddress caller;
  private final Outbox outbox;
  private final ThreadedCalls threaded;
  private final ProposedWrites writes;
  private final ReadRounds reads;
  private final Consumer<CarriedCall> addWrite;
  private final Consumer<CarriedCall> addRead;
  private final ArrayDeque<CarriedCall> queue = new ArrayDeque<>();

  /** Each tells a refusal that is held back, when it completes. */
  private final Set<CompletableFuture<Void>> delays = new HashSet<>();

  /** Calls that have arrived and are not in the outbox yet. */
  private int unanswered;

  /** The most that there have been: about as many as the caller keeps in flight. */
  private int unansweredPeak;

  private boolean isTurnDue;
  private boolean isMessageRequested = true;
  private boolean isGoingAway;

  /** Whether no more calls are taken; then the stream is closed behind the last reply. */
  private boolean isDraining;

  /** What it is closed with; null for OK. */
  private @Nullable Failure ending;

  private boolean isEnded;

  MultiplexStream(Multiplexer node, DuplexStream duplex) {
    this.node = node;
    this.duplex = duplex;
    this.caller = Multiplexer.caller(duplex);
    this.outbox = new Outbox(duplex);
    this.threaded = new ThreadedCalls(this, duplex, node.threads);
    this.writes = new ProposedWrites(this, duplex);
    this.reads = new ReadRounds(this, node, duplex);
    this.addWrite = writes::add;
    this.addRead = reads::add;
  }

  @Override
  public Metadata headers() {
    return node.headers();
  }

  // --- Input ---

  @Override
  public void onMessage(byte[] message) {
    isMessageRequested = false;
    if (isDraining) {
      return;
    }
    Envelope.Batch batch;
    try {
      batch = Envelope.allOf(message);
    } catch (FailureException refused) {
      drain(refused.failure());
      return;
    }
    List<Envelope> calls = batch.calls();
    node.calls.add(calls.size());
    unanswered += calls.size();
    unansweredPeak = Math.max(unansweredPeak, unanswered);
    for (Envelope call : calls) {
      if (call.trace() == null) {
        admit(call);
      } else {
        call.trace().addedTo(duplex.context()).run(() -> admit(call));
      }
    }
    if (!batch.cancelledIds().isEmpty()) {
      cancel(batch.cancelledIds());
    }
    scheduleTurn();
    readOn();
  }

  /** Parked calls do no work, so they are left to their partitions. */
  private void cancel(Set<Long> ids) {
    queue.stream().filter(call -> ids.contains(call.id)).forEach(call -> call.context.cancel());
    threaded.cancel(ids);
  }

  private void admit(Envelope envelope) {
    CarriedMethod method = node.method(envelope.method());
    if (method == null) {
      reply(Answer.ofFailure(envelope.id(), envelope.notCarried(), Trace.currentId()));
      return;
    }
    Permit permit;
    try {
      permit = node.door.admit(method.rule(), duplex.headers(), duplex.connection());
    } catch (AccessRefusal refusal) {
      reply(Answer.ofFailure(envelope.id(), CallErrors.toFailure(refusal), Trace.currentId()));
      if (ErrorMapper.code(refusal.reason()) == Status.Code.UNAUTHENTICATED) {
        goAway();
      }
      return;
    }
    Deadline deadline =
        envelope.timeoutMillis() == 0
            ? null
            : Deadline.after(envelope.timeoutMillis(), TimeUnit.MILLISECONDS);
    CarriedCall call =
        new CarriedCall(
            method,
            envelope,
            deadline,
            newContext(envelope, deadline, permit),
            node.runner,
            caller);
    try {
      call.served.admit(envelope.request());
      queue.add(call);
    } catch (FailureException refused) {
      fail(call, refused.failure());
    }
  }

  private CallContext newContext(Envelope envelope, @Nullable Deadline deadline, Permit permit) {
    if (!node.isForPeers) {
      return node.runner.newContext(deadline, permit);
    }
    Envelope.PassedOn passedOn = envelope.passedOn();
    CallContext context = node.runner.newContext(deadline, permit, true, passedOn.entryBytesMax());
    if (passedOn.isOnlyIfSmall()) {
      context.staySmall();
    }
    if (passedOn.isByLease()) {
      context.allowLeases();
    }
    return context;
  }

  private void readOn() {
    if (!isMessageRequested
        && !isDraining
        && !outbox.isFull()
        && unanswered + outbox.count() < node.openCallsMax) {
      isMessageRequested = true;
      duplex.requestMessage();
    }
  }

  // --- Turns ---

  /** Has an admitted call begun in the next turn. */
  void enqueue(CarriedCall call) {
    queue.add(call);
    scheduleTurn();
  }

  private void scheduleTurn() {
    if (!isTurnDue) {
      isTurnDue = true;
      duplex.execute(this::turn);
    }
  }

  private void turn() {
    if (!isEnded) {
      if (!queue.isEmpty()) {
        WriteRound.gather(this::beginCalls);
      }
      outbox.flush();
    }
    isTurnDue = false;
    if (isEnded) {
      return;
    }
    if (!queue.isEmpty() && !outbox.isFull()) {
      scheduleTurn();
    }
    if (isDraining && unanswered == 0 && outbox.count() == 0) {
      duplex.close(ending);
    }
    readOn();
  }

  private void beginCalls() {
    int readCount = 0;
    int writesLeft = TURN_WRITES_MAX;
    long bytesLeft = TURN_BYTES_MAX;
    while (hasRoomForRead(readCount)
        && writesLeft > 0
        && bytesLeft > 0
        && !queue.isEmpty()
        && !outbox.isFull()) {
      CarriedCall call = queue.removeFirst();
      boolean isWrite = call.method.served().isWrite();
      if (call.requestBytes > (isWrite ? LOOP_WRITE_BYTES_MAX : LOOP_READ_BYTES_MAX)) {
        runInThread(call);
      } else if (isWrite) {
        writesLeft--;
        withTrace(call, addWrite);
        bytesLeft -= call.context.attemptedBytes();
      } else {
        readCount++;
        withTrace(call, addRead);
        bytesLeft -= call.context.attemptedBytes();
      }
    }
    reads.submit();
  }

  /** The caller works on one half of its calls while the node works on the other. */
  private boolean hasRoomForRead(int readCount) {
    return readCount < TURN_READS
        || (readCount < Math.min(unansweredPeak / 2, TURN_SHORT_READS_MAX) && outbox.isShort());
  }

  /** Takes a step of a call so that the log names its trace. */
  void withTrace(CarriedCall call, Consumer<CarriedCall> step) {
    if (call.trace == null) {
      step.accept(call);
    } else {
      contextOf(call).run(() -> step.accept(call));
    }
  }

  Context contextOf(CarriedCall call) {
    return call.trace == null ? duplex.context() : call.trace.addedTo(duplex.context());
  }

  /** Has the plain handler answer a call, of which nothing is done yet. */
  void runInThread(CarriedCall call) {
    call.served.forgetAttempt();
    threaded.start(call, () -> call.served.run(call.method.odds()), /* mayRepeat= */ false);
  }

  /** Finishes a proposed write where it may block. */
  void finishInThread(CarriedCall call) {
    threaded.start(call, call.served::finishWrite, /* mayRepeat= */ true);
  }

  /** Tells a failure, unless nothing was done and the plain handler would wait for its end. */
  void refuse(CarriedCall call, Failure failure) {
    if (CallContext.isMomentary(failure)) {
      runInThread(call);
    } else {
      fail(call, failure);
    }
  }

  /** From any thread. The tasks of one batch share a turn. */
  void onLoop(Runnable task) {
    HandOffs.execute(duplex, task);
  }

  // --- Output ---

  void fail(CarriedCall call, Failure failure) {
    tell(call, call.served.fail(failure));
  }

  /** Answers a call that has failed, as late as its method wants. */
  void tell(CarriedCall call, Failure told) {
    Answer answer = call.refusal(told);
    Runnable tell =
        () -> {
          call.served.finishWithTrace();
          reply(answer);
        };
    CompletableFuture<Void> delay = isEnded ? null : call.served.delayOf(told);
    if (delay == null) {
      tell.run();
      return;
    }
    delays.add(delay);
    var _ =
        delay.thenRun(
            () ->
                onLoop(
                    () -> {
                      delays.remove(delay);
                      tell.run();
                    }));
  }

  /** Sends the answer of a call with the next turn. */
  void reply(Answer answer) {
    unanswered--;
    send(answer);
  }

  private void send(Answer answer) {
    outbox.add(answer);
    if (isEnded) {
      outbox.clear();
    } else {
      scheduleTurn();
    }
  }

  @Override
  public void onReady() {
    scheduleTurn();
  }

  // --- The end ---

  /** The node stops. From any thread. */
  void stop() {
    onLoop(
        () -> {
          goAway();
          var _ = duplex.schedule(() -> drain(CallRunner.shuttingDown()), LINGER_NANOS);
        });
  }

  private void goAway() {
    if (!isGoingAway) {
      isGoingAway = true;
      send(Answer.GOING_AWAY);
    }
  }

  @Override
  public void onHalfClose() {
    drain(null);
  }

  /** Every call that was admitted is answered before the end; clients rely on that in a stop. */
  private void drain(@Nullable Failure why) {
    if (!isDraining) {
      isDraining = true;
      ending = why;
      scheduleTurn();
    }
  }

  @Override
  public void onEnd() {
    isEnded = true;
    node.ended(this, duplex);
    reads.close();
    writes.close();
    delays.forEach(delay -> delay.complete(null));
    queue.forEach(call -> fail(call, call.context.nothingDone()));
    queue.clear();
    outbox.clear();
  }
}
