package io.tideline.server.service.multiplex;

import io.grpc.Context;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Outcomes;
import io.tideline.server.service.rpc.DuplexStream;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * The calls of a stream that have a thread, each in a gRPC context of its own as a plain call is.
 *
 * <p>Threading: confined to the stream's event loop.
 */
final class ThreadedCalls {

  private final MultiplexStream stream;
  private final DuplexStream duplex;
  private final Executor threads;
  private final Map<CarriedCall, Context.CancellableContext> running = new IdentityHashMap<>();

  ThreadedCalls(MultiplexStream stream, DuplexStream duplex, Executor threads) {
    this.stream = stream;
    this.duplex = duplex;
    this.threads = threads;
  }

  /**
   * Answers a call by work that may block.
   *
   * @param mayRepeat whether the plain handler is to wait out a momentary refusal of the work
   */
  void start(CarriedCall call, Callable<Reply> work, boolean mayRepeat) {
    Context parent = stream.contextOf(call);
    var context =
        call.deadline == null
            ? parent.withCancellation()
            : parent.withDeadline(call.deadline, duplex.timer());
    running.put(call, context);
    Runnable task =
        () -> {
          try {
            Consumer<CarriedCall> outcome = outcomeOf(call, work, mayRepeat);
            duplex.execute(() -> end(call, outcome));
          } catch (Error defect) {
            duplex.reset();
            throw defect;
          }
        };
    try {
      threads.execute(context.wrap(task));
    } catch (RejectedExecutionException stopped) {
      end(call, _ -> stream.fail(call, Outcomes.unknown("the node has stopped")));
    }
  }

  private Consumer<CarriedCall> outcomeOf(
      CarriedCall call, Callable<Reply> work, boolean mayRepeat) {
    try {
      Answer answer = call.answered(work.call());
      return _ -> stream.reply(answer);
    } catch (Exception e) {
      Failure failure = CallErrors.toFailure(e);
      if (mayRepeat && CallContext.isMomentary(failure)) {
        return stream::runInThread;
      }
      Failure told = call.served.fail(failure);
      return _ -> stream.tell(call, told);
    }
  }

  /** What the call has asked of other nodes ends with it. */
  private void end(CarriedCall call, Consumer<CarriedCall> outcome) {
    Objects.requireNonNull(running.remove(call)).close();
    stream.withTrace(call, outcome);
  }

  void cancel(Set<Long> ids) {
    running.forEach(
        (call, context) -> {
          if (ids.contains(call.id)) {
            call.context.cancel();
            context.close();
          }
        });
  }
}
