package io.tideline.manager;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.v1.StoreOptions;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Where partitions are cut that have too much load. */
final class LoadSplitTest {

  private static final long MAX = 1_000;
  private static final int NODES = 3;

  private final List<LoadSample> samples = new ArrayList<>();

  @Test
  void evenLoadIsCutIntoEvenParts() {
    for (char timeline = 'a'; timeline <= 'p'; timeline++) {
      add(Character.toString(timeline), 20, 3);
    }
    assertThat(points(1_001)).containsExactly("f", "l");
    assertThat(points(50_000)).containsExactly("c", "e", "g", "i", "k", "m", "o");
  }

  /** With six parts on five nodes one of them would have twice as much as others. */
  @Test
  void thereAreSoManyPartsThatTheNodesHaveTheSame() {
    for (char timeline = 'a'; timeline <= 'z'; timeline++) {
      add(Character.toString(timeline), 10, 1);
    }
    assertThat(parts(2_700, 5)).isEqualTo(5);
    assertThat(parts(2_700, 3)).isEqualTo(6);
    assertThat(parts(2_700, 100)).as("as many as there can be").isEqualTo(8);
    assertThat(parts(1_001, 100)).as("a fourth of what one may have is worth it").isEqualTo(4);
    assertThat(parts(7_000, 5)).as("not above what one may have again").isEqualTo(8);
  }

  private int parts(long load, int nodes) {
    return LoadSplit.of(load, MAX, nodes, samples).orElseThrow().splitPoints().size() + 1;
  }

  @Test
  void partsAreEqualByTheirLoadAndNotByTheirTimelines() {
    for (char timeline = 'a'; timeline <= 'y'; timeline++) {
      add(Character.toString(timeline), 1, 4);
    }
    // The same load as all others have together.
    for (String timeline : List.of("w1", "w2", "w3", "w4")) {
      add(timeline, 25, 1);
    }
    assertThat(points(1_001)).containsExactly("q", "w3");
  }

  @Test
  void oneTimelineWithHalfOfTheLoadIsNotDividedButFreedOfItsNeighbours() {
    add("a", 30, 1);
    add("m", 120, 1);
    add("m1", 1, 1);
    add("z", 60, 1);
    assertThat(points(4_000)).containsExactly("m", "m1");
    LoadSplit split = split(4_000);
    assertThat(split.hottest()).isEqualTo(bytes("m"));
    assertThat(split.hottestPercent()).isEqualTo(56);
  }

  @Test
  void nothingIsCutWhereItWouldRelieveNobody() {
    add("a", 5, 1);
    add("m", 200, 1);
    add("z", 5, 1);
    assertThat(split(1_500).isPossible()).isFalse();
    // The same share is worth it when there is more load.
    assertThat(points(10_000)).containsExactly("m", "z");

    samples.clear();
    add("m", 200, 1);
    assertThat(split(100_000).isPossible()).isFalse();
    assertThat(split(100_000).hottestPercent()).isEqualTo(100);
  }

  @Test
  void aFewSamplesTellNothing() {
    add("a", 50, 1);
    add("b", LoadSplit.SAMPLES_MIN - 51, 1);
    assertThat(LoadSplit.of(5_000, MAX, NODES, samples)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, -1})
  void namesThatRiseOrFallAreNotCutWhereTheyWere(int step) {
    addPassing(step, 400);
    for (long load : List.of(1_001L, 3_000L, 50_000L)) {
      assertThat(LoadSplit.of(load, MAX, NODES, samples)).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, -1})
  void loadThatStaysBesideThemIsCutOffIfItIsTooMuchByItself(int step) {
    addPassing(step, 400);
    add("a", 48, 1);
    add("z", 48, 1);
    assertThat(LoadSplit.of(2_000, MAX, NODES, samples)).isEmpty();
    assertThat(points(10_000)).isNotEmpty();
  }

  /** As with inboxes of many users: no name comes twice, but the load stays where it is. */
  @Test
  void namesByChanceAreCut() {
    Random random = new Random(1);
    for (int i = 0; i < LoadSplit.SAMPLES_MIN; i++) {
      add(Long.toHexString(random.nextLong()), 1, 1);
    }
    assertThat(points(1_001)).hasSize(2);
  }

  @Test
  void aRangeThatHasJustBecomeHotIsCutAtOnce() {
    samples.add(new LoadSample(bytes("a"), 10, 0));
    for (int i = 0; i < 300; i++) {
      samples.add(new LoadSample(bytes("m" + i % 10), 1, 1 + i / 100));
    }
    assertThat(points(1_001)).hasSize(2);
  }

  @Test
  void aWriterThatGoesRoundAndRoundIsShared() {
    for (int i = 0; i < 200; i++) {
      samples.add(new LoadSample(bytes("m" + (100 + i % 100)), 1, i / 50));
    }
    assertThat(points(1_001)).hasSize(2);
  }

  @Test
  void loadTakesOnlyHalfOfThePartitionsThatANodeMayHave() {
    CatalogImage image = with(CatalogImage.EMPTY, "hot", 1, "n1");
    image = with(image, "idle", CatalogImage.NODE_PARTITIONS_MAX / 2 - 2, "n1");
    image = with(image, "elsewhere", CatalogImage.NODE_PARTITIONS_MAX / 2, "n2");
    assertThat(LoadSplit.crowdedNode(image, 1)).isEmpty();
    assertThat(LoadSplit.crowdedNode(with(image, "more", 1, "n1"), 1)).contains("n1");
  }

  private static CatalogImage with(CatalogImage image, String name, int partitions, String node) {
    CreateStore.Builder store =
        CreateStore.newBuilder()
            .setName(name)
            .setOptions(StoreOptions.newBuilder().setReplicas(1))
            .addNodes(node);
    for (int i = 1; i < partitions; i++) {
      store.addSplitPoints(ByteString.copyFromUtf8("%05d".formatted(i)));
    }
    CatalogTransition created =
        image.apply(CatalogChange.newBuilder().setCreateStore(store).build(), 1);
    assertThat(created.outcome().hasDone()).isTrue();
    return created.image();
  }

  /** Names that are written to once each, one after the other. */
  private void addPassing(int step, int count) {
    for (int i = 0; i < count; i++) {
      samples.add(
          new LoadSample(bytes("m" + (5_000 + step * i)), 1, i * LoadHistory.SECONDS / count));
    }
  }

  /** Samples are of all seconds in turn. */
  private void add(String timeline, int count, int weight) {
    for (int i = 0; i < count; i++) {
      samples.add(new LoadSample(bytes(timeline), weight, samples.size() % LoadHistory.SECONDS));
    }
  }

  private LoadSplit split(long load) {
    // Their order must not matter.
    Collections.shuffle(samples, new Random(load));
    return LoadSplit.of(load, MAX, NODES, samples).orElseThrow();
  }

  private List<String> points(long load) {
    return split(load).splitPoints().stream()
        .map(point -> new String(point, StandardCharsets.UTF_8))
        .toList();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
