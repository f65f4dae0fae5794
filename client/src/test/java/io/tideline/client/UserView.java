package io.tideline.client;

import io.grpc.Status;
import io.tideline.client.testing.FakeServices;
import io.tideline.client.testing.Fault;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.HeadsResponse;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.SyncResponse;
import io.tideline.proto.v1.SyncResult;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.proto.v1.TimelineId;
import java.util.List;
import java.util.Map;

/**
 * Has a fake server show one store as a node does to an end user: a timeline ends with his last
 * range, and one without a membership refuses the whole call. Ids before or between his ranges are
 * not hidden here.
 */
final class UserView {

  private final FakeServices services;
  private final String store;
  private final Map<Identifier, Membership> memberships;

  private UserView(FakeServices services, String store, Map<Identifier, Membership> memberships) {
    this.services = services;
    this.store = store;
    this.memberships = memberships;
  }

  static void script(FakeServices services, String store, Map<Identifier, Membership> memberships) {
    UserView view = new UserView(services, store, memberships);
    services.script("Scan", request -> view.scan((ScanRequest) request));
    services.script("Sync", request -> view.sync((SyncRequest) request));
    services.script("Heads", request -> view.heads((HeadsRequest) request));
  }

  private ScanResponse scan(ScanRequest request) {
    long top = top(request.getStore(), request.getTimeline());
    ScanResponse page = services.store(request.getStore()).page(request);
    return ScanResponse.newBuilder()
        .addAllEntries(through(top, page.getEntriesList()))
        .setCoverage(cut(page.getCoverage(), request.getFromSequenceId() - 1, top))
        .build();
  }

  private SyncResponse sync(SyncRequest request) {
    SyncResponse.Builder told = services.store(request.getStore()).sync(request).toBuilder();
    for (int place = 0; place < told.getResultsCount(); place++) {
      SyncResult whole = told.getResults(place);
      long top = top(request.getStore(), whole.getTimeline());
      long after = request.getPositions(place).getAfterSequenceId();
      told.getResultsBuilder(place)
          .clearEntries()
          .addAllEntries(through(top, whole.getEntriesList()))
          .setCoverage(cut(whole.getCoverage(), after, top));
    }
    return told.build();
  }

  private HeadsResponse heads(HeadsRequest request) {
    HeadsResponse.Builder told = HeadsResponse.newBuilder();
    for (TimelineId timeline : request.getTimelinesList()) {
      TimelineHead whole = services.store(request.getStore()).head(timeline);
      long last = Math.min(whole.getLastSequenceId(), top(request.getStore(), timeline));
      told.addResultsBuilder().setHead(whole.toBuilder().setLastSequenceId(last));
    }
    return told.build();
  }

  /** No id above it is his. */
  private long top(String asked, TimelineId timeline) {
    if (!asked.equals(store)) {
      return Long.MAX_VALUE;
    }
    Membership his = memberships.get(WireValues.fromWire(timeline));
    if (his == null) {
      throw Fault.refuse(Status.Code.PERMISSION_DENIED, ErrorReason.ERROR_REASON_PERMISSION_DENIED)
          .toException();
    }
    return his.ranges().get(his.ranges().size() - 1).through();
  }

  private static List<io.tideline.proto.v1.Entry> through(
      long top, List<io.tideline.proto.v1.Entry> entries) {
    return entries.stream().filter(entry -> entry.getSequenceId() <= top).toList();
  }

  private static Coverage cut(Coverage whole, long after, long top) {
    if (whole.getLastSequenceId() <= top) {
      return whole;
    }
    long next = Math.min(whole.getNextSequenceId(), Math.max(after, top) + 1);
    Coverage.Builder cut =
        whole.toBuilder()
            .setLastSequenceId(top)
            .setFirstRetainedSequenceId(Math.min(whole.getFirstRetainedSequenceId(), top + 1))
            .setNextSequenceId(next)
            .setHasMore(whole.getHasMore() && next <= top);
    boolean isTrimmed = whole.getStatus() == CoverageStatus.COVERAGE_STATUS_TRIMMED && after < top;
    return isTrimmed || cut.getHasMore()
        ? cut.build()
        : cut.setStatus(CoverageStatus.COVERAGE_STATUS_COMPLETE).build();
  }
}
