package io.tideline.server.service.search;

import com.google.common.util.concurrent.Uninterruptibles;
import io.tideline.server.search.IdleThreads;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.trace.Trace;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;

/**
 * Some threads, and the searches that wait for them. Connections take turns: many searches of one
 * delay a search of another by one, not by all.
 *
 * <p>Threading: safe for many threads.
 */
final class SearchLane implements AutoCloseable {

  private record Waiting(CallContext context, Runnable search, Runnable refusal) {}

  /** Has one task for each search that waits; it runs the one whose turn it is then. */
  private final ThreadPoolExecutor threads;

  /** By connection, in the order of their turns; none is empty. Guarded by this. */
  private final SequencedMap<Object, Deque<Waiting>> turns = new LinkedHashMap<>();

  SearchLane(String name, int threads, int waitingMax) {
    this.threads = IdleThreads.pool(name, threads, waitingMax);
  }

  /**
   * @param refusal runs instead, now or later, if too many wait and most are of this connection, or
   *     if the search is withdrawn
   * @return withdraws the search if it still waits
   */
  Runnable execute(CallContext context, Runnable search, Runnable refusal) {
    Waiting waiting = new Waiting(context, Trace.carried(search), refusal);
    add(waiting).ifPresent(refused -> refused.refusal().run());
    return () -> {
      if (remove(waiting)) {
        refusal.run();
      }
    };
  }

  private synchronized boolean remove(Waiting search) {
    Deque<Waiting> own = turns.get(search.context().connection());
    if (own == null || !own.remove(search)) {
      return false;
    }
    if (own.isEmpty()) {
      turns.remove(search.context().connection());
    }
    // All tasks are alike. If threads have just taken them all, one finds nothing to do.
    var _ = threads.getQueue().poll();
    return true;
  }

  /** Returns the one for which there is no room. */
  private synchronized Optional<Waiting> add(Waiting search) {
    Deque<Waiting> own =
        turns.computeIfAbsent(search.context().connection(), _ -> new ArrayDeque<>());
    own.add(search);
    try {
      threads.execute(() -> next().run());
      return Optional.empty();
    } catch (RejectedExecutionException full) {
      Deque<Waiting> longest =
          Collections.max(turns.values(), Comparator.comparingInt(Deque::size));
      Waiting refused = (longest.size() > own.size() ? longest : own).removeLast();
      if (own.isEmpty()) {
        turns.remove(search.context().connection());
      }
      return Optional.of(refused);
    }
  }

  private synchronized Runnable next() {
    Map.Entry<Object, Deque<Waiting>> turn = turns.pollFirstEntry();
    if (turn == null) {
      return () -> {};
    }
    Waiting first = turn.getValue().remove();
    if (!turn.getValue().isEmpty()) {
      turns.putLast(turn.getKey(), turn.getValue());
    }
    return first.search();
  }

  /** Whether a search for this part of a call waits for a thread. */
  synchronized boolean holds(CallContext context) {
    Deque<Waiting> own = turns.get(context.connection());
    return own != null && own.stream().anyMatch(one -> one.context().equals(context));
  }

  int waiting() {
    return threads.getQueue().size();
  }

  /** Waits for all searches. */
  @Override
  public void close() {
    threads.shutdown();
    Uninterruptibles.awaitTerminationUninterruptibly(threads);
  }
}
