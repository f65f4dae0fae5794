package io.tideline.server.replica;

import io.tideline.server.command.Command;
import io.tideline.server.command.CommandFormat;
import io.tideline.server.command.CommandTraits;
import io.tideline.server.command.CommandTraits.Trait;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.prefetch.WriteFetches;
import io.tideline.server.slowlog.CallWatch;
import io.tideline.server.slowlog.Phase;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A caller's write on its way: commands that stay together in one log entry.
 *
 * @param <R> what the caller is answered
 */
final class PendingWrite<R> {

  /**
   * The deletion of a timeline takes up to a thousand cursors with it. Eight of them, which is what
   * an entry may have, fit into the smallest memory with the longest names.
   */
  private static final int DELETION_WEIGHT = Proposer.ENTRY_COMMANDS_MAX / 8;

  private final List<Command> commands;
  private final Function<List<CommandResult>, R> toResult;
  private final long bytes;
  private final int weight;
  private final CompletableFuture<WriteOutcome<R>> future = new CompletableFuture<>();

  private final CallWatch watch;

  /** Set before the proposer gets it. */
  private boolean isOfARound;

  /** Likewise. */
  private boolean mayWait;

  /** Likewise; null unless its data is being read. */
  private @Nullable CompletableFuture<Optional<String>> fetch;

  // Guarded by this.
  private Phase phase = Phase.OTHER;
  private boolean isAnswered;

  PendingWrite(List<Command> commands, Function<List<CommandResult>, R> toResult, CallWatch watch) {
    this.watch = watch;
    this.commands = commands;
    this.toResult = toResult;
    long sum = 0;
    int work = 0;
    for (Command command : commands) {
      sum += CommandFormat.sizeBound(command);
      work += weight(command);
    }
    this.bytes = sum;
    this.weight = work;
  }

  private static int weight(Command command) {
    Set<Trait> traits = CommandTraits.of(command);
    if (traits.contains(Trait.ALONE)) {
      return Proposer.ENTRY_COMMANDS_MAX;
    }
    return traits.contains(Trait.HEAVY) ? DELETION_WEIGHT : 1;
  }

  void holdUntil(@Nullable CompletableFuture<Optional<String>> fetched) {
    fetch = fetched;
  }

  /** As {@link WriteFetches#start}. */
  @Nullable CompletableFuture<Optional<String>> fetch() {
    return fetch;
  }

  void allowWaiting() {
    mayWait = true;
  }

  /** Whether it is a delivery that may wait for others. */
  boolean mayWait() {
    return mayWait;
  }

  void joinRound() {
    isOfARound = true;
  }

  /** Whether a {@link WriteRound} has gathered it. */
  boolean isOfARound() {
    return isOfARound;
  }

  List<Command> commands() {
    return commands;
  }

  /** Upper bound of the bytes it adds to a log entry. */
  long bytes() {
    return bytes;
  }

  /** The number of ordinary commands that take as long to apply. */
  int weight() {
    return weight;
  }

  CompletableFuture<WriteOutcome<R>> future() {
    return future;
  }

  /** Tells the caller's watch. An entry may be applied after its writes were given up. */
  synchronized void enter(Phase next) {
    if (!isAnswered) {
      watch.move(phase, next);
      phase = next;
    }
  }

  void applied(List<CommandResult> results, long position) {
    answer(new WriteOutcome.Applied<>(toResult.apply(results), position));
  }

  void refused(Refusal refusal) {
    answer(new WriteOutcome.Refused<>(refusal));
  }

  void unknown(String why) {
    answer(new WriteOutcome.Unknown<>(why));
  }

  private void answer(WriteOutcome<R> outcome) {
    synchronized (this) {
      enter(Phase.OTHER);
      isAnswered = true;
    }
    future.complete(outcome);
  }
}
