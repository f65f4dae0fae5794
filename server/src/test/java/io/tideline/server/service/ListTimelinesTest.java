package io.tideline.server.service;

import static io.tideline.server.node.TestNode.message;
import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.DeleteTimelineRequest;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.ListTimelinesRequest;
import io.tideline.proto.v1.ListTimelinesResponse;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ListTimelinesTest {

  private static final List<String> NAMES = List.of("a", "b", "g", "h", "z");

  @TempDir private static Path directory;
  private static TestNode node;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory);
    node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE, "g", "x", "y");
    NAMES.reversed().forEach(name -> node.append("im", name, "hello"));
    var _ =
        node.timelines()
            .deleteTimeline(
                DeleteTimelineRequest.newBuilder()
                    .setStore("im")
                    .setTimeline(timeline("b"))
                    .build());
    var _ =
        node.metas()
            .putMeta(
                PutMetaRequest.newBuilder()
                    .setStore("im")
                    .setTimeline(timeline("only meta"))
                    .setFields(message("m"))
                    .build());
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void allThatEverHadAnEntryAreListedInOrder() {
    for (int limit = 1; limit <= NAMES.size() + 1; limit++) {
      assertThat(all(node, request().setLimit(limit))).isEqualTo(NAMES);
      assertThat(all(node, request().setLimit(limit).setBackward(true)))
          .isEqualTo(NAMES.reversed());
    }
    assertThat(all(node, request().setStart(timeline("b")).setEnd(timeline("h"))))
        .containsExactly("b", "g");
    assertThat(all(node, request().addPrefix(timeline("h").getFields(0)))).containsExactly("h");
  }

  @Test
  void backwardTheSameRangeIsListed() {
    assertThat(all(node, request().setStart(timeline("b")).setEnd(timeline("h")).setBackward(true)))
        .containsExactly("g", "b");
    assertThat(node.timelines().listTimelines(request().setBackward(true).build()).getBackward())
        .isTrue();
  }

  @Test
  void aTokenOfTheOtherDirectionIsRefused() {
    for (boolean isBackward : new boolean[] {false, true}) {
      ListTimelinesRequest.Builder request = request().setLimit(1).setBackward(isBackward);
      request.setPageToken(node.timelines().listTimelines(request.build()).getNextPageToken());
      Refusals.assertRefused(
          ErrorReason.ERROR_REASON_INVALID_TOKEN,
          () -> node.timelines().listTimelines(request.setBackward(!isBackward).build()));
    }
  }

  @Test
  void headsAreThoseThatHeadsTells() {
    for (TimelineHead head : node.timelines().listTimelines(request().build()).getHeadsList()) {
      HeadsRequest one =
          HeadsRequest.newBuilder().setStore("im").addTimelines(head.getTimeline()).build();
      assertThat(head).isEqualTo(node.timelines().heads(one).getResults(0).getHead());
    }
  }

  @Test
  void theHalvesOfASplitShowEachTimelineOnce() {
    node.createStore("cut", SequenceMode.SEQUENCE_MODE_DENSE);
    NAMES.forEach(name -> node.append("cut", name, "hello"));
    long id = node.partitions("cut").getFirst().getPartition().getPartitionId();
    var _ =
        node.admin()
            .splitPartition(
                SplitPartitionRequest.newBuilder()
                    .setPartitionId(id)
                    .setSplitPoint(timeline("g"))
                    .build());
    assertThat(all(node, request().setStore("cut").setLimit(100))).isEqualTo(NAMES);
  }

  @Test
  void wrongLimitsAndTokensAreRefused() {
    Refusals.assertRefused(
        ErrorReason.ERROR_REASON_OUT_OF_RANGE,
        () -> node.timelines().listTimelines(request().setLimit(0).build()));
    Refusals.assertRefused(
        ErrorReason.ERROR_REASON_INVALID_TOKEN,
        () ->
            node.timelines()
                .listTimelines(request().setPageToken(ByteString.copyFromUtf8("x")).build()));
  }

  private static ListTimelinesRequest.Builder request() {
    return ListTimelinesRequest.newBuilder().setStore("im");
  }

  /** The names on all pages. */
  static List<String> all(TestNode of, ListTimelinesRequest.Builder request) {
    List<String> names = new ArrayList<>();
    ListTimelinesResponse page;
    do {
      page = of.timelines().listTimelines(request.build());
      assertThat(page.getHeadsCount())
          .isLessThanOrEqualTo(request.hasLimit() ? request.getLimit() : 100);
      page.getHeadsList()
          .forEach(head -> names.add(head.getTimeline().getFields(0).getStringValue()));
      request.setPageToken(page.getNextPageToken());
    } while (page.getStatus() == CoverageStatus.COVERAGE_STATUS_MORE);
    assertThat(page.getNextPageToken()).isEmpty();
    return names;
  }
}
