package io.tideline.server.raft.election;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.util.Endpoint;
import io.tideline.server.raft.transport.SharedClient;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Elects at once when nobody leads, instead of waiting for the election timeout: when the leader's
 * process has ended, and when a group has been opened that has no leader yet.
 *
 * <p>The election timeout must be long: it bears pauses of the JVM and of disks, and its heartbeats
 * are what a thousand groups cost. But a process that was killed is known to be gone as soon as its
 * port refuses a connection ({@code PeerLink}), and one link tells it for all groups. Then every
 * other member of a group the process led shortens its timeout: from then on it grants pre-votes,
 * because it counts on that leader no longer, and the first in line stands for election. The others
 * follow one after the other if nobody was elected, and ask for nothing before, though their own
 * timers may fire: two that stand at once split the votes, and that costs a round of some seconds.
 * When there is a leader the timeout is the configured one again.
 *
 * <p>After a loss it all begins only so late that every promise of the {@link ShortLease} is over
 * when the first asks.
 *
 * <p>Only the pace changes. An election still needs the pre-votes and the votes of a majority, so a
 * member that is mistaken about the leader is refused by those that hear it.
 *
 * <p>Threading: safe for many threads.
 */
public final class LeaderLoss implements SharedClient.LossWatch {

  /** Time for every member to learn of the loss before the first asks for pre-votes. */
  static final int HURRIED_MILLIS = 150;

  /** From a loss until the timeout is shortened. */
  static final long LEASE_WAIT_MILLIS = ShortLease.PROMISE_MILLIS - HURRIED_MILLIS;

  /** Random part of {@link #HURRIED_MILLIS}. */
  private static final int HURRIED_SPREAD_MILLIS = 30;

  /** An election takes some tens of milliseconds; after this long the next in line tries. */
  private static final long STAGGER_MILLIS = 500;

  /** How often one that stands looks whether it has been elected. */
  private static final long LEADS_MILLIS = 100;

  /** Whoever is not led by then is left to the usual timeout. */
  private static final long GIVE_UP_MILLIS = 10_000;

  /** Pause between looks whether enough members are there to elect the first leader. */
  private static final long LOOK_MILLIS = 200;

  /** So many looks take ten seconds; members that start together are there by then. */
  private static final int LOOKS = 50;

  private static final Logger LOG = LoggerFactory.getLogger(LeaderLoss.class);

  private final String group;
  private final PeerId self;
  private final Supplier<List<PeerId>> inLine;
  private final Supplier<Node> node;
  private final BooleanSupplier mayStand;
  private final int timeoutMillis;
  private final int spreadMillis;
  private final Delays delays;

  /** Counts losses, so that what was planned for an earlier one is left out. Guarded by this. */
  private long losses;

  /** Guarded by this. */
  private Pace pace = Pace.USUAL;

  private final ReentrantLock setting = new ReentrantLock();

  private enum Pace {
    /** The configured timeout. */
    USUAL,
    /** The leader is not counted on, but it is another member's turn. */
    WAITING,
    /** The timeout is short. */
    STANDING,
    /** The configured timeout, but it may be deposed before it has committed an entry. */
    ELECTED
  }

  /** Runs tasks later, each on a thread that may block. */
  public interface Delays {
    void after(long millis, Runnable task);

    /** On threads of an executor. */
    static Delays on(Executor threads) {
      return (millis, task) ->
          CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS, threads).execute(task);
    }
  }

  /**
   * @param inLine asked for the group's voters in the order in which they stand for election, the
   *     same on all
   * @param mayStand whether this member has a vote
   * @param timeoutMillis the configured election timeout
   * @param spreadMillis its random part
   */
  public LeaderLoss(
      String group,
      PeerId self,
      Supplier<List<PeerId>> inLine,
      Supplier<Node> node,
      BooleanSupplier mayStand,
      int timeoutMillis,
      int spreadMillis,
      Delays delays) {
    this.group = group;
    this.self = self;
    this.inLine = inLine;
    this.node = node;
    this.mayStand = mayStand;
    this.timeoutMillis = timeoutMillis;
    this.spreadMillis = spreadMillis;
    this.delays = delays;
  }

  @Override
  public void memberGone(Endpoint member) {
    PeerId leader = node.get().getLeaderId();
    if (leader != null && leader.getEndpoint().equals(member) && mayStand.getAsBoolean()) {
      LOG.info("{}: the leader's process {} has ended", group, member);
      elect(inLine.get(), member);
    }
  }

  /**
   * The group has been opened. It has no leader yet if it is new, or if all members have started at
   * once.
   *
   * @param patienceMillis a leader that there is has been heard by then
   * @param firstChoice the node at which the line begins, so that the leadership need not be handed
   *     to it later; null if there is none
   * @param canElect whether this member may stand and a majority is connected
   */
  public void opened(long patienceMillis, @Nullable String firstChoice, BooleanSupplier canElect) {
    if (inLine.get().size() > 1) {
      delays.after(patienceMillis, () -> electFirst(firstChoice, canElect, LOOKS));
    }
  }

  private void electFirst(@Nullable String firstChoice, BooleanSupplier canElect, int looks) {
    if (looks == 0 || isLedWithout(null)) {
      return;
    }
    if (canElect.getAsBoolean()) {
      List<PeerId> line = new ArrayList<>(inLine.get());
      int first = line.stream().map(PeerId::getIp).toList().indexOf(firstChoice);
      Collections.rotate(line, -Math.max(0, first));
      elect(line, null);
    } else {
      delays.after(LOOK_MILLIS, () -> electFirst(firstChoice, canElect, looks - 1));
    }
  }

  private void elect(List<PeerId> line, @Nullable Endpoint gone) {
    if (timeoutMillis <= HURRIED_MILLIS) {
      return;
    }
    int place =
        line.stream()
            .filter(voter -> !Objects.equals(voter.getEndpoint(), gone))
            .toList()
            .indexOf(self);
    if (place < 0) {
      return; // It has no vote.
    }
    long loss;
    synchronized (this) {
      pace = place > 0 ? Pace.WAITING : Pace.STANDING;
      loss = ++losses;
    }
    long waitMillis = gone == null ? 0 : LEASE_WAIT_MILLIS;
    delays.after(waitMillis, () -> begin(loss, gone));
    if (place > 0) {
      delays.after(waitMillis + STAGGER_MILLIS * place, () -> stand(loss, gone));
    } else {
      delays.after(waitMillis + LEADS_MILLIS, () -> watchElection(loss));
    }
    delays.after(GIVE_UP_MILLIS, () -> calm(loss));
  }

  /** A leader that became known just before the pace was set has calmed nobody. */
  private void begin(long loss, @Nullable Endpoint gone) {
    setPace();
    if (isLedWithout(gone)) {
      calm(loss);
    }
  }

  @Override
  public synchronized boolean isOthersTurn() {
    return pace == Pace.WAITING;
  }

  private boolean isLedWithout(@Nullable Endpoint gone) {
    PeerId leader = node.get().getLeaderId();
    return leader != null && !leader.isEmpty() && !Objects.equals(leader.getEndpoint(), gone);
  }

  private void stand(long loss, @Nullable Endpoint gone) {
    boolean led = isLedWithout(gone);
    synchronized (this) {
      if (loss != losses || pace != Pace.WAITING || led) {
        return;
      }
      pace = Pace.STANDING;
    }
    setPace();
    delays.after(LEADS_MILLIS, () -> watchElection(loss));
  }

  /**
   * A leader takes the usual timeout at once, not when it has committed its first entry: by the
   * short one it would take members for dead that only have a slow disk. If a later candidate
   * deposes it before that commit, it stands again, for only its own log has that entry.
   */
  private void watchElection(long loss) {
    Pace due = node.get().isLeader(false) ? Pace.ELECTED : Pace.STANDING;
    boolean changes;
    synchronized (this) {
      if (loss != losses || pace == Pace.USUAL) {
        return;
      }
      changes = pace != due;
      pace = due;
    }
    if (changes) {
      setPace();
    }
    delays.after(LEADS_MILLIS, () -> watchElection(loss));
  }

  /** The group has a leader. May be called by JRaft's threads; does not block. */
  public void leaderKnown() {
    long loss;
    synchronized (this) {
      if (pace == Pace.USUAL) {
        return;
      }
      loss = losses;
    }
    // Not here: JRaft takes a lock to set a timer.
    delays.after(0, () -> calm(loss));
  }

  private void calm(long loss) {
    synchronized (this) {
      if (loss != losses || pace == Pace.USUAL) {
        return;
      }
      pace = Pace.USUAL;
    }
    setPace();
  }

  /**
   * Gives JRaft the pace of this moment. One at a time, so that the last to set it has seen the
   * newest. Its lock is not this object's monitor, which JRaft's threads take: JRaft locks its node
   * to set a timer.
   */
  private void setPace() {
    setting.lock();
    try {
      Pace now;
      synchronized (this) {
        now = pace;
      }
      Node raft = node.get();
      switch (now) {
        // Grants pre-votes; the timer is left alone, and what it asks for is not sent.
        case WAITING -> raft.getOptions().setElectionTimeoutMs(HURRIED_MILLIS);
        case STANDING -> setTimeout(raft, HURRIED_MILLIS, HURRIED_SPREAD_MILLIS);
        case USUAL, ELECTED -> setTimeout(raft, timeoutMillis, spreadMillis);
      }
    } finally {
      setting.unlock();
    }
  }

  private static void setTimeout(Node raft, int millis, int spread) {
    raft.getRaftOptions().setMaxElectionDelayMs(spread);
    raft.resetElectionTimeoutMs(millis);
  }
}
