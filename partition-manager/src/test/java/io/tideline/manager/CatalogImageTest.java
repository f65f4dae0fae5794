package io.tideline.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import com.google.protobuf.TextFormat.ParseException;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.CatalogOutcome.OutcomeCase;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.MoveStage;
import io.tideline.proto.internal.v1.PartitionRecord;
import io.tideline.proto.internal.v1.StoreState;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class CatalogImageTest {

  private CatalogImage image = CatalogImage.EMPTY;

  @Test
  void splitPointsCutTheKeySpaceWithoutGapOrOverlap() {
    StoreDescriptor store = done(apply(create("chat", "g", "m", "t")));
    assertThat(store.partitions()).hasSize(4);
    assertThat(store.partitionOf(bytes("")).partitionId()).isEqualTo(1);
    assertThat(store.partitionOf(bytes("fzzz")).partitionId()).isEqualTo(1);
    assertThat(store.partitionOf(bytes("g")).partitionId()).isEqualTo(2);
    assertThat(store.partitionOf(bytes("lzz")).partitionId()).isEqualTo(2);
    assertThat(store.partitionOf(bytes("m")).partitionId()).isEqualTo(3);
    assertThat(store.partitionOf(new byte[] {(byte) 0xff}).partitionId()).isEqualTo(4);
    for (PartitionDescriptor partition : store.partitions()) {
      assertThat(store.partitionOf(partition.start())).isEqualTo(partition);
      assertThat(partition.contains(partition.start())).isTrue();
      assertThat(partition.end().length == 0 || !partition.contains(partition.end())).isTrue();
    }
  }

  @Test
  void aPauseOfBalanceEndsUnlessSomethingElseWasSaidSince() {
    var _ = apply(CatalogChange.newBuilder().setPauseBalanceMs(1_000).build());
    long first = image.nodes().getBalanceOffUntilMs();
    CatalogChange end = CatalogChange.newBuilder().setEndBalancePause(first).build();
    CatalogImage paused = image;
    assertThat(paused.isBalanced()).isFalse();
    assertThat(paused.apply(end, first).image().isBalanced()).isTrue();
    for (CatalogChange.Builder later :
        List.of(
            CatalogChange.newBuilder().setBalance(false),
            CatalogChange.newBuilder().setPauseBalanceMs(1_000))) {
      CatalogImage told = paused.apply(later.build(), first).image();
      assertThat(told.apply(end, first).image().isBalanced()).as("after %s", later).isFalse();
    }
  }

  @Test
  void splitPointsThatAreEmptyNotAscendingOrTooManyAreRefused() {
    assertThat(apply(create("chat", "b", "b")).getInvalid().getField())
        .isEqualTo("split_points[1]");
    assertThat(apply(create("chat", "b", "a")).hasInvalid()).isTrue();
    assertThat(apply(create("chat", "")).hasInvalid()).isTrue();
    assertThat(apply(create("chat", points(CatalogImage.INITIAL_PARTITIONS_MAX))).hasInvalid())
        .isTrue();
    assertThat(image.nextPartitionId()).isEqualTo(1);
  }

  @Test
  void copiesGoToNodesInTurnAndNeverTwiceToOne() {
    List<String> nodes = List.of("n1", "n2", "n3", "n4");
    StoreDescriptor store = done(apply(create(1, nodes, "chat", "b", "c", "d")));
    Map<String, Integer> leaders = new TreeMap<>();
    for (PartitionDescriptor partition : store.partitions()) {
      assertThat(partition.replicas()).hasSize(1).isSubsetOf(nodes);
      leaders.merge(partition.replicas().getFirst(), 1, Integer::sum);
      assertThat(partition.isOn(partition.replicas().getFirst())).isTrue();
      assertThat(partition.isOn("n5")).isFalse();
    }
    assertThat(leaders).hasSize(4).allSatisfy((node, count) -> assertThat(count).isEqualTo(1));

    StoreDescriptor copied = done(apply(create(3, nodes, "log")));
    assertThat(copied.partitions().getFirst().replicas()).hasSize(3).doesNotHaveDuplicates();
    assertThat(apply(create(5, nodes, "more than nodes")).hasInvalid()).isTrue();
  }

  @Test
  void aDroppedStoreHoldsItsNameUntilItIsPurged() {
    StoreDescriptor store = live("chat");
    StoreDescriptor dropped = done(apply(drop("chat", ""), 5_000));
    assertThat(dropped.dropTimeMillis()).isEqualTo(5_000);
    assertThat(apply(create("chat")).getStoreExists().getState()).isEqualTo(StoreState.DROPPED);
    done(apply(purge(store.storeId())));
    StoreDescriptor second = done(apply(create("chat")));
    assertThat(second.storeId()).isGreaterThan(store.storeId());
    assertThat(second.partitions().getFirst().partitionId())
        .isGreaterThan(store.partitions().getLast().partitionId());
    done(apply(forget(store.storeId())));
    assertThat(image.find(store.storeId())).isEmpty();
    assertThat(image.find("chat")).contains(second);
  }

  @Test
  void aLiveStoreIsNeitherPurgedNorForgotten() {
    StoreDescriptor store = live("chat");
    assertThat(apply(purge(store.storeId())).getOutcomeCase())
        .isEqualTo(apply(forget(store.storeId())).getOutcomeCase())
        .isEqualTo(OutcomeCase.STORE_NOT_FOUND);
    assertThat(image.find("chat")).contains(store);
  }

  @Test
  void alteringKeepsWhatTheUpdateDoesNotName() {
    StoreDescriptor store = live("chat");
    assertThat(done(apply(alter("chat", 1_000))).options())
        .isEqualTo(store.options().toBuilder().setTtlMs(1_000).build());
  }

  @Test
  void theStoreAfterTheLastAllowedOneIsRefused() {
    for (int i = 0; i < CatalogImage.STORES_MAX; i++) {
      done(apply(create("store" + i)));
    }
    assertThat(apply(create("one-more")).getTooManyStores()).isEqualTo(CatalogImage.STORES_MAX);
  }

  @Test
  void aNodeGetsNoMorePartitionsThanItCarries() {
    String[] points = points(CatalogImage.INITIAL_PARTITIONS_MAX - 1);
    int limit = CatalogImage.NODE_PARTITIONS_MAX;
    List<String> nodes = List.of("n1", "n2");
    // One copy each, in turn: so many are the most of either node.
    for (String name : List.of("a", "b", "c", "d")) {
      done(apply(create(1, nodes, name, points)));
    }
    CatalogChange oneMore = create(1, nodes, "e");
    assertThat(apply(oneMore).getTooManyPartitions().getPartitions()).isEqualTo(limit + 1L);
    assertThat(image.find("e")).isEmpty();

    long first = image.find("a").orElseThrow().storeId();
    done(apply(purge(first)));
    assertThat(apply(oneMore).getOutcomeCase()).isEqualTo(OutcomeCase.TOO_MANY_PARTITIONS);
    done(apply(forget(first)));
    done(apply(oneMore));
  }

  @Test
  void recordsThatBreakAnInvariantMakeNoImage() {
    StoreDescriptor store = live("chat");
    assertThatThrownBy(() -> loaded(1, 2, List.of(store))).hasMessageContaining("store id 1");
    assertThatThrownBy(() -> loaded(2, 1, List.of(store))).hasMessageContaining("partition id 1");
    List<PartitionRecord> gap =
        store.partitions().stream()
            .map(p -> p.toRecord(false).toBuilder().setStartKey(ByteString.copyFromUtf8("a")))
            .map(PartitionRecord.Builder::build)
            .toList();
    assertThatThrownBy(() -> StoreDescriptor.of(store.facts(), gap))
        .hasMessageContaining("does not continue");
  }

  /** A repeated drop must not hit the store that has taken the name since. */
  @Test
  void aRepeatedDropNeverDropsTheNextStoreOfThatName() {
    StoreDescriptor first = live("chat");
    CatalogChange drop = drop("chat", "d1");
    StoreDescriptor dropped = done(apply(drop, 5_000));
    done(apply(purge(first.storeId())));
    StoreDescriptor second = live("chat");
    assertThat(done(apply(drop, 6_000)).storeId()).isEqualTo(first.storeId());
    assertThat(done(apply(drop, 6_000)).dropTimeMillis()).isEqualTo(dropped.dropTimeMillis());
    assertThat(image.find("chat")).contains(second);
  }

  @Test
  void aCopyMovesStepByStepAndItsNodeCountsAsAnotherMemberWhenItReturns() {
    done(apply(create(3, List.of("a", "b", "c", "d"), "chat")));
    done(apply(ready(1)));
    assertThat(members().nodes()).containsExactly("b", "c", "d");
    assertThat(members().isPlacedOn("a")).isFalse();

    done(apply(move("b", "a")));
    assertThat(members().isArrivingOn("a")).isTrue();
    assertThat(members().isOn("a")).isFalse();
    assertThat(done(apply(move("b", "a"))).partition(1).orElseThrow().members())
        .as("repeated")
        .isEqualTo(members());
    assertThat(apply(move("c", "a")).getOutcomeCase()).isEqualTo(OutcomeCase.INVALID);
    assertThat(apply(beginSplit(1, "m")).getOutcomeCase()).isEqualTo(OutcomeCase.INVALID);
    done(apply(step("b", "a", MoveStage.GIVEN_UP)));
    assertThat(members().isArrivingOn("a")).as("it was not cancelled").isTrue();

    done(apply(step("b", "a", MoveStage.SERVING)));
    assertThat(members().nodes()).containsExactly("a", "c", "d");
    assertThat(members().isPlacedOn("b")).as("it still votes").isTrue();
    done(apply(step("b", "a", MoveStage.CANCELLED)));
    assertThat(members().nodes()).as("the group decides").containsExactly("b", "c", "d");
    done(apply(step("b", "a", MoveStage.SERVING)));
    assertThat(members().isOn("a")).as("too late").isFalse();
    done(apply(step("b", "a", MoveStage.REPLACED)));
    assertThat(members().nodes()).containsExactly("a", "c", "d");
    assertThat(members().isPlacedOn("b")).isFalse();
    assertThat(members().mayBeOn("b")).isTrue();
    assertThat(done(apply(move("b", "a"))).partition(1).orElseThrow().members())
        .as("repeated late")
        .isEqualTo(members());

    assertThat(apply(move("c", "b")).getOutcomeCase())
        .as("its old copy is still there")
        .isEqualTo(OutcomeCase.INVALID);
    done(apply(deleted("b")));
    int before = members().incarnation("a");
    done(apply(move("c", "b")));
    assertThat(members().incarnation("b")).isGreaterThan(before).isGreaterThan(1);
    CatalogChange late = step("c", "b", MoveStage.REPLACED);
    done(apply(step("c", "b", MoveStage.CANCELLED)));
    done(apply(step("c", "b", MoveStage.GIVEN_UP)));
    assertThat(members().nodes()).containsExactly("a", "c", "d");
    assertThat(members().left()).containsExactly("b");
    done(apply(deleted("b")));
    done(apply(move("c", "b")));
    done(apply(late));
    assertThat(members().isArrivingOn("b")).as("a step of the move before").isTrue();
    assertThat(reloaded()).containsExactlyElementsOf(image.stores());
  }

  @Test
  void aMoveThatCannotBeIsRefused() {
    done(apply(create(3, List.of("a", "b", "c", "d", "e"), "chat")));
    done(apply(ready(1)));
    assertThat(apply(move("a", "e")).getInvalid().getField()).isEqualTo("from_node_id");
    assertThat(apply(move("b", "c")).getInvalid().getField()).isEqualTo("to_node_id");
    assertThat(apply(move("b", "")).getInvalid().getProblem())
        .as("decided before another copy went")
        .isEqualTo("has 3 copies, and its store asks for 3; none can go");
    PartitionDescriptor split = done(apply(beginSplit(1, "m"))).partition(1).orElseThrow();
    assertThat(split.successors())
        .as("each should be led by another node")
        .extracting(PartitionDescriptor::replicas)
        .containsExactly(rotated(split.replicas(), 0), rotated(split.replicas(), 1));
    assertThat(apply(move("b", "a")).getInvalid().getField()).isEqualTo("partition_id");
  }

  @Test
  void anotherNodeIsNamedToLead() {
    done(apply(create(3, List.of("a", "b", "c", "d"), "chat")));
    assertThat(apply(lead("c")).getOutcomeCase())
        .as("not yet live")
        .isEqualTo(OutcomeCase.PARTITION_NOT_FOUND);
    done(apply(ready(1)));
    long version = members().version();
    done(apply(lead("c")));
    assertThat(members().nodes()).containsExactly("c", "b", "d");
    assertThat(members().version()).as("so that nodes take note").isGreaterThan(version);
    CatalogImage before = image;
    done(apply(lead("c")));
    assertThat(members()).as("repeated").isEqualTo(before.partition(1).orElseThrow().members());
    assertThat(apply(lead("a")).getInvalid().getField()).isEqualTo("node_id");
    done(apply(beginSplit(1, "m")));
    assertThat(apply(lead("b")).getInvalid().getField()).isEqualTo("partition_id");
  }

  private static CatalogChange lead(String node) {
    return change("lead_partition { partition_id: 1 node_id: '%s' }", node);
  }

  @Test
  void whatChangedSinceAnEarlierImageIsKnownForAWhile() {
    live("chat", "m");
    CatalogImage earlier = image;
    assertThat(image.changedSince(earlier).orElseThrow().partitions()).isEmpty();
    StoreDescriptor log = live("log");
    long partition = log.partitions().getFirst().partitionId();
    done(apply(alter("chat", 1_000)));
    CatalogImage.Changed changed = image.changedSince(earlier).orElseThrow();
    assertThat(changed.stores()).containsExactlyInAnyOrder(1L, log.storeId());
    assertThat(changed.partitions()).containsExactly(partition);
    assertThat(earlier.changedSince(image)).as("not in that order").isEmpty();
    assertThat(loaded(9, 9, List.copyOf(image.stores())).changedSince(earlier))
        .as("loaded anew")
        .isEmpty();
    for (int i = 0; i < 2 * ChangeTrail.KEPT; i++) {
      if (i == ChangeTrail.KEPT - 10) {
        assertThat(image.changedSince(earlier)).isPresent();
      }
      done(apply(alter("chat", i)));
    }
    assertThat(image.changedSince(earlier)).as("forgotten").isEmpty();
  }

  @Test
  void nodesJoinAndLeaveAndReturnAsOtherMembers() {
    List<ClusterNode> configured = List.of(node("a", ""), node("b", ""));
    assertThat(image.nodes().getNodesList()).isEmpty();
    assertThat(incarnations(add(configured, node("c", "d1")))).isEqualTo("a1 b1 c2");
    assertThat(incarnations(add(List.of(), node("c", "d1")))).as("repeated").isEqualTo("a1 b1 c2");
    assertThat(incarnations(add(List.of(), node("a", "d2")))).as("wiped").isEqualTo("a1 b1 c2");

    done(apply(create(3, List.of("a", "b", "c"), "chat")));
    assertThat(apply(remove("c")).getInvalid().getProblem()).contains("drain it first");
    done(apply(purge(1)));
    assertThat(incarnations(apply(remove("c")))).as("it may vote still").isEqualTo("a1 b1 c2");
    assertThat(apply(create(1, List.of("a", "c"), "log")).getInvalid().getField())
        .isEqualTo("nodes");
    assertThat(incarnations(apply(forget("c")))).isEqualTo("a1 b1");
    assertThat(incarnations(apply(remove("c")))).as("repeated").isEqualTo("a1 b1");
    assertThat(incarnations(add(List.of(), node("c", "d3")))).isEqualTo("a1 b1 c3");
    assertThat(incarnations(apply(forget("c")))).as("late").isEqualTo("a1 b1 c3");
    apply(remove("a"));
    apply(remove("b"));
    assertThat(apply(remove("c")).getInvalid().getProblem()).contains("last node");
    assertThat(image.drained()).containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void nodesSayWhereTheyStand() {
    ClusterNodes nodes = label("b", "z1", List.of(node("a", ""), node("b", ""))).getNodes();
    assertThat(NodePlace.of(nodes)).isEqualTo(Map.of("b", new NodePlace("z1", "")));
    assertThat(label("b", "z2", List.of()).getNodes().getNodes(1).getZone()).isEqualTo("z2");
    assertThat(add(List.of(), node("b", "new disk")).getNodes().getNodes(1).getZone())
        .as("a node that joins again may be refused before it tells")
        .isEqualTo("z2");
    assertThat(label("gone", "z1", List.of()).getNodes()).isEqualTo(image.nodes());
    assertThat(image.nodes().getNodesList()).hasSize(2);
  }

  private CatalogOutcome label(String node, String zone, List<ClusterNode> configured) {
    CatalogChange.Builder label = CatalogChange.newBuilder();
    label.getLabelNodeBuilder().setNodeId(node).setZone(zone).addAllPresent(configured);
    return apply(label.build());
  }

  /** All stores, made of their records anew. */
  private List<StoreDescriptor> reloaded() {
    return image.stores().stream()
        .map(
            store ->
                StoreDescriptor.of(
                    store.facts(),
                    Stream.concat(
                            store.partitions().stream().map(p -> p.toRecord(false)),
                            store.formerPartitions().stream().map(p -> p.toRecord(true)))
                        .toList()))
        .toList();
  }

  private static CatalogImage loaded(
      long nextStore, long nextPartition, List<StoreDescriptor> all) {
    ClusterNodes nodes = ClusterNodes.getDefaultInstance();
    return CatalogImage.of(all, nextStore, nextPartition, Set.of(), nodes);
  }

  private static String[] points(int count) {
    return IntStream.range(0, count).mapToObj("%05d"::formatted).toArray(String[]::new);
  }

  private static CatalogChange forget(String node) {
    return change("forget_node: '%s'", node);
  }

  private CatalogOutcome add(List<ClusterNode> configured, ClusterNode node) {
    CatalogChange.Builder add = CatalogChange.newBuilder();
    add.getAddNodeBuilder().setNode(node).addAllPresent(configured);
    return apply(add.build());
  }

  private static CatalogChange remove(String node) {
    return change("remove_node { node_id: '%s' }", node);
  }

  private static ClusterNode node(String id, String data) {
    return ClusterNode.newBuilder().setNodeId(id).setDataId(data).setIncarnation(1).build();
  }

  private static String incarnations(CatalogOutcome outcome) {
    return outcome.getNodes().getNodesList().stream()
        .map(node -> node.getNodeId() + node.getIncarnation())
        .collect(Collectors.joining(" "));
  }

  private PartitionMembers members() {
    return image.storeOf(1).orElseThrow().partition(1).orElseThrow().members();
  }

  private static CatalogChange move(String from, String to) {
    return change("begin_move { partition_id: 1 from: '%s' to: '%s' }", from, to);
  }

  /** Of the move under way. */
  private CatalogChange step(String from, String to, MoveStage stage) {
    return change(
        "move_step { partition_id: 1 from: '%s' to: '%s' incarnation: %d stage: %s }",
        from, to, members().incarnation(to), stage);
  }

  private static List<String> rotated(List<String> nodes, int by) {
    return Stream.concat(nodes.stream().skip(by), nodes.stream().limit(by)).toList();
  }

  private static CatalogChange deleted(String node) {
    return change("copy_deleted { partition_id: 1 node_id: '%s' }", node);
  }

  @Test
  void successorsTakeThePlaceOfAPartitionThatWasSplitInThreeSteps() {
    StoreDescriptor store = live("chat", "m");
    StoreDescriptor planned = done(apply(beginSplit(2, "p", "t"), 7_000));
    assertThat(planned.partitions()).hasSize(2);
    PartitionDescriptor split = planned.partition(2).orElseThrow();
    assertThat(split.successors())
        .extracting(PartitionDescriptor::partitionId)
        .containsExactly(3L, 4L, 5L);
    assertThat(image.storeOf(4)).contains(planned);
    assertThat(done(apply(beginSplit(2, "p", "t"))).partition(2)).contains(split);
    assertThat(apply(beginSplit(2, "q")).getOutcomeCase()).isEqualTo(OutcomeCase.INVALID);

    StoreDescriptor ended = done(apply(endSplit(2)));
    assertThat(ended.partitions())
        .extracting(PartitionDescriptor::partitionId)
        .containsExactly(1L, 3L, 4L, 5L);
    assertThat(ended.partitionOf(bytes("ozz")).partitionId()).isEqualTo(3);
    assertThat(ended.partitionOf(bytes("p")).partitionId()).isEqualTo(4);
    assertThat(ended.partitionOf(bytes("z")).partitionId()).isEqualTo(5);
    assertThat(ended.allPartitions())
        .extracting(PartitionDescriptor::partitionId)
        .containsExactly(2L, 1L, 3L, 4L, 5L);
    assertThat(done(apply(endSplit(2)))).isEqualTo(ended);
    assertThat(done(apply(beginSplit(2, "p", "t")))).as("repeated late").isEqualTo(ended);

    assertThat(done(apply(forgetPartition(2))).formerPartitions()).isEmpty();
    assertThat(apply(forgetPartition(2)).getPartitionNotFound()).isEqualTo(2);
    assertThat(image.storeOf(2)).isEmpty();
    assertThat(store.partitions()).hasSize(2);
  }

  @Test
  void pointsOutsideAPartitionDoNotSplitIt() {
    live("chat", "g", "m");
    for (String[] points :
        new String[][] {{}, {"g"}, {"m"}, {"a"}, {"z"}, {"i", "i"}, {"k", "i"}, {"h", "m"}}) {
      assertThat(apply(beginSplit(2, points)).getOutcomeCase())
          .as("%s", Arrays.toString(points))
          .isEqualTo(OutcomeCase.INVALID);
    }
    assertThat(apply(beginSplit(9, "k")).getPartitionNotFound()).isEqualTo(9);
    assertThat(apply(endSplit(2)).getPartitionNotFound()).isEqualTo(2);
    assertThat(apply(forgetPartition(2)).getPartitionNotFound()).isEqualTo(2);
    assertThat(image.nextPartitionId()).isEqualTo(4);
  }

  @Test
  void anImageShowsWhatWillTakeAPartitionsPlace() {
    live("chat");
    assertThat(image.withSuccessors(1)).as("not planned").isSameAs(image);
    done(apply(beginSplit(1, "m")));
    CatalogImage shown = image.withSuccessors(1);
    assertThat(shown.find("chat").orElseThrow().partitions()).hasSize(2);
    assertThat(image.find("chat").orElseThrow().partitions()).hasSize(1);
    done(apply(endSplit(1)));
    assertThat(image.find("chat")).isEqualTo(shown.find("chat"));
  }

  /**
   * Random changes against a small independent model; images are also rebuilt from their records.
   * Requests are repeated at any later time, as by callers who did not get their answer.
   */
  @Test
  void randomChangesKeepEveryInvariant() {
    long seed = Long.getLong("seed", 42);
    Random random = new Random(seed);
    Map<String, StoreState> model = new HashMap<>();
    Map<String, String> requests = new HashMap<>();
    Map<String, Long> revisions = new HashMap<>();
    Set<Long> partitionsEver = new HashSet<>();
    for (int step = 0; step < 3_000; step++) {
      String name = "s" + random.nextInt(8);
      long id = image.find(name).map(StoreDescriptor::storeId).orElse(-1L);
      StoreState state = model.get(name);
      boolean repeated = requests.containsKey(name) && random.nextInt(3) == 0;
      String request = repeated ? requests.get(name) : random.nextInt(3) == 0 ? "" : "r" + step;
      switch (random.nextInt(10)) {
        case 0 -> {
          CatalogOutcome outcome = apply(askedBy(request, create(name, "k")));
          boolean found = repeated && state != StoreState.DROPPED;
          assertThat(outcome.hasDone()).isEqualTo(state == null || found);
          if (state != null && outcome.hasDone()) {
            assertThat(image.find(name)).contains(done(outcome));
          } else if (outcome.hasDone()) {
            model.put(name, StoreState.CREATING);
            revisions.put(name, 0L);
            remember(requests, name, request);
            done(outcome)
                .partitions()
                .forEach(p -> assertThat(partitionsEver.add(p.partitionId())).isTrue());
          }
        }
        case 1 -> {
          boolean ok = apply(ready(id)).hasDone();
          assertThat(ok).isEqualTo(state == StoreState.CREATING || state == StoreState.LIVE);
          if (ok) {
            model.put(name, StoreState.LIVE);
          }
        }
        case 2 -> {
          // Ids are of one request: that of a creation is never given to a drop.
          String drop = repeated && state != StoreState.DROPPED ? "r" + step : request;
          boolean ok = apply(drop(name, drop)).hasDone();
          assertThat(ok)
              .isEqualTo(state == StoreState.LIVE || (repeated && state == StoreState.DROPPED));
          if (state == StoreState.LIVE) {
            model.put(name, StoreState.DROPPED);
            remember(requests, name, drop);
          }
        }
        case 3 -> {
          boolean ok = apply(purge(id)).hasDone();
          assertThat(ok).isEqualTo(state == StoreState.CREATING || state == StoreState.DROPPED);
          if (ok) {
            model.remove(name);
            requests.remove(name);
            assertThat(apply(forget(id)).hasDone()).isTrue();
          }
        }
        case 4 -> {
          boolean ok = apply(alter(name, 1_000 + step)).hasDone();
          assertThat(ok).isEqualTo(state == StoreState.LIVE);
          if (ok) {
            revisions.merge(name, 1L, Long::sum);
          }
        }
        case 5 -> {
          // A split changes nothing that the model knows, whatever of it is repeated or left out.
          List<PartitionDescriptor> all =
              image.stores().stream().flatMap(StoreDescriptor::allPartitions).toList();
          if (!all.isEmpty()) {
            PartitionDescriptor any = all.get(random.nextInt(all.size()));
            CatalogOutcome outcome =
                apply(
                    beginSplit(any.partitionId(), "k" + (char) ('a' + random.nextInt(26)) + step));
            if (outcome.hasDone()) {
              done(outcome)
                  .partition(any.partitionId())
                  .orElseThrow()
                  .successors()
                  .forEach(p -> assertThat(partitionsEver.add(p.partitionId())).isTrue());
            }
          }
        }
        case 6 -> {
          if (image.nextPartitionId() > 1) {
            apply(endSplit(random.nextLong(1, image.nextPartitionId())));
          }
        }
        case 7 -> {
          if (image.nextPartitionId() > 1) {
            apply(forgetPartition(random.nextLong(1, image.nextPartitionId())));
          }
        }
        case 8 -> {
          // Nor does a merge.
          if (image.nextPartitionId() > 1) {
            apply(anyStepOfAMerge(random));
          }
        }
        default -> image = loaded(image.nextStoreId(), image.nextPartitionId(), reloaded());
      }
      assertThat(image.storesByName().stream().map(StoreDescriptor::name))
          .as("repeat with -Dseed=" + seed)
          .containsExactlyInAnyOrderElementsOf(model.keySet());
      for (StoreDescriptor store : image.storesByName()) {
        assertThat(store.state()).isEqualTo(model.get(store.name()));
        assertThat(store.optionsRevision()).isEqualTo(revisions.get(store.name()));
      }
    }
  }

  private CatalogChange anyStepOfAMerge(Random random) {
    List<StoreDescriptor> stores = List.copyOf(image.stores());
    List<PartitionDescriptor> all =
        stores.isEmpty()
            ? List.of()
            : List.copyOf(stores.get(random.nextInt(stores.size())).partitions());
    if (all.size() > 1 && random.nextBoolean()) {
      int left = random.nextInt(all.size() - 1);
      return change(
          "begin_merge { left_partition_id: %d right_partition_id: %d }",
          all.get(left).partitionId(), all.get(left + 1).partitionId());
    }
    List<PartitionMerge> merges =
        all.stream().flatMap(one -> Stream.ofNullable(one.merge())).toList();
    PartitionMerge any = merges.isEmpty() ? null : merges.get(random.nextInt(merges.size()));
    return change(
        "%s { partition_id: %d merged_partition_id: %d }",
        List.of("end_merge", "end_merge", "give_up_merge", "unsealed").get(random.nextInt(4)),
        any == null ? 1 : any.partitionIds().get(random.nextInt(2)),
        any == null ? 1 : any.id());
  }

  private static void remember(Map<String, String> requests, String name, String request) {
    if (request.isEmpty()) {
      requests.remove(name);
    } else {
      requests.put(name, request);
    }
  }

  private static CatalogChange beginSplit(long partitionId, String... points) {
    return change(
        "begin_split { partition_id: %d split_points: %s }", partitionId, quoted(List.of(points)));
  }

  private static CatalogChange endSplit(long partitionId) {
    return change("end_split: %d", partitionId);
  }

  private static CatalogChange forgetPartition(long partitionId) {
    return change("forget_partition: %d", partitionId);
  }

  private StoreDescriptor live(String name, String... splitPoints) {
    StoreDescriptor creating = done(apply(create(name, splitPoints)));
    return done(apply(ready(creating.storeId())));
  }

  private static CatalogChange create(String name, String... splitPoints) {
    return create(1, List.of(), name, splitPoints);
  }

  private static CatalogChange create(
      int replicas, List<String> nodes, String name, String... splitPoints) {
    return change(
        """
        create_store {
          identifier_schema { name: 'conversation' type: IDENTIFIER_TYPE_STRING }
          options { sequence_mode: SEQUENCE_MODE_DENSE dedup_window_ms: 60000 replicas: %d }
          nodes: %s name: '%s' split_points: %s
        }""",
        replicas, quoted(nodes), name, quoted(List.of(splitPoints)));
  }

  private static CatalogChange askedBy(String request, CatalogChange create) {
    CatalogChange.Builder asked = create.toBuilder();
    asked.getCreateStoreBuilder().setRequestId(request);
    return asked.build();
  }

  private static CatalogChange ready(long storeId) {
    return change("store_ready: %d", storeId);
  }

  private static CatalogChange alter(String name, long ttlMillis) {
    return change(
        "alter_store { name: '%s' options { ttl_ms: %d } update_fields: 'ttl_ms' }",
        name, ttlMillis);
  }

  private static CatalogChange drop(String name, String request) {
    return change("drop_store { name: '%s' request_id: '%s' }", name, request);
  }

  private static CatalogChange purge(long storeId) {
    return change("purge_store: %d", storeId);
  }

  private static CatalogChange forget(long storeId) {
    return change("forget_store: %d", storeId);
  }

  /**
   * @param text in protobuf's text format, with places for the values
   */
  private static CatalogChange change(String text, Object... values) {
    try {
      return TextFormat.parse(text.formatted(values), CatalogChange.class);
    } catch (ParseException e) {
      throw new AssertionError(text, e);
    }
  }

  private static String quoted(List<String> texts) {
    return texts.stream().map("'%s'"::formatted).toList().toString();
  }

  private CatalogOutcome apply(CatalogChange change) {
    return apply(change, 1_000);
  }

  private CatalogOutcome apply(CatalogChange change, long timeMillis) {
    CatalogTransition transition = image.apply(change, timeMillis);
    boolean isAccepted = transition.outcome().hasDone() || transition.outcome().hasNodes();
    assertThat(isAccepted || transition.delta().isEmpty()).isTrue();
    image = transition.image();
    return transition.outcome();
  }

  private StoreDescriptor done(CatalogOutcome outcome) {
    assertThat(outcome.hasDone()).as("%s", outcome).isTrue();
    StoreDescriptor told = StoreDescriptor.of(outcome.getDone());
    return image.find(told.storeId()).orElse(told);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
