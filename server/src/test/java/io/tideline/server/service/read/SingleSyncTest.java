package io.tideline.server.service.read;

import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.DeleteTimelineRequest;
import io.tideline.proto.v1.ReadConsistency;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.SyncResponse;
import io.tideline.proto.v1.SyncResult;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.call.SessionToken;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A timeline that is synced alone gets the bytes that it gets beside another. The other one never
 * had an entry and is in the same partition, so it changes neither the budget nor the token.
 */
@Tag("slow")
final class SingleSyncTest {

  private static final List<String> TIMELINES = List.of("plain", "trimmed", "edited", "deleted");
  private static final int ENTRIES = 6;

  /** Leaves the fields of a reply as they are on the wire. */
  private static final MethodDescriptor<SyncRequest, Empty> SYNC =
      TimelineServiceGrpc.getSyncMethod().toBuilder(
              ProtoUtils.marshaller(SyncRequest.getDefaultInstance()),
              ProtoUtils.marshaller(Empty.getDefaultInstance()))
          .build();

  @TempDir private Path directory;

  /** The encoded result of the first timeline, and the token. */
  private record Wire(ByteString result, ByteString token) {}

  @ParameterizedTest
  @EnumSource(names = {"SEQUENCE_MODE_DENSE", "SEQUENCE_MODE_MONOTONIC"})
  void aTimelineAloneIsAnsweredAsAmongOthers(SequenceMode mode) throws Exception {
    try (TestNode node = TestNode.start(directory)) {
      node.createStore("im", mode);
      List<Long> ids = fill(node);
      SplittableRandom random = new SplittableRandom(1);
      Set<CoverageStatus> statuses = EnumSet.noneOf(CoverageStatus.class);
      int empty = 0;
      for (int i = 0; i < 200; i++) {
        SyncRequest request = request(random, ids);
        SyncResult result = SyncResult.parseFrom(assertSameBytes(node, request).result());
        statuses.add(result.getCoverage().getStatus());
        empty += result.getEntriesCount() == 0 ? 1 : 0;
      }
      assertThat(statuses)
          .containsExactlyInAnyOrder(
              CoverageStatus.COVERAGE_STATUS_COMPLETE,
              CoverageStatus.COVERAGE_STATUS_MORE,
              CoverageStatus.COVERAGE_STATUS_TRIMMED);
      assertThat(empty).isBetween(20, 180);
    }
  }

  /** Returns the ids, in turn by timeline. */
  private static List<Long> fill(TestNode node) {
    List<Long> ids = new ArrayList<>();
    for (int i = 0; i < ENTRIES; i++) {
      for (String name : TIMELINES) {
        ids.add(node.append("im", name, "x".repeat(1 + 60 * i)));
      }
    }
    int third = 2 * TIMELINES.size();
    var _ =
        node.timelines()
            .trim(
                TrimRequest.newBuilder()
                    .setStore("im")
                    .setTimeline(timeline("trimmed"))
                    .setThroughSequenceId(ids.get(third + TIMELINES.indexOf("trimmed")))
                    .build());
    var _ =
        node.timelines()
            .delete(
                DeleteRequest.newBuilder()
                    .setStore("im")
                    .setTimeline(timeline("edited"))
                    .setSequenceId(ids.get(third + TIMELINES.indexOf("edited")))
                    .build());
    var _ =
        node.timelines()
            .deleteTimeline(
                DeleteTimelineRequest.newBuilder()
                    .setStore("im")
                    .setTimeline(timeline("deleted"))
                    .build());
    return ids;
  }

  private static SyncRequest request(SplittableRandom random, List<Long> ids) {
    SyncRequest.Builder request = SyncRequest.newBuilder().setStore("im");
    int which = random.nextInt(TIMELINES.size() + 1);
    SyncPosition.Builder position =
        request
            .addPositionsBuilder()
            .setTimeline(timeline(which < TIMELINES.size() ? TIMELINES.get(which) : "unknown"));
    if (random.nextInt(5) > 0) {
      position.setAfterSequenceId(ids.get(random.nextInt(ids.size())) + random.nextInt(-1, 2));
    }
    switch (random.nextInt(6)) {
      case 0 -> request.setLimit(random.nextInt(1, ENTRIES));
      case 1 -> request.setLimitPerTimeline(random.nextInt(1, ENTRIES));
      case 2 -> request.setLimitBytes(random.nextInt(1, 600));
      case 3 -> request.getProjectionBuilder().setIdsOnly(true);
      default -> {}
    }
    switch (random.nextInt(4)) {
      case 0 -> request.getReadBuilder().setConsistency(ReadConsistency.READ_CONSISTENCY_LEASE);
      case 1 -> request.getReadBuilder().setSessionToken(SessionToken.of(1_000, 5));
      default -> {}
    }
    return request.build();
  }

  /** Asks again if the node has written a log entry meanwhile, which changes the token. */
  private static Wire assertSameBytes(TestNode node, SyncRequest alone) {
    SyncRequest both =
        alone.toBuilder()
            .addPositions(SyncPosition.newBuilder().setTimeline(timeline("other")))
            .build();
    while (true) {
      Wire before = call(node, both);
      Wire single = call(node, alone);
      if (before.token().equals(call(node, both).token())) {
        assertThat(single).as("%s", alone).isEqualTo(before);
        return single;
      }
    }
  }

  private static Wire call(TestNode node, SyncRequest request) {
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(60, TimeUnit.SECONDS);
    UnknownFieldSet fields =
        ClientCalls.blockingUnaryCall(node.channel(), SYNC, options, request).getUnknownFields();
    List<ByteString> results =
        fields.getField(SyncResponse.RESULTS_FIELD_NUMBER).getLengthDelimitedList();
    List<ByteString> tokens =
        fields.getField(SyncResponse.SESSION_TOKEN_FIELD_NUMBER).getLengthDelimitedList();
    assertThat(fields.asMap()).hasSize(2);
    assertThat(results).hasSize(request.getPositionsCount());
    assertThat(tokens).hasSize(1);
    return new Wire(results.getFirst(), tokens.getFirst());
  }
}
