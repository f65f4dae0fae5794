package io.tideline.server.partition;

import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Peers;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands leaderships that this node should not keep to members that say they are fit for them: not
 * damaged, and with room for writes.
 *
 * <p>Threading: safe for many threads.
 */
public final class HandOver {

  /**
   * Between two attempts of one partition: where all are full, leadership must not go in circles.
   */
  private static final long PAUSE_SECONDS = 10;

  /**
   * How long another member leads than the one that should, and that one has answered, before it
   * takes over: long enough for the restart of all nodes in turn, and for an operator who has
   * chosen a leader for a while. One that stops again and again would interrupt writers each time.
   */
  static final long SETTLED_MILLIS = 60_000;

  /** Between two questions whether the one that should lead answers. */
  static final long ASK_MILLIS = 10_000;

  /** The same for a partition that was just made: the other member is about to have it, too. */
  static final long YOUNG_ASK_MILLIS = 500;

  /**
   * How long a member nearer to home has answered before it takes over. Calls wait for a link
   * meanwhile.
   */
  static final long HOME_SETTLED_MILLIS = 5_000;

  /** Attempts at the same time; a node may lead a thousand partitions. */
  private static final int PARALLEL = 16;

  private static final Logger LOG = LoggerFactory.getLogger(HandOver.class);

  private final Peers peers;
  private final Executor threads;
  private final MonotonicClock monotonic;
  private final Semaphore slots = new Semaphore(PARALLEL);
  private final Map<Long, Timeout> notBefore = new ConcurrentHashMap<>();

  /**
   * Who should lead.
   *
   * @param nodeId empty if that is this node, or nobody can say
   * @param untilMillis how long this one may; {@link #AT_ONCE} if the choice has changed
   * @param askMillis when that one is asked next
   */
  private record First(String nodeId, long untilMillis, long askMillis) {}

  private static final long AT_ONCE = Long.MIN_VALUE;

  /** By partition, of those that this node leads. */
  private final Map<Long, First> firsts = new ConcurrentHashMap<>();

  /**
   * @param threads runs each task on a thread that may block
   */
  public HandOver(Peers peers, Executor threads, MonotonicClock monotonic) {
    this.peers = peers;
    this.threads = threads;
    this.monotonic = monotonic;
  }

  /**
   * Begins to hand over if there is no room for writes to a replica that leads; returns at once.
   *
   * @param holders asked then for the other nodes that have the partition
   */
  public void ifRoomLacks(PartitionReplica replica, Supplier<List<Member>> holders) {
    Optional<Refusal> full = replica.leads() ? replica.lacksRoom() : Optional.empty();
    List<Member> others = full.isPresent() ? holders.get() : List.of();
    if (!others.isEmpty() && begin(replica)) {
      threads.execute(
          () -> {
            try {
              slots.acquire();
              try {
                toAnyOf(others, replica, full.get().detail());
              } finally {
                slots.release();
              }
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            }
          });
    }
  }

  /**
   * Begins to hand over to the member that should lead, if it is fit; returns at once. If the
   * choice has changed while this one leads, there is a reason for that, and it happens at once.
   * Else this one has led in its place for a while, in which that one has always answered: so
   * leaders are spread again after restarts.
   *
   * @param first the member that should lead; empty if that is this one, or nobody can say
   * @param isYoung whether a split or a merge has just made the partition. Then this node leads
   *     only because the other one was late, and it hands over at once, too
   */
  public void toFirst(PartitionReplica replica, Optional<Member> first, boolean isYoung) {
    toFirst(replica, first, isYoung ? Haste.YOUNG : Haste.USUAL);
  }

  /** As {@link #toFirst}, to a member in a zone that the cluster prefers to this node's. */
  public void toHome(PartitionReplica replica, Member nearer, boolean isYoung) {
    toFirst(replica, Optional.of(nearer), isYoung ? Haste.YOUNG : Haste.HOMEWARD);
  }

  private enum Haste {
    USUAL(SETTLED_MILLIS, ASK_MILLIS),
    YOUNG(0, YOUNG_ASK_MILLIS),
    HOMEWARD(HOME_SETTLED_MILLIS, YOUNG_ASK_MILLIS);

    final long settledMillis;
    final long askMillis;

    Haste(long settledMillis, long askMillis) {
      this.settledMillis = settledMillis;
      this.askMillis = askMillis;
    }
  }

  private void toFirst(PartitionReplica replica, Optional<Member> first, Haste haste) {
    long id = replica.partitionId();
    if (!replica.leads() || replica.isSplit()) {
      firsts.remove(id);
      return;
    }
    String chosen = first.map(Member::nodeId).orElse("");
    long now = monotonic.millis();
    First before = firsts.get(id);
    if (before == null || !before.nodeId().equals(chosen)) {
      long until = before != null && haste != Haste.HOMEWARD ? AT_ONCE : now + haste.settledMillis;
      before = new First(chosen, until, now);
      firsts.put(id, before);
    }
    if (first.isPresent() && now >= before.askMillis()) {
      First asked = new First(chosen, before.untilMillis(), now + haste.askMillis);
      firsts.put(id, asked);
      threads.execute(() -> toFirst(replica, first.get(), asked, haste));
    }
  }

  private void toFirst(PartitionReplica replica, Member first, First asked, Haste haste) {
    long id = replica.partitionId();
    try {
      String unfit = peers.offers().unfitToLead(first, id).get();
      if (unfit.isEmpty() && monotonic.millis() >= asked.untilMillis()) {
        slots.acquire();
        try {
          transfer(replica, first);
        } finally {
          slots.release();
        }
      }
    } catch (ExecutionException silent) {
      LOG.debug("partition {}: {} does not answer", id, first, silent);
      if (asked.untilMillis() != AT_ONCE && haste != Haste.YOUNG) {
        long until = monotonic.millis() + haste.settledMillis;
        firsts.replace(id, asked, new First(asked.nodeId(), until, asked.askMillis()));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void transfer(PartitionReplica replica, Member first) throws InterruptedException {
    try {
      replica.transferLeader(Optional.of(first.nodeId())).get();
      LOG.info("partition {} is led by {}, as it should", replica.partitionId(), first.nodeId());
    } catch (ExecutionException e) {
      LOG.debug("partition {} keeps its leader for now", replica.partitionId(), e);
    }
  }

  /**
   * Hands over unless that was tried a moment ago; waits for the end of it.
   *
   * @param why for people
   * @return whether somebody else leads now
   */
  boolean away(PartitionReplica replica, List<Member> others, String why)
      throws InterruptedException {
    return begin(replica) && toAnyOf(others, replica, why);
  }

  private synchronized boolean begin(Replica replica) {
    notBefore.values().removeIf(Timeout::isExpired);
    if (notBefore.containsKey(replica.partitionId())) {
      return false;
    }
    notBefore.put(replica.partitionId(), monotonic.after(PAUSE_SECONDS, TimeUnit.SECONDS));
    return true;
  }

  private boolean toAnyOf(List<Member> others, Replica replica, String why)
      throws InterruptedException {
    List<String> tried = new ArrayList<>();
    for (Member member : others) {
      try {
        String unfit = peers.offers().unfitToLead(member, replica.partitionId()).get();
        if (!unfit.isEmpty()) {
          tried.add(member.nodeId() + " " + unfit);
          continue;
        }
        replica.transferLeader(Optional.of(member.nodeId())).get();
        LOG.warn(
            "partition {}: leadership handed over to {}: {}",
            replica.partitionId(),
            member.nodeId(),
            why);
        return true;
      } catch (ExecutionException e) {
        tried.add(member.nodeId() + " " + e.getCause());
      }
    }
    LOG.warn(
        "partition {} needs another leader ({}), but no member takes over: {}",
        replica.partitionId(),
        why,
        tried);
    return false;
  }
}
