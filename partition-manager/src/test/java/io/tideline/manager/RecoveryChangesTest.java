package io.tideline.manager;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.BeginMerge;
import io.tideline.proto.internal.v1.BeginMove;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.ForcedGroup;
import io.tideline.proto.internal.v1.LeaderlessPartition;
import io.tideline.proto.internal.v1.LostSplit;
import io.tideline.proto.internal.v1.PartitionRecord;
import io.tideline.proto.internal.v1.PlannedMerge;
import io.tideline.proto.internal.v1.Survivor;
import io.tideline.proto.internal.v1.UnsafeRecovery;
import io.tideline.proto.v1.StoreOptions;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Partitions 1 and 2 are on a, b and c; b and c are lost, and d has none. */
class RecoveryChangesTest {

  private static final long NOW = 1_000_000;
  private static final List<String> NONE = List.of();
  private static final List<String> ON_A = List.of("a");

  private CatalogImage image = CatalogImage.EMPTY;

  /** The partitions' records as the changes have written them. */
  private final Map<Long, PartitionRecord> records = new TreeMap<>();

  @BeforeEach
  void createStore() {
    apply(
        CatalogChange.newBuilder()
            .setCreateStore(
                CreateStore.newBuilder()
                    .setName("chat")
                    .setOptions(StoreOptions.newBuilder().setReplicas(3))
                    .addSplitPoints(ByteString.copyFromUtf8("m"))
                    .addAllNodes(List.of("a", "b", "c"))));
    apply(CatalogChange.newBuilder().setStoreReady(1));
  }

  @Test
  void onlyPartitionsWithoutAMajorityGetNewMembers() {
    PartitionDescriptor untouched = partition(2);

    recover(Map.of(1L, ON_A));

    assertThat(partition(1).replicas()).containsExactly("a");
    assertThat(partition(1).members().incarnation("a")).isEqualTo(100_001);
    assertThat(partition(2)).isEqualTo(untouched);
    assertThat(forced()).containsExactly(1L);
    assertThat(image.diskOf("b")).isEqualTo("lost");
    assertThat(image.nextPartitionId()).isEqualTo(100_003);
    assertThat(image.nextStoreId()).isEqualTo(100_002);
    assertThat(image.activeVersion()).isEqualTo(ClusterVersion.V0_3);
  }

  @Test
  void aSecondRecoveryRaisesTheGenerationAndKeepsWhatTheFirstHasForced() {
    recover(Map.of(1L, ON_A));
    recover(Map.of(2L, NONE));

    assertThat(image.nodes().getRecovery().getGeneration()).isEqualTo(NOW + 1);
    assertThat(forced()).containsExactly(1L, 2L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSplitIsEndedIfItsSuccessorsHaveSurvived(boolean isEndedInCatalog) {
    split(isEndedInCatalog);

    recover(Map.of(1L, ON_A, 3L, ON_A, 4L, ON_A));

    assertThat(inUse()).containsExactly(3L, 4L, 2L);
    assertThat(forced()).containsExactly(3L, 4L);
    assertThat(image.storeOf(1)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSplitIsUndoneIfASuccessorIsMissing(boolean isEndedInCatalog) {
    split(isEndedInCatalog);

    recover(Map.of(1L, ON_A, 3L, ON_A, 4L, NONE));

    assertThat(inUse()).containsExactly(1L, 2L);
    assertThat(partition(1).split()).isNull();
    assertThat(image.storeOf(3)).isEmpty();
  }

  @Test
  void aLostSplitIsEndedIfItsSuccessorsHaveSurvivedAndUndoneOtherwise() {
    recover(
        Map.of(1L, ON_A, 2L, ON_A, 5L, ON_A, 6L, ON_A, 7L, NONE, 8L, NONE),
        lost(1, "f", 5),
        lost(2, "t", 7));

    assertThat(inUse()).containsExactly(5L, 6L, 2L);
    assertThat(forced()).containsExactly(2L, 5L, 6L);
    assertThat(image.changing()).isEmpty();
    assertThat(image.nextPartitionId()).isEqualTo(100_009);
  }

  @Test
  void aLostSplitWithAMajorityIsPlannedAgainInThePlaceOfAMerge() {
    apply(
        CatalogChange.newBuilder()
            .setBeginMerge(BeginMerge.newBuilder().setLeftPartitionId(1).setRightPartitionId(2)));

    recover(Map.of(), lost(1, "f", 4));

    assertThat(partition(1).successors())
        .extracting(PartitionDescriptor::partitionId)
        .containsExactly(4L, 5L);
    assertThat(partition(2).successors()).isEmpty();
    assertThat(image.storeOf(3)).isEmpty();
  }

  @Test
  void aSplitWithAMajorityGoesOnByItself() {
    split(true);

    recover(Map.of(2L, ON_A, 3L, NONE, 4L, NONE));

    assertThat(inUse()).containsExactly(3L, 4L, 2L);
    assertThat(image.isFormer(partition(1))).isTrue();
    assertThat(forced()).containsExactly(2L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDecidedMergeStandsOnlyIfTheMergedPartitionHasSurvived(boolean hasSurvived) {
    apply(
        CatalogChange.newBuilder()
            .setBeginMerge(BeginMerge.newBuilder().setLeftPartitionId(1).setRightPartitionId(2)));
    apply(
        CatalogChange.newBuilder()
            .setEndMerge(PlannedMerge.newBuilder().setPartitionId(1).setMergedPartitionId(3)));
    assertThat(inUse()).containsExactly(3L);

    recover(Map.of(1L, ON_A, 2L, ON_A, 3L, hasSurvived ? ON_A : NONE));

    assertThat(inUse()).isEqualTo(hasSurvived ? List.of(3L) : List.of(1L, 2L)).isEqualTo(forced());
    assertThat(image.changing()).isEmpty();
  }

  @Test
  void theTargetOfAMoveGoesOnIfItIsTheMostAdvanced() {
    apply(
        CatalogChange.newBuilder()
            .setBeginMove(BeginMove.newBuilder().setPartitionId(1).setFrom("b").setTo("d")));

    recover(Map.of(1L, List.of("d", "a")));

    assertThat(partition(1).replicas()).containsExactly("d", "a");
    assertThat(partition(1).members().renewing()).containsExactly("a");
    assertThat(partition(1).members().move()).isNull();
  }

  private void split(boolean isEnded) {
    apply(
        CatalogChange.newBuilder()
            .setBeginSplit(
                BeginSplit.newBuilder()
                    .setPartitionId(1)
                    .addSplitPoints(ByteString.copyFromUtf8("f"))));
    if (isEnded) {
      apply(CatalogChange.newBuilder().setEndSplit(1));
    }
  }

  private static LostSplit lost(long partitionId, String point, long firstId) {
    LostSplit.Builder lost = LostSplit.newBuilder().setPartitionId(partitionId);
    lost.getSplitBuilder()
        .addSplitPoints(ByteString.copyFromUtf8(point))
        .setFirstPartitionId(firstId);
    return lost.build();
  }

  /** Also checks that a node which starts from the records finds the same store. */
  private void recover(Map<Long, List<String>> copies, LostSplit... splits) {
    UnsafeRecovery.Builder recovery =
        UnsafeRecovery.newBuilder()
            .setTimeMs(NOW)
            .setForcesCatalog(true)
            .addAllSplits(List.of(splits))
            .addAllLostNodes(List.of("b", "c"));
    for (String node : List.of("a", "b", "c", "d")) {
      recovery.addPresent(ClusterNode.newBuilder().setNodeId(node).setIncarnation(1));
    }
    for (String node : List.of("a", "d")) {
      recovery.addSurvivors(
          Survivor.newBuilder().setNodeId(node).setDataId("disk-" + node).setHasData(true));
    }
    copies.forEach(
        (id, nodes) ->
            recovery.addPartitions(
                LeaderlessPartition.newBuilder().setPartitionId(id).addAllCopies(nodes)));
    apply(CatalogChange.newBuilder().setUnsafeRecovery(recovery));
    StoreDescriptor store = image.find("chat").orElseThrow();
    assertThat(StoreDescriptor.of(store.facts(), records.values())).isEqualTo(store);
  }

  private void apply(CatalogChange.Builder change) {
    CatalogTransition transition = image.apply(change.build(), NOW);
    assertThat(transition.outcome().hasInvalid()).as("%s", transition.outcome()).isFalse();
    image = transition.image();
    transition.delta().partitions().forEach(record -> records.put(record.getPartitionId(), record));
    transition.delta().forgottenPartitions().forEach(records::remove);
  }

  private PartitionDescriptor partition(long id) {
    return image.partition(id).orElseThrow();
  }

  private List<Long> inUse() {
    return image.find("chat").orElseThrow().partitions().stream()
        .map(PartitionDescriptor::partitionId)
        .toList();
  }

  private List<Long> forced() {
    return image.nodes().getRecovery().getGroupsList().stream()
        .map(ForcedGroup::getPartitionId)
        .toList();
  }
}
