package io.tideline.server.service.multiplex;

import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.ReadView;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.Refusal;
import io.tideline.server.service.call.AtOnceOdds;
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
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Answers the reads that a stream begins in one turn, from memory where it can.
 *
 * <p>Linearizable reads that lack only a read index share one for each partition. It is asked for
 * after they have all arrived, so it covers every write that was acknowledged before any of them.
 * They are then attempted again. Any other read that has to wait gets a thread.
 *
 * <p>Threading: confined to the stream's event loop. Another thread asks for a read index, because
 * that takes a lock of Raft.
 */
final class ReadRounds {

  private final MultiplexStream stream;
  private final Multiplexer node;
  private final ParkedCalls parked;
  private final Map<Partition, List<CarriedCall>> round = new LinkedHashMap<>();

  ReadRounds(MultiplexStream stream, Multiplexer node, DuplexStream duplex) {
    this.stream = stream;
    this.node = node;
    this.parked = new ParkedCalls(duplex, call -> stream.fail(call, call.context.nothingDone()));
  }

  /** Answers a read, adds it to the round, or gives it a thread. */
  void add(CarriedCall call) {
    AtOnceOdds odds = call.method.odds();
    if (odds == null || !odds.isWorthTrying()) {
      stream.runInThread(call);
      return;
    }
    long start = node.monotonic.nanos();
    try {
      attempt(call);
      odds.note(true, node.monotonic.nanos() - start);
      node.runner.noteAnsweredAtOnce();
    } catch (MemoryOnly.Miss wouldWait) {
      Partition partition = call.context.readIndex().missing();
      if (partition == null) {
        odds.note(false, node.monotonic.nanos() - start);
        stream.runInThread(call);
      } else {
        call.served.forgetAttempt();
        round.computeIfAbsent(partition, _ -> new ArrayList<>()).add(call);
      }
    }
  }

  /**
   * @throws MemoryOnly.Miss if it would have to wait; it can be begun again then
   */
  private void attempt(CarriedCall call) {
    try {
      stream.reply(call.answered(call.served.attempt()));
    } catch (Exception e) {
      stream.fail(call, CallErrors.toFailure(e));
    }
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
          stream.inThread(() -> ask(partition, calls, watch));
        });
    round.clear();
  }

  /** On another thread. */
  private void ask(Partition partition, List<CarriedCall> calls, CallWatch watch) {
    watch.begin(Phase.READ_INDEX);
    var _ =
        CompletableFuture.completedFuture(partition)
            .thenCompose(Partition::read)
            .whenComplete((_, _) -> watch.end(Phase.READ_INDEX))
            .thenApply(outcome -> nextStep(partition, outcome))
            .exceptionally(defect -> refuse(CallErrors.toFailure(defect)))
            .thenAccept(
                step -> stream.onLoop(() -> calls.stream().filter(parked::unpark).forEach(step)));
  }

  /** On any thread; closes the view. */
  private Consumer<CarriedCall> nextStep(Partition partition, ReadOutcome outcome) {
    return switch (outcome) {
      case ReadOutcome.Ready(ReadView view) -> {
        long index;
        try (view) {
          index = view.state().position().index();
        }
        yield call -> {
          call.context.readIndex().set(partition.partitionId(), index);
          stream.enqueue(call);
        };
      }
      case ReadOutcome.Refused(Refusal refusal) -> refuse(Outcomes.toFailure(refusal));
    };
  }

  private Consumer<CarriedCall> refuse(Failure failure) {
    return call -> stream.refuse(call, failure);
  }
}
