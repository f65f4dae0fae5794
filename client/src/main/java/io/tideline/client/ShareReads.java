package io.tideline.client;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongToIntFunction;

/** Reads a worker's shares side by side, one page ahead in each. For one thread. */
final class ShareReads {

  /** A page has up to 1 MiB. More shares than this take turns. */
  private static final int READS_MAX = 32;

  /** Also how old the position of an idle share gets, which counts as lag. */
  private static final Duration WAIT = Duration.ofSeconds(2);

  private static final Duration WAIT_IN_TURNS = Duration.ofMillis(200);

  record SharePage(long leaseId, ChangePage page) {}

  private final ChangeReads reads;

  // Each share's lease id is in one of these two.
  private final Set<Long> waiting = new LinkedHashSet<>();
  private final Map<Long, CompletableFuture<Optional<ChangePage>>> running = new HashMap<>();

  private final BlockingQueue<Long> answered = new LinkedBlockingQueue<>();

  /** The shares whose last page was caught up. */
  private final Set<Long> caughtUp = new HashSet<>();

  ShareReads(ChangeReads reads) {
    this.reads = reads;
  }

  /**
   * Reads these shares, by lease id, and no others.
   *
   * @param limits the events in a share's page
   */
  void read(Map<Long, ChangePosition> shares, LongToIntFunction limits) {
    running.forEach(
        (id, read) -> {
          if (!shares.containsKey(id)) {
            read.cancel(true);
          }
        });
    running.keySet().retainAll(shares.keySet());
    waiting.retainAll(shares.keySet());
    caughtUp.retainAll(shares.keySet());
    shares.keySet().stream().filter(id -> !running.containsKey(id)).forEach(waiting::add);
    Duration wait = shares.size() > READS_MAX ? WAIT_IN_TURNS : WAIT;
    for (Iterator<Long> ids = waiting.iterator(); ids.hasNext() && running.size() < READS_MAX; ) {
      long id = ids.next();
      ids.remove();
      CompletableFuture<Optional<ChangePage>> read =
          reads.tryRead(
              Objects.requireNonNull(shares.get(id)),
              limits.applyAsInt(id),
              caughtUp.contains(id) ? wait : WAIT_IN_TURNS);
      running.put(id, read);
      CompletableFuture<?> unused = read.whenComplete((page, failure) -> answered.add(id));
    }
  }

  /** The next page of any share; empty if there is none in time. Throws a read's refusal. */
  Optional<SharePage> next(Duration timeout) throws InterruptedException {
    Long id = answered.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
    if (id == null || !running.containsKey(id)) {
      return Optional.empty();
    }
    waiting.add(id);
    caughtUp.remove(id);
    return Caller.await(Objects.requireNonNull(running.remove(id)), false)
        .map(page -> new SharePage(id, page));
  }

  void handled(SharePage handled) {
    if (handled.page().isCaughtUp()) {
      caughtUp.add(handled.leaseId());
    }
  }

  /** False without shares: they may still be leased to a worker that has crashed. */
  boolean isCaughtUp() {
    return !caughtUp.isEmpty() && caughtUp.size() == waiting.size() + running.size();
  }

  void cancel() {
    read(Map.of(), id -> ChangeReads.LIMIT);
  }
}
