package io.tideline.server.metrics;

import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.FanOutResult;
import io.tideline.server.command.result.LoadResult;
import io.tideline.server.command.result.PutResult;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the entries that a node has written as a leader, so the sum over a cluster has each once.
 *
 * <p>Threading: safe for many threads.
 */
public final class WrittenEntries {

  private final LongAdder total = new LongAdder();

  public void add(List<CommandResult> results) {
    total.add(count(results));
  }

  public long total() {
    return total.sum();
  }

  private static long count(List<? extends CommandResult> results) {
    long entries = 0;
    for (CommandResult result : results) {
      if (result instanceof AppendResult.Appended appended) {
        entries += appended.duplicate() ? 0 : 1;
      } else if (result instanceof FanOutResult fanOut) {
        entries += count(fanOut.results());
      } else if (result instanceof PutResult.Done) {
        entries++;
      } else if (result instanceof CommandResult.FieldsUpdated updated) {
        entries += updated.outcome().getDone().getIsPut() ? 1 : 0;
      } else if (result instanceof LoadResult load) {
        entries += load.written();
      } else if (result instanceof CommandResult.Delivered delivered) {
        entries += delivered.outcome().getAppendedCount();
      }
    }
    return entries;
  }
}
