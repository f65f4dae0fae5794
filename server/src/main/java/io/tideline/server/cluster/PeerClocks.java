package io.tideline.server.cluster;

import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the other members for the time now and then, and has this node's clock judged by it. Each
 * question is a {@link NodeHeartbeat}.
 *
 * <p>Threading: {@link #look} by one thread; answers come on others.
 */
public final class PeerClocks {

  /** A clock that goes wrong slowly is off by less than what is allowed until the next look. */
  static final int LOOKS_PER_ROUND = 10;

  /** It is answered from memory. */
  private static final long ANSWER_MILLIS = 500;

  /** How long the first answer is waited for, and when the others are asked again. */
  private static final long FIRST_ANSWER_MILLIS = 10_000;

  private static final long FIRST_RETRY_MILLIS = 20;

  /**
   * How long the others are waited for when the first clocks differ: of two nobody knows which is
   * right, and members that start together have answered by then.
   */
  private static final long MAJORITY_MILLIS = 3_000;

  private static final Logger LOG = LoggerFactory.getLogger(PeerClocks.class);

  private final Members members;
  private final NodeHeartbeat heartbeat;
  private final ClusterClock clock;
  private final Scheduler scheduler;
  private final AtomicBoolean asking = new AtomicBoolean();
  private volatile boolean answered;

  /** Whether each other member has answered the last time, so that all know where this one is. */
  private volatile boolean allAnswered;

  private int looks;

  PeerClocks(Members members, NodeHeartbeat heartbeat, ClusterClock clock, Scheduler scheduler) {
    this.scheduler = scheduler;
    this.members = members;
    this.heartbeat = heartbeat;
    this.clock = clock;
  }

  /** Called every second or so: asks if it is due. Returns at once. */
  public void look() {
    // A clock that was overruled may only have been the first to be corrected.
    boolean unsettled = clock.isInDoubt() || clock.aheadMillis() != 0;
    boolean due = looks++ % LOOKS_PER_ROUND == 0 || !allAnswered || unsettled;
    if (due && !members.isAlone() && asking.compareAndSet(false, true)) {
      var _ = ask().whenComplete((done, error) -> asking.set(false));
    }
  }

  /**
   * Returns when another member has told the time, and this clock was judged by it. For a node that
   * has found a majority: somebody is there. All may be busy starting, so they are asked again, and
   * after {@value #FIRST_ANSWER_MILLIS} ms the clock counts as it is. If the clocks differ, the
   * rest of the members gets {@value #MAJORITY_MILLIS} ms to answer as well.
   */
  public void awaitAnswer() throws InterruptedException {
    Timeout last = scheduler.after(FIRST_ANSWER_MILLIS, TimeUnit.MILLISECONDS);
    ask().join();
    while (!answered && !members.isAlone()) {
      if (last.isExpired()) {
        LOG.warn("no other member answers; using this machine's clock until one does");
        return;
      }
      scheduler.sleep(FIRST_RETRY_MILLIS);
      ask().join();
    }
    Timeout lastOfMajority = scheduler.after(MAJORITY_MILLIS, TimeUnit.MILLISECONDS);
    while (!allAnswered && clock.lagMillis() > 0 && !lastOfMajority.isExpired()) {
      scheduler.sleep(FIRST_RETRY_MILLIS);
      ask().join();
    }
  }

  /** As {@link #ask}, of a node that starts: its handshakes must not use up the time to answer. */
  public CompletableFuture<Void> askFirst() {
    long handshakeMillis = members.transport().handshakeMillis();
    if (handshakeMillis == 0) {
      return ask();
    }
    return Broadcast.ask(members.others(), member -> differenceTo(member, handshakeMillis))
        .whenDone()
        .thenCompose(connected -> ask());
  }

  /** Completes when the clock was judged by all who answer within half a second. */
  public CompletableFuture<Void> ask() {
    long steps = clock.steps();
    return Broadcast.ask(members.others(), member -> differenceTo(member, ANSWER_MILLIS))
        .whenDone()
        .thenAccept(
            others -> {
              List<Long> differences =
                  others.answers().values().stream().flatMap(Optional::stream).toList();
              allAnswered = differences.size() == others.all().size();
              if (clock.steps() == steps) {
                clock.judge(differences);
                answered |= !differences.isEmpty();
              }
            });
  }

  /** How far a member's clock is ahead; empty if its answer took too long. */
  private CompletableFuture<Optional<Long>> differenceTo(Member member, long deadlineMillis) {
    long askedMillis = clock.machineMillis();
    return heartbeat
        .send(member, deadlineMillis)
        .thenApply(
            theirMillis -> {
              // It was read somewhere between question and answer. Of one that lay there while this
              // process stood still nobody knows when.
              long tookMillis = clock.machineMillis() - askedMillis;
              return tookMillis > ANSWER_MILLIS
                  ? Optional.empty()
                  : Optional.of(theirMillis - askedMillis - tookMillis / 2);
            });
  }
}
