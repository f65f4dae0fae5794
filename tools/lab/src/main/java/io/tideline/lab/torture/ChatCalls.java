package io.tideline.lab.torture;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendResult;
import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.Message;
import io.tideline.client.RetryPolicy;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.lab.torture.History.Append;
import io.tideline.lab.torture.History.Outcome;
import io.tideline.lab.torture.History.Page;
import io.tideline.lab.torture.History.Seen;
import io.tideline.lab.torture.History.Value;
import io.tideline.lab.torture.TortureWorld.Keys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * The calls of a chat's clients, each noted in the history with what it told.
 *
 * <p>Threading: safe for many threads.
 */
final class ChatCalls {

  /** A node that stands still costs a call this much. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(2);

  /** Entries asked for at once. */
  static final int PAGE = 200;

  /** The end of a range without one: the largest id that may be asked for. */
  static final long OPEN_END = Long.MAX_VALUE - 1;

  /** What a call may fail with while nodes are in trouble. Anything else is a finding. */
  private static final Set<String> TROUBLE =
      Set.of("UNAVAILABLE", "DEADLINE_EXCEEDED", "RESOURCE_EXHAUSTED", "ABORTED");

  private final TortureCluster cluster;
  private final TortureWorld world;
  private final History history;
  private final LongSupplier nanoClock;
  private final LongAdder recognisedRetries = new LongAdder();

  ChatCalls(TortureCluster cluster, TortureWorld world, History history, LongSupplier nanoClock) {
    this.cluster = cluster;
    this.world = world;
    this.history = history;
    this.nanoClock = nanoClock;
  }

  History history() {
    return history;
  }

  /** Appends whose retry found that an earlier attempt had been written. */
  long recognisedRetries() {
    return recognisedRetries.sum();
  }

  TortureWorld world() {
    return world;
  }

  TidelineClient client(List<String> endpoints, Duration deadline) {
    return client(endpoints, deadline, ATTEMPT_TIMEOUT);
  }

  TidelineClient client(List<String> endpoints, Duration deadline, Duration attemptTimeout) {
    return cluster
        .client(endpoints)
        .deadline(deadline)
        .autoMessageKeys(world.keys() != Keys.NOBODY)
        .retryPolicy(RetryPolicy.defaults().withAttemptTimeout(attemptTimeout))
        .build();
  }

  /** What {@link #append} stored in an entry. */
  static Value value(Entry entry) {
    return new Value(
        (int) entry.message().getLong("writer").orElse(-1),
        entry.message().getLong("number").orElse(-1));
  }

  /**
   * The id it was acknowledged at; 0 if it was not.
   *
   * @throws TidelineException if neither nodes in trouble nor their clocks explain why not
   */
  long append(TidelineClient client, int timeline, Value value, Random random) {
    return append(client, timeline, value, world.message(value, random));
  }

  /** As above, of a message that {@link TortureWorld#message} has made of the value. */
  long append(TidelineClient client, int timeline, Value value, Message message) {
    AppendItem item = AppendItem.of(world.timeline(timeline), message);
    if (world.keys() == Keys.WRITER) {
      item = item.withMessageKey(value.writer() + "-" + value.number());
    }
    history.appending(timeline);
    long begun = nanoClock.getAsLong();
    Outcome outcome;
    long sequenceId = 0;
    try {
      AppendResult result = client.append(item);
      sequenceId = result.sequenceId();
      if (result.duplicate()) {
        recognisedRetries.increment();
      }
      outcome = Outcome.ACKNOWLEDGED;
    } catch (TidelineException e) {
      if (!isTrouble(e) && e.code() != ErrorCode.DEDUP_WINDOW_EXPIRED) {
        throw e;
      }
      outcome = e.isOutcomeUnknown() ? Outcome.UNKNOWN : Outcome.REFUSED;
    }
    history.append(new Append(timeline, value, outcome, sequenceId), nanoClock.getAsLong() - begun);
    return sequenceId;
  }

  /** Trims a timeline; whether it was done matters only to readers. */
  void trim(TidelineClient client, int timeline, long through) {
    history.trimming(timeline, through);
    try {
      var _ = client.trim(world.timeline(timeline), through);
    } catch (TidelineException e) {
      if (!isTrouble(e)) {
        throw e;
      }
      return;
    }
    history.trimmed(timeline, through);
  }

  /** Whether nodes in trouble explain it. */
  static boolean isTrouble(TidelineException e) {
    // A write without a key is not retryable when its leader has died with it.
    // A node that stops cuts it off with the status CANCELLED, which the client calls UNAVAILABLE.
    return e.isRetryable()
        || e.code() == ErrorCode.OUTCOME_UNKNOWN
        || e.code() == ErrorCode.UNAVAILABLE
        || (TROUBLE.contains(e.status()) && e.code() != ErrorCode.MESSAGE_KEY_REUSED);
  }

  /**
   * A page of the ids {@code [from, to)}; empty if the read failed because nodes are in trouble:
   * how long it may is what the writers measure.
   *
   * @param due the id it must show, as in {@link Page}
   * @param trimmed the id it must no longer show, as in {@link Page}
   * @throws TidelineException if it failed for another reason
   */
  Optional<Page> read(
      TidelineClient client, int timeline, long from, long to, long due, long trimmed) {
    io.tideline.client.Page reply;
    try {
      reply =
          client.scanPage(
              ScanSpec.builder(world.timeline(timeline)).from(from).to(to).pageSize(PAGE).build());
    } catch (TidelineException e) {
      if (!isTrouble(e)) {
        throw e;
      }
      return Optional.empty();
    }
    List<Seen> entries = new ArrayList<>();
    for (Entry entry : reply.entries()) {
      entries.add(new Seen(entry.sequenceId(), value(entry)));
    }
    Page page =
        new Page(
            timeline,
            from,
            to,
            due,
            trimmed,
            reply.coverage().firstRetainedSequenceId(),
            reply.coverage().lastSequenceId(),
            PAGE,
            reply.coverage().hasMore(),
            entries);
    history.page(page);
    return Optional.of(page);
  }
}
