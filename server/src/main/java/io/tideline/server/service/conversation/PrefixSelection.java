package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.TimelineCursor;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListTimelinesRequest;
import io.tideline.proto.v1.ListTimelinesResponse;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.Listing;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The timelines with a prefix that have ever had an entry. */
record PrefixSelection(
    Stores stores,
    Forwarding forwarding,
    StoreDescriptor store,
    List<IdentifierValue> prefix,
    Sight sight)
    implements Selection {

  /** Heap of a candidate, and the work to step to it, but for its key. */
  private static final int CANDIDATE_BYTES = 128;

  PrefixSelection {
    var _ =
        Identifiers.encodePrefix(FieldPath.of("prefix").field("fields"), prefix, store.schema());
  }

  @Override
  public Part part(ByteString token, ReadOptions read, CallContext context) throws Exception {
    Listing.Asked asked =
        new Listing.Asked(prefix, null, null, false, Limits.PAGE_ENTRIES_MAX, token, read);
    ListTimelinesRequest request =
        ListTimelinesRequest.newBuilder()
            .setStore(store.name())
            .addAllPrefix(prefix)
            .setRead(read)
            .build();
    Listing.Page<byte[]> page =
        new Listing<>(store, asked, new Keys(request, forwarding, context), context)
            .fill(stores, forwarding);
    List<Candidate> candidates =
        page.items().stream().map(key -> new Candidate(key, null, sight, null)).toList();
    return new Part(
        candidates, List.of(), candidates.size(), page.nextPageToken(), page.sessionToken());
  }

  private record Keys(ListTimelinesRequest request, Forwarding forwarding, CallContext context)
      implements Listing.Source<byte[]> {

    @Override
    public void read(
        ReadView view, byte @Nullable [] start, byte @Nullable [] end, Listing<byte[]> listing)
        throws IOException, InterruptedException {
      try (Pace pace = new Pace(context);
          TimelineCursor timelines = view.timelines(start, end)) {
        while (!listing.isFull() && timelines.next()) {
          byte[] key = timelines.key();
          pace.work(CANDIDATE_BYTES);
          context.reserve(CANDIDATE_BYTES + key.length);
          listing.add(key, key);
        }
      }
    }

    @Override
    public Listing.Page<byte[]> ask(PartitionDescriptor partition, ByteString pageToken, int limit)
        throws Exception {
      ListTimelinesResponse there =
          forwarding.read(
              partition,
              TimelineServiceGrpc.getListTimelinesMethod(),
              request.toBuilder().setPageToken(pageToken).setLimit(limit).build(),
              ListTimelinesResponse.parser(),
              context);
      List<byte[]> keys =
          there.getHeadsList().stream()
              .map(head -> IdentifierCodec.encode(head.getTimeline().getFieldsList()))
              .toList();
      return new Listing.Page<>(keys, there.getNextPageToken(), there.getSessionToken());
    }

    @Override
    public TimelineId timelineOf(byte[] key) {
      return Identifiers.decode(key);
    }

    @Override
    public int sizeOf(byte[] key) {
      return key.length;
    }
  }
}
