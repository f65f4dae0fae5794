package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.FanOutRequest;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Partitions with more than {@code partition.split_bytes} in their files. */
@Tag("long")
final class SplitBySizeTest {

  private static final int ROWS = 40;

  /** Random, in hex. Together the rows have between one and two limits. */
  private static final int ROW_BYTES = 6 << 10;

  @TempDir private Path directory;

  private final Random random = new Random(3);

  @Test
  void aLargePartitionIsHalvedUnlessItIsOneTimelineOrMostlyReceipts() throws Exception {
    try (TestNode node =
        TestNode.start(
            TestNode.config(directory).with("partition.split_bytes=300KiB"),
            InstantSource.system())) {
      // First, so that they are looked at first: they must not keep the last one waiting.
      fillWithReceipts(node, "receipts");
      node.createStore("one", SequenceMode.SEQUENCE_MODE_DENSE);
      node.createStore("many", SequenceMode.SEQUENCE_MODE_DENSE);
      for (int i = 0; i < ROWS; i++) {
        node.append("one", "only", text());
        node.append("many", name(i), text());
      }
      var _ = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());

      await().atMost(Duration.ofMinutes(1)).until(() -> node.partitions("many").size() > 1);

      String boundary =
          node.partitions("many").getLast().getPartition().getStartKey().toStringUtf8();
      assertThat(boundary.replaceAll("\\p{Cntrl}", "")).isBetween(name(15), name(25));
      assertThat(node.partitions("one")).hasSize(1);
      assertThat(node.partitions("receipts")).hasSize(1);
      assertThat(node.partitions("receipts").getFirst().getTableBytes()).isGreaterThan(300 << 10);
      for (int i = 0; i < ROWS; i++) {
        assertThat(node.append("many", name(i), "after")).isEqualTo(2);
        assertThat(node.scanned("many", name(i))).isEqualTo(2);
      }
    }
  }

  /** Each timeline keeps one entry, and the keys of all. */
  private static void fillWithReceipts(TestNode node, String store) {
    node.createStore(
        store,
        StoreOptions.newBuilder()
            .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
            .setRetentionMaxEntries(1)
            .build());
    var _ = node.append(store, name(0), "waits for the leader");
    FanOutRequest.Builder fanOut =
        FanOutRequest.newBuilder().setInboxStore(store).setMessage(TestNode.message("x"));
    for (int i = 0; i < 400; i++) {
      fanOut.addInboxes(TestNode.timeline(name(i)));
    }
    for (int i = 0; i < 60; i++) {
      var _ = node.timelines().fanOut(fanOut.setMessageKey("key" + i).build());
    }
  }

  private static String name(int number) {
    return "t%02d".formatted(number);
  }

  private String text() {
    byte[] bytes = new byte[ROW_BYTES];
    random.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }
}
