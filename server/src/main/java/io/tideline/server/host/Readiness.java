package io.tideline.server.host;

import io.tideline.server.catalog.VersionFloor;
import io.tideline.server.clock.MonotonicClock;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;

/**
 * Decides whether a load balancer should use a node that has started, and whether a rolling restart
 * may stop the next. It goes by what the replicas hear anyway, so it wakes no idle group.
 *
 * <p><b>Catching up.</b> After the start, each replica must once have a vote and all that is
 * committed. A partition without a majority never gets there, on any node. So the wait also ends
 * when no remaining replica has made progress for longer than an election takes. It never begins
 * again, or an overload would take one node after another out.
 *
 * <p><b>Majority.</b> Every node has the catalog, whose leader steps down without a majority. A
 * large cluster can lose the catalog's few voters and still serve its stores. So it is also enough
 * that more than three quarters of the node's replicated partitions are current. The smaller side
 * of a divided cluster can expect fewer.
 *
 * <p>Threading: {@link #look} by one thread; {@link #obstacle} by any, without blocking.
 */
public final class Readiness {

  /** Followers notice a silent leader within two timeouts, and a split vote takes another. */
  private static final int PATIENCE_TIMEOUTS = 4;

  /** Candidates add a random delay of up to a second to each timeout, however short that is. */
  private static final long PATIENCE_MILLIS_MIN = 5_000;

  /** What a node knows without asking another. Ages are as {@code Replica.behindMillis}. */
  interface Facts {
    boolean isAlone();

    /** As {@link VersionFloor#obstacle}. */
    Optional<String> belowFloor();

    long catalogAgeMillis();

    /** Of the replicas whose partitions have other voters. */
    long[] replicatedAgesMillis();

    /** The replicas that the cluster counts on here, running or not. May block. */
    List<Copy> copies(LongPredicate partitionIds);

    /** Of all snapshots since the start. */
    long receivedBytes();
  }

  /**
   * @param isCatchingUp whether it follows a leader that has more to send
   */
  record Copy(
      long partitionId, boolean votes, long ageMillis, boolean isCatchingUp, long appliedIndex) {}

  private final Facts facts;
  private final MonotonicClock monotonic;
  private final long timeoutMillis;
  private final long patienceMillis;

  // Of the thread that looks.
  private final Set<Long> caughtUp = new HashSet<>();
  private boolean isCatchingUp;
  private long progress;
  private long progressMillis;
  private long majorityMillis;

  private volatile Optional<String> obstacle;

  /** For a host that has just begun to serve, and so has heard from a majority. */
  public static Readiness of(
      ReplicaHost host, long electionTimeoutMillis, MonotonicClock monotonic) {
    return new Readiness(
        new ReadinessFacts(
            host.members(), host.catalog(), host.localReplicas(), host.transfers(), host.floor()),
        electionTimeoutMillis,
        monotonic);
  }

  Readiness(Facts facts, long electionTimeoutMillis, MonotonicClock monotonic) {
    this.facts = facts;
    this.monotonic = monotonic;
    this.timeoutMillis = electionTimeoutMillis;
    this.patienceMillis = Math.max(PATIENCE_MILLIS_MIN, PATIENCE_TIMEOUTS * timeoutMillis);
    this.majorityMillis = monotonic.millis();
    this.progressMillis = majorityMillis;
    this.isCatchingUp = !facts.isAlone();
    this.obstacle =
        facts.belowFloor().or(() -> isCatchingUp ? Optional.of("catching up") : Optional.empty());
  }

  /** Why the node was not ready at the last look. Anybody may read it, so it has no names. */
  public Optional<String> obstacle() {
    return obstacle;
  }

  /** To be called about once a second. Blocks only while the node is not ready. */
  public void look() {
    long now = monotonic.millis();
    long silentMillis = Math.min(now - majorityMillis, majorityAgeMillis());
    majorityMillis = now - silentMillis;
    if (silentMillis > timeoutMillis) {
      // That nothing moves says nothing about single partitions now.
      progressMillis = now;
    }
    if (silentMillis > patienceMillis) {
      obstacle =
          Optional.of(
              "no majority: this node has been out of step with the cluster for over "
                  + TimeUnit.MILLISECONDS.toSeconds(patienceMillis)
                  + " s");
    } else {
      obstacle = facts.belowFloor().or(() -> isCatchingUp ? lookAtCopies(now) : Optional.empty());
    }
  }

  private long majorityAgeMillis() {
    long catalog = facts.isAlone() ? 0 : facts.catalogAgeMillis();
    if (catalog <= timeoutMillis) {
      return catalog;
    }
    long[] ages = facts.replicatedAgesMillis();
    Arrays.sort(ages);
    return ages.length == 0 ? catalog : Math.min(catalog, ages[ages.length * 3 / 4]);
  }

  private Optional<String> lookAtCopies(long now) {
    int behind = 0;
    long reached = facts.receivedBytes();
    boolean isAnyLed = false;
    for (Copy copy : facts.copies(id -> !caughtUp.contains(id))) {
      boolean isCurrent = copy.ageMillis() <= timeoutMillis;
      isAnyLed |= isCurrent || copy.isCatchingUp();
      if (isCurrent && copy.votes()) {
        caughtUp.add(copy.partitionId());
      } else {
        behind++;
        reached += copy.appliedIndex();
      }
    }
    if (isAnyLed || reached != progress) {
      progress = reached;
      progressMillis = now;
    }
    if (behind > 0 && now - progressMillis <= patienceMillis) {
      return Optional.of(
          "catching up: " + behind + " of " + (behind + caughtUp.size()) + " replicas behind");
    }
    isCatchingUp = false;
    caughtUp.clear();
    return Optional.empty();
  }
}
