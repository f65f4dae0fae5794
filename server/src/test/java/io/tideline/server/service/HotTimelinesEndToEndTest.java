package io.tideline.server.service;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_HOT_TIMELINE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.BatchAppendResponse;
import io.tideline.proto.v1.BatchAppendResult;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FanOutRequest;
import io.tideline.proto.v1.FanOutResponse;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.HotTimeline;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.ListHotTimelinesRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.Transient;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Operators see which timelines a node has most to do for, however little that is. */
class HotTimelinesEndToEndTest {

  @TempDir Path directory;

  @Tag("slow")
  @Test
  void theBusiestTimelineComesFirst() throws Exception {
    try (TestNode node = TestNode.start(directory.resolve("data"))) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE, "m");
      AtomicBoolean over = new AtomicBoolean();
      Thread writer =
          Thread.ofVirtual()
              .start(
                  () -> {
                    for (int i = 0; !over.get(); i++) {
                      node.append("im", i % 4 == 0 ? "cold" : "hot", "m");
                    }
                  });
      try {
        await()
            .atMost(Duration.ofSeconds(60))
            .untilAsserted(
                () -> {
                  List<HotTimeline> hottest = list(node, 0, 0);
                  assertThat(hottest).hasSize(2);
                  HotTimeline first = hottest.getFirst();
                  assertThat(first.getTimeline()).isEqualTo(TestNode.timeline("hot"));
                  assertThat(first.getStore()).isEqualTo("im");
                  assertThat(first.getNodeId()).isEqualTo("node-1");
                  assertThat(first.getWritesPerSecond()).isPositive();
                  assertThat(first.getShare()).isCloseTo(0.75, within(0.15));
                });
        assertThat(list(node, 0, 1)).hasSize(1);
        long partition = list(node, 0, 1).getFirst().getPartitionId();
        assertThat(list(node, partition, 0)).hasSize(2);
      } finally {
        over.set(true);
        writer.join();
      }
    }
  }

  @Tag("slow")
  @Test
  void anErasedTimelineIsNotNamed() throws Exception {
    try (TestNode node = TestNode.start(directory.resolve("data"))) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      appendUntilListed(node, "erased");
      var _ =
          ErasureServiceGrpc.newBlockingStub(node.channel())
              .erase(
                  EraseRequest.newBuilder()
                      .setStore("im")
                      .addTimelines(TestNode.timeline("erased"))
                      .build());
      assertThat(appendUntilListed(node, "other")).containsExactly(TestNode.timeline("other"));
    }
  }

  private static List<TimelineId> appendUntilListed(TestNode node, String timeline) {
    return await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> {
              node.append("im", timeline, "m");
              return list(node, 0, 0).stream().map(HotTimeline::getTimeline).toList();
            },
            listed -> listed.contains(TestNode.timeline(timeline)));
  }

  /** So that one timeline cannot take all that the node can do. */
  @Tag("slow")
  @Test
  void aTimelineWithTooManyEntriesIsRefusedAloneAndForAMoment() throws Exception {
    NodeConfig config =
        TestNode.config(directory.resolve("data")).with("partition.timeline_entries_max=20");
    try (TestNode node = TestNode.start(config, InstantSource.system())) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      BatchAppendRequest batch =
          BatchAppendRequest.newBuilder()
              .setStore("im")
              .addAllItems(Collections.nCopies(100, item("hot")))
              .addItems(item("other"))
              .build();
      AtomicLong written = new AtomicLong();
      BatchAppendResponse refused =
          await()
              .atMost(Duration.ofSeconds(60))
              .until(
                  () -> {
                    BatchAppendResponse answer = node.timelines().batchAppend(batch);
                    written.addAndGet(
                        answer.getResultsList().stream().filter(BatchAppendResult::hasOk).count());
                    return answer;
                  },
                  answer -> answer.getResults(0).hasError());
      assertThat(refused.getResults(100).hasOk()).as("the other timeline's").isTrue();
      ItemError error = refused.getResults(0).getError();
      assertThat(error.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED.value());
      assertThat(error.getDetail().getReason()).isEqualTo(ERROR_REASON_HOT_TIMELINE);
      assertThat(error.getDetail().getRetryAfterMs()).isPositive();

      ErrorDetail alone =
          Refusals.assertRefused(
              ERROR_REASON_HOT_TIMELINE,
              () -> node.timelines().append(TestNode.appending("im", "hot", "m")));
      assertThat(alone.getLimit()).isEqualTo("20");
      assertThat(alone.getRetryAfterMs()).isBetween(1L, 5_000L);

      FanOutResponse fannedOut =
          node.timelines()
              .fanOut(
                  FanOutRequest.newBuilder()
                      .setMessageKey("k")
                      .setMessage(TestNode.message("m"))
                      .setInboxStore("im")
                      .addInboxes(TestNode.timeline("hot"))
                      .addInboxes(TestNode.timeline("other"))
                      .build());
      assertThat(fannedOut.getInboxes(0).getError().getDetail().getReason())
          .isEqualTo(ERROR_REASON_HOT_TIMELINE);
      assertThat(fannedOut.getInboxes(1).hasOk()).isTrue();

      node.appendDespite(
          Transient.reasons(ErrorReason.ERROR_REASON_HOT_TIMELINE), "im", "hot", "m");
      long entries =
          node
              .timelines()
              .heads(
                  HeadsRequest.newBuilder()
                      .setStore("im")
                      .addTimelines(TestNode.timeline("hot"))
                      .addTimelines(TestNode.timeline("other"))
                      .build())
              .getResultsList()
              .stream()
              .mapToLong(head -> head.getHead().getLastSequenceId())
              .sum();
      assertThat(entries).as("what was refused is not there").isEqualTo(written.get() + 2);
    }
  }

  private static BatchAppendItem item(String timeline) {
    return BatchAppendItem.newBuilder()
        .setTimeline(TestNode.timeline(timeline))
        .setMessage(TestNode.message("m"))
        .build();
  }

  @Test
  void wrongRequestsAreRefused() throws Exception {
    try (TestNode node = TestNode.start(directory.resolve("data"))) {
      Refusals.assertRefused(ERROR_REASON_OUT_OF_RANGE, () -> list(node, 0, 101));
      Refusals.assertRefused(ERROR_REASON_OUT_OF_RANGE, () -> list(node, -1, 0));
      Refusals.assertRefused(ERROR_REASON_PARTITION_NOT_FOUND, () -> list(node, 99, 0));
    }
  }

  private static List<HotTimeline> list(TestNode node, long partitionId, int limit) {
    return node.admin()
        .listHotTimelines(
            ListHotTimelinesRequest.newBuilder()
                .setPartitionId(partitionId)
                .setLimit(limit)
                .setAllNodes(true)
                .build())
        .getTimelinesList();
  }
}
