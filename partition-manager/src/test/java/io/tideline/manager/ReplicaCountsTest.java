package io.tideline.manager;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CatalogOutcome;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ReplicaCountsTest {
  private CatalogImage image = CatalogImage.EMPTY;

  @Test
  void anUnsetCountRisesWithTheThirdNodeAndAChosenOneStays() throws Exception {
    activate(ClusterVersion.V0_8, "n1");
    create("unset", "replicas_goal: 3");
    create("chosen", "");

    join("n2");
    assertThat(replicas("unset")).isOne();
    join("n3");
    assertThat(replicas("unset")).isEqualTo(3);
    join("n4");
    join("n5");

    assertThat(replicas("unset")).isEqualTo(3);
    assertThat(replicas("chosen")).isOne();
  }

  @Test
  void aStoreOfAnEarlierVersionFollowsFromFinalizeOn() throws Exception {
    foundWithThree();
    activate(ClusterVersion.V0_7, "n1", "n2", "n3");
    create("old", "");
    assertThat(replicas("old")).isOne();

    activate(ClusterVersion.V0_8, "n1", "n2", "n3");

    assertThat(replicas("old")).isEqualTo(3);
  }

  @Test
  void aCountThatIsChosenInTheFirstMomentOfANewClusterStays() throws Exception {
    foundWithThree();
    create("early", "");

    activate(ClusterVersion.V0_8, "n1", "n2", "n3");

    assertThat(replicas("early")).isOne();
  }

  @Test
  void anAlterationChoosesTheCountOrLetsItFollowAgain() throws Exception {
    activate(ClusterVersion.V0_8, "n1");
    create("chat", "replicas_goal: 3");
    String alter = "alter_store { name: 'chat' options { replicas: 1 } update_fields: '%s' %s }";
    apply(alter.formatted("replicas", ""));
    join("n2");
    join("n3");
    apply(alter.formatted("ttl_ms", ""));
    assertThat(replicas("chat")).isOne();

    apply(alter.formatted("replicas", "replicas_goal: 3"));

    assertThat(replicas("chat")).isEqualTo(3);
  }

  @Test
  void drainedNodesDoNotCountAndARestoredStoreReachesItsFormerCount() throws Exception {
    activate(ClusterVersion.V0_8, "n1");
    join("n2");
    apply("drain_node { node_id: 'n2' drain: true nodes: ['n1', 'n2'] }");
    join("n3");
    long id =
        apply(
                "begin_restore { store { name: 'back' options { replicas: 1 } nodes: 'n1'"
                    + " replicas_goal: 5 } }")
            .getDone()
            .getStoreId();
    apply("end_restore { store_ids: %d }".formatted(id));
    assertThat(replicas("back")).isOne();

    apply("drain_node { node_id: 'n2' }");
    assertThat(replicas("back")).isEqualTo(3);
    join("n4");
    join("n5");

    assertThat(replicas("back")).isEqualTo(5);
  }

  @Test
  void nodesWithoutTheStoresDisksDoNotCount() throws Exception {
    activate(ClusterVersion.V0_8, "n1");
    create("cold", "replicas_goal: 3");
    apply(
        "alter_store { name: 'cold' options { storage_type: STORAGE_TYPE_HDD }"
            + " update_fields: 'storage_type' }");
    join("n2");
    join("n3");
    apply("label_node { node_id: 'n1' media: HDD }");
    apply("label_node { node_id: 'n2' media: HDD }");
    assertThat(replicas("cold")).isOne();

    apply("label_node { node_id: 'n3' media: HDD }");

    assertThat(replicas("cold")).isEqualTo(3);
  }

  private void foundWithThree() throws Exception {
    for (String founder : List.of("n1", "n2", "n3")) {
      apply("new_disk { disk { node_id: '%s' data_id: 'd' } }".formatted(founder));
    }
  }

  private void activate(ClusterVersion version, String... nodes) throws Exception {
    apply(
        "activate_version { version: %d nodes: ['%s'] }"
            .formatted(version.number(), String.join("', '", nodes)));
  }

  private void create(String name, String goal) throws Exception {
    String create = "create_store { name: '%s' options { replicas: 1 } nodes: 'n1' %s }";
    apply("store_ready: " + apply(create.formatted(name, goal)).getDone().getStoreId());
  }

  private void join(String node) throws Exception {
    apply(
        "add_node { node { node_id: '%s' } present { node_id: 'n1' incarnation: 1 } }"
            .formatted(node));
  }

  private int replicas(String store) {
    return image.find(store).orElseThrow().options().getReplicas();
  }

  private CatalogOutcome apply(String change) throws Exception {
    CatalogTransition step = image.apply(TextFormat.parse(change, CatalogChange.class), 1_000);
    assertThat(step.outcome().hasInvalid()).as("%s", step.outcome()).isFalse();
    image = step.image();
    return step.outcome();
  }
}
