package io.tideline.manager.balance;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.CatalogTransition;
import io.tideline.manager.Media;
import io.tideline.manager.NodePlace;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.ReplicaMove;
import io.tideline.manager.Storage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.Medium;
import io.tideline.proto.internal.v1.MoveStage;
import io.tideline.proto.internal.v1.StoreState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A cluster as the balancer sees it: sums for each node, and what is due. An update looks at what
 * has changed since the last one, never at all partitions.
 *
 * <p>Threading: confined to the balancer's.
 */
final class ClusterState {

  /**
   * For so long the load that a former leader has told counts on, also of a partition that was
   * split: the new leaders need two seconds to measure it, and one to tell. Without this, what was
   * just handed over would look idle, and its new leader would get more and more.
   */
  static final long HELD_MILLIS = 4_000;

  /**
   * Though nothing says that something is due about them, all partitions are looked at in so many
   * updates, but no more than {@link #PATROL_MAX} in one.
   */
  private static final int PATROL_UPDATES = 300;

  private static final int PATROL_MAX = 1_000;

  /** A drained node may be started again; that takes less. */
  private static final long DRAINED_SILENT_MILLIS = 60_000;

  /** Disks fill slowly: what nodes tell of them is looked at in one of so many updates. */
  private static final int DISK_UPDATES = 10;

  /** Disks that differ less than by this part of the largest count as equal. */
  private static final int CAPACITY_STEPS = 16;

  /** Of a store, what the copies of its partitions depend on. */
  private record StoreFacts(boolean isLive, int replicas, Storage storage) {

    static StoreFacts of(StoreDescriptor store) {
      return new StoreFacts(
          store.state() == StoreState.LIVE,
          store.options().getReplicas(),
          Storage.of(store.options()));
    }
  }

  /** How long it is not tried again to have copies go from one zone to another one. */
  private static final long CLOSED_MILLIS = 60_000;

  private record Held(long partitionId, long untilMillis) {}

  private record Way(String fromZone, String toZone) {}

  /**
   * A partition that another node was to lead because of load.
   *
   * @param sinceMillis when that was decided
   */
  record HandedOver(PartitionState partition, NodeState to, long sinceMillis) {}

  private final long replaceAfterMillis;
  private final Map<String, NodeState> nodes = new HashMap<>();

  /** The same, by id. */
  private List<NodeState> inOrder = List.of();

  private final Map<Long, PartitionState> partitions = new HashMap<>();
  private final Map<Long, StoreFacts> stores = new HashMap<>();
  private final DueQueues due = new DueQueues();
  private final Spreads spreads = new Spreads();
  private final Set<PartitionState> moving = new LinkedHashSet<>();
  private final Queue<Held> held = new PriorityQueue<>(Comparator.comparingLong(Held::untilMillis));

  /** Of the last minutes, the oldest first. */
  final Deque<HandedOver> handedOver = new ArrayDeque<>();

  /**
   * Partitions that have just taken the place of others, and whose leaders and copies are the
   * first.
   */
  final Set<PartitionState> parts = new LinkedHashSet<>();

  /** Partitions about which something was decided: what came of it shows in the next image. */
  private final Set<Long> decided = new HashSet<>();

  /** Between which zones no copy can go without coming nearer to others, and until when. */
  private final Map<Way, Long> closed = new HashMap<>();

  private long nowMillis;
  private long updates;

  /** Ids of all nodes, and of those that answer, as of the last update. */
  private Set<String> known = Set.of();

  private Set<String> answering = Set.of();

  /** The newest that was given; empty before the first. */
  private CatalogImage seen = CatalogImage.EMPTY;

  private boolean hasSeen;

  /** That image with all decisions made since. */
  private CatalogImage image = CatalogImage.EMPTY;

  private ClusterNodes labels = ClusterNodes.getDefaultInstance();
  private Map<String, NodePlace> places = Map.of();
  private Map<String, Set<Medium>> media = Map.of();

  /** Partitions of which a leader has told. */
  private int told;

  /** Where the next patrol begins. */
  private int patrolled;

  private List<NodeState> usable = List.of();
  private Mean mean = Mean.NOTHING;
  private final Map<String, Mean> zoneMeans = new HashMap<>();

  /**
   * @param replaceAfterMillis how long a node is silent before its copies are made elsewhere; 0 for
   *     ever
   */
  ClusterState(long replaceAfterMillis) {
    this.replaceAfterMillis = replaceAfterMillis;
  }

  // --- What it takes note of ---

  /**
   * @param all ids of all nodes
   * @param alive ids of those that answer
   */
  void update(CatalogImage newest, ClusterLoad load, Set<String> all, Set<String> alive, long now) {
    nowMillis = now;
    CatalogImage before = seen;
    seen = newest;
    image = newest;
    List<NodeState> turned = updateNodes(load, all, alive);
    updatePartitions(before, load);
    // A copy that has just come needs a moment to take over: that is not a late first leader.
    parts.removeIf(
        part -> !part.isNew(now) || part.ledAnewMillis >= part.madeMillis || part.receiver != null);
    for (NodeState node : turned) {
      List.copyOf(node.copies).forEach(this::judge);
    }
    patrol();
    sumUp();
  }

  private void sumUp() {
    usable = inOrder.stream().filter(NodeState::isUsable).toList();
    mean = Mean.of(inOrder);
    Map<String, List<NodeState>> zones = new HashMap<>();
    for (NodeState node : inOrder) {
      zones.computeIfAbsent(node.place.zone(), zone -> new ArrayList<>()).add(node);
    }
    for (List<NodeState> alike :
        inOrder.stream().collect(Collectors.groupingBy(node -> node.place.preference())).values()) {
      Mean ofThese = Mean.of(alike);
      double leaders =
          alike.stream()
              .filter(NodeState::isUsable)
              .mapToInt(node -> node.led.size())
              .average()
              .orElse(0);
      for (NodeState node : alike) {
        node.peers = ofThese;
        node.dueLeaders = leaders;
      }
    }
    zoneMeans.clear();
    zones.forEach(
        (zone, ofZone) -> {
          Mean ofThis = Mean.of(ofZone);
          zoneMeans.put(zone, ofThis);
          for (NodeState node : ofZone) {
            node.dueLoad = Math.min(node.peers.load(), ofThis.load());
            node.mayFill = Math.max(mean.fill(), ofThis.fill());
          }
        });
  }

  /** Returns those that are to have no copies, and were not before, or the other way round. */
  private List<NodeState> updateNodes(ClusterLoad load, Set<String> all, Set<String> alive) {
    List<NodeState> turned = new ArrayList<>();
    if (!image.nodes().equals(labels)) {
      labels = image.nodes();
      places = NodePlace.of(labels);
      media = Media.of(labels);
      for (NodeState node : nodes.values()) {
        boolean isPreferredAlike = node.place.preference() == place(node.id).preference();
        node.place = place(node.id);
        if (!node.media.equals(media(node.id)) || !isPreferredAlike) {
          node.media = media(node.id);
          turned.add(node);
        }
      }
      spreads.forget();
    }
    boolean areSame = all.equals(known);
    if (!areSame) {
      known = all;
      all.forEach(id -> nodes.computeIfAbsent(id, this::newNode));
      nodes.values().removeIf(node -> !all.contains(node.id) && node.copies.isEmpty());
      putInOrder();
    }
    areSame &= alive.equals(answering);
    answering = alive;
    spareSilentZones();
    for (NodeState node : inOrder) {
      boolean left = node.leaves();
      node.hear(areSame ? node.answers : alive.contains(node.id), nowMillis, replaceAfterMillis);
      node.isDrained = !image.drained().isEmpty() && image.drained().contains(node.id);
      if (left != node.leaves()) {
        turned.add(node);
      }
    }
    if (!areSame || !turned.isEmpty()) {
      spreads.forget();
    }
    if (!areSame || updates++ % DISK_UPDATES == 0) {
      updateDisks(load);
    }
    return turned;
  }

  /** A zone that is wholly silent keeps its copies: they may be the only distant ones. */
  private void spareSilentZones() {
    if (labels.getHomeCount() == 0) {
      return;
    }
    Set<String> heard = new HashSet<>();
    answering.forEach(id -> heard.add(place(id).zone()));
    for (NodeState node : inOrder) {
      if (!heard.contains(node.place.zone()) && !image.drained().contains(node.id)) {
        node.sparedMillis = nowMillis;
      }
    }
  }

  private void updateDisks(ClusterLoad load) {
    spreads.forget();
    long largest = 0;
    for (NodeState node : inOrder) {
      Optional<ClusterLoad.OfNode> told = load.node(node.id);
      node.disks = told.map(ClusterLoad.OfNode::disks).orElse(ClusterLoad.Space.UNKNOWN);
      node.hdds = told.map(ClusterLoad.OfNode::hdds).orElse(ClusterLoad.Space.UNKNOWN);
      largest = Math.max(largest, node.disks.bytes());
      node.toldMillis = told.map(ClusterLoad.OfNode::heardMillis).orElse(0L);
      node.startedMillis = load.startedMillis(node.id).orElse(node.startedMillis);
    }
    for (NodeState node : inOrder) {
      node.capacity =
          node.disks.bytes() == 0
              ? 1
              : Math.max(1, Math.round((double) CAPACITY_STEPS * node.disks.bytes() / largest))
                  / (double) CAPACITY_STEPS;
    }
  }

  NodeState node(String id) {
    NodeState known = nodes.get(id);
    if (known != null) {
      return known;
    }
    NodeState node = newNode(id);
    nodes.put(id, node);
    putInOrder();
    return node;
  }

  private NodeState newNode(String id) {
    return new NodeState(id, place(id), media(id), nowMillis);
  }

  private void putInOrder() {
    inOrder = nodes.values().stream().sorted(Comparator.comparing(node -> node.id)).toList();
  }

  private NodePlace place(String nodeId) {
    return places.getOrDefault(nodeId, NodePlace.UNKNOWN);
  }

  private Set<Medium> media(String nodeId) {
    return media.getOrDefault(nodeId, Media.UNKNOWN);
  }

  private void updatePartitions(CatalogImage before, ClusterLoad load) {
    Optional<CatalogImage.Changed> changed = hasSeen ? seen.changedSince(before) : Optional.empty();
    hasSeen = true;
    Set<Long> ids = new HashSet<>(decided);
    decided.clear();
    Collection<StoreDescriptor> altered;
    if (changed.isPresent()) {
      ids.addAll(changed.get().partitions());
      altered = changed.get().stores().stream().flatMap(id -> seen.find(id).stream()).toList();
    } else {
      ids.addAll(partitions.keySet());
      altered = seen.stores();
    }
    for (StoreDescriptor store : altered) {
      StoreFacts facts = StoreFacts.of(store);
      if (!facts.equals(stores.put(store.storeId(), facts)) || changed.isEmpty()) {
        store.partitions().forEach(partition -> ids.add(partition.partitionId()));
      }
    }
    stores.keySet().removeIf(id -> seen.find(id).isEmpty());
    Set<Long> measured = load.takeChanged();
    List<PartitionState> ended = new ArrayList<>();
    List<PartitionState> made = new ArrayList<>();
    for (long id : ids) {
      PartitionState known = partitions.get(id);
      count(id);
      if (known == null) {
        measured.add(id); // Its leader may have told before the catalog has.
        Optional.ofNullable(partitions.get(id)).ifPresent(made::add);
      } else if (!partitions.containsKey(id)) {
        ended.add(known);
      }
      if (seen.storeOf(id).isEmpty()) {
        load.forget(id);
      }
    }
    ended.forEach(one -> handDown(one, made));
    measured.addAll(changed.isPresent() ? Set.of() : partitions.keySet());
    while (!held.isEmpty() && held.element().untilMillis() <= nowMillis) {
      measured.add(held.remove().partitionId());
    }
    for (long id : measured) {
      PartitionState partition = partitions.get(id);
      if (partition != null) {
        measure(partition, load);
      }
    }
  }

  /** Counts a partition as it is by now. */
  private void count(long id) {
    PartitionState known = partitions.get(id);
    if (known != null) {
      uncount(known);
    }
    Optional<StoreDescriptor> store = image.storeOf(id).filter(s -> s.state() == StoreState.LIVE);
    Optional<PartitionDescriptor> found =
        store.flatMap(s -> s.partition(id)).filter(p -> !p.replicas().isEmpty());
    if (found.isEmpty()) {
      if (known != null) {
        partitions.remove(id);
        told -= known.toldBy.isEmpty() ? 0 : 1;
      }
      return;
    }
    PartitionState partition = known == null ? new PartitionState(found.get()) : known;
    if (known == null) {
      partitions.put(id, partition);
    }
    partition.partition = found.get();
    partition.storage = Storage.of(store.get().options());
    countOnNodes(partition);
    judge(partition);
  }

  /**
   * What was split or merged hands its load and data down to those in its place. Until their
   * leaders have measured it, they would look idle, and the nodes that were just relieved would get
   * more.
   *
   * <p>They are known by their ranges: a split may begin, end and be forgotten between two updates.
   *
   * @param made partitions that are new in this update
   */
  private void handDown(PartitionState ended, List<PartitionState> made) {
    if (image.find(ended.partition.storeId()).filter(s -> s.state() == StoreState.LIVE).isEmpty()) {
      return;
    }
    List<PartitionState> successors =
        made.stream().filter(one -> one.partition.overlaps(ended.partition)).toList();
    for (PartitionState successor : successors) {
      int count = successors.size();
      addMeasured(successor, -1);
      successor.bytes += ended.bytes / count;
      successor.coldBytes += ended.coldBytes / count;
      successor.writes += ended.writes / count;
      successor.reads += ended.reads / count;
      addMeasured(successor, 1);
      hold(successor);
      successor.made(nowMillis);
      parts.add(successor);
    }
  }

  /** Has the load that is known of a partition count on while a new leader measures it. */
  private void hold(PartitionState partition) {
    partition.heldWrites = partition.writes;
    partition.heldReads = partition.reads;
    partition.heldUntilMillis = nowMillis + HELD_MILLIS;
    held.add(new Held(partition.id, partition.heldUntilMillis - HELD_MILLIS / 2));
    held.add(new Held(partition.id, partition.heldUntilMillis));
    held.add(new Held(partition.id, partition.heldUntilMillis + HELD_MILLIS));
  }

  private void countOnNodes(PartitionState partition) {
    List<NodeState> placed = new ArrayList<>(partition.partition.replicas().size());
    for (String id : partition.partition.members().afterMove()) {
      placed.add(node(id));
    }
    partition.nodes = placed;
    for (NodeState node : placed) {
      node.copies.add(partition);
      node.ofStores.merge(partition.partition.storeId(), 1, Integer::sum);
    }
    countMeasured(partition, 1);
    placed.getFirst().led.add(partition);
    ReplicaMove move = partition.partition.members().move();
    if (move == null) {
      partition.reason = "";
    } else {
      moving.add(partition);
      partition.leaving = move.from().isEmpty() ? null : node(move.from());
      partition.receiver = move.to().isEmpty() ? null : node(move.to());
      partition.sender =
          move.stage() == MoveStage.COPYING && partition.receiver != null
              ? sender(partition)
              : null;
      countMove(partition, 1);
      NodeState to = partition.receiver;
      if (move.stage() == MoveStage.CANCELLED && to != null && to.answers && isLed(partition)) {
        partition.refusedBy(to, nowMillis);
      }
    }
  }

  private void countMove(PartitionState partition, int sign) {
    countMovingBytes(partition, sign);
    NodeState receiver = partition.receiver;
    NodeState sender = partition.sender;
    if (sender != null && receiver != null) {
      sender.sending += sign;
      receiver.receiving += sign;
    }
  }

  private void uncount(PartitionState partition) {
    for (NodeState node : partition.nodes) {
      node.copies.remove(partition);
      node.ofStores.merge(partition.partition.storeId(), -1, (a, b) -> a + b == 0 ? null : a + b);
    }
    countMeasured(partition, -1);
    partition.nodes.getFirst().led.remove(partition);
    if (moving.remove(partition)) {
      countMove(partition, -1);
      partition.leaving = null;
      partition.receiver = null;
      partition.sender = null;
    }
    partition.nodes = List.of();
    due.put(partition, null);
  }

  /** The node that a copy comes from: the leader, as far as that can be said. */
  NodeState sender(PartitionState partition) {
    List<NodeState> serving = partition.nodes;
    if (partition.isBusy()) {
      serving = partition.partition.replicas().stream().map(this::node).toList();
    }
    for (NodeState node : serving) {
      if (node.answers) {
        return node;
      }
    }
    return serving.getFirst();
  }

  private void measure(PartitionState partition, ClusterLoad load) {
    ClusterLoad.OfPartition now = load.partition(partition.id);
    if (!now.leader().isEmpty() && !now.leader().equals(partition.toldBy)) {
      if (partition.toldBy.isEmpty()) {
        told++;
      } else {
        hold(partition);
      }
      partition.toldBy = now.leader();
    }
    partition.leader = now.leader();
    partition.remarks = now.remarks();
    boolean isHeld = isHeld(partition, now, load);
    addMeasured(partition, -1);
    if (!partition.toldBy.isEmpty()) { // Else a part has its share of what was split.
      partition.bytes = now.fileBytes();
      partition.coldBytes = now.coldBytes();
    }
    partition.writes = isHeld ? Math.max(now.writes(), partition.heldWrites) : now.writes();
    partition.reads = isHeld ? Math.max(now.reads(), partition.heldReads) : now.reads();
    addMeasured(partition, 1);
    if (!partition.toldBy.isEmpty()) {
      partition.measured(nowMillis);
    }
  }

  /**
   * Whether what a former leader has told counts on. It ends early if the new one has told again
   * after a second, and not of a quarter of it: the load has gone elsewhere. That is not said of a
   * part, whose first leader may come late. It lasts twice as long if reports are missing, of which
   * only the third has all the load.
   */
  private boolean isHeld(PartitionState partition, ClusterLoad.OfPartition now, ClusterLoad load) {
    if (nowMillis >= partition.heldUntilMillis + HELD_MILLIS || partition.heldUntilMillis == 0) {
      return false;
    }
    long sinceMillis = partition.heldUntilMillis - HELD_MILLIS;
    boolean isGone =
        !partition.isNew(nowMillis)
            && 4 * (now.writes() + now.reads()) < partition.heldWrites + partition.heldReads
            && load.hasHeard(now.leader(), sinceMillis + 1_000);
    return !isGone
        && (nowMillis < partition.heldUntilMillis
            || !load.hasHeard(now.leader(), sinceMillis + 2_000));
  }

  private static void countMeasured(PartitionState partition, int sign) {
    for (NodeState node : partition.nodes) {
      node.size += sign * partition.size();
      node.load += sign * partition.loadOn(node);
      node.served += partition.isLedBy(node) ? sign * partition.served() : 0;
      node.smallCopies += partition.isSmall() ? sign : 0;
    }
  }

  private static void addMeasured(PartitionState partition, int sign) {
    countMeasured(partition, sign);
    if (partition.partition.members().move() != null) {
      countMovingBytes(partition, sign);
    }
  }

  private static void countMovingBytes(PartitionState partition, int sign) {
    if (partition.leaving != null) {
      partition.leaving.expect(partition, -sign);
    }
    if (partition.receiver != null) {
      partition.receiver.expect(partition, sign);
    }
  }

  // --- What is due ---

  /** Notes what is due about a partition, if anything is. */
  private void judge(PartitionState partition) {
    due.put(partition, dueOf(partition));
  }

  private @Nullable Due dueOf(PartitionState partition) {
    if (partition.isBusy()) {
      return null; // Its end will change the image.
    }
    int copies = partition.nodes.size();
    int silent = 0;
    boolean isOnDrained = false;
    boolean isOnOtherMedium = false;
    for (NodeState node : partition.nodes) {
      silent += node.isSilent ? 1 : 0;
      isOnDrained |= node.isDrained;
      isOnOtherMedium |= !node.has(partition.storage);
    }
    if (partition.nodes.stream().anyMatch(partition::needsAsLeader)) {
      return Due.LEADER;
    }
    if (silent > 0) {
      return 2 * (copies - silent - 1) > copies ? Due.SILENT : Due.AT_RISK;
    }
    if (copies != wanted(partition)) {
      return Due.NUMBER;
    }
    if (isOnOtherMedium) {
      return Due.MEDIUM;
    }
    if (isOnDrained) {
      return Due.DRAIN;
    }
    return image.isBalanced() && spreads.isLacking(partition, inOrder) ? Due.SPREAD : null;
  }

  /** How many copies its store asks for. */
  int wanted(PartitionState partition) {
    StoreFacts store = stores.get(partition.partition.storeId());
    return store == null || store.replicas() == 0 ? partition.nodes.size() : store.replicas();
  }

  /** Name of its store, for people. */
  String storeName(PartitionState partition) {
    return image.storeOf(partition.id).map(StoreDescriptor::name).orElse("");
  }

  /** Finds what no change has told of: a node was full and is not, another zone has come. */
  private void patrol() {
    int enough = Math.min(PATROL_MAX, Math.ceilDiv(partitions.size(), PATROL_UPDATES));
    int looked = 0;
    for (int rounds = inOrder.size(); looked < enough && rounds > 0; rounds--) {
      patrolled = (patrolled + 1) % inOrder.size();
      NodeState node = inOrder.get(patrolled);
      for (PartitionState partition : node.copies) {
        if (partition.isLedBy(node)) {
          judge(partition);
          looked++;
        }
      }
    }
  }

  // --- What the balancer asks ---

  /**
   * Whether a node that answers says that it leads a partition: without a leader no copy goes
   * anywhere. While nobody has told of anything, that says nothing.
   */
  boolean isLed(PartitionState partition) {
    NodeState leader = nodes.get(partition.toldBy);
    return told == 0 || (!partition.leader.isEmpty() && leader != null && leader.answers);
  }

  /** Partitions about which something is due. */
  LinkedHashSet<PartitionState> queue(Due of) {
    return due.of(of);
  }

  long nowMillis() {
    return nowMillis;
  }

  List<NodeState> nodes() {
    return inOrder;
  }

  /** Those that copies and leaders may come to. */
  List<NodeState> usableNodes() {
    return usable;
  }

  /** What each node would have if all had as much. */
  Mean mean() {
    return mean;
  }

  /** The same, if copies stay in their zones. */
  Mean mean(String zone) {
    return zoneMeans.getOrDefault(zone, mean);
  }

  /** Takes note that none of many copies in a zone can go to another one. */
  void close(String fromZone, String toZone) {
    closed.put(new Way(fromZone, toZone), nowMillis + CLOSED_MILLIS);
  }

  boolean isClosed(String fromZone, String toZone) {
    return nowMillis < closed.getOrDefault(new Way(fromZone, toZone), 0L);
  }

  /** Partitions with a copy on its way. */
  Collection<PartitionState> moving() {
    return moving;
  }

  /** Whether copies of silent nodes are ever made elsewhere. */
  boolean replacesSilent() {
    return replaceAfterMillis > 0;
  }

  long silentMillis(NodeState node) {
    return nowMillis - node.heardMillis;
  }

  /** How long a silent node has until its copies are made elsewhere. */
  long untilReplacedMillis(NodeState node) {
    return Math.max(
        0, replaceAfterMillis - (nowMillis - Math.max(node.heardMillis, node.sparedMillis)));
  }

  /** Whether there is a node for another copy of a partition, now or later. */
  boolean mayBeElsewhere(PartitionState partition) {
    int others = usable.size();
    for (NodeState node : partition.nodes) {
      others -= node.isUsable() ? 1 : 0;
    }
    return others > 0;
  }

  /** As {@link Balancer#lost}. */
  Set<String> lost() {
    Set<String> lost = new HashSet<>();
    for (NodeState node : inOrder) {
      boolean isGivenUp = node.isDrained && silentMillis(node) >= DRAINED_SILENT_MILLIS;
      if (!node.answers && (node.isSilent || isGivenUp)) {
        lost.add(node.id);
      }
    }
    return lost;
  }

  /** Percent of the partitions of which a leader has told. */
  int toldPercent() {
    return partitions.isEmpty() ? 100 : (int) (100L * told / partitions.size());
  }

  /**
   * Counts a decision as carried out, if the catalog would allow it.
   *
   * @return what the catalog answers
   */
  CatalogOutcome expect(Decision decision) {
    CatalogTransition transition = image.apply(decision.change(), nowMillis);
    if (transition.outcome().hasDone()) {
      image = transition.image();
      decided.add(decision.partitionId());
      PartitionState partition = partitions.get(decision.partitionId());
      if (partition != null) {
        partition.reason = decision.reason();
      }
      count(decision.partitionId());
    }
    return transition.outcome();
  }
}
