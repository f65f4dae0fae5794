package io.tideline.manager;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import com.google.protobuf.TextFormat.ParseException;
import io.tideline.proto.internal.v1.BeginMove;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.CatalogOutcome.OutcomeCase;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the catalog does when neighbouring partitions are merged. */
final class MergeChangesTest {

  private static final int NODES = 4;

  private CatalogImage image = CatalogImage.EMPTY;

  /** Partitions 1 to 3, each with copies on other two of the four nodes. */
  @BeforeEach
  void createStore() {
    done(
        """
        create_store {
          name: 'chat' identifier_schema { name: 'user' type: IDENTIFIER_TYPE_STRING }
          options { sequence_mode: SEQUENCE_MODE_DENSE dedup_window_ms: 60000 replicas: 2 }
          nodes: ['n0', 'n1', 'n2', 'n3'] split_points: ['g', 'p']
        }""");
    done("store_ready: 1");
  }

  @Test
  void aPartitionTakesThePlaceOfTwoOnceAllCopiesAreSealed() {
    align(1, 2);
    StoreDescriptor planned = done(begin(1, 2));
    assertThat(ids(planned)).containsExactly(1L, 2L, 3L);
    assertThat(image.storeOf(4)).as("the id is taken").contains(planned);
    assertThat(done(begin(1, 2))).as("repeated").isEqualTo(planned);
    assertThat(planned.allPartitions().map(PartitionDescriptor::partitionId))
        .containsExactly(1L, 4L, 2L, 3L);

    StoreDescriptor merged = done("end_merge { partition_id: 2 merged_partition_id: 4 }");
    assertThat(ids(merged)).containsExactly(4L, 3L);
    PartitionDescriptor one = merged.partition(4).orElseThrow();
    assertThat(one.start()).isEmpty();
    assertThat(one.end()).isEqualTo(new byte[] {'p'});
    assertThat(one.members().nodes()).isEqualTo(planned.partition(1).orElseThrow().replicas());
    assertThat(done("end_merge { partition_id: 1 merged_partition_id: 4 }")).isEqualTo(merged);
    assertThat(done("give_up_merge { partition_id: 1 merged_partition_id: 4 }"))
        .as("too late")
        .isEqualTo(merged);
    assertThat(done(begin(1, 2))).as("repeated late").isEqualTo(merged);
    assertThat(reloaded()).containsExactlyElementsOf(image.stores());

    assertThat(apply(begin(4, 3)).getInvalid().getProblem()).contains("yet to carry out");
    assertThat(apply(move(4, "n0")).getInvalid().getProblem()).contains("yet to carry out");
    assertThat(done("forget_partition: 2").formerPartitions())
        .as("both, for one alone is of no use")
        .isEmpty();
    assertThat(image.storeOf(1)).isEmpty();
    assertThat(apply("forget_partition: 1").getPartitionNotFound()).isEqualTo(1);
    done(move(4, "n0"));
  }

  @Test
  void aMergeThatWasGivenUpIsOverWhenBothTakeWritesAgain() {
    align(1, 2);
    StoreDescriptor before = image.find("chat").orElseThrow();
    done(begin(1, 2));
    done("give_up_merge { partition_id: 2 merged_partition_id: 4 }");
    assertThat(apply("end_merge { partition_id: 1 merged_partition_id: 4 }").hasInvalid()).isTrue();
    assertThat(apply(begin(1, 2)).getInvalid().getProblem()).contains("in a moment");
    assertThat(image.storeOf(4)).isEmpty();
    assertThat(image.changing()).hasSize(2);
    assertThat(reloaded()).containsExactlyElementsOf(image.stores());

    done("unsealed { partition_id: 1 merged_partition_id: 4 }");
    assertThat(apply(begin(1, 2)).getInvalid().getField()).isEqualTo("right_partition_id");
    done("unsealed { partition_id: 2 merged_partition_id: 4 }");
    assertThat(image.find("chat")).contains(before);

    done(begin(1, 2));
    assertThat(apply("end_merge { partition_id: 1 merged_partition_id: 4 }").getOutcomeCase())
        .as("of the merge before")
        .isEqualTo(OutcomeCase.PARTITION_NOT_FOUND);
    done("give_up_merge { partition_id: 1 merged_partition_id: 4 }");
    done("unsealed { partition_id: 1 merged_partition_id: 5 }");
    assertThat(ids(done("end_merge { partition_id: 1 merged_partition_id: 5 }")))
        .containsExactly(5L, 3L);
  }

  @Test
  void onlyNeighboursThatStayAsTheyAreCanBeMerged() {
    assertThat(apply(begin(1, 9)).getPartitionNotFound()).isEqualTo(9);
    assertThat(apply(begin(9, 1)).getPartitionNotFound()).isEqualTo(9);
    assertThat(apply(begin(1, 3)).getInvalid().getProblem()).contains("not the right neighbour");
    assertThat(apply(begin(2, 1)).getInvalid().getProblem()).contains("not the right neighbour");
    assertThat(apply(begin(1, 1)).getInvalid().getProblem()).contains("not the right neighbour");
    align(1, 2);
    align(3, 2);
    done(begin(1, 2));
    assertThat(apply(begin(2, 3)).getInvalid().getProblem()).contains("other neighbour");
    assertThat(apply("begin_split { partition_id: 1 split_points: 'c' }").getInvalid().getProblem())
        .contains("being merged");
    assertThat(apply(move(2, "n0")).getInvalid().getProblem()).contains("being merged");
    done("end_merge { partition_id: 1 merged_partition_id: 4 }");
    assertThat(apply("begin_split { partition_id: 1 split_points: 'c' }").getPartitionNotFound())
        .isEqualTo(1);
    assertThat(apply(begin(4, 3)).getInvalid().getProblem()).contains("yet to carry out");
    done("begin_split { partition_id: 3 split_points: 't' }");
    done("forget_partition: 1");
    assertThat(apply(begin(4, 3)).getInvalid().getProblem()).contains("being split");
  }

  @Test
  void anImageShowsThePartitionToCome() {
    align(1, 2);
    done(begin(1, 2));
    CatalogImage shown = image.withSuccessors(2);
    assertThat(ids(shown.find("chat").orElseThrow())).containsExactly(4L, 3L);
    assertThat(shown.withSuccessors(1).find("chat")).isEqualTo(shown.find("chat"));
    done("give_up_merge { partition_id: 2 merged_partition_id: 4 }");
    assertThat(image.withSuccessors(2)).isSameAs(image);
  }

  /** Moves copies until both are on the same nodes. */
  private void align(long moving, long staying) {
    List<String> nodes = List.of("n0", "n1", "n2", "n3");
    for (int moves = 0; !MergePlanner.isAligned(partition(moving), partition(staying)); moves++) {
      assertThat(moves).isLessThan(NODES);
      Optional<BeginMove> next =
          MergePlanner.nextMove(
              partition(moving), partition(staying), nodes, (_, _) -> true, Map.of());
      assertThat(next).isPresent();
      move(next.get());
    }
    assertThat(
            MergePlanner.nextMove(
                partition(moving), partition(staying), nodes, (_, _) -> true, Map.of()))
        .isEmpty();
  }

  private void move(BeginMove move) {
    done(CatalogChange.newBuilder().setBeginMove(move).build());
    assertThat(
            MergePlanner.nextMove(
                partition(1), partition(2), List.of("n0"), (_, _) -> true, Map.of()))
        .isEmpty();
    long id = move.getPartitionId();
    done(
        "move_step { partition_id: %d from: '%s' to: '%s' incarnation: %d stage: REPLACED }"
            .formatted(
                id,
                move.getFrom(),
                move.getTo(),
                partition(id).members().incarnation(move.getTo())));
    done("copy_deleted { partition_id: %d node_id: '%s' }".formatted(id, move.getFrom()));
  }

  /** Whoever evens out copies must not part them again. */
  @Test
  void copiesOfPartitionsThatAreMergedMoveOnlyToComeTogether() {
    done(begin(1, 2));
    assertThat(apply("end_merge { partition_id: 1 merged_partition_id: 4 }").hasInvalid())
        .as("copies would be missing")
        .isTrue();
    assertThat(image.withSuccessors(1)).isSameAs(image);
    assertThat(apply(move(1, "n0")).getInvalid().getProblem()).contains("being merged");
    align(1, 2);
    assertThat(apply(move(2, "n0")).getInvalid().getProblem()).contains("being merged");
    assertThat(reloaded()).containsExactlyElementsOf(image.stores());
    StoreDescriptor merged = done("end_merge { partition_id: 1 merged_partition_id: 4 }");
    assertThat(merged.partition(4).orElseThrow().replicas())
        .containsExactlyInAnyOrderElementsOf(partition(2).replicas());
  }

  @Test
  void aMoveThatIsCancelledEndsTheMerge() {
    done(begin(1, 2));
    BeginMove move =
        MergePlanner.nextMove(
                partition(2),
                partition(1),
                List.of("n0", "n1", "n2", "n3"),
                (_, _) -> true,
                Map.of())
            .orElseThrow();
    done(CatalogChange.newBuilder().setBeginMove(move).build());
    done(
        "move_step { partition_id: 2 from: '%s' to: '%s' incarnation: %d stage: CANCELLED }"
            .formatted(
                move.getFrom(), move.getTo(), partition(2).members().incarnation(move.getTo())));
    for (long id : List.of(1L, 2L)) {
      assertThat(partition(id).merge().isGivenUp()).isTrue();
    }
  }

  @Test
  void copiesOfTheLargerOneMoveIfTheSmallerOneHasNowhereToGo() {
    // On n1 and n2, and on n2 and n3.
    assertThat(next(1, 2, "n0", "n1", "n2", "n3")).isEqualTo("1 n1 n3");
    assertThat(next(1, 2, "n0", "n1", "n2")).isEqualTo("2 n3 n1");
    assertThat(next(1, 2, "n0", "n2")).isEmpty();
  }

  private String next(long smaller, long larger, String... usable) {
    return MergePlanner.nextMove(
            partition(smaller), partition(larger), List.of(usable), (_, _) -> true, Map.of())
        .map(move -> move.getPartitionId() + " " + move.getFrom() + " " + move.getTo())
        .orElse("");
  }

  private PartitionDescriptor partition(long id) {
    return image.partition(id).orElseThrow();
  }

  private static List<Long> ids(StoreDescriptor store) {
    return store.partitions().stream().map(PartitionDescriptor::partitionId).toList();
  }

  private static String begin(long left, long right) {
    return "begin_merge { left_partition_id: %d right_partition_id: %d }".formatted(left, right);
  }

  /** From the first of its nodes. */
  private String move(long id, String to) {
    return "begin_move { partition_id: %d from: '%s' to: '%s' }"
        .formatted(id, partition(id).replicas().getFirst(), to);
  }

  private CatalogOutcome apply(String change) {
    try {
      return apply(TextFormat.parse(change, CatalogChange.class));
    } catch (ParseException e) {
      throw new AssertionError(change, e);
    }
  }

  private CatalogOutcome apply(CatalogChange change) {
    CatalogTransition transition = image.apply(change, 1_000);
    assertThat(transition.outcome().hasDone() || transition.delta().isEmpty()).isTrue();
    image = transition.image();
    return transition.outcome();
  }

  private StoreDescriptor done(String change) {
    CatalogOutcome outcome = apply(change);
    assertThat(outcome.hasDone()).as("%s: %s", change, outcome).isTrue();
    return image.find("chat").orElseThrow();
  }

  private void done(CatalogChange change) {
    assertThat(apply(change).hasDone()).isTrue();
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
}
