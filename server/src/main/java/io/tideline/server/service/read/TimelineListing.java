package io.tideline.server.service.read;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.TimelineCursor;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.ListTimelinesRequest;
import io.tideline.proto.v1.ListTimelinesResponse;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.Listing;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** TimelineService.ListTimelines: a {@link Listing} of heads. */
public final class TimelineListing {

  /** Heap of a head with the objects of its identifier, but for their bytes. */
  private static final int HEAD_BYTES = 512;

  private final Stores stores;
  private final Forwarding forwarding;
  private final TimelineValidator validator;

  public TimelineListing(Stores stores, Forwarding forwarding, TimelineValidator validator) {
    this.stores = stores;
    this.forwarding = forwarding;
    this.validator = validator;
  }

  public Reply list(ListTimelinesRequest request, CallContext context) throws Exception {
    validator.validate(request);
    StoreDescriptor store = stores.require(request.getStore(), context);
    Listing.Page<TimelineHead> page = page(request, store, context);
    return Reply.of(
        ListTimelinesResponse.newBuilder()
            .addAllHeads(page.items())
            .setNextPageToken(page.nextPageToken())
            .setStatus(page.status())
            .setBackward(request.getBackward())
            .setSessionToken(page.sessionToken())
            .build(),
        context);
  }

  /** For a valid request, whoever calls. */
  public Listing.Page<TimelineHead> page(
      ListTimelinesRequest request, StoreDescriptor store, CallContext context) throws Exception {
    Listing.Asked asked =
        new Listing.Asked(
            request.getPrefixList(),
            request.hasStart() ? request.getStart() : null,
            request.hasEnd() ? request.getEnd() : null,
            request.getBackward(),
            request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_DEFAULT,
            request.getPageToken(),
            request.getRead());
    return new Listing<>(store, asked, new Heads(request, store, forwarding, context), context)
        .fill(stores, forwarding);
  }

  private record Heads(
      ListTimelinesRequest request,
      StoreDescriptor store,
      Forwarding forwarding,
      CallContext context)
      implements Listing.Source<TimelineHead> {

    @Override
    public void read(
        ReadView view,
        byte @Nullable [] start,
        byte @Nullable [] end,
        Listing<TimelineHead> listing)
        throws IOException, InterruptedException {
      try (Pace pace = new Pace(context);
          TimelineCursor timelines = view.timelines(start, end, listing.direction())) {
        while (!listing.isFull() && timelines.next()) {
          byte[] key = timelines.key();
          pace.work(Pace.TIMELINE_BYTES);
          context.reserve(HEAD_BYTES + 2L * key.length);
          TimelineFacts facts = TimelineFacts.read(view, key, store);
          if (facts.exists()) {
            listing.add(key, facts.toProto(Identifiers.decode(key)));
          }
        }
      }
    }

    @Override
    public Listing.Page<TimelineHead> ask(
        PartitionDescriptor partition, ByteString pageToken, int limit) throws Exception {
      ListTimelinesResponse there =
          forwarding.read(
              partition,
              TimelineServiceGrpc.getListTimelinesMethod(),
              request.toBuilder().setPageToken(pageToken).setLimit(limit).build(),
              ListTimelinesResponse.parser(),
              context);
      return new Listing.Page<>(
          there.getHeadsList(), there.getNextPageToken(), there.getSessionToken());
    }

    @Override
    public TimelineId timelineOf(TimelineHead item) {
      return item.getTimeline();
    }

    @Override
    public int sizeOf(TimelineHead item) {
      return item.getSerializedSize();
    }
  }
}
