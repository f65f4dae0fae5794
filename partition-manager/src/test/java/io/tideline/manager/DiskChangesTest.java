package io.tideline.manager;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import com.google.protobuf.TextFormat.ParseException;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CatalogOutcome;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the catalog does when a node has a new disk. */
final class DiskChangesTest {

  private CatalogImage image = CatalogImage.EMPTY;

  /** Partitions 1 to 5 on n1, n2 and n3; n1 has told of its disk "a". */
  @BeforeEach
  void createStore() {
    create("chat", "replicas: 3", "nodes: ['n1', 'n2', 'n3'] split_points: ['d', 'g', 'p', 't']");
    done("store_ready: 1");
    disk("", "a");
    assertThat(image.changing()).as("a first disk replaces none").isEmpty();
  }

  @Test
  void eachCopyGetsAHigherIncarnationOncePerDisk() {
    disk("a", "b");
    assertThat(renewing()).containsExactly(1L, 2L, 3L, 4L, 5L);
    assertThat(members(1).incarnation("n1")).isEqualTo(2);
    assertThat(members(1).incarnation("n2")).isEqualTo(1);
    PartitionDescriptor one = image.partition(1).orElseThrow();
    assertThat(PartitionDescriptor.of(one.toRecord(false))).isEqualTo(one);

    disk("a", "b");
    disk("b", "b");
    assertThat(members(1).incarnation("n1")).as("repeated").isEqualTo(2);
    disk("b", "c");
    disk("a", "b");
    disk("", "a");
    assertThat(image.diskOf("n1")).as("late").isEqualTo("c");
    assertThat(members(1).incarnation("n1")).isEqualTo(3);

    renewed(1, 2);
    assertThat(members(1).renewing()).as("of the disk before").containsExactly("n1");
    renewed(1, 3);
    assertThat(image.changing()).hasSize(4);
    assertThat(members(1).incarnation("n1")).isEqualTo(3);
  }

  @Test
  void copiesKeepTheirNamesWhereOthersAreNoMajorityOrAChangeIsUnderWay() {
    create("pair", "replicas: 2", "nodes: ['n1', 'n2']");
    done("store_ready: 2");
    create("only", "replicas: 1", "nodes: 'n1'");
    done("store_ready: 3");
    create("unfinished", "replicas: 3", "nodes: ['n1', 'n2', 'n3']");
    done("begin_split { partition_id: 1 split_points: 'b' }");
    done("begin_merge { left_partition_id: 2 right_partition_id: 3 }");
    done("begin_move { partition_id: 4 from: 'n2' to: 'n4' }");
    disk("a", "b");
    assertThat(renewing()).containsExactly(5L);

    done("end_split: 1");
    disk("b", "c");
    assertThat(renewing()).as("the parts are yet to be made").containsExactly(5L);
    done("forget_partition: 1");
    disk("c", "d");
    assertThat(renewing()).containsExactly(5L, 9L, 10L);
  }

  @Test
  void copiesOfADroppedStoreAreRenewedOnceItCanBeRecovered() {
    done("drop_store { name: 'chat' }");
    disk("a", "b");
    assertThat(members(1).renewing()).as("as the nodes of 0.2 apply it").isEmpty();

    done("activate_version { version: %d }".formatted(ClusterVersion.V0_3.number()));
    disk("b", "c");
    assertThat(members(1).renewing()).containsExactly("n1");
    renewed(1, 2);
    assertThat(image.changing()).hasSize(4);
  }

  @Test
  void splitsMergesAndACopyLessWait() {
    disk("a", "b");
    done("alter_store { name: 'chat' options { replicas: 2 } update_fields: 'replicas' }");
    List<String> waiting =
        List.of(
            "begin_split { partition_id: 1 split_points: 'b' }",
            "begin_merge { left_partition_id: 2 right_partition_id: 3 }",
            "begin_move { partition_id: 4 from: 'n2' }");
    for (String change : waiting) {
      assertThat(apply(change).getInvalid().getProblem()).contains("a new disk of n1");
    }
    renewing().forEach(id -> renewed(id, 2));
    waiting.forEach(this::done);
  }

  /** Opened empty under the name of the disk before, it would forget what that has promised. */
  @Test
  void aCopyThatIsRenewedGetsANewNameAlsoDuringAMoveAndMayLeave() {
    disk("a", "b");
    done("begin_move { partition_id: 1 from: 'n1' to: 'n4' }");
    disk("b", "c");
    assertThat(members(1).incarnation("n1")).isEqualTo(4);
    done("move_step { partition_id: 1 from: 'n1' to: 'n4' incarnation: 3 stage: REPLACED }");
    assertThat(members(1).nodes()).containsExactlyInAnyOrder("n2", "n3", "n4");
    assertThat(members(1).renewing()).isEmpty();
  }

  private void create(String name, String options, String more) {
    done("create_store { name: '%s' options { %s } %s }".formatted(name, options, more));
  }

  private void disk(String replaces, String dataId) {
    done(
        "new_disk { disk { node_id: 'n1' data_id: '%s' } replaces: '%s' }"
            .formatted(dataId, replaces));
  }

  private void renewed(long id, int incarnation) {
    done(
        "copy_renewed { partition_id: %d member { node_id: 'n1' incarnation: %d } }"
            .formatted(id, incarnation));
  }

  private List<Long> renewing() {
    return image.on("n1").stream()
        .filter(partition -> partition.members().renewing().contains("n1"))
        .map(PartitionDescriptor::partitionId)
        .toList();
  }

  private PartitionMembers members(long id) {
    return image.partition(id).orElseThrow().members();
  }

  private void done(String change) {
    CatalogOutcome outcome = apply(change);
    assertThat(outcome.hasDone() || outcome.hasNodes()).as("%s", outcome).isTrue();
  }

  private CatalogOutcome apply(String change) {
    try {
      CatalogTransition made = image.apply(TextFormat.parse(change, CatalogChange.class), 1_000);
      image = made.image();
      return made.outcome();
    } catch (ParseException e) {
      throw new AssertionError(change, e);
    }
  }
}
