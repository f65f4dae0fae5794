package io.tideline.tools.transfer;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendResult;
import io.tideline.client.Message;
import io.tideline.client.TimelineKey;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.ToolException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Writes chat messages to their conversations, many at once, and knows through which line
 * everything is acknowledged.
 *
 * <p>Threading: one thread submits; acknowledgements come on the sink's threads. The lock of {@code
 * lines} guards that queue and {@code lastIds}.
 *
 * <p>Invariants: (1) {@link #acknowledged} never passes a line with a write that is not
 * acknowledged; (2) the new ids of a conversation rise in the order of its lines, or the writer
 * fails; (3) at most {@code inFlightMax} writes are on their way, which bounds memory; (4) after
 * the first failure nothing more is submitted.
 */
public final class ChatWriter {
  /** Fills several batches of 1,000, and is a few megabytes of messages. */
  public static final int IN_FLIGHT_MAX = 16_000;

  /** An hour, in microseconds: longer waits are shown as this. */
  private static final long LATENCY_MICROS_MAX = 3_600_000_000L;

  /** How often a waiting thread reports that it waits. */
  private static final long WAIT_MILLIS = 200;

  private final AppendSink sink;
  private final ChatTarget target;
  private final EntryTimes times;
  private final LongSupplier nanoClock;
  private final int inFlightMax;
  private final long patienceNanos;
  private final Runnable whileWaiting;
  private final Semaphore permits;
  private final Deque<PendingLine> lines = new ArrayDeque<>();
  private final Map<String, Long> lastIds = new HashMap<>();
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final Histogram latencyMicros = new ConcurrentHistogram(LATENCY_MICROS_MAX, 3);
  private final AtomicLong messages = new AtomicLong();
  private final AtomicLong duplicates = new AtomicLong();
  private volatile Position acknowledged;

  /** When a write was acknowledged last, or submitted while none was on its way. */
  private volatile long progressNanos;

  /**
   * A place in a file.
   *
   * @param line number of a line or an array's element, from 1; 0 for the beginning
   * @param place where people find it
   * @param chain {@link LineKeys#chain} there
   */
  public record Position(long line, String place, String chain) {}

  /**
   * What has been done so far.
   *
   * @param messages messages acknowledged in their conversations
   * @param duplicates those of them that had been there already
   */
  public record Counts(long messages, long duplicates) {}

  /**
   * One message to write.
   *
   * @param position where it stands
   * @param message the message
   * @param conversationKey message key in its conversation; empty if it is not to be written
   * @param describe whether it is the first of its conversation, whose meta is then put
   */
  public record Submission(
      Position position, ChatMessage message, Optional<String> conversationKey, boolean describe) {}

  private static final class PendingLine {
    final Submission submission;
    int unacknowledged;

    /** Of the entry that it has added to its conversation; 0 if none. */
    long sequenceId;

    PendingLine(Submission submission, int unacknowledged) {
      this.submission = submission;
      this.unacknowledged = unacknowledged;
    }
  }

  /**
   * A writer whose entries bear the time at which they are written.
   *
   * @param start what is acknowledged from the beginning
   * @param inFlightMax writes on their way at most
   * @param patience how long to wait for an acknowledgement, of whatever write, before giving up
   * @param whileWaiting called now and then on the submitting thread while it has to wait
   */
  public ChatWriter(
      AppendSink sink,
      ChatTarget target,
      Position start,
      LongSupplier nanoClock,
      int inFlightMax,
      Duration patience,
      Runnable whileWaiting) {
    this(
        sink,
        target,
        EntryTimes.ofTheImport(true),
        start,
        nanoClock,
        inFlightMax,
        patience,
        whileWaiting);
  }

  ChatWriter(
      AppendSink sink,
      ChatTarget target,
      EntryTimes times,
      Position start,
      LongSupplier nanoClock,
      int inFlightMax,
      Duration patience,
      Runnable whileWaiting) {
    this.sink = sink;
    this.times = times;
    this.target = target;
    this.acknowledged = start;
    this.nanoClock = nanoClock;
    this.inFlightMax = inFlightMax;
    this.patienceNanos = patience.toNanos();
    this.progressNanos = nanoClock.getAsLong();
    this.whileWaiting = whileWaiting;
    this.permits = new Semaphore(inFlightMax);
  }

  /**
   * Sends one message; waits while too much is on its way.
   *
   * @throws ImportFailure if a write has failed
   */
  public void submit(Submission submission) throws InterruptedException {
    throwFailure();
    ChatMessage chat = submission.message();
    int writes = writes(submission);
    while (!permits.tryAcquire(Math.min(writes, inFlightMax), WAIT_MILLIS, TimeUnit.MILLISECONDS)) {
      waited();
      throwFailure();
    }
    throwFailure();
    PendingLine line = new PendingLine(submission, writes);
    synchronized (lines) {
      if (lines.isEmpty()) {
        progressNanos = nanoClock.getAsLong();
      }
      lines.addLast(line);
    }
    TimelineKey conversation = target.conversation(chat.conversation());
    if (submission.describe()) {
      Message meta = Message.of("name", chat.conversation());
      watch(line, sink.putMeta(conversation, meta), done -> {});
    }
    submission
        .conversationKey()
        .ifPresentOrElse(key -> appendToConversation(line, key), () -> acknowledge(line));
  }

  private void appendToConversation(PendingLine line, String key) {
    long sentNanos = nanoClock.getAsLong();
    ChatMessage chat = line.submission.message();
    AppendItem item =
        AppendItem.of(
            target.conversation(chat.conversation()),
            ChatMapping.forConversation(chat, times.isDated()));
    watch(
        line,
        append(item.withMessageKey(key), chat),
        result -> {
          latencyMicros.recordValue(micros(sentNanos));
          if (result.duplicate()) {
            duplicates.incrementAndGet();
          } else {
            line.sequenceId = result.sequenceId();
          }
          messages.incrementAndGet();
        });
  }

  private CompletableFuture<AppendResult> append(AppendItem item, ChatMessage chat) {
    return sink.append(times.appendTime(chat).map(item::withAppendTime).orElse(item));
  }

  private long micros(long sentNanos) {
    long micros = (nanoClock.getAsLong() - sentNanos) / 1_000;
    return Math.clamp(micros, 0, LATENCY_MICROS_MAX);
  }

  private <T> void watch(PendingLine line, CompletableFuture<T> write, Consumer<T> whenDone) {
    CompletableFuture<Void> observed =
        write.handle(
            (result, error) -> {
              if (error == null) {
                whenDone.accept(result);
                acknowledge(line);
              } else {
                fail(new ImportFailure(line.submission.position().place(), error));
              }
              return null;
            });
    observed.exceptionally(
        defect -> {
          fail(defect);
          return null;
        });
  }

  private void acknowledge(PendingLine line) {
    int released = 0;
    progressNanos = nanoClock.getAsLong();
    synchronized (lines) {
      line.unacknowledged--;
      while (!lines.isEmpty() && lines.getFirst().unacknowledged == 0) {
        PendingLine done = lines.removeFirst();
        checkOrder(done);
        acknowledged = done.submission.position();
        released += Math.min(writes(done.submission), inFlightMax);
      }
      lines.notifyAll();
    }
    permits.release(released);
  }

  private void waited() {
    whileWaiting.run();
    long silentNanos = nanoClock.getAsLong() - progressNanos;
    if (silentNanos > patienceNanos) {
      fail(unacknowledged(Duration.ofNanos(silentNanos)));
    }
  }

  static ToolException unacknowledged(Duration silence) {
    return new ToolException(
        ExitCode.UNAVAILABLE,
        "no write was acknowledged for " + Humans.duration(silence),
        "Start the node again and repeat the command: it resumes where it stopped.");
  }

  private static int writes(Submission submission) {
    return submission.describe() ? 2 : 1;
  }

  private void checkOrder(PendingLine done) {
    if (done.sequenceId == 0) {
      return;
    }
    String conversation = done.submission.message().conversation();
    Long before = lastIds.put(conversation, done.sequenceId);
    if (before != null && done.sequenceId <= before) {
      fail(
          new IllegalStateException(
              done.submission.position().place()
                  + " of conversation '"
                  + conversation
                  + "' got id "
                  + done.sequenceId
                  + ", but a line before it has "
                  + before));
    }
  }

  private void fail(Throwable cause) {
    if (failure.compareAndSet(null, cause)) {
      // Whoever waits for room or for the end must see it.
      permits.release(inFlightMax);
    }
    synchronized (lines) {
      lines.notifyAll();
    }
  }

  private void throwFailure() {
    switch (failure.get()) {
      case null -> {}
      case RuntimeException known -> throw known;
      case Error defect -> throw defect;
      case Throwable other -> throw new IllegalStateException(other);
    }
  }

  /**
   * Waits until everything submitted is acknowledged.
   *
   * @throws ImportFailure if a write has failed
   */
  public void drain() throws InterruptedException {
    synchronized (lines) {
      while (!lines.isEmpty() && failure.get() == null) {
        lines.wait(WAIT_MILLIS);
        waited();
      }
    }
    throwFailure();
  }

  /**
   * Waits, on any thread, until that many messages are acknowledged in their conversations or a
   * write has failed.
   */
  public void awaitMessages(long count) throws InterruptedException {
    synchronized (lines) {
      while (messages.get() < count && failure.get() == null) {
        lines.wait(WAIT_MILLIS);
      }
    }
  }

  /** Everything up to here is acknowledged. */
  public Position acknowledged() {
    return acknowledged;
  }

  public Counts counts() {
    return new Counts(messages.get(), duplicates.get());
  }

  /** Times from submission to acknowledgement of messages in their conversations, microseconds. */
  public Histogram latencyMicros() {
    return latencyMicros.copy();
  }
}
