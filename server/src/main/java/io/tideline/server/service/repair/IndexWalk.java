package io.tideline.server.service.repair;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationFacts;
import io.tideline.proto.internal.v1.ConversationProbe;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.InboxMark;
import io.tideline.proto.internal.v1.IndexEntry;
import io.tideline.proto.internal.v1.Notice;
import io.tideline.proto.internal.v1.Notices;
import io.tideline.server.command.delivery.DeliveryWrites;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.erasure.Progress;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.routing.PartitionReads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Takes conversations out of the indexes of users whose membership was lost or erased. No erasure
 * would find these names.
 */
final class IndexWalk implements Walk {
  private final Inspections inspections;
  private byte[] from = TaggedKeys.consumersEnd();

  IndexWalk(Inspections inspections) {
    this.inspections = inspections;
  }

  @Override
  public Progress step(Partition partition, StoreDescriptor conversations, CallContext context)
      throws Exception {
    long deliveryId = conversations.options().getDeliveryId();
    Map<ConversationProbe, Long> versions = new LinkedHashMap<>();
    byte[] next;
    try (ReadView view = PartitionReads.view(partition, context)) {
      next = read(view, deliveryId, versions);
    }
    Map<ConversationProbe, ConversationFacts> facts =
        inspections.facts(conversations, versions.keySet(), context);
    List<DeliveryWrite> writes = new ArrayList<>();
    versions.forEach(
        (probe, version) -> {
          if (!Objects.requireNonNull(facts.get(probe)).hasMember()) {
            writes.add(
                DeliveryWrite.newBuilder()
                    .setDeliveryId(deliveryId)
                    .setConversation(probe.getConversation())
                    .setNotify(
                        Notices.newBuilder()
                            .setVersion(version)
                            .addNotices(
                                Notice.newBuilder().setUser(probe.getUser()).setErased(true)))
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

  /** Fills a page, and returns where the next begins; null after the last. */
  private byte @Nullable [] read(ReadView view, long deliveryId, Map<ConversationProbe, Long> page)
      throws IOException {
    int count = 0;
    long bytes = 0;
    try (RecordCursor records = view.records(RecordTables.TAGGED, from, null)) {
      while (records.next()) {
        byte[] key = records.key();
        if (++count > Inspections.PROBES_MAX
            || bytes > PAGE_BYTES_MAX / DeliveryWrites.NOTICE_RECORDS) {
          return key;
        }
        byte[] inbox = TaggedKeys.timeline(key);
        if (TaggedKeys.isMark(inbox, key)) {
          IndexEntry entry = InboxMark.parseFrom(records.value()).getIndex();
          byte[] name = entry.getConversation().toByteArray();
          // Other marks have no name, or are of a store that once had these inboxes.
          if (Arrays.equals(key, TaggedKeys.mark(inbox, TaggedKeys.hash(deliveryId, name)))) {
            bytes += inbox.length + name.length;
            page.put(
                ConversationProbe.newBuilder()
                    .setUser(ByteString.copyFrom(inbox))
                    .setConversation(entry.getConversation())
                    .build(),
                entry.getVersion());
          }
        }
      }
    }
    return null;
  }
}
