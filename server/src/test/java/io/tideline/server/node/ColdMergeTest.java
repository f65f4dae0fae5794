package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SetBalanceRequest;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.server.Transient;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Partitions that nobody needs are merged by themselves. */
final class ColdMergeTest {

  @TempDir Path directory;

  @Tag("long")
  @Test
  void partsOfASplitAreMergedAgainWhenTheyAreQuietForLong() throws Exception {
    try (TestNode node =
        TestNode.start(
            TestNode.config(directory).with("partition.merge_after_ms=2s"),
            InstantSource.system())) {
      node.createStore("made", SequenceMode.SEQUENCE_MODE_DENSE, "m");
      node.createStore("split", SequenceMode.SEQUENCE_MODE_DENSE);
      node.append("split", "a", "one");
      node.append("split", "z", "one");
      // Nothing is merged while balancing is off.
      var _ = node.admin().setBalance(SetBalanceRequest.getDefaultInstance());
      for (String point : new String[] {"m", "t"}) {
        PartitionStatus last = node.partitions("split").getLast();
        var _ =
            node.admin()
                .splitPartition(
                    SplitPartitionRequest.newBuilder()
                        .setPartitionId(last.getPartition().getPartitionId())
                        .setSplitPoint(TestNode.timeline(point))
                        .build());
      }
      assertThat(node.partitions("split")).hasSize(3);
      var _ = node.admin().setBalance(SetBalanceRequest.newBuilder().setEnabled(true).build());
      await().atMost(Duration.ofSeconds(60)).until(() -> node.partitions("split").size() == 1);
      // The merged partition is made at this moment.
      assertThat(node.appendDespite(Transient.FAILOVER, "split", "z", "two")).isEqualTo(2);
      assertThat(node.scanned("split", "a")).isEqualTo(1);
      assertThat(node.partitions("made")).as("as it was created").hasSize(2);
    }
  }
}
