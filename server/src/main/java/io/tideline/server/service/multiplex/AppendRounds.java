package io.tideline.server.service.multiplex;

import io.tideline.lsm.MemoryOnly;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Outcomes;
import io.tideline.server.service.write.SingleAppend;
import io.tideline.server.service.write.TimelineWrites;
import io.tideline.server.slowlog.CallWatch;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Writes the appends that a stream begins in one turn as one batch for each partition. No thread
 * waits for them.
 *
 * <p>An append gets a thread and the plain handler instead if another node leads its partition, or
 * if its batch is refused for something that may not concern it or will pass in a moment.
 *
 * <p>Threading: confined to the stream's event loop. Another thread hands a batch to its partition,
 * because one with damaged files reads them first.
 */
final class AppendRounds {

  private record Item(CarriedCall<SingleAppend> call, TimelineWrites.Routed append) {}

  private final MultiplexStream stream;
  private final TimelineWrites writes;
  private final ParkedCalls parked;
  private final Map<Partition, List<Item>> round = new LinkedHashMap<>();

  AppendRounds(MultiplexStream stream, TimelineWrites writes, ParkedCalls parked) {
    this.stream = stream;
    this.writes = writes;
    this.parked = parked;
  }

  /** Adds an append to the round, unless it is refused or has to wait. */
  void add(CarriedCall<SingleAppend> call) {
    TimelineWrites.Routed append;
    try {
      append = call.served.prepare(writes::route);
    } catch (MemoryOnly.Miss wouldWait) {
      stream.runInThread(call);
      return;
    } catch (Exception e) {
      stream.refuse(call, CallErrors.toFailure(e));
      return;
    }
    if (append.partition().leads()) {
      round.computeIfAbsent(append.partition(), _ -> new ArrayList<>()).add(new Item(call, append));
    } else {
      stream.runInThread(call);
    }
  }

  /** Writes what was added. */
  void submit() {
    round.forEach(
        (partition, items) -> {
          CallWatch watch = stream.newRound();
          items.forEach(item -> parked.park(item.call(), watch));
          stream.inThread(watch.wrap(() -> write(partition, items)));
        });
    round.clear();
  }

  /** On another thread. */
  private void write(Partition partition, List<Item> all) {
    List<Item> items = new ArrayList<>(all.size());
    List<Command.Append> commands = new ArrayList<>(all.size());
    for (Item item : all) {
      // One that is over may have been repeated elsewhere. It stays parked until it is given up.
      if (!item.call().context.isOver()) {
        items.add(item);
        commands.add(item.append().command());
      }
    }
    if (!items.isEmpty()) {
      var _ =
          CompletableFuture.completedFuture(commands)
              .thenCompose(partition::appendBatch)
              .whenComplete(
                  (outcome, defect) ->
                      stream.onLoop(
                          defect == null
                              ? () -> tell(items, outcome)
                              : () -> failAll(items, CallErrors.toFailure(defect))));
    }
  }

  private void tell(List<Item> items, WriteOutcome<List<AppendResult>> outcome) {
    switch (outcome) {
      case WriteOutcome.Applied<List<AppendResult>>(List<AppendResult> results, long position) -> {
        for (int i = 0; i < items.size(); i++) {
          if (parked.unpark(items.get(i).call())) {
            stream.reply(answer(items.get(i), results.get(i), position));
          }
        }
      }
      case WriteOutcome.Refused<List<AppendResult>>(Refusal refusal) -> refuseAll(items, refusal);
      case WriteOutcome.Unknown<List<AppendResult>>(String why) ->
          failAll(items, Outcomes.unknown(why));
    }
  }

  private static Answer answer(Item item, AppendResult result, long position) {
    TimelineWrites.Routed append = item.append();
    return result instanceof AppendResult.Appended appended
        ? item.call().answered(append.reply(appended, position))
        : item.call().failed(append.failure(result, position));
  }

  private void refuseAll(List<Item> items, Refusal refusal) {
    boolean mayBeOfAnother =
        items.size() > 1
            && (refusal.reason() == Refusal.Reason.DAMAGED
                || refusal.reason() == Refusal.Reason.HOT_TIMELINE);
    Failure failure = Outcomes.toFailure(refusal);
    for (Item item : items) {
      if (!parked.unpark(item.call())) {
        continue;
      }
      if (mayBeOfAnother) {
        stream.runInThread(item.call());
      } else {
        stream.refuse(item.call(), failure);
      }
    }
  }

  private void failAll(List<Item> items, Failure failure) {
    for (Item item : items) {
      if (parked.unpark(item.call())) {
        stream.reply(item.call().failed(failure));
      }
    }
  }
}
