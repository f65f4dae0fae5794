package io.tideline.client;

import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Tail} that hands its events to a callback, and holds no thread while there are none. Get
 * it from {@link TidelineClient#tailAsync}.
 *
 * <pre>{@code
 * AsyncTail tail = client.tailAsync(TailSpec.builder("inbox").build(), event -> socket.send(event));
 * tail.add(Identifier.of("ana"), 120);
 * tail.ended().whenComplete((nothing, failure) -> socket.close());
 * }</pre>
 *
 * <p><b>Back-pressure.</b> The next event comes when the stage of the last one has completed. Until
 * then only a few are fetched; the rest stay on the server's disk.
 *
 * <p>Threading: safe for many threads. The handler runs on the client's threads, one event at a
 * time, and may block or call any method of this.
 */
public final class AsyncTail implements AutoCloseable {

  /** What the application does with events. */
  @FunctionalInterface
  public interface Handler {
    /**
     * @return completes when the event is handled. If it fails, or this throws, the tail ends
     */
    CompletionStage<?> handle(TailEvent event);
  }

  private final Tail tail;
  private final Handler handler;
  private final Executor threads;
  private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

  /** Whether an event is being looked for or handled; stays true at the end. */
  private final AtomicBoolean busy = new AtomicBoolean();

  private AsyncTail(Tail tail, Handler handler, Executor threads) {
    this.tail = tail;
    this.handler = handler;
    this.threads = threads;
  }

  static AsyncTail begin(Tail tail, Handler handler, Executor threads) {
    AsyncTail begun = new AsyncTail(tail, handler, threads);
    tail.onNews(begun::wake);
    tail.begin();
    if (tail.isClosed()) {
      begun.wake();
    }
    return begun;
  }

  /** As {@link Tail#add}. */
  public boolean add(Identifier timeline, long afterSequenceId) {
    return tail.add(timeline, afterSequenceId);
  }

  /** As {@link Tail#remove}; one event may be on its way to the handler, and counts as told. */
  public OptionalLong remove(Identifier timeline) {
    return tail.remove(timeline);
  }

  /** Where to begin the next time, by timeline: behind the last event whose stage has completed. */
  public Map<TimelineKey, Long> positions() {
    return tail.positions();
  }

  /**
   * Completes when no event is handled any more: normally after {@link #close} of this or of the
   * client; else with the handler's failure, or the {@link TidelineException} of {@link Tail#next}.
   */
  public CompletableFuture<@Nullable Void> ended() {
    return ended.copy();
  }

  /** Ends it; returns at once. An event that is on its way is handled. Safe to call again. */
  @Override
  public void close() {
    tail.close();
  }

  private void wake() {
    if (busy.compareAndSet(false, true)) {
      threads.execute(this::handleNext);
    }
  }

  private void handleNext() {
    try {
      Tail.Fetched next;
      boolean isClosed;
      // The tail wakes with its lock held, so no news comes between the look and the rest.
      synchronized (tail) {
        isClosed = tail.isClosed();
        next = isClosed ? null : tail.poll();
        busy.set(isClosed || next != null);
      }
      if (isClosed) {
        ended.complete(null);
      } else if (next != null) {
        handler.handle(next.event).whenComplete((result, failure) -> handled(next, failure));
      }
    } catch (RuntimeException | Error failure) {
      fail(failure);
    }
  }

  private void handled(Tail.Fetched event, @Nullable Throwable failure) {
    if (failure == null) {
      tail.taken(event);
      threads.execute(this::handleNext);
    } else {
      Throwable cause = failure instanceof CompletionException ? failure.getCause() : null;
      fail(cause == null ? failure : cause);
    }
  }

  private void fail(Throwable failure) {
    tail.close();
    ended.completeExceptionally(failure);
  }
}
