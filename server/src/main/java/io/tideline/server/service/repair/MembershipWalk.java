package io.tideline.server.service.repair;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationFacts;
import io.tideline.proto.internal.v1.ConversationProbe;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.MembershipRepair;
import io.tideline.proto.v1.Message;
import io.tideline.server.command.MetaRecord;
import io.tideline.server.command.delivery.MembershipRecords;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.erasure.Progress;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Takes back the joins and leaves that membership records have, and their conversations have lost.
 */
final class MembershipWalk implements Walk {

  private final Inspections inspections;

  /** Null for the first record. */
  private byte @Nullable [] from;

  MembershipWalk(Inspections inspections) {
    this.inspections = inspections;
  }

  @Override
  public Progress step(Partition partition, StoreDescriptor conversations, CallContext context)
      throws Exception {
    long deliveryId = conversations.options().getDeliveryId();
    Map<ConversationProbe, Long> versions = new LinkedHashMap<>();
    byte[] next;
    try (ReadView view = Inspections.view(partition, context)) {
      next = read(view, deliveryId, versions);
    }
    Map<ConversationProbe, ConversationFacts> facts =
        inspections.facts(conversations, versions.keySet(), context);
    List<DeliveryWrite> writes = new ArrayList<>();
    versions.forEach(
        (probe, version) -> {
          ConversationFacts truth = Objects.requireNonNull(facts.get(probe));
          if (truth.getMember().getVersion() < version) {
            MembershipRepair.Builder repair =
                MembershipRepair.newBuilder().setUser(probe.getUser()).setLostVersion(version);
            if (truth.hasMember()) {
              repair.setState(truth.getMember());
            }
            writes.add(
                DeliveryWrite.newBuilder()
                    .setDeliveryId(deliveryId)
                    .setConversation(probe.getConversation())
                    .setRepairMembership(repair)
                    .build());
          }
        });
    Walk.write(partition, writes, context);
    if (next == null) {
      return Progress.DONE;
    }
    from = next;
    return Progress.MOVED;
  }

  /** Notes the versions of a page, and returns where the next begins; null after the last. */
  private byte @Nullable [] read(
      ReadView view, long deliveryId, Map<ConversationProbe, Long> versions) throws IOException {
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
        long version = MembershipRecords.version(Message.parseFrom(fields), deliveryId);
        int userBytes = IdentifierCodec.prefixes(key).getFirst().length;
        if (version != MembershipRecords.FOREIGN && userBytes < key.length) {
          ByteString both = ByteString.copyFrom(key);
          versions.put(
              ConversationProbe.newBuilder()
                  .setUser(both.substring(0, userBytes))
                  .setConversation(both.substring(userBytes))
                  .build(),
              version);
        }
      }
    }
    return null;
  }
}
