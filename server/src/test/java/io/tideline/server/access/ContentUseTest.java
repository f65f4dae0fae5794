package io.tideline.server.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.tideline.proto.v1.AggregateRequest;
import io.tideline.proto.v1.BatchReadRequest;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.Read;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchPage;
import io.tideline.proto.v1.SortKey;
import io.tideline.proto.v1.SyncRequest;
import org.junit.jupiter.api.Test;

final class ContentUseTest {
  private static final Projection IDS = Projection.newBuilder().setIdsOnly(true).build();
  private static final ScanRequest LISTING = ScanRequest.newBuilder().setProjection(IDS).build();
  private static final SearchPage HITS = SearchPage.newBuilder().setProjection(IDS).build();

  @Test
  void idsAndHeadsAreNoContent() {
    assertThat(use("TimelineService/Scan", LISTING)).isEqualTo(ContentUse.NONE);
    assertThat(use("TimelineService/Heads", HeadsRequest.getDefaultInstance()))
        .isEqualTo(ContentUse.NONE);
  }

  @Test
  void idsOfWhatMatchesTellOfContent() {
    Filter filter = Filter.newBuilder().setExists("text").build();
    assertThat(use("TimelineService/Scan", LISTING.toBuilder().setFilter(filter).build()))
        .isEqualTo(ContentUse.SEARCHED);
    assertThat(ofSearch(HITS.toBuilder())).isEqualTo(ContentUse.SEARCHED);
  }

  @Test
  void highlightsSortValuesAndGroupsAreContentWhateverTheProjection() {
    assertThat(ofSearch(HITS.toBuilder().setHighlight(true))).isEqualTo(ContentUse.READ);
    assertThat(ofSearch(HITS.toBuilder().addSort(SortKey.newBuilder().setField("sender"))))
        .isEqualTo(ContentUse.READ);
    assertThat(use("SearchService/Aggregate", AggregateRequest.getDefaultInstance()))
        .isEqualTo(ContentUse.READ);
  }

  @Test
  void aBatchCountsAsItsMostRevealingRead() {
    BatchReadRequest.Builder batch =
        BatchReadRequest.newBuilder().addReads(Read.newBuilder().setScan(LISTING));
    assertThat(use("TimelineService/BatchRead", batch.build())).isEqualTo(ContentUse.NONE);
    batch.addReads(Read.newBuilder().setSync(SyncRequest.getDefaultInstance()));
    assertThat(use("TimelineService/BatchRead", batch.build())).isEqualTo(ContentUse.READ);
  }

  private static ContentUse ofSearch(SearchPage.Builder page) {
    return use(
        "SearchService/SearchMessages", SearchMessagesRequest.newBuilder().setPage(page).build());
  }

  private static ContentUse use(String method, Message request) {
    return ((AuditRule.OfContent) PublicMethods.ruleOf(method).audit()).use().apply(request);
  }
}
