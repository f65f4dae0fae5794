package io.tideline.manager.balance;

import io.tideline.manager.NodePlace;
import io.tideline.manager.Storage;
import io.tideline.proto.internal.v1.Medium;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What the balancer knows of a node. The sums count copies where they will be when the moves under
 * way are over, and leaders where they should be: so a decision counts from the moment it is made.
 *
 * <p>Threading: confined to the balancer's.
 */
final class NodeState {

  final String id;
  NodePlace place;

  /** What kinds of disks it has. */
  Set<Medium> media;

  /**
   * A node that was silent has to answer for so long before that counts: one that stops again and
   * again is of no use, though it answers in between.
   */
  private static final long STEADY_MILLIS = 30_000;

  /** A shorter silence is one of a busy node or network, unless the node was started again. */
  private static final long GAP_MILLIS = 5_000;

  /** It is silent now, not just for a moment, when its copies are given up. */
  private static final long GONE_MILLIS = 10_000;

  /** Whether it answers now. */
  boolean answers;

  /** Since when it does not, or last did not. */
  private long silentSinceMillis;

  /** Since when it answers without a gap, and since when its process runs, as far as is known. */
  private long backMillis;

  long startedMillis;

  /** When it last answered and had done so for a while, or was first looked at. */
  long heardMillis;

  /** Whether it was silent for so long that its copies are made elsewhere. */
  boolean isSilent;

  boolean isDrained;

  /** Until when it gets no leaders because of load: it has just failed to take one over. */
  long leadsAgainMillis = Long.MIN_VALUE;

  /** Of its disks with partitions; 0 if the node has not told. */
  ClusterLoad.Space disks = ClusterLoad.Space.UNKNOWN;

  /** The part of it that is HDD. */
  ClusterLoad.Space hdds = ClusterLoad.Space.UNKNOWN;

  /** When it last told of its disk and of what it leads; some seconds old, 0 if it never has. */
  long toldMillis;

  /** Of its disk as a part of the largest one, above 0 and at most 1. */
  double capacity = 1;

  final Set<PartitionState> copies = new HashSet<>();
  final Map<Long, Integer> ofStores = new HashMap<>();

  /** Bytes, as {@link PartitionState#size} counts them. */
  long size;

  /** In small entries written a second. */
  long load;

  /** The part of it that clients ask of the partitions that it leads. */
  long served;

  /**
   * Those of its {@link #copies} that it should lead, in no order. To pick them out of all copies
   * costs several cache misses for each.
   */
  final List<PartitionState> led = new ArrayList<>();

  /** Of the nodes that its load is compared with: those that the cluster's home prefers as much. */
  Mean peers = Mean.NOTHING;

  /** The partitions that each of those would lead if all led as many. */
  double dueLeaders;

  /**
   * When it was last silent with its whole zone, in a cluster with a home. That time does not
   * count.
   */
  long sparedMillis = Long.MIN_VALUE;

  /** What it would have if all nodes had as much, or all of its zone if that is less. */
  double dueLoad;

  /** The same of data, or all of its zone if that is more: it gets nothing beyond that. */
  double mayFill;

  /** Copies that hardly cost anything to move. */
  int smallCopies;

  /** Copies on their way now, with this node as the one that sends or receives them. */
  int sending;

  int receiving;

  /** Bytes of the copies on their way here, less those that leave: the disks may not show them. */
  private long arrivingBytes;

  /** The part of that which must be on HDD. */
  private long arrivingHddBytes;

  /** Since when it has served more than is {@link Mean#bearableServed bearable}; 0 if not. */
  long swampedSinceMillis;

  /** Since when it has had too much load; 0 if it has not. */
  long hotSinceMillis;

  /** Since when no other node can lead something in its place; 0 if one can. */
  long noLeadersSinceMillis;

  /** Whether it had so much load that copies go, and still has too much. */
  boolean givesCopies;

  /** Whether nothing could go when it was last tried. */
  boolean isStuck;

  /** Until when it is not tried to relieve it of load: nothing was found. */
  long hotUntilMillis;

  /** What it had then; with more it is tried again at once. */
  double triedBurden;

  /** Until when it is not tried to give it copies: there were none for it. */
  long fullUntilMillis;

  /** How often in turn there was no copy for it. */
  int fullTries;

  /** Until when it has as many copies as it may. */
  long crowdedUntilMillis;

  NodeState(String id, NodePlace place, Set<Medium> media, long nowMillis) {
    this.id = id;
    this.place = place;
    this.media = media;
    this.heardMillis = nowMillis;
    this.silentSinceMillis = nowMillis;
    this.backMillis = nowMillis - STEADY_MILLIS;
    this.startedMillis = backMillis;
  }

  /**
   * Takes note of whether it answers.
   *
   * @param replaceAfterMillis how long it may be silent; 0 for ever
   */
  void hear(boolean now, long nowMillis, long replaceAfterMillis) {
    if (!now && answers) {
      silentSinceMillis = nowMillis;
    } else if (now && !answers && nowMillis - silentSinceMillis >= GAP_MILLIS) {
      backMillis = nowMillis;
    }
    answers = now;
    if (now && nowMillis - Math.max(backMillis, startedMillis) >= STEADY_MILLIS) {
      heardMillis = nowMillis;
      isSilent = false;
    } else if (sparedMillis == nowMillis) {
      isSilent = false;
    } else if (replaceAfterMillis > 0) {
      long silent = nowMillis - Math.max(heardMillis, sparedMillis);
      boolean isGone =
          !now
              && silent >= replaceAfterMillis
              && nowMillis - silentSinceMillis >= Math.min(GONE_MILLIS, replaceAfterMillis);
      // One that has just come back, even twice, has the time to show that it stays.
      isSilent |= isGone || silent >= replaceAfterMillis + 2 * STEADY_MILLIS;
    }
  }

  /** Whether it is to have no copies. */
  boolean leaves() {
    return isSilent || isDrained;
  }

  /** Whether copies and leaders may come to it. */
  boolean isUsable() {
    return answers && !leaves();
  }

  /** Whether it has a disk for copies of such a store. */
  boolean has(Storage storage) {
    return storage.fits(media);
  }

  /** How full it is, beside others. */
  double fill() {
    return size / capacity;
  }

  /**
   * What will be free for copies of a store when those under way are there, as a part of the disks
   * that fit; 1 if unknown.
   */
  double free(Storage storage) {
    return freeAfter(storage, 0, 0);
  }

  /** The same, with a copy of a partition. */
  double freeWith(PartitionState partition) {
    return freeAfter(partition.storage, partition.bytes, partition.coldBytes);
  }

  private double freeAfter(Storage storage, long bytes, long coldBytes) {
    // Copies that may be anywhere go to SSD, if there is one.
    long toHdds = media.contains(Medium.SSD) ? arrivingHddBytes : arrivingBytes;
    return disks.filled(arrivingBytes).freeAfter(hdds.filled(toHdds), storage, bytes, coldBytes);
  }

  /** Counts a copy that is on its way here, or with the sign -1 from here. */
  void expect(PartitionState partition, int sign) {
    arrivingBytes += sign * partition.bytes;
    arrivingHddBytes += sign * partition.bytesOn(Storage.HDD);
  }

  int copiesOf(long storeId) {
    return ofStores.getOrDefault(storeId, 0);
  }

  @Override
  public String toString() {
    return id;
  }
}
