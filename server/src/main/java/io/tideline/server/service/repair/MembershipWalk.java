package io.tideline.server.service.repair;

import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationFacts;
import io.tideline.proto.internal.v1.ConversationProbe;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.MembershipRepair;
import io.tideline.proto.v1.Message;
import io.tideline.server.command.delivery.MemberStatus;
import io.tideline.server.command.delivery.MembershipRecords;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.erasure.Progress;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.routing.PartitionReads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Makes membership records say what their conversations know. A restore may have lost joins and
 * leaves, and applications may have overwritten ranges. The application's fields stay.
 */
final class MembershipWalk implements Walk {

  private final Inspections inspections;

  /** Null for the first record. */
  private byte @Nullable [] from;

  private long memberCount;
  private long strangerCount;

  MembershipWalk(Inspections inspections) {
    this.inspections = inspections;
  }

  @Override
  public Progress step(Partition partition, StoreDescriptor conversations, CallContext context)
      throws Exception {
    Map<ConversationProbe, Message> records = new LinkedHashMap<>();
    byte[] next;
    try (ReadView view = PartitionReads.view(partition, context)) {
      next = read(view, records);
    }
    Map<ConversationProbe, ConversationFacts> facts =
        inspections.facts(conversations, records.keySet(), context);
    List<DeliveryWrite> writes = new ArrayList<>();
    records.forEach(
        (probe, record) ->
            repairOf(record, Objects.requireNonNull(facts.get(probe)), conversations)
                .ifPresent(
                    repair ->
                        writes.add(
                            DeliveryWrite.newBuilder()
                                .setDeliveryId(conversations.options().getDeliveryId())
                                .setConversation(probe.getConversation())
                                .setRepairMembership(repair.setUser(probe.getUser()))
                                .build())));
    Walk.write(partition, writes, context);
    long members =
        writes.stream()
            .filter(write -> write.getRepairMembership().getState().getVersion() != 0)
            .count();
    memberCount += members;
    strangerCount += writes.size() - members;
    if (next == null) {
      return Progress.DONE;
    }
    from = next;
    return Progress.MOVED;
  }

  @Override
  public String report() {
    return memberCount + strangerCount == 0
        ? ""
        : "corrected the ranges in %d membership records of members, and in %d of users who are none"
            .formatted(memberCount, strangerCount);
  }

  private static Optional<MembershipRepair.Builder> repairOf(
      Message record, ConversationFacts truth, StoreDescriptor conversations) {
    long deliveryId = conversations.options().getDeliveryId();
    long version = MembershipRecords.version(record, deliveryId);
    MembershipRepair.Builder repair = MembershipRepair.newBuilder().setLostVersion(version);
    if (truth.hasMember()) {
      // A record that is only behind is written by its conversation's partition.
      boolean isBehind = version >= 0 && version < truth.getMember().getVersion();
      return isBehind
              || MembershipRecords.merge(record, truth.getMember(), deliveryId).equals(record)
          ? Optional.empty()
          : Optional.of(repair.setState(truth.getMember()));
    }
    if (version > 0) {
      return Optional.of(repair);
    }
    // A record with ranges may await its adoption, and opens no conversation with a roster.
    boolean allowsAll = !MembershipRecords.namesRanges(record.getFieldsMap().keySet());
    return allowsAll
            && MemberStatus.of(truth).hasRoster()
            && MemberStatus.decidesIn(conversations.options())
        ? Optional.of(repair.setState(MembershipRecords.STRANGER))
        : Optional.empty();
  }

  /** Fills a page, and returns where the next begins; null after the last. */
  private byte @Nullable [] read(ReadView view, Map<ConversationProbe, Message> page)
      throws IOException {
    int count = 0;
    long bytes = 0;
    try (RecordCursor records = view.records(RecordTables.META, from, null)) {
      while (records.next()) {
        byte[] key = records.key();
        if (++count > Inspections.PROBES_MAX || bytes > PAGE_BYTES_MAX) {
          return key;
        }
        byte[] fields = MetaRecord.decode(records.value()).value();
        bytes += key.length + fields.length;
        ConversationProbe probe = Inspections.probeOf(key);
        if (!probe.getConversation().isEmpty()) {
          page.put(probe, Message.parseFrom(fields));
        }
      }
    }
    return null;
  }
}
