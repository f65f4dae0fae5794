package io.tideline.client;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.ListTimelinesRequest;
import io.tideline.proto.v1.ListTimelinesResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;

/** Fetches the pages of {@link TidelineClient#timelines}. */
record TimelinePages(Caller caller, CallSettings settings, TimelineListSpec spec)
    implements PageIterator.Source<TimelineHead> {

  @Override
  public PageIterator.ListingPage<TimelineHead> page(ByteString pageToken) {
    ListTimelinesRequest.Builder request =
        ListTimelinesRequest.newBuilder()
            .setStore(spec.store())
            .setLimit(spec.pageSize())
            .setPageToken(pageToken)
            .setRead(settings.readOptions());
    spec.prefix().forEach(value -> request.addPrefix(WireValues.toIdentifierValue(value)));
    spec.start().ifPresent(start -> request.setStart(WireValues.toWire(start)));
    spec.end().ifPresent(end -> request.setEnd(WireValues.toWire(end)));
    ListTimelinesResponse page =
        Caller.await(
            caller.call(
                TimelineServiceGrpc.getListTimelinesMethod(),
                request.build(),
                WriteKind.READ,
                spec.store(),
                settings),
            false);
    settings.saw(page.getSessionToken());
    return new PageIterator.ListingPage<>(
        page.getHeadsList().stream().map(this::head).toList(), page.getNextPageToken());
  }

  private TimelineHead head(io.tideline.proto.v1.TimelineHead head) {
    return WireEntries.fromWire(
        new TimelineKey(spec.store(), WireValues.fromWire(head.getTimeline())), head);
  }
}
