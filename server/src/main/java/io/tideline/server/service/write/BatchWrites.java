package io.tideline.server.service.write;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.RequestReader;
import io.tideline.server.service.call.Write;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.WriteScatter;
import io.tideline.server.service.routing.WriteScatter.Written;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import java.time.InstantSource;
import java.util.List;

/**
 * TimelineService.BatchAppend: one write per partition, all at once; a result per item.
 *
 * <p>If every partition refused, or cannot be used, nothing was written, and the call fails as a
 * whole with the first refusal, so that callers back off as they do for a single append.
 */
public final class BatchWrites {

  private final Stores stores;
  private final TimelineValidator validator;
  private final AppendTimes times;
  private final InstantSource clock;

  public BatchWrites(
      Stores stores, TimelineValidator validator, AppendTimes times, InstantSource clock) {
    this.stores = stores;
    this.validator = validator;
    this.times = times;
    this.clock = clock;
  }

  /** Bytes of a result while the reply is made: numbers, token, objects around them. */
  private static final long RESULT_BYTES = 256;

  /**
   * @param messageBytesMax as {@code MessageValidator.bytesMax}
   */
  public static RequestReader<Batch> reader(int messageBytesMax) {
    return RequestReader.<BatchAppendRequest, Batch>of(
        BatchAppendRequest.getDefaultInstance(),
        Batch.Parsed::new,
        (bytes, context) -> {
          PlainBatch batch = PlainBatch.read(bytes, messageBytesMax);
          if (batch != null) {
            context.permit().accept(batch.store(), batch::audited, bytes.length);
          }
          return batch;
        });
  }

  public Write<Reply> planAppend(Batch batch, CallContext context) {
    batch.validate(validator);
    StoreDescriptor store = stores.requireWritable(batch.store(), context);
    TimelineWrites.requireAppends(store);
    requireTimes(batch, store, context);
    context.reserve(RESULT_BYTES * batch.count());
    context.refuseIfOver();
    WriteScatter<Command.Append> scatter = new WriteScatter<>(stores, batch.route(), context);
    List<IdentifierField> schema = store.schema();
    // The cluster's clock takes a lock.
    InstantSource now = InstantSource.fixed(clock.instant());
    for (int place = 0; place < batch.count(); place++) {
      Command.Append command = batch.command(place, schema, now);
      scatter.add(store, command.timeline(), command);
    }
    BatchReply reply = new BatchReply(batch.count());
    return scatter
        .plan(Partition::writeAll, reply::failed)
        .map(
            entries -> {
              entries.forEach(written -> tell(written, store, reply));
              return reply.toReply();
            });
  }

  private void requireTimes(Batch batch, StoreDescriptor store, CallContext context) {
    int newest = 0;
    for (int place = 1; place < batch.count(); place++) {
      if (batch.appendMillis(place) > batch.appendMillis(newest)) {
        newest = place;
      }
    }
    if (batch.appendMillis(newest) != Command.Append.PRESENT) {
      times.require(store, Batch.ITEMS.index(newest), batch.appendMillis(newest), context);
    }
  }

  private static void tell(
      Written<Command.Append, List<AppendResult>> written,
      StoreDescriptor store,
      BatchReply reply) {
    byte[] token = written.sessionToken().toByteArray();
    for (int i = 0; i < written.places().size(); i++) {
      int place = written.places().get(i);
      AppendResult result = written.result().get(i);
      if (result instanceof AppendResult.Appended appended) {
        reply.appended(place, appended, token);
      } else {
        TimelineId timeline = Identifiers.decode(written.items().get(i).timeline());
        reply.failed(
            TimelineWrites.toFailure(result, Batch.ITEMS.index(place), store, timeline)
                .withSessionToken(written.sessionToken()),
            List.of(place));
      }
    }
  }
}
