package io.tideline.server.service.changes;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED;

import io.tideline.lsm.ReadView;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ChangePosition;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.internal.v1.NodeChangeServiceGrpc;
import io.tideline.proto.v1.ChangeEvent;
import io.tideline.proto.v1.ReadChangesRequest;
import io.tideline.proto.v1.ReadChangesResponse;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.command.changes.RecentChanges;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import java.time.InstantSource;
import java.util.Optional;

/** Reads the part of a position that lies in one partition, here or on a node with a replica. */
public final class PartitionChanges {

  /** For one partition: enough for {@link Forwarding} to give up on a node and ask the next. */
  private static final long WAIT_MILLIS_MAX = 4_000;

  private final Stores stores;
  private final Forwarding forwarding;
  private final LocalReplicas replicas;
  private final InstantSource clock;

  public PartitionChanges(
      Stores stores, Forwarding forwarding, LocalReplicas replicas, InstantSource clock) {
    this.stores = stores;
    this.forwarding = forwarding;
    this.replicas = replicas;
    this.clock = clock;
  }

  static PartitionDescriptor partitionOf(StoreDescriptor store, ChangeRange range) {
    return range.getStart().isEmpty()
        ? store.partitions().getFirst()
        : store.partitionOf(range.getStart().toByteArray());
  }

  /** Empty unless the part is read on this node. */
  Optional<RecentChanges> recent(StoreDescriptor store, ChangePosition part) {
    return Optional.of(partitionOf(store, part.getRanges(0)))
        .filter(forwarding::hasReplica)
        .flatMap(here -> replicas.replica(here.partitionId()))
        .flatMap(PartitionReplica::recentChanges);
  }

  /**
   * Does not use {@link PartitionReads#parsed}, because both ways fill the caller's page, and the
   * called method says whether the read may be forwarded.
   *
   * @param mayForward false for a call that another node has passed on for this purpose
   */
  RangeReader.Progress read(
      StoreDescriptor store,
      ChangePosition part,
      EventPage page,
      boolean mayForward,
      CallContext context)
      throws Exception {
    PartitionDescriptor partition = partitionOf(store, part.getRanges(0));
    try (CallContext.Part attempt =
        context.part(Math.min(WAIT_MILLIS_MAX, context.millisLeft() * 3 / 4))) {
      if (mayForward && !forwarding.hasReplica(partition)) {
        return readElsewhere(partition, part, page, attempt.context());
      }
      long clockMillis = clock.millis();
      try (ReadView view =
          PartitionReads.view(stores.partition(store, partition), attempt.context())) {
        RecentChanges recent = recent(store, part).orElseGet(RecentChanges::new);
        return new RangeReader(view, recent, page, clockMillis, store.oldestEntryTimeMillis())
            .read(part);
      }
    } catch (FailureException e) {
      // Only the attempt's time is over.
      if (e.failure().reason() == ERROR_REASON_DEADLINE_EXCEEDED && !context.isOver()) {
        throw context.nothingDone().toException();
      }
      throw e;
    }
  }

  private RangeReader.Progress readElsewhere(
      PartitionDescriptor partition, ChangePosition part, EventPage page, CallContext context)
      throws Exception {
    ReadChangesRequest request =
        ReadChangesRequest.newBuilder()
            .setStore(part.getStore())
            .setPosition(Positions.encode(part))
            .setLimit(page.room())
            .build();
    ReadChangesResponse reply =
        forwarding.read(
            partition,
            NodeChangeServiceGrpc.getReadLocalChangesMethod(),
            request,
            ReadChangesResponse.parser(),
            context);
    return page.offer(reply.getEventsList().stream().map(ChangeEvent::toByteString).toList())
        ? new RangeReader.Progress(
            Positions.decode(Positions.POSITION, reply.getPosition()), reply.getCaughtUp())
        : new RangeReader.Progress(part, false);
  }
}
