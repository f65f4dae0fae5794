package io.tideline.tools.export;

import io.tideline.client.Entry;
import io.tideline.client.Filter;
import io.tideline.client.Message;
import io.tideline.client.Projection;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import io.tideline.tools.formats.Fields;
import io.tideline.tools.transfer.MessengerFields;
import java.util.HashMap;
import java.util.Map;

/**
 * Gives the roots and replies of one conversation source ids. A reply names its root by a sequence
 * id, which after an import belongs to another message. Ask for messages by rising id.
 */
final class ExportedThreads {
  /** By a root's sequence id. A root that is gone keeps a source id that no message has. */
  private final Map<Long, String> sourceIds = new HashMap<>();

  ExportedThreads(TidelineClient client, TimelineKey conversation) {
    ScanSpec replies =
        ScanSpec.builder(conversation)
            .messagesOnly()
            .where(Filter.exists(Fields.THREAD))
            .projection(Projection.of(Fields.THREAD))
            .pageSize(ExportJob.PAGE_ENTRIES)
            .build();
    for (Entry reply : client.scan(replies)) {
      if (reply.message().get(Fields.THREAD) instanceof Value.Int64(long root)) {
        sourceIds.put(root, root + "@");
      }
    }
  }

  Message link(Entry entry, Message message) {
    Message.Builder linked = message.toBuilder();
    // With the time, it differs from those that an earlier export of another store has given.
    String own =
        MessengerFields.sourceId(message)
            .orElse(entry.sequenceId() + "@" + entry.appendTime().toEpochMilli());
    boolean needsId = sourceIds.replace(entry.sequenceId(), own) != null;
    if (message.get(Fields.THREAD) instanceof Value.Int64(long root)) {
      String sourceId = sourceIds.getOrDefault(root, root + "@");
      linked.put(Fields.THREAD, message.getString(MessengerFields.SOURCE_THREAD).orElse(sourceId));
      needsId = true;
    }
    if (needsId && message.get(Fields.SOURCE_ID) == null) {
      linked.put(Fields.SOURCE_ID, own);
    }
    return linked.build();
  }
}
