package io.tideline.server.service.search;

import static io.tideline.server.service.search.Searches.match;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.MoveReplicaRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class MovedIndexTest {

  @Test
  void everyNodeFindsEachWriteOnceAfterTheOnlyReplicaHasMoved(@TempDir Path directory)
      throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3).manual()) {
      StoreOptions.Builder options =
          StoreOptions.newBuilder()
              .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
              .setReplicas(1)
              .setMessageIndex(Searches.CHAT);
      Searches chat = Searches.create(cluster.node(0), "chat", options);
      cluster.awaitSettled();
      TestNode from =
          cluster.nodes().stream().filter(MovedIndexTest::holds).findAny().orElseThrow();
      TestNode to = cluster.nodes().stream().filter(node -> !holds(node)).findAny().orElseThrow();
      chat.append("a", "text", "lunch in a table");
      chat.append("a", "text", "dinner");
      var _ = from.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
      chat.append("b", "text", "lunch in the log");

      var _ =
          from.admin()
              .moveReplica(
                  MoveReplicaRequest.newBuilder()
                      .setPartitionId(
                          from.partitions("chat").getFirst().getPartition().getPartitionId())
                      .setFromNodeId(from.server().info().address().nodeId())
                      .setToNodeId(to.server().info().address().nodeId())
                      .build());
      await("the replica has moved").until(() -> holds(to) && !holds(from));
      cluster.awaitSettled();
      chat.awaitReady();
      to.append("chat", "a", "lunch after the move");

      for (TestNode node : cluster.nodes()) {
        assertThat(new Searches(node, "chat").names(match("lunch")))
            .containsExactlyInAnyOrder("a1", "a3", "b1");
      }
    }
  }

  private static boolean holds(TestNode node) {
    return !node.partitions("chat").isEmpty();
  }
}
