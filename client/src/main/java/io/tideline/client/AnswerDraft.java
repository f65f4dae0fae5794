package io.tideline.client;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the signal of a growing answer up to date, with one call at a time. No failure of a signal
 * reaches the answer.
 *
 * <p>Threading: safe for many threads. Lifetime: {@link #begin}, then {@link #end}.
 */
final class AnswerDraft {
  private static final Logger LOG = LoggerFactory.getLogger(AnswerDraft.class);

  /** The whole text is sent so often, which repairs lost pieces. No call may take longer. */
  static final long WHOLE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** A node's tails send no more often. */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final long FAILURE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** After the answer is sent, the draft stays until devices have the message. */
  private static final long LAST_TTL_MILLIS = 1_000;

  private final SignalSender signal;
  private final ClientClock clock;

  // Guarded by this.
  private final StringBuilder text = new StringBuilder();
  private int sentChars;
  private int offset;
  private long wholeDueNanos;

  /** The text has outgrown a signal, so the draft stays as it is. */
  private boolean isFull;

  private boolean hasFailed;
  private boolean isOver;
  private CompletableFuture<?> inFlight = CompletableFuture.completedFuture(null);

  AnswerDraft(SignalSender signal) {
    this.signal = signal;
    this.clock = signal.calls().caller().clock();
    this.wholeDueNanos = clock.nanoTime();
  }

  /** The same in all clients: a message key's FNV-1a hash of 64 bits, because a name is short. */
  static String nameOf(String messageKey) {
    long hash = 0xcbf29ce484222325L;
    for (byte one : messageKey.getBytes(StandardCharsets.UTF_8)) {
      hash = (hash ^ Byte.toUnsignedLong(one)) * 0x100000001b3L;
    }
    return Signal.DRAFT_PREFIX + Long.toHexString(hash);
  }

  void begin() {
    step();
  }

  synchronized void append(String piece) {
    text.append(piece);
  }

  synchronized String text() {
    return text.toString();
  }

  private synchronized void step() {
    if (isOver || signal.calls().caller().isClosed()) {
      return;
    }
    int end = isFull ? sentChars : wholeChars();
    boolean isWhole = clock.nanoTime() - wholeDueNanos >= 0;
    if (!isWhole && end == sentChars) {
      var unused = clock.schedule(PAUSE_NANOS, this::step);
      return;
    }
    if (isWhole) {
      wholeDueNanos = clock.nanoTime() + WHOLE_NANOS;
    }
    inFlight =
        signal
            .send(isWhole ? 0 : offset, text.substring(isWhole ? 0 : sentChars, end), 0)
            .handle(
                (next, failure) ->
                    clock.schedule(
                        failure == null ? sent(end, next) : failed(failure), this::step));
  }

  /** A piece may end in the middle of a character. */
  private int wholeChars() {
    int length = text.length();
    return length > 0 && Character.isHighSurrogate(text.charAt(length - 1)) ? length - 1 : length;
  }

  /** Returns the pause before the next step, as {@link #failed} does. */
  private synchronized long sent(int chars, int nextOffset) {
    if (nextOffset == 0 && chars > 0) {
      wholeDueNanos = clock.nanoTime();
    } else {
      sentChars = chars;
      offset = nextOffset;
    }
    return PAUSE_NANOS;
  }

  private synchronized long failed(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    wholeDueNanos = clock.nanoTime();
    if (cause instanceof TidelineException refused && refused.code() == ErrorCode.TOO_LARGE) {
      isFull = true;
    } else if (!hasFailed) {
      hasFailed = true;
      LOG.warn(
          "the draft of an answer is not shown; the answer goes on: {}", String.valueOf(cause));
    }
    return FAILURE_PAUSE_NANOS;
  }

  /** Lets the draft go: soon if the answer was sent, else at once. */
  void end(boolean wasSent) {
    CompletableFuture<?> last;
    synchronized (this) {
      isOver = true;
      last = inFlight;
    }
    last.thenCompose(done -> wasSent ? signal.send(0, shown(), LAST_TTL_MILLIS) : signal.clear())
        .handle((next, failure) -> failure == null ? 0 : failed(failure))
        .join();
  }

  private synchronized String shown() {
    return text.substring(0, sentChars);
  }
}
