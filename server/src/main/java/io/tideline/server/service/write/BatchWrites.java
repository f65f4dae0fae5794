package io.tideline.server.service.write;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.AppendResult;
import io.tideline.server.command.Command;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.RequestReader;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.Outcomes;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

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

  /** The items of one partition, and where they stand in the request. */
  private static final class Group {
    final List<Integer> places = new ArrayList<>();
    final List<Command.Append> commands = new ArrayList<>();
  }

  /** A group that is being written. */
  private record Write(
      Group group,
      Partition partition,
      CompletableFuture<WriteOutcome<List<AppendResult>>> outcome) {}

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

  public Reply append(Batch batch, CallContext context) throws Exception {
    batch.validate(validator);
    StoreDescriptor store = stores.requireWritable(batch.store(), context);
    TimelineWrites.requireAppends(store);
    requireTimes(batch, store, context);
    context.reserve(RESULT_BYTES * batch.count());
    context.refuseIfOver();
    Collection<Group> groups = group(batch, store);
    // A request that was held up may have been repeated elsewhere, and its keys forgotten since.
    context.refuseIfOver();

    BatchReply reply = new BatchReply(batch.count());
    List<Failure> refusals = new ArrayList<>();
    List<Write> writes = new ArrayList<>();
    for (Group group : groups) {
      Partition partition;
      try {
        partition = stores.route(store, group.commands.getFirst().timeline());
      } catch (FailureException unusable) {
        refusals.add(unusable.failure());
        reply.failed(unusable.failure(), group.places);
        continue;
      }
      writes.add(
          new Write(group, partition, context.writesTo(partition).appendBatch(group.commands)));
    }

    if (writes.size() > 1) {
      context.keepTimeToAnswer();
    }
    boolean anythingWritten = false;
    for (Write write : writes) {
      switch (context.awaitPart(write.outcome())) {
        case WriteOutcome.Applied<List<AppendResult>> applied -> {
          anythingWritten = true;
          tell(write, applied, store, reply);
        }
        case WriteOutcome.Refused<List<AppendResult>> refused -> {
          Failure failure = Outcomes.toFailure(refused.refusal()).withStore(store.name());
          refusals.add(failure);
          reply.failed(failure, write.group().places);
        }
        case WriteOutcome.Unknown<List<AppendResult>> unknown -> {
          anythingWritten = true;
          reply.failed(
              Outcomes.unknown(unknown.why()).withStore(store.name()), write.group().places);
        }
      }
    }
    if (!anythingWritten) {
      throw refusals.getFirst().toException();
    }
    return reply.toReply();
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

  /** What each partition gets, in the order of their first items. */
  private Collection<Group> group(Batch batch, StoreDescriptor store) {
    Map<Long, Group> groups = new LinkedHashMap<>();
    List<IdentifierField> schema = store.schema();
    for (int place = 0; place < batch.count(); place++) {
      Command.Append command = batch.command(place, schema, clock);
      long partitionId = store.partitionOf(command.timeline()).partitionId();
      Group group = groups.get(partitionId);
      if (group == null) {
        stores.refuseIfStale(store, command.timeline(), batch.route());
        group = new Group();
        groups.put(partitionId, group);
      }
      group.places.add(place);
      group.commands.add(command);
    }
    return groups.values();
  }

  private static void tell(
      Write write,
      WriteOutcome.Applied<List<AppendResult>> applied,
      StoreDescriptor store,
      BatchReply reply) {
    byte[] token = TimelineWrites.token(write.partition(), applied.position()).toByteArray();
    Group group = write.group();
    for (int i = 0; i < group.places.size(); i++) {
      int place = group.places.get(i);
      AppendResult result = applied.result().get(i);
      if (result instanceof AppendResult.Appended appended) {
        reply.appended(place, appended, token);
      } else {
        TimelineId timeline = Identifiers.decode(group.commands.get(i).timeline());
        reply.failed(
            TimelineWrites.toFailure(result, Batch.ITEMS.index(place), store, timeline)
                .withSessionToken(TimelineWrites.token(write.partition(), applied.position())),
            List.of(place));
      }
    }
  }
}
