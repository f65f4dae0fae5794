package io.tideline.server.replica;

import com.google.common.collect.Iterables;
import io.tideline.server.handoff.HandOffs;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Asks for read indexes in batches: calls that come while one question is under way share the next.
 * (They cannot share the present one, which may have been answered before they came.)
 *
 * <p>While the replica stands still, each question takes seconds to fail. So a failure is told to
 * all who wait, and as long as questions fail, one read at a time asks and the others are refused
 * at once: another node may serve them.
 *
 * <p>Threading: safe for many threads; the lock is not held while calling out.
 */
final class ReadGate {

  private final Consumer<Consumer<@Nullable String>> question;
  private final ReentrantLock lock = new ReentrantLock();
  // Guarded by lock.
  private List<Consumer<@Nullable String>> waiting = new ArrayList<>();
  private boolean asking;

  /** Why the last question failed, null if it did not. */
  private @Nullable String lastProblem;

  /**
   * @param question calls back as {@link RaftGroup#readIndex} does
   */
  ReadGate(Consumer<Consumer<@Nullable String>> question) {
    this.question = question;
  }

  /**
   * @param done as in {@link RaftGroup#readIndex}
   */
  void enter(Consumer<@Nullable String> done) {
    String problem;
    lock.lock();
    try {
      problem = asking ? lastProblem : null;
      if (problem == null) {
        waiting.add(done);
        if (asking) {
          return;
        }
        asking = true;
      }
    } finally {
      lock.unlock();
    }
    if (problem == null) {
      ask();
    } else {
      done.accept(problem);
    }
  }

  private void ask() {
    List<Consumer<@Nullable String>> batch;
    lock.lock();
    try {
      batch = takeWaiting();
      if (batch.isEmpty()) {
        asking = false;
        return;
      }
    } finally {
      lock.unlock();
    }
    // JRaft keeps the callback of a question that took too long until the replica goes on. And it
    // answers one that has failed a second time, when its time is over: that says nothing new.
    var asked = new AtomicReference<>(batch);
    question.accept(
        problem -> {
          List<Consumer<@Nullable String>> first = asked.getAndSet(List.of());
          if (!first.isEmpty()) {
            answered(first, problem);
          }
        });
  }

  private void answered(List<Consumer<@Nullable String>> batch, @Nullable String problem) {
    List<Consumer<@Nullable String>> refused = List.of();
    lock.lock();
    try {
      lastProblem = problem;
      if (problem != null) {
        refused = takeWaiting();
        asking = false;
      }
    } finally {
      lock.unlock();
    }
    if (problem == null) {
      ask();
    }
    List<Consumer<@Nullable String>> told = refused;
    HandOffs.gather(() -> Iterables.concat(batch, told).forEach(done -> done.accept(problem)));
  }

  private List<Consumer<@Nullable String>> takeWaiting() {
    List<Consumer<@Nullable String>> taken = waiting;
    waiting = new ArrayList<>();
    return taken;
  }
}
