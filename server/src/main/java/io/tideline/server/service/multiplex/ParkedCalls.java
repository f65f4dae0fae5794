package io.tideline.server.service.multiplex;

import io.grpc.Deadline;
import io.tideline.server.service.rpc.DuplexStream;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Calls of a stream that wait for a partition without a thread, each until its own time is over.
 *
 * <p>One timer serves all. It is set for the earliest end, and is not moved when that call is
 * answered. So a busy stream sets it about once in each timeout.
 *
 * <p>Threading: confined to the stream's event loop.
 */
final class ParkedCalls {

  private final DuplexStream stream;
  private final Consumer<CarriedCall> giveUp;
  private final Map<CarriedCall, Deadline> ends = new IdentityHashMap<>();

  // Both null, or neither.
  private @Nullable Future<?> timer;
  private @Nullable Deadline timerEnd;

  /**
   * @param giveUp gets a call whose time is over
   */
  ParkedCalls(DuplexStream stream, Consumer<CarriedCall> giveUp) {
    this.stream = stream;
    this.giveUp = giveUp;
  }

  void park(CarriedCall call) {
    Deadline end = Deadline.after(call.context.millisLeft(), TimeUnit.MILLISECONDS);
    ends.put(call, end);
    wakeBy(end);
  }

  /** False if the call was given up. */
  boolean unpark(CarriedCall call) {
    call.stopSharing();
    return ends.remove(call) != null;
  }

  private void wakeBy(Deadline end) {
    if (timerEnd == null || end.isBefore(timerEnd)) {
      stopTimer();
      timerEnd = end;
      timer = stream.schedule(this::giveUpLateCalls, end.timeRemaining(TimeUnit.NANOSECONDS));
    }
  }

  private void giveUpLateCalls() {
    timer = null;
    timerEnd = null;
    List<CarriedCall> late = new ArrayList<>();
    ends.forEach(
        (call, end) -> {
          if (end.isExpired()) {
            late.add(call);
          }
        });
    late.forEach(this::unpark);
    ends.values().stream().min(Deadline::compareTo).ifPresent(this::wakeBy);
    late.forEach(giveUp);
  }

  /** Gives up all calls: the stream is over. */
  void close() {
    stopTimer();
    List<CarriedCall> all = List.copyOf(ends.keySet());
    all.forEach(this::unpark);
    all.forEach(giveUp);
  }

  private void stopTimer() {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
      timerEnd = null;
    }
  }
}
