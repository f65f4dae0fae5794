package io.tideline.manager.balance;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.Storage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the balancer knows of a partition in use.
 *
 * <p>Threading: confined to the balancer's.
 */
final class PartitionState {

  /**
   * What a copy costs beside its data: memory, a replication group, files. So many small ones are
   * evened out by number. A full memtable has so many bytes.
   */
  static final long COPY_BYTES = 64L << 20;

  /**
   * What it costs at least to lead a partition, in small entries written a second. An idle one
   * takes some 60 µs of processor time a second ({@code bench idle}).
   */
  static final long LEAD_LOAD = 10;

  /**
   * Of what a write costs its leader, so much it costs a follower: some 4 of 10 µs are for the log
   * and the engine.
   */
  private static final int FOLLOWER_PERCENT = 40;

  /**
   * A copy that was moved to even out load or size, or another node that was to lead.
   *
   * @param load of the partition at that time
   */
  private record Rest(NodeState from, NodeState to, long sinceMillis, long load) {}

  /** A copy that has just come to a node stays there for so long. */
  static final long COPY_RESTS_MILLIS = 10 * 60_000;

  /** No copy goes back to where one has left for so long, unless the load has doubled. */
  private static final long NO_RETURN_MILLIS = 30 * 60_000;

  /** A node that answers and did not get its copy done is left out for so long. */
  private static final long REFUSED_MILLIS = 30 * 60_000;

  /** After a split or merge its copies cannot move before all nodes have made theirs. */
  private static final long NEW_MILLIS = 10_000;

  /**
   * Load that has neither doubled nor halved for so long is steady. What comes and goes more often
   * is not followed: it takes up to ten seconds to measure it and to move something.
   */
  private static final long STEADY_MILLIS = 15_000;

  final long id;

  /** As it was last counted. */
  PartitionDescriptor partition;

  /** On which disks its copies are to be. */
  Storage storage = Storage.ANY;

  /** Those that will serve it when a move under way is over, the one that should lead first. */
  List<NodeState> nodes = List.of();

  /** Of a copy on its way; null if there is none. */
  @Nullable NodeState sender;

  @Nullable NodeState receiver;
  @Nullable NodeState leaving;

  /** Of its tables and indexes. */
  long bytes;

  /** The part of that in cold files. */
  long coldBytes;

  /** What it costs its leader, in small entries written a second. */
  long writes;

  long reads;

  /** Who has told that last; empty if nobody has. */
  String toldBy = "";

  /** Who leads it, as the nodes say; empty if they do not, as in a change of leaders. */
  String leader = "";

  /** What its leader says beside its load. */
  ClusterLoad.Remarks remarks = ClusterLoad.Remarks.NONE;

  /** Since when nobody leads it while a copy is on its way; 0 if somebody does. */
  long unledSinceMillis;

  /** What the former leader told, and until when that is the least: the new one still measures. */
  long heldWrites;

  long heldReads;
  long heldUntilMillis;

  /** When it took the place of others; long ago if that is not known. */
  long madeMillis = -NEW_MILLIS;

  /** Its load when that last doubled or halved, and when that was; 0 until it is known. */
  private long level;

  private long levelMillis = -STEADY_MILLIS;

  /** When it was made, or its load last doubled after it had been steady. */
  long newLoadMillis = Long.MIN_VALUE;

  /** Why a copy is on its way; empty if none is, or that was not decided here. */
  String reason = "";

  /** What is due about it; null if nothing is. */
  @Nullable Due due;

  /** Until when it keeps its leader, whatever the load is. */
  private long leaderRestsUntilMillis = Long.MIN_VALUE;

  /** When another node was last chosen to lead it. */
  long ledAnewMillis = Long.MIN_VALUE;

  /** Changes of the node that should lead. */
  private List<Rest> ledRests = List.of();

  private List<Rest> rests = List.of();

  /** Until when nodes are left out that could not take a copy. */
  private Map<NodeState, Long> refusedUntilMillis = Map.of();

  PartitionState(PartitionDescriptor partition) {
    this.id = partition.partitionId();
    this.partition = partition;
  }

  long size() {
    return bytes + COPY_BYTES;
  }

  /** How much of a copy asks for exactly these disks: ANY, SSD or HDD. */
  long bytesOn(Storage disks) {
    if (storage != Storage.TIERED) {
      return storage == disks ? bytes : 0;
    }
    return switch (disks) {
      case SSD -> bytes - coldBytes;
      case HDD -> coldBytes;
      case ANY, TIERED -> 0;
    };
  }

  /** Whether it hardly costs anything to copy it. */
  boolean isSmall() {
    return bytes <= COPY_BYTES;
  }

  /** What clients ask of it. */
  long served() {
    return writes + reads;
  }

  /** What it costs a node to lead it. */
  long leading() {
    return Math.max(LEAD_LOAD, served());
  }

  /** What it costs a node to follow. */
  long following() {
    return writes * FOLLOWER_PERCENT / 100;
  }

  /** What it costs one of its nodes. */
  long loadOn(NodeState node) {
    return isLedBy(node) ? leading() : following();
  }

  boolean isLedBy(NodeState node) {
    return !nodes.isEmpty() && nodes.getFirst() == node;
  }

  /** Whether none of its copies is in a zone that the cluster prefers to that of a node. */
  boolean isHomeOn(NodeState node) {
    for (NodeState other : nodes) {
      if (other.place.preference() > node.place.preference()) {
        return false;
      }
    }
    return true;
  }

  /** Whether one of its nodes is at home, and the one that should lead is not. */
  boolean needsAsLeader(NodeState node) {
    return node.place.preference() > nodes.getFirst().place.preference() && isHomeOn(node);
  }

  boolean isNew(long nowMillis) {
    return nowMillis - madeMillis < NEW_MILLIS;
  }

  /** Takes note that it has taken the place of others, and of their load. */
  void made(long nowMillis) {
    madeMillis = nowMillis;
    newLoadMillis = nowMillis;
    level = leading();
    levelMillis = nowMillis;
  }

  /** Takes note of the load that its leader has told. */
  void measured(long nowMillis) {
    if (level == 0) {
      level = leading(); // Nothing says that it was another one before.
    } else if (isDouble(leading(), level) || isDouble(level, leading())) {
      if (leading() > level && isSteady(nowMillis)) {
        newLoadMillis = nowMillis;
        forgetBefore(nowMillis);
      }
      level = leading();
      levelMillis = nowMillis;
    }
  }

  boolean isSteady(long nowMillis) {
    return nowMillis - levelMillis >= STEADY_MILLIS;
  }

  private static boolean isDouble(long load, long of) {
    return load > 2 * of + LoadBalance.FLOOR;
  }

  /**
   * Lets it go back to where it was before new load came: it left because of another load. Large
   * copies stay all the same, or they would follow a hot range for ever.
   */
  void forgetBefore(long millis) {
    ledRests = since(ledRests, millis);
    if (isSmall()) {
      rests = since(rests, millis);
    }
  }

  private static List<Rest> since(List<Rest> all, long millis) {
    return all.isEmpty() ? all : all.stream().filter(rest -> rest.sinceMillis() >= millis).toList();
  }

  /** Whether something is being changed about it. */
  boolean isBusy() {
    return partition.split() != null
        || partition.merge() != null
        || partition.members().move() != null;
  }

  /** Whether load or size may be a reason to change something about it: all its nodes are well. */
  boolean isCalm() {
    if (isBusy()) {
      return false;
    }
    for (NodeState node : nodes) {
      if (!node.isUsable()) {
        return false;
      }
    }
    return true;
  }

  boolean hasMajority() {
    int answering = 0;
    for (NodeState node : nodes) {
      answering += node.answers ? 1 : 0;
    }
    return 2 * answering > nodes.size();
  }

  /** Takes note that another node is to lead because of load. */
  void ledAnew(NodeState from, NodeState to, long nowMillis) {
    ledAnewMillis = nowMillis;
    ledRests = with(ledRests, COPY_RESTS_MILLIS, from, to, nowMillis);
  }

  /** Takes note that it keeps its leader: the one that was to lead does not. */
  void keepsLeader(long nowMillis) {
    leaderRestsUntilMillis = nowMillis + COPY_RESTS_MILLIS;
  }

  boolean mayChangeLeader(long nowMillis) {
    return nowMillis >= leaderRestsUntilMillis;
  }

  /** Whether that was decided in this look. */
  boolean isLedAnew(long nowMillis) {
    return ledAnewMillis == nowMillis;
  }

  /**
   * Whether a node that has a copy may lead because of load. The copy must answer the leader.
   *
   * @param noReturnMillis how long it does not lead again what it gave up
   */
  boolean mayBeLedBy(NodeState node, long noReturnMillis, long nowMillis) {
    return isHomeOn(node)
        && !remarks.absentMembers().contains(node.id)
        && mayReturn(ledRests, noReturnMillis, node, nowMillis);
  }

  /** Then what was decided about it earlier counts no more. */
  private boolean hasDoubledSince(long load) {
    return isDouble(leading(), load);
  }

  /** Takes note that a copy moves because of load or size. */
  void moved(NodeState from, NodeState to, long nowMillis) {
    rests = with(rests, NO_RETURN_MILLIS, from, to, nowMillis);
  }

  private List<Rest> with(
      List<Rest> earlier, long millis, NodeState from, NodeState to, long nowMillis) {
    List<Rest> left = new ArrayList<>(earlier);
    left.removeIf(rest -> nowMillis - rest.sinceMillis() >= millis);
    left.add(new Rest(from, to, nowMillis, leading()));
    return List.copyOf(left);
  }

  private boolean mayReturn(List<Rest> earlier, long millis, NodeState node, long nowMillis) {
    for (Rest rest : earlier) {
      if (rest.from() == node
          && nowMillis - rest.sinceMillis() < millis
          && !hasDoubledSince(rest.load())) {
        return false;
      }
    }
    return true;
  }

  /** Takes note that a copy was given up though its node answers. */
  void refusedBy(NodeState node, long nowMillis) {
    Map<NodeState, Long> changed = new HashMap<>(refusedUntilMillis);
    changed.put(node, nowMillis + REFUSED_MILLIS);
    refusedUntilMillis = Map.copyOf(changed);
  }

  boolean isRefusedBy(NodeState node, long nowMillis) {
    return nowMillis < refusedUntilMillis.getOrDefault(node, Long.MIN_VALUE);
  }

  /** Nodes that are left out now. */
  List<NodeState> refusing(long nowMillis) {
    return refusedUntilMillis.keySet().stream()
        .filter(node -> isRefusedBy(node, nowMillis))
        .sorted(Comparator.comparing(node -> node.id))
        .toList();
  }

  boolean mayLeave(NodeState node, Due due, long nowMillis) {
    for (Rest rest : rests) {
      if (rest.to() == node
          && nowMillis - rest.sinceMillis() < COPY_RESTS_MILLIS
          && !(due == Due.LOAD && hasDoubledSince(rest.load()))) {
        return false;
      }
    }
    return true;
  }

  /** Whether a node has a copy, gets one, or has yet to delete one. */
  boolean mayBeOn(NodeState node) {
    if (!isBusy() && partition.members().left().isEmpty()) {
      return nodes.contains(node);
    }
    return partition.members().mayBeOn(node.id);
  }

  boolean mayComeTo(NodeState node, long nowMillis) {
    return !mayBeOn(node) && mayReturn(rests, NO_RETURN_MILLIS, node, nowMillis);
  }

  /** Sets of partitions are walked through in the same order in each run. */
  @Override
  public int hashCode() {
    return Long.hashCode(id);
  }

  @Override
  public boolean equals(Object o) {
    return this == o;
  }
}
