package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.tideline.client.testing.FakeServer;
import io.tideline.client.testing.Fault;
import io.tideline.proto.v1.BatchPutMetaRequest;
import io.tideline.proto.v1.BatchPutMetaResponse;
import io.tideline.proto.v1.BatchPutMetaResult;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CommitCursorsResponse;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.ItemError;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What the client sends again of cursors and batches of meta. */
class ItemRetriesTest {

  private static final Message FIELDS = Message.of("role", "member");

  private final ManualClock clock = ManualClock.eager(0.5);
  private final FakeServer server = FakeServer.started();
  private final TidelineClient client =
      TidelineClient.builder().addresses(server.address()).build(clock, () -> {});

  @AfterEach
  void close() {
    client.close();
    server.close();
  }

  private static BatchPutMetaResult failed(Status.Code code, ErrorReason reason) {
    return BatchPutMetaResult.newBuilder()
        .setError(
            ItemError.newBuilder()
                .setCode(code.value())
                .setDetail(ErrorDetail.newBuilder().setReason(reason)))
        .build();
  }

  private List<MetaPutResult> putThree(List<List<BatchPutMetaResult>> answers) {
    Iterator<List<BatchPutMetaResult>> next = answers.iterator();
    server
        .services()
        .script(
            "BatchPutMeta",
            request -> BatchPutMetaResponse.newBuilder().addAllResults(next.next()).build());
    MetaBatch.Builder batch = MetaBatch.builder("chat");
    List.of("a", "b", "c").forEach(name -> batch.put(Identifier.of(name), FIELDS));
    return client
        .withRetryPolicy(RetryPolicy.defaults().withMaxAttempts(2))
        .meta()
        .putAll(batch.build());
  }

  @Test
  void onlyFailedItemsAreSentAgainAndAnUnknownOutcomeStaysUnknown() {
    BatchPutMetaResult done = BatchPutMetaResult.newBuilder().setRevision(7).build();
    BatchPutMetaResult unknown =
        failed(Status.Code.UNKNOWN, ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN);
    BatchPutMetaResult away =
        failed(Status.Code.UNAVAILABLE, ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE);

    List<MetaPutResult> results =
        putThree(List.of(List.of(away, done, unknown), List.of(done, away)));

    assertThat(results).extracting(MetaPutResult::revision).containsExactly(7L, 7L, 0L);
    assertThat(results.get(2).error().isOutcomeUnknown()).isTrue();
    List<BatchPutMetaRequest> sent =
        server.services().received("BatchPutMeta", BatchPutMetaRequest.class);
    assertThat(sent.get(1).getItemsList())
        .containsExactly(sent.get(0).getItems(0), sent.get(0).getItems(2));
    assertThat(sent.get(1).getRequestId()).isNotEmpty().isEqualTo(sent.get(0).getRequestId());
  }

  @Test
  void aCommitSendsTheCursorsOfAnUnavailablePartitionAgain() {
    CommitCursorsResponse.Builder stored = CommitCursorsResponse.newBuilder();
    stored.addResultsBuilder().getCursorBuilder().setSequenceId(1);
    CommitCursorsResponse.Builder half = stored.clone();
    half.addResultsBuilder()
        .setError(
            failed(Status.Code.UNAVAILABLE, ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE)
                .getError());
    Iterator<CommitCursorsResponse> answers = List.of(half.build(), stored.build()).iterator();
    server.services().script("CommitCursors", request -> answers.next());

    List<CursorResult> results =
        client
            .cursors()
            .commitAll("chat", "ana", Map.of(Identifier.of("a"), 1L, Identifier.of("b"), 1L));

    assertThat(results).extracting(result -> result.orThrow().sequenceId()).containsExactly(1L, 1L);
    List<CommitCursorsRequest> sent =
        server.services().received("CommitCursors", CommitCursorsRequest.class);
    assertThat(sent.get(1).getCursorsList()).containsExactly(sent.get(0).getCursors(1));
  }

  @Test
  void aRetriedCommitSaysHowOldItIs() {
    server.faults().next("CommitCursors", Fault.refuse(Status.Code.UNAVAILABLE));
    CommitCursorsResponse.Builder stored = CommitCursorsResponse.newBuilder();
    stored.addResultsBuilder().getCursorBuilder().setSequenceId(1);
    server.services().script("CommitCursors", request -> stored.build());

    client.cursors().commit(TimelineKey.of("chat", "room"), "ana", 1);

    assertThat(server.services().received("CommitCursors", CommitCursorsRequest.class))
        .extracting(CommitCursorsRequest::getRetryAgeMs)
        .containsExactly(0L, clock.delays().get(0) / 1_000_000);
  }
}
