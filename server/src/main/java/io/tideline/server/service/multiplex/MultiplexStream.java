package io.tideline.server.service.multiplex;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REQUIRED;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.tideline.server.access.AccessRefusal;
import io.tideline.server.access.Permit;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.rpc.CallRunner;
import io.tideline.server.service.rpc.DuplexStream;
import io.tideline.server.service.write.SingleAppend;
import io.tideline.server.slowlog.CallWatch;
import io.tideline.server.trace.Trace;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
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
 * <p>Invariants: (1) every admitted call gets one answer; (2) nothing here blocks; (3) the stream
 * is not read while it has too many open calls or its caller leaves small replies waiting.
 *
 * <p>Threading: confined to the connection's event loop, but for {@link #stop} and {@link #onLoop}.
 */
final class MultiplexStream implements DuplexStream.Listener {

  /** Reads of a turn. Their replies leave before the next, so the caller has work meanwhile. */
  private static final int TURN_READS_MAX = 16;

  /** Appends of a turn: as many as make a log entry worth its cost. */
  private static final int TURN_APPENDS_MAX = 256;

  /** A sync of some thirty timelines. A larger read is worth a thread. */
  private static final int LOOP_READ_BYTES_MAX = 1 << 10;

  /** So the appends of a turn are no larger than a batch may be. */
  private static final int LOOP_APPEND_BYTES_MAX = 8 << 10;

  /** How long a stopping node waits for the caller to end the stream: a slow round trip. */
  private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final Multiplexer node;
  private final DuplexStream duplex;
  private final @Nullable SocketAddress caller;
  private final Outbox outbox;
  private final ParkedCalls parked;
  private final AppendRounds appends;
  private final ReadRounds reads;
  private final ArrayDeque<CarriedCall<?>> queue = new ArrayDeque<>();

  /** Calls that have arrived and are not in the outbox yet. */
  private int unanswered;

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
    this.parked = new ParkedCalls(duplex, this::giveUp);
    this.appends = new AppendRounds(this, node.writes, parked);
    this.reads = new ReadRounds(this, node, parked);
  }

  // --- Input ---

  @Override
  public void onMessage(byte[] message) {
    isMessageRequested = false;
    if (isDraining) {
      return;
    }
    List<Envelope> calls;
    try {
      calls = Envelope.allOf(message);
    } catch (FailureException refused) {
      drain(refused.failure());
      return;
    }
    node.calls.add(calls.size());
    unanswered += calls.size();
    for (Envelope call : calls) {
      if (call.trace() == null) {
        admit(call);
      } else {
        call.trace().addedTo(duplex.context()).run(() -> admit(call));
      }
    }
    scheduleTurn();
    readOn();
  }

  private void admit(Envelope envelope) {
    CarriedMethod<?> method = node.method(envelope.field());
    if (method == null) {
      reply(Answer.ofFailure(envelope.id(), noRequest(), Trace.currentId()));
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
    CarriedCall<?> call =
        new CarriedCall<>(
            method,
            envelope,
            deadline,
            node.runner.newContext(deadline, permit),
            node.runner,
            caller);
    try {
      call.served.admit(envelope.request());
      queue.add(call);
    } catch (FailureException refused) {
      reply(call.failed(refused.failure()));
    }
  }

  private static Failure noRequest() {
    return Failure.of(
            ERROR_REASON_REQUIRED,
            "the call has no request that this node knows; give an append, a scan or a sync")
        .withField("call");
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
  void enqueue(CarriedCall<?> call) {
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
      beginCalls();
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
    int readsLeft = TURN_READS_MAX;
    int appendsLeft = TURN_APPENDS_MAX;
    while (readsLeft > 0 && appendsLeft > 0 && !queue.isEmpty() && !outbox.isFull()) {
      CarriedCall<?> call = queue.removeFirst();
      boolean isAppend = isAppend(call);
      if (call.requestBytes > (isAppend ? LOOP_APPEND_BYTES_MAX : LOOP_READ_BYTES_MAX)) {
        runInThread(call);
      } else if (isAppend) {
        appendsLeft--;
        begin(call);
      } else {
        readsLeft--;
        begin(call);
      }
    }
    appends.submit();
    reads.submit();
  }

  private void begin(CarriedCall<?> call) {
    if (call.trace == null) {
      addToRound(call);
    } else {
      contextOf(call).run(() -> addToRound(call));
    }
  }

  @SuppressWarnings("unchecked") // A call of that method has its requests.
  private void addToRound(CarriedCall<?> call) {
    if (isAppend(call)) {
      appends.add((CarriedCall<SingleAppend>) call);
    } else {
      reads.add(call);
    }
  }

  private Context contextOf(CarriedCall<?> call) {
    return call.trace == null ? duplex.context() : call.trace.addedTo(duplex.context());
  }

  private boolean isAppend(CarriedCall<?> call) {
    return call.method.field() == node.append.field();
  }

  /** Has the plain handler answer a call, of which nothing is done yet. */
  void runInThread(CarriedCall<?> call) {
    call.served.forgetAttempt();
    Deadline deadline = call.deadline;
    var context =
        deadline == null
            ? contextOf(call).withCancellation()
            : contextOf(call).withDeadline(deadline, duplex.timer());
    node.threads.execute(
        context.wrap(
            () -> {
              // What it has asked of other nodes ends with it.
              try (context) {
                Answer answer = call.run();
                onLoop(() -> reply(answer));
              } catch (Error defect) {
                duplex.reset();
                throw defect;
              }
            }));
  }

  /** Tells a refusal that has done nothing, unless the plain handler would wait for its end. */
  void refuse(CarriedCall<?> call, Failure failure) {
    if (CallContext.isMomentary(failure)) {
      runInThread(call);
    } else {
      reply(call.failed(failure));
    }
  }

  /** The watch of work that several calls share. It counts as queued unless it is in a phase. */
  CallWatch newRound() {
    return CallWatch.queued(node.monotonic);
  }

  /** Runs a task where it may block. */
  void inThread(Runnable task) {
    node.threads.execute(duplex.context().wrap(task));
  }

  /** From any thread. */
  void onLoop(Runnable task) {
    duplex.execute(task);
  }

  /** Answers a parked call whose time is over. */
  private void giveUp(CarriedCall<?> call) {
    reply(call.failed(isAppend(call) ? call.context.writeGivenUp() : call.context.nothingDone()));
  }

  // --- Output ---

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
    parked.close();
    queue.forEach(call -> reply(call.failed(call.context.nothingDone())));
    queue.clear();
    outbox.clear();
  }
}
