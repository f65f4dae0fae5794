package io.tideline.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches a page of a conversation list, and again while some of its rows are unavailable, as
 * during a hand-over or a split. All repetitions share the call's deadline. If one fails, the page
 * before it is the result. Thread-safe.
 */
final class RepeatedPage {

  private static final Logger LOG = LoggerFactory.getLogger(RepeatedPage.class);

  /** Together they outlast a hand-over, but hardly delay a list whose partition is down. */
  private static final long[] PAUSES_MILLIS = {20, 60, 180};

  /** After so long the node has done the waiting, and would do it again. */
  private static final long BRIEF_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Caller caller;
  private final CallSettings settings;
  private final Function<CallSettings, CompletableFuture<ConversationPage>> call;
  private final long startNanoTime;

  RepeatedPage(
      Caller caller,
      CallSettings settings,
      Function<CallSettings, CompletableFuture<ConversationPage>> call) {
    this.caller = caller;
    this.settings = settings.ofCall();
    this.call = call;
    this.startNanoTime = caller.clock().nanoTime();
  }

  CompletableFuture<ConversationPage> fetch() {
    return Futures.then(call.apply(settings), page -> improve(page, 0));
  }

  private CompletableFuture<ConversationPage> improve(ConversationPage page, int repetitions) {
    if (repetitions == Math.min(PAUSES_MILLIS.length, settings.retryPolicy().maxAttempts() - 1)
        || page.conversations().stream().noneMatch(RepeatedPage::isUnavailable)) {
      return CompletableFuture.completedFuture(page);
    }
    long pauseNanos = TimeUnit.MILLISECONDS.toNanos(PAUSES_MILLIS[repetitions]);
    long spentNanos = caller.clock().nanoTime() - startNanoTime + pauseNanos;
    if (spentNanos >= Math.min(settings.deadlineNanos(), BRIEF_NANOS)) {
      return CompletableFuture.completedFuture(page);
    }
    CallSettings rest = settings.withDeadlineNanos(settings.deadlineNanos() - spentNanos);
    CompletableFuture<ConversationPage> again =
        Futures.then(pause(pauseNanos), over -> call.apply(rest));
    return Futures.handle(
        Futures.then(again, next -> improve(next, repetitions + 1)),
        next -> next,
        failure -> {
          LOG.debug("cannot repeat a page with unavailable rows; returning it as it is", failure);
          return page;
        });
  }

  private static boolean isUnavailable(Conversation row) {
    return row.error() != null && row.error().code() == ErrorCode.PARTITION_UNAVAILABLE;
  }

  /** Ends early when the client closes, whose timer then stops. */
  private CompletableFuture<Boolean> pause(long nanos) {
    CompletableFuture<Boolean> over = new CompletableFuture<>();
    Caller.Call waiting = () -> over.complete(true);
    caller.watchClose(waiting);
    var unused = over.whenComplete((result, failure) -> caller.unwatchClose(waiting));
    if (caller.isClosed()) {
      over.complete(true);
    } else {
      caller.clock().schedule(nanos, () -> over.complete(true));
    }
    return over;
  }
}
