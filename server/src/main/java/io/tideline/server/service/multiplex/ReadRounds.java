package io.tideline.server.service.multiplex;

import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.ReadView;
import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.Refusal;
import io.tideline.server.service.call.AtOnceOdds;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.SharedReadIndex;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Outcomes;
import io.tideline.server.service.rpc.DuplexStream;
import io.tideline.server.slowlog.CallWatch;
import io.tideline.server.slowlog.Phase;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Answers the reads that a stream begins in one turn, from memory where it can.
 *
 * <p>Linearizable reads that lack only a read index share one for each partition. It is asked for
 * after they have all arrived, so it covers every write that was acknowledged before any of them.
 * They are then attempted again, unless they have {@linkplain SharedReadIndex read ahead}. Any
 * other read that has to wait gets a thread.
 *
 * <p>Threading: confined to the stream's event loop.
 */
final class ReadRounds {

  private final MultiplexStream stream;
  private final Multiplexer node;
  private final Executor loop;
  private final ParkedCalls parked;
  private final Map<Partition, List<CarriedCall>> round = new LinkedHashMap<>();

  ReadRounds(MultiplexStream stream, Multiplexer node, DuplexStream duplex) {
    this.stream = stream;
    this.node = node;
    this.loop = duplex;
    this.parked = new ParkedCalls(duplex, call -> stream.fail(call, call.context.nothingDone()));
  }

  /** Answers a read, adds it to the round, or gives it a thread. */
  void add(CarriedCall call) {
    AtOnceOdds odds = call.method.odds();
    if (odds == null || !odds.isWorthTrying()) {
      stream.runInThread(call);
      return;
    }
    SharedReadIndex index = call.context.readIndex();
    long start = node.monotonic.nanos();
    try {
      attempt(call, index);
      odds.note(true, node.monotonic.nanos() - start);
    } catch (MemoryOnly.Miss wouldWait) {
      if (index.missing() == null || index.hasReadAhead()) {
        odds.note(false, node.monotonic.nanos() - start);
        stream.runInThread(call);
      } else {
        addToRound(call);
      }
    }
  }

  /**
   * @throws MemoryOnly.Miss if it would have to wait; it can be begun again then
   */
  private void attempt(CarriedCall call, SharedReadIndex index) {
    index.allowReadAhead(call.method.mayReadAhead());
    try {
      Reply reply = call.served.attempt();
      if (!index.hasReadAhead()) {
        answer(call, reply);
        return;
      }
      call.unconfirmed = reply;
    } catch (Exception e) {
      if (e instanceof MemoryOnly.Miss wouldWait) {
        throw wouldWait;
      }
      // A failure that was read ahead is found again after the read index, if it is true.
      if (!index.hasReadAhead()) {
        node.runner.noteAnsweredAtOnce();
        stream.fail(call, CallErrors.toFailure(e));
        return;
      }
    } finally {
      index.allowReadAhead(false);
    }
    call.context.watch().begin(Phase.QUEUE);
    addToRound(call);
  }

  private void answer(CarriedCall call, Reply reply) {
    node.runner.noteAnsweredAtOnce();
    try {
      stream.reply(call.answered(reply));
    } catch (RuntimeException e) {
      stream.fail(call, CallErrors.toFailure(e));
    }
  }

  private void addToRound(CarriedCall call) {
    if (call.unconfirmed == null) {
      call.served.forgetAttempt();
    }
    Partition partition = Objects.requireNonNull(call.context.readIndex().missing());
    round.computeIfAbsent(partition, _ -> new ArrayList<>()).add(call);
  }

  /** The stream is over. */
  void close() {
    parked.close();
  }

  /** Asks for the read indexes of what was added. */
  void submit() {
    round.forEach(
        (partition, calls) -> {
          CallWatch watch = CallWatch.queued(node.monotonic);
          calls.forEach(call -> call.share(watch));
          calls.forEach(parked::park);
          ask(partition, calls, watch);
        });
    round.clear();
  }

  private void ask(Partition partition, List<CarriedCall> calls, CallWatch watch) {
    watch.begin(Phase.READ_INDEX);
    var _ =
        CompletableFuture.completedFuture(partition)
            .thenCompose(asked -> asked.read(Freshness.LINEARIZABLE, loop))
            .whenComplete((_, _) -> watch.end(Phase.READ_INDEX))
            .thenApply(outcome -> nextStep(partition, outcome))
            .exceptionally(defect -> refuse(CallErrors.toFailure(defect)))
            .thenAccept(
                step -> stream.onLoop(() -> calls.stream().filter(parked::unpark).forEach(step)));
  }

  /** Closes the view. */
  private Consumer<CarriedCall> nextStep(Partition partition, ReadOutcome outcome) {
    return switch (outcome) {
      case ReadOutcome.Ready(ReadView view) -> {
        long index;
        try (view) {
          index = view.state().position().index();
        }
        yield call -> goOn(call, partition, index);
      }
      case ReadOutcome.Refused(Refusal refusal) -> refuse(Outcomes.toFailure(refusal));
    };
  }

  private void goOn(CarriedCall call, Partition partition, long index) {
    Reply reply = call.takeUnconfirmed();
    if (reply != null && call.context.readIndex().holds()) {
      call.context.watch().end(Phase.QUEUE);
      stream.withTrace(call, _ -> answer(call, reply));
    } else {
      call.served.forgetAttempt();
      call.context.readIndex().set(partition.partitionId(), index);
      stream.enqueue(call);
    }
  }

  private Consumer<CarriedCall> refuse(Failure failure) {
    return call -> {
      var _ = call.takeUnconfirmed();
      stream.refuse(call, failure);
    };
  }
}
