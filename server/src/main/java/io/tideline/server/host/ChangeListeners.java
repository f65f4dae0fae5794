package io.tideline.server.host;

import io.tideline.server.command.Command;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.replica.ChangeListener;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Tells several listeners, in the order in which they were added.
 *
 * <p>Threading: safe for many threads.
 */
final class ChangeListeners implements ChangeListener {
  private final List<ChangeListener> all = new CopyOnWriteArrayList<>();

  ChangeListeners(ChangeListener first) {
    all.add(first);
  }

  void add(ChangeListener listener) {
    all.add(listener);
  }

  @Override
  public void applied(long partitionId, List<Command> commands) {
    all.forEach(listener -> listener.applied(partitionId, commands));
  }

  @Override
  public void resulted(long partitionId, List<Command> commands, List<CommandResult> results) {
    all.forEach(listener -> listener.resulted(partitionId, commands, results));
  }

  @Override
  public void elected(long partitionId, long term) {
    all.forEach(listener -> listener.elected(partitionId, term));
  }

  @Override
  public void released(long partitionId) {
    all.forEach(listener -> listener.released(partitionId));
  }

  @Override
  public void replaced(long partitionId) {
    all.forEach(listener -> listener.replaced(partitionId));
  }

  @Override
  public void split(long partitionId, List<Long> successors) {
    all.forEach(listener -> listener.split(partitionId, successors));
  }

  @Override
  public boolean isWatching(long partitionId) {
    for (ChangeListener listener : all) {
      if (listener.isWatching(partitionId)) {
        return true;
      }
    }
    return false;
  }
}
