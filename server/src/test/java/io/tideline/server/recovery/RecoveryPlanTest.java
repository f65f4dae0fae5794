package io.tideline.server.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.tideline.manager.CatalogImage;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.NodeCopies;
import io.tideline.proto.internal.v1.RecoverResponse;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RecoveryPlanTest {

  /** Node b has merged partitions 2 and 3 into 4, and its catalog, which says so, is damaged. */
  @Test
  void itNamesThePartitionsThatOnlyADamagedCatalogKnows() throws Exception {
    CatalogImage image = CatalogImage.EMPTY;
    for (String change :
        List.of(
            "create_store { name: 'chat' options { replicas: 1 } split_points: ['f', 'm'] nodes: 'b' }",
            "store_ready: 1")) {
      image = image.apply(TextFormat.parse(change, CatalogChange.class), 1_000).image();
    }
    NodeCopies behind =
        TextFormat.parse(
            "node_id: 'a' data_id: 'a' copies { partition_id: 0 last_index: 5 }", NodeCopies.class);
    NodeCopies ahead =
        TextFormat.parse(
            """
            node_id: 'b' data_id: 'b'
            copies { partition_id: 0 last_index: 9 damaged: true }
            copies { partition_id: 1 last_index: 3 }
            copies { partition_id: 4 last_index: 7 }
            """,
            NodeCopies.class);
    List<ClusterNode> nodes =
        Stream.of("a", "b", "c").map(id -> ClusterNode.newBuilder().setNodeId(id).build()).toList();

    RecoverResponse plan =
        new RecoveryPlan(image, nodes, new Survivors(List.of(behind, ahead)), List.of(), 2_000)
            .describe();

    assertThat(plan.getCatalogNode()).isEqualTo("a");
    assertThat(plan.getUnknownPartitionsList()).containsExactly(4L);
  }
}
