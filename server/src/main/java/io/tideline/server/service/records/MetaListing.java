package io.tideline.server.service.records;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.ListMetaRequest;
import io.tideline.proto.v1.ListMetaResponse;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.projection.Projector;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.ReusedMemory;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.Listing;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.MetaValidator;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** MetaService.ListMeta: a {@link Listing} of meta. */
public final class MetaListing {

  private final Stores stores;
  private final Forwarding forwarding;
  private final MetaValidator validator;

  public MetaListing(Stores stores, Forwarding forwarding, MetaValidator validator) {
    this.stores = stores;
    this.forwarding = forwarding;
    this.validator = validator;
  }

  public Reply list(ListMetaRequest request, CallContext context) throws Exception {
    validator.validate(request);
    StoreDescriptor store = stores.require(request.getStore(), context);
    Listing.Page<Meta> page = page(request, store, context);
    return Reply.of(
        ListMetaResponse.newBuilder()
            .addAllMetas(page.items())
            .setNextPageToken(page.nextPageToken())
            .setStatus(page.status())
            .setBackward(request.getBackward())
            .setSessionToken(page.sessionToken())
            .build(),
        context);
  }

  /** For a valid request, whoever calls. */
  public Listing.Page<Meta> page(
      ListMetaRequest request, StoreDescriptor store, CallContext context) throws Exception {
    Listing.Asked asked =
        new Listing.Asked(
            request.getPrefixList(),
            request.hasStart() ? request.getStart() : null,
            request.hasEnd() ? request.getEnd() : null,
            request.getBackward(),
            request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_DEFAULT,
            request.getPageToken(),
            request.getRead());
    return new Listing<>(
            store,
            asked,
            new Metas(request, forwarding, new ReusedMemory(context), context),
            context)
        .fill(stores, forwarding);
  }

  /**
   * @param parsed for the whole record of which a projection keeps a part
   */
  private record Metas(
      ListMetaRequest request, Forwarding forwarding, ReusedMemory parsed, CallContext context)
      implements Listing.Source<Meta> {

    @Override
    public void read(
        ReadView view, byte @Nullable [] start, byte @Nullable [] end, Listing<Meta> listing)
        throws IOException, InterruptedException {
      try (Pace pace = new Pace(context);
          RecordCursor records = view.records(RecordTables.META, start, end, listing.direction())) {
        while (!listing.isFull() && records.next()) {
          byte[] key = records.key();
          MetaRecord record = MetaRecord.decode(records.value());
          long heapBytes = key.length + MetaCalls.heapBytes(record);
          pace.work(heapBytes);
          boolean isWhole = Projector.isAll(request.getProjection());
          if (isWhole) {
            context.reserve(heapBytes);
          } else {
            parsed.fit(heapBytes);
          }
          Meta meta = MetaCalls.toProto(Identifiers.decode(key), record, request.getProjection());
          if (!isWhole) {
            context.reserve(key.length + MetaCalls.heapBytes(meta.getFields().toByteArray()));
          }
          listing.add(key, meta);
        }
      }
    }

    @Override
    public Listing.Page<Meta> ask(PartitionDescriptor partition, ByteString pageToken, int limit)
        throws Exception {
      ListMetaResponse there =
          forwarding.read(
              partition,
              MetaServiceGrpc.getListMetaMethod(),
              request.toBuilder().setPageToken(pageToken).setLimit(limit).build(),
              ListMetaResponse.parser(),
              context);
      return new Listing.Page<>(
          there.getMetasList(), there.getNextPageToken(), there.getSessionToken());
    }

    @Override
    public TimelineId timelineOf(Meta item) {
      return item.getTimeline();
    }

    @Override
    public int sizeOf(Meta item) {
      return item.getSerializedSize();
    }
  }
}
