package io.tideline.server.service.repair;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;

import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationFacts;
import io.tideline.proto.internal.v1.ConversationFacts.Fate;
import io.tideline.proto.internal.v1.ConversationProbe;
import io.tideline.proto.internal.v1.InspectRequest;
import io.tideline.proto.internal.v1.InspectResponse;
import io.tideline.proto.internal.v1.NodeRepairServiceGrpc;
import io.tideline.proto.v1.Entry;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.command.ErasureMarks;
import io.tideline.server.command.IdFloor;
import io.tideline.server.command.SkippedIds;
import io.tideline.server.command.delivery.ConversationRecords;
import io.tideline.server.command.delivery.KeptMetas;
import io.tideline.server.command.delivery.RepairStamp;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.read.MemberReader;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** NodeRepairService, and the way to it. Safe for many threads; blocks the caller's. */
public final class Inspections {

  static final int PROBES_MAX = 1_000;

  private static final FieldPath PROBES = FieldPath.of("probes");

  private final Catalog catalog;
  private final Stores stores;
  private final Forwarding forwarding;

  public Inspections(Catalog catalog, Stores stores, Forwarding forwarding) {
    this.catalog = catalog;
    this.stores = stores;
    this.forwarding = forwarding;
  }

  /** NodeRepairService.Inspect. */
  public Reply inspect(InspectRequest request, CallContext context) throws Exception {
    long id = request.getPartitionId();
    Check.required(id > 0, FieldPath.of("partition_id"), "name a partition of a store");
    Check.countAtMost(PROBES, request.getProbesCount(), PROBES_MAX, "ask in several calls");
    StoreDescriptor store = catalog.storeOf(id).orElseThrow(() -> notInUse(id));
    PartitionDescriptor partition = store.partition(id).orElseThrow(() -> notInUse(id));
    for (ConversationProbe probe : request.getProbesList()) {
      Check.required(!probe.getConversation().isEmpty(), PROBES, "name a conversation in each");
      long bytes = (long) probe.getConversation().size() + probe.getUser().size();
      Check.bytes(PROBES, bytes, IdentifierCodec.ENCODED_BYTES_MAX, "use shorter identifiers");
    }
    return Reply.of(
        context.isForwarded()
            ? readHere(store, partition, request.getProbesList(), context)
            : ask(store, partition, request.getProbesList(), context),
        context);
  }

  /** The answers to at most {@link #PROBES_MAX} probes, of any partitions. */
  public Map<ConversationProbe, ConversationFacts> facts(
      StoreDescriptor store, Collection<ConversationProbe> probes, CallContext context)
      throws Exception {
    Map<Long, List<ConversationProbe>> byPartition =
        probes.stream()
            .distinct()
            .collect(Collectors.groupingBy(probe -> partitionOf(probe, store).partitionId()));
    Map<ConversationProbe, ConversationFacts> facts = new HashMap<>();
    for (List<ConversationProbe> some : byPartition.values()) {
      InspectResponse answer = ask(store, partitionOf(some.getFirst(), store), some, context);
      for (int i = 0; i < some.size(); i++) {
        facts.put(some.get(i), answer.getFacts(i));
      }
    }
    return facts;
  }

  /** What the conversation knows of the user in a membership record's key, linearizably. */
  public ConversationFacts member(StoreDescriptor store, byte[] recordKey, CallContext context)
      throws Exception {
    ConversationProbe probe = probeOf(recordKey);
    return ask(store, partitionOf(probe, store), List.of(probe), context).getFacts(0);
  }

  public static ConversationProbe probeOf(byte[] recordKey) {
    int userBytes = IdentifierCodec.prefixes(recordKey).getFirst().length;
    ByteString both = ByteString.copyFrom(recordKey);
    return ConversationProbe.newBuilder()
        .setUser(both.substring(0, userBytes))
        .setConversation(both.substring(userBytes))
        .build();
  }

  /** The answer without probes. */
  InspectResponse state(StoreDescriptor store, PartitionDescriptor partition, CallContext context)
      throws Exception {
    return ask(store, partition, List.of(), context);
  }

  boolean isOnlyHere(PartitionDescriptor partition) {
    return partition.replicas().size() == 1 && forwarding.hasReplica(partition);
  }

  /**
   * Does not use {@link PartitionReads#parsed}, because it must forward within a forwarded call
   * too. That call has come for a membership record, whose conversation may lie on a third node.
   */
  private InspectResponse ask(
      StoreDescriptor store,
      PartitionDescriptor partition,
      List<ConversationProbe> probes,
      CallContext context)
      throws Exception {
    if (!forwarding.hasReplica(partition)) {
      InspectRequest request =
          InspectRequest.newBuilder()
              .setPartitionId(partition.partitionId())
              .addAllProbes(probes)
              .build();
      return forwarding.read(
          partition,
          NodeRepairServiceGrpc.getInspectMethod(),
          request,
          InspectResponse.parser(),
          context);
    }
    return readHere(store, partition, probes, context);
  }

  private InspectResponse readHere(
      StoreDescriptor store,
      PartitionDescriptor partition,
      List<ConversationProbe> probes,
      CallContext context)
      throws Exception {
    try (ReadView view = PartitionReads.view(stores.partition(store, partition), context);
        Pace pace = new Pace(context)) {
      InspectResponse.Builder answer =
          InspectResponse.newBuilder()
              .setRepairedStamp(RepairStamp.read(view))
              .setFloorTimeMs(IdFloor.read(view).timeMillis());
      for (ConversationProbe probe : probes) {
        answer.addFacts(read(view, probe, pace));
      }
      return answer.build();
    }
  }

  private static ConversationFacts read(ReadView view, ConversationProbe probe, Pace pace)
      throws IOException, InterruptedException {
    pace.work(Pace.TIMELINE_BYTES);
    byte[] conversation = probe.getConversation().toByteArray();
    ConversationFacts.Builder facts = ConversationFacts.newBuilder();
    ConversationRecords.state(view, conversation).ifPresent(facts::setState);
    if (!probe.getUser().isEmpty()) {
      ConversationRecords.member(view, conversation, probe.getUser().toByteArray())
          .ifPresent(facts::setMember);
      ConversationRecords.due(view, conversation).ifPresent(facts::setDue);
    }
    if (probe.getWithKeptMeta() && facts.hasMember()) {
      MemberReader reader = MemberReader.open(view, conversation, probe.getUser().toByteArray());
      if (!reader.isStranger() && !reader.sight().isMember()) {
        byte[] kept = KeptMetas.shortened(reader.meta().orElse(new byte[0]));
        facts.setKeptMeta(ByteString.copyFrom(kept));
      }
    }
    long id = probe.getSequenceId();
    if (id <= 0) {
      return facts.build();
    }
    try (RowCursor row = view.scan(conversation, id, id + 1, Direction.FORWARD)) {
      if (!row.next()) {
        return facts.setFate(fateOfAbsent(view, conversation, id)).build();
      }
      pace.work(row.valueSize());
      Entry entry = StoredEntry.decode(row.value(), id);
      boolean isChanged = entry.getRecalled() || entry.getEditSequenceId() != 0;
      return facts
          .setFate(isChanged ? Fate.CHANGED : Fate.INTACT)
          .setRevision(entry.getRevision())
          .build();
    }
  }

  private static Fate fateOfAbsent(ReadView view, byte[] conversation, long id) throws IOException {
    if (id <= ErasureMarks.erasedThrough(view, conversation)) {
      return Fate.ERASED;
    }
    long last = view.head(conversation).map(TimelineHead::lastSequenceId).orElse(0L);
    return id > last || SkippedIds.from(id, last, view, conversation).ceiling(id) != id
        ? Fate.LOST
        : Fate.CHANGED;
  }

  private static PartitionDescriptor partitionOf(ConversationProbe probe, StoreDescriptor store) {
    return store.partitionOf(probe.getConversation().toByteArray());
  }

  private static FailureException notInUse(long partitionId) {
    return Failure.of(
            ERROR_REASON_PARTITION_UNAVAILABLE,
            "this node knows no partition " + partitionId + " that is in use; retry")
        .withRetryAfterMillis(CallContext.MOMENT_MILLIS)
        .toException();
  }
}
