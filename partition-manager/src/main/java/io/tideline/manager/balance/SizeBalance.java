package io.tideline.manager.balance;

import io.tideline.manager.Storage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Evens out how much data nodes have, and relieves disks that are nearly full.
 *
 * <p>Copies go from the fullest nodes to the emptiest, under the rule of {@link LoadBalance}, with
 * bytes. Each copy counts for some bytes more than it has, so many small ones are evened out by
 * number. Of copies of one size those go whose store is spread worst over the two nodes.
 *
 * <p>Threading: confined to the balancer's.
 */
final class SizeBalance {

  /** Differences up to this part of the mean stay: copying costs more than they do. */
  private static final double TOLERATED = 0.10;

  /**
   * The same for small copies, while nodes have less than {@link #LITTLE}: that costs nothing, and
   * people compare the numbers.
   */
  private static final double TOLERATED_SMALL = 0.05;

  private static final double LITTLE = 256.0 * PartitionState.COPY_BYTES;

  /** A disk with less than this free gives copies to those with {@link #FREE_ENOUGH}. */
  private static final double FREE_SHORT = Proposals.FREE_EVENING_MIN;

  /** What a disk that relieves another one has afterwards. */
  private static final double FREE_ENOUGH = 0.25;

  /** Of a full disk for whose copies there is room. */
  private static final String WAITS =
      "its copies wait for other copies, or until their partitions are led and all their"
          + " nodes answer";

  /** How long a node is left alone for which there was no copy: each time twice as long. */
  private static final long RETRY_MILLIS = 10_000;

  private static final int RETRIES_MAX = 5;

  /** Copies of a node that are compared, of those that may go. */
  private static final int COMPARED_MAX = 64;

  /** Nodes that get copies in one look. */
  private static final int TARGETS_MAX = 256;

  /** Nodes that are tried as the source of one copy, of all and of the target's zone. */
  private static final int TRIED_MAX = 8;

  /**
   * Nodes of a zone, and of all, that give copies in one look, the fullest first. With fewer a
   * large cluster would wait for them, for each sends only a few at a time.
   */
  private static final int SOURCES_MAX = Proposals.DECISIONS_MAX;

  /** Disks that fill up apart from each other, by what stores ask for. */
  private static final List<Storage> DISKS = List.of(Storage.ANY, Storage.SSD, Storage.HDD);

  private static final Comparator<NodeState> FULLEST =
      Comparator.comparingDouble(NodeState::fill).reversed().thenComparing(node -> node.id);

  /**
   * @param isSmall whether it is at most 0.4 of the difference
   */
  private record Copy(
      PartitionState partition, boolean isSmall, int sizeClass, int moreOfStore, int moreLeaders) {}

  /** Large ones first, so that few copies go. */
  private static final Comparator<Copy> BEST =
      Comparator.comparing(Copy::isSmall)
          .thenComparingInt(Copy::sizeClass)
          .thenComparingInt(Copy::moreOfStore)
          .thenComparingInt(Copy::moreLeaders)
          .thenComparing(Comparator.comparingLong((Copy copy) -> copy.partition().id).reversed());

  private final ClusterState state;
  private final Proposals proposals;

  /** Those that may have copies. */
  private final List<NodeState> nodes;

  /**
   * Where copies for the nodes of a zone come from.
   *
   * @param movable which copies of a node could go there; of those that were asked about
   */
  private record Sources(
      Deque<NodeState> ofAll,
      Deque<NodeState> ofZone,
      Map<NodeState, List<PartitionState>> movable) {}

  private final Map<String, Sources> zones = new HashMap<>();

  SizeBalance(ClusterState state, Proposals proposals) {
    this.state = state;
    this.proposals = proposals;
    this.nodes = state.usableNodes();
  }

  // --- Disks that are nearly full ---

  /** Relieves disks that are nearly full. */
  void relieveDisks() {
    for (Storage storage : DISKS) {
      relieveDisks(storage);
    }
  }

  private void relieveDisks(Storage storage) {
    List<NodeState> full =
        nodes.stream()
            .filter(node -> node.has(storage) && node.free(storage) < FREE_SHORT)
            .toList();
    if (full.isEmpty()) {
      return;
    }
    List<NodeState> emptiest = new ArrayList<>(nodes.stream().filter(n -> n.has(storage)).toList());
    emptiest.sort(
        Comparator.comparingDouble((NodeState node) -> node.free(storage))
            .reversed()
            .thenComparing(node -> node.id));
    for (NodeState node : full) {
      String obstacle = proposals.isFull() ? "" : relieve(node, storage, emptiest);
      if (!obstacle.isEmpty()) {
        proposals.note(
            "%s has only %s of its %s free, and %s"
                .formatted(node.id, Texts.percent(node.free(storage)), disk(storage), obstacle));
      }
    }
  }

  /**
   * Has a copy leave a node.
   *
   * @param storage what the copies that go ask for
   * @return why none does, for people; empty if one does, or there is nothing to say
   */
  private String relieve(NodeState full, Storage storage, List<NodeState> emptiest) {
    List<PartitionState> largest = new ArrayList<>(full.copies);
    largest.removeIf(partition -> partition.bytes == 0);
    if (largest.isEmpty() && storage == Storage.ANY) {
      return "no copy that stays there has data in tables; look at what else fills it";
    }
    largest.removeIf(partition -> partition.bytesOn(storage) == 0);
    if (largest.isEmpty()) {
      return ""; // Its copies ask for other disks, and are looked at with those.
    }
    largest.sort(
        Comparator.comparingLong((PartitionState partition) -> partition.bytesOn(storage))
            .reversed()
            .thenComparingLong(partition -> partition.id));
    boolean hasRoom = false;
    for (PartitionState partition : largest) {
      boolean mayGo = mayGo(partition, Due.SPACE);
      if (!mayGo && hasRoom) {
        continue;
      }
      for (NodeState to : emptiest) {
        if (to.freeWith(partition) < FREE_ENOUGH) {
          if (partition.storage == Storage.TIERED && to.free(storage) >= FREE_ENOUGH) {
            continue; // Its other medium may be the full one.
          }
          break;
        }
        if (!proposals.suits(to, partition, Due.SPACE) || !Spreads.areKept(partition, full, to)) {
          continue;
        }
        hasRoom = true;
        if (mayGo && Proposals.mayReceive(to, Due.SPACE)) {
          String reason =
              "%s has %s of its %s free, and %s has %s"
                  .formatted(
                      full.id,
                      Texts.percent(full.free(storage)),
                      disk(storage),
                      to.id,
                      Texts.percent(to.free(storage)));
          return move(partition, full, to, Due.SPACE, reason) ? "" : WAITS;
        }
      }
    }
    return hasRoom ? WAITS : "no other one has room for its copies; add a node";
  }

  private static String disk(Storage storage) {
    return storage == Storage.ANY ? "disk" : storage.media();
  }

  /** Whether a copy of a partition may be begun now, wherever it goes. */
  private boolean mayGo(PartitionState partition, Due due) {
    return partition.isCalm() && state.isLed(partition) && proposals.maySend(partition, due);
  }

  // --- Evening out ---

  /** Has copies go to nodes that have less than others. */
  void decide() {
    if (proposals.isFull()) {
      return;
    }
    double most = nodes.stream().mapToDouble(NodeState::fill).max().orElse(0);
    double least = most - tolerated(state.mean().fill()) * state.mean().fill();
    List<NodeState> targets =
        nodes.stream()
            .filter(node -> node.fill() < node.mayFill)
            .filter(node -> node.fill() < least)
            .filter(node -> Proposals.mayReceive(node, Due.SIZE))
            .filter(node -> state.nowMillis() >= node.fullUntilMillis)
            .toList();
    if (targets.isEmpty()) {
      return;
    }
    findSources();
    for (NodeState to : Proposals.first(TARGETS_MAX, targets, FULLEST.reversed())) {
      if (!proposals.isFull() && !fill(to)) {
        to.fullUntilMillis =
            state.nowMillis() + (RETRY_MILLIS << Math.min(to.fullTries++, RETRIES_MAX));
      }
    }
  }

  /** Those above the mean: what others give away would have to come back. */
  private void findSources() {
    Map<String, List<NodeState>> byZone =
        nodes.stream().collect(Collectors.groupingBy(node -> node.place.zone()));
    List<NodeState> ofAll = fullest(nodes, state.mean().fill());
    byZone.forEach(
        (zone, ofZone) ->
            zones.put(
                zone,
                new Sources(
                    new ArrayDeque<>(ofAll),
                    new ArrayDeque<>(fullest(ofZone, state.mean(zone).fill())),
                    new HashMap<>())));
  }

  private static List<NodeState> fullest(List<NodeState> of, double mean) {
    return Proposals.first(
        SOURCES_MAX, of.stream().filter(node -> node.fill() > mean).toList(), FULLEST);
  }

  /**
   * Has a copy go to a node, if there is one that should. Most copies may only go to nodes of the
   * same zone, and zones may have unequal shares.
   */
  private boolean fill(NodeState to) {
    String zone = to.place.zone();
    Sources sources = Objects.requireNonNull(zones.get(zone));
    return fill(to, sources.ofAll(), sources.movable(), state.mean().fill())
        || fill(to, sources.ofZone(), sources.movable(), state.mean(zone).fill());
  }

  /**
   * @param sources those that have nothing for this node go to the end: others are tried for the
   *     next one
   */
  private boolean fill(
      NodeState to,
      Deque<NodeState> sources,
      Map<NodeState, List<PartitionState>> movable,
      double mean) {
    if (to.fill() >= mean) {
      return false;
    }
    for (int tries = TRIED_MAX; tries > 0 && !sources.isEmpty(); tries--) {
      NodeState from = sources.getFirst();
      List<PartitionState> copies =
          movable.computeIfAbsent(from, one -> movable(one, to.place.zone()));
      if (copies.isEmpty()) {
        sources.removeFirst();
        continue;
      }
      Copy best = from.fill() > mean ? best(copies, from, to, mean) : null;
      if (best != null) {
        String reason =
            "%s has %s in %d copies, and %s has %s in %d"
                .formatted(
                    from.id, bytes(from), from.copies.size(), to.id, bytes(to), to.copies.size());
        if (move(best.partition(), from, to, Due.SIZE, reason)) {
          to.fullTries = 0;
          return true;
        }
      }
      sources.addLast(sources.removeFirst());
    }
    return false;
  }

  /** Copies that could leave a node now, as far as that does not depend on which node gets them. */
  private List<PartitionState> movable(NodeState from, String zone) {
    if (state.isClosed(from.place.zone(), zone)) {
      return List.of();
    }
    boolean isClosed = from.copies.size() >= COMPARED_MAX;
    List<PartitionState> movable = new ArrayList<>();
    for (PartitionState partition : from.copies) {
      if (!Spreads.mayBeKept(partition, from, zone)) {
        continue;
      }
      isClosed = false;
      if (mayGo(partition, Due.SIZE) && partition.mayLeave(from, Due.SIZE, state.nowMillis())) {
        movable.add(partition);
      }
    }
    if (isClosed) {
      state.close(from.place.zone(), zone);
    }
    return movable;
  }

  private static String bytes(NodeState node) {
    return Texts.bytes(node.size - node.copies.size() * PartitionState.COPY_BYTES);
  }

  private static double tolerated(double mean) {
    return mean < LITTLE ? TOLERATED_SMALL : TOLERATED;
  }

  private @Nullable Copy best(
      List<PartitionState> copies, NodeState from, NodeState to, double mean) {
    double difference = from.fill() - to.fill();
    boolean onlySmall = difference <= TOLERATED * mean;
    if (difference <= tolerated(mean) * mean || (onlySmall && from.smallCopies == 0)) {
      return null;
    }
    double perByte = (1 / from.capacity + 1 / to.capacity) / 2;
    double loadMax = loadMax(from);
    Copy best = null;
    int compared = 0;
    for (PartitionState partition : copies) {
      double size = partition.size() * perByte;
      if (size > difference / 2
          || (onlySmall && !partition.isSmall())
          || burdenWith(partition, from, to) > loadMax
          || (partition.isLedBy(from) && to.peers.swamps(to, partition.served(), from))
          || !mayMove(partition, from, to)) {
        continue;
      }
      long store = partition.partition.storeId();
      Copy copy =
          new Copy(
              partition,
              size <= 0.4 * difference,
              Long.SIZE - Long.numberOfLeadingZeros(partition.size()),
              from.copiesOf(store) - to.copiesOf(store),
              partition.isLedBy(from) ? from.led.size() - to.led.size() : 0);
      if (best == null || BEST.compare(copy, best) > 0) {
        best = copy;
      }
      if (++compared >= COMPARED_MAX) {
        return best;
      }
    }
    return best;
  }

  private boolean mayMove(PartitionState partition, NodeState from, NodeState to) {
    return partition.isCalm() // It may have been decided to go a moment ago.
        && partition.mayComeTo(to, state.nowMillis())
        && Spreads.areKept(partition, from, to)
        && proposals.maySend(partition, Due.SIZE)
        && proposals.suits(to, partition, Due.SIZE);
  }

  private double burdenWith(PartitionState partition, NodeState from, NodeState to) {
    return to.peers.burden(
        to.load + partition.loadOn(from),
        to.served + (partition.isLedBy(from) ? partition.served() : 0));
  }

  /** What a node may have because of a copy that comes from another one. */
  private double loadMax(NodeState from) {
    return Math.max(
        from.peers.burden(from), LoadBalance.VERY_HOT * from.peers.load() + LoadBalance.FLOOR);
  }

  private boolean move(
      PartitionState partition, NodeState from, NodeState to, Due due, String reason) {
    if (!proposals.decide(new Decision.Move(partition.id, from.id, to.id, due, reason)).isEmpty()) {
      return false;
    }
    partition.moved(from, to, state.nowMillis());
    return true;
  }
}
