package io.tideline.server.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.DeleteTimelineRequest;
import io.tideline.proto.v1.FanOutRequest;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The store option {@code bytes_max}. */
@Tag("slow")
final class StoreBytesTest {

  private static final int PARTITION_BYTES = 1_500_000;
  private static final int ENTRIES = 3;

  @TempDir private Path directory;

  @Test
  void aFullStoreTakesNothingMoreOnAnyNodeUntilItsLimitIsRaised() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      TestNode node = cluster.node(0);
      // Neither partition reaches it alone, and they are on different nodes.
      node.createStore(
          "full", StoreOptions.newBuilder().setReplicas(1).setBytesMax(2_500_000).build(), "m");
      node.createStore("other", StoreOptions.newBuilder().setReplicas(1).build());
      Random random = new Random(1);
      for (int i = 0; i < 2 * ENTRIES; i++) {
        byte[] noise = new byte[PARTITION_BYTES / ENTRIES];
        random.nextBytes(noise);
        node.append("full", i % 2 == 0 ? "a" : "z", Base64.getEncoder().encodeToString(noise));
      }
      for (TestNode each : cluster.nodes()) {
        var _ = each.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
      }

      for (TestNode each : cluster.nodes()) {
        await()
            .atMost(Duration.ofSeconds(30))
            .until(() -> catchThrowable(() -> each.append("full", "probe", "hi")) != null);
        for (Runnable adding : adding(each)) {
          assertThatThrownBy(adding::run)
              .hasMessageContainingAll("RESOURCE_EXHAUSTED", "store full", "bytes_max is 2500000");
        }
      }
      assertThat(node.scanned("other", "c")).as("of the fan-outs").isZero();
      assertThat(node.scanned("full", "c")).isZero();
      var _ =
          node.timelines()
              .deleteTimeline(
                  DeleteTimelineRequest.newBuilder()
                      .setStore("full")
                      .setTimeline(TestNode.timeline("probe"))
                      .build());

      var _ =
          node.stores()
              .alterStore(
                  AlterStoreRequest.newBuilder()
                      .setName("full")
                      .setOptions(StoreOptions.newBuilder().setBytesMax(1 << 30))
                      .addUpdateFields("bytes_max")
                      .build());
      adding(node).forEach(Runnable::run);
    }
  }

  private static List<Runnable> adding(TestNode node) {
    TimelineId timeline = TestNode.timeline("c");
    Message message = TestNode.message("hi");
    BatchAppendRequest batch =
        BatchAppendRequest.newBuilder()
            .setStore("full")
            .addItems(BatchAppendItem.newBuilder().setTimeline(timeline).setMessage(message))
            .build();
    PutMetaRequest meta =
        PutMetaRequest.newBuilder()
            .setStore("full")
            .setTimeline(timeline)
            .setFields(message)
            .build();
    return List.of(
        () -> node.append("full", "c", "hi"),
        () -> node.timelines().batchAppend(batch),
        () -> node.metas().putMeta(meta),
        () -> node.timelines().fanOut(fanOut("other", "full")),
        () -> node.timelines().fanOut(fanOut("full", "other")));
  }

  private static FanOutRequest fanOut(String conversations, String inboxes) {
    FanOutRequest.Builder request =
        FanOutRequest.newBuilder()
            .setInboxStore(inboxes)
            .addInboxes(TestNode.timeline("c"))
            .setMessage(TestNode.message("hi"))
            .setMessageKey("from " + conversations);
    request.getConversationBuilder().setStore(conversations).setTimeline(TestNode.timeline("c"));
    return request.build();
  }
}
