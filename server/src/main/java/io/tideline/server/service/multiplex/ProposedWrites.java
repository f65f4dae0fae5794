package io.tideline.server.service.multiplex;

import io.tideline.lsm.MemoryOnly;
import io.tideline.server.replica.WriteRound;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.rpc.DuplexStream;
import io.tideline.server.slowlog.Phase;
import java.util.concurrent.CompletableFuture;

/**
 * The writes of a stream, from their proposal to their answer. No thread waits for them.
 *
 * <p>A write gets a thread if it cannot be planned from memory, if another node leads a partition,
 * or if it has to be tried again.
 *
 * <p>Threading: confined to the stream's event loop. Partitions answer on their own threads.
 */
final class ProposedWrites {

  private final MultiplexStream stream;
  private final ParkedCalls parked;

  ProposedWrites(MultiplexStream stream, DuplexStream duplex) {
    this.stream = stream;
    this.parked = new ParkedCalls(duplex, this::giveUp);
  }

  /** Proposes a write, unless it is refused or has to wait. Within a {@link WriteRound}. */
  void add(CarriedCall call) {
    CompletableFuture<?> outcome;
    try {
      outcome = call.served.propose();
    } catch (MemoryOnly.Miss wouldWait) {
      stream.runInThread(call);
      return;
    } catch (Exception e) {
      call.context.watch().begin(Phase.QUEUE);
      stream.refuse(call, CallErrors.toFailure(e));
      return;
    }
    parked.park(call);
    var _ = outcome.whenComplete((_, _) -> stream.onLoop(() -> answered(call)));
  }

  private void answered(CarriedCall call) {
    if (parked.unpark(call)) {
      stream.withTrace(call, this::finish);
    }
  }

  private void finish(CarriedCall call) {
    if (call.served.writeGoesOn()) {
      stream.finishInThread(call);
      return;
    }
    try {
      stream.reply(call.answered(call.served.finishWrite()));
    } catch (Exception e) {
      stream.refuse(call, CallErrors.toFailure(e));
    }
  }

  /** The write itself says what is known of it. It may just have been answered, and go on. */
  private void giveUp(CarriedCall call) {
    call.context.endWaits();
    stream.finishInThread(call);
  }

  /** The stream is over. */
  void close() {
    parked.close();
  }
}
