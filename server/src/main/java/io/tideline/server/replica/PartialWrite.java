package io.tideline.server.replica;

import io.tideline.server.command.Command;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.FanOutResult;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A write of which entries for some timelines are refused, and all others go on. The caller is
 * answered a result for each command, as if all had gone through the log.
 *
 * <p>Threading: confined to one thread until {@link #rest} was called; then safe for many.
 */
final class PartialWrite {

  private final List<Command> commands;

  /** By timeline; not empty once this is used. */
  private final Map<byte[], AppendResult.TooManyEntries> refused =
      new TreeMap<>(Arrays::compareUnsigned);

  PartialWrite(List<Command> commands) {
    this.commands = commands;
  }

  void refuse(byte[] timeline, AppendResult.TooManyEntries why) {
    refused.put(timeline, why);
  }

  /** Why nothing is written, if {@link #rest} is empty. */
  Refusal refusal() {
    return Refusal.of(refused.values().iterator().next());
  }

  /** What goes through the log. */
  List<Command> rest() {
    List<Command> rest = new ArrayList<>();
    for (Command command : commands) {
      Command left = rest(command);
      if (left != null) {
        rest.add(left);
      }
    }
    return rest;
  }

  private @Nullable Command rest(Command command) {
    return switch (command) {
      case Command.OfTimeline<?> c -> refused.containsKey(c.timeline()) ? null : c;
      case Command.FanOut c -> {
        List<byte[]> left =
            c.timelines().stream().filter(timeline -> !refused.containsKey(timeline)).toList();
        yield left.isEmpty()
            ? null
            : new Command.FanOut(
                c.messageKey(),
                c.firstAttemptTimeMillis(),
                c.kind(),
                c.value(),
                left,
                c.appendTimeMillis());
      }
      default -> command;
    };
  }

  /**
   * Puts the refusals where they belong.
   *
   * @param outcome of {@link #rest}
   */
  WriteOutcome<List<CommandResult>> complete(WriteOutcome<List<CommandResult>> outcome) {
    return outcome instanceof WriteOutcome.Applied<List<CommandResult>>(var results, var position)
        ? new WriteOutcome.Applied<>(complete(results.iterator()), position)
        : outcome;
  }

  private List<CommandResult> complete(Iterator<CommandResult> written) {
    List<CommandResult> all = new ArrayList<>();
    for (Command command : commands) {
      if (command instanceof Command.FanOut fanOut) {
        Iterator<AppendResult> each =
            rest(fanOut) == null
                ? List.<AppendResult>of().iterator()
                : ((FanOutResult) written.next()).results().iterator();
        all.add(
            new FanOutResult(
                fanOut.timelines().stream()
                    .map(
                        timeline ->
                            refused.containsKey(timeline)
                                ? Objects.requireNonNull(refused.get(timeline))
                                : each.next())
                    .toList()));
      } else if (command instanceof Command.Append append
          && refused.containsKey(append.timeline())) {
        all.add(Objects.requireNonNull(refused.get(append.timeline())));
      } else {
        // A put, an update or a step is never one of several.
        all.add(written.next());
      }
    }
    return all;
  }
}
