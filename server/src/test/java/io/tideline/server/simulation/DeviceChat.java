package io.tideline.server.simulation;

import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.ConversationView;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.SequenceRange;
import io.tideline.proto.v1.Value;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** What a device keeps of one conversation, by the rules of the contract. It knows no model. */
final class DeviceChat {

  final NavigableMap<Long, Entry> messages = new TreeMap<>();

  /** It has no row before the first STATE. */
  final ConversationView.Builder view = ConversationView.newBuilder();

  long skippedThrough;
  boolean isUnconfirmed;

  void apply(DeviceEvent event, String user) {
    long id = event.getSequenceId();
    switch (event.getKind()) {
      case DEVICE_EVENT_KIND_MESSAGE -> add(event.getEntry(), user);
      case DEVICE_EVENT_KIND_CHANGED -> {
        messages.replace(id, event.getEntry());
        if (view.getRow().getLastMessage().getSequenceId() == id) {
          view.getRowBuilder().setLastMessage(event.getEntry());
        }
      }
      case DEVICE_EVENT_KIND_DELETED -> messages.remove(id);
      case DEVICE_EVENT_KIND_REWOUND -> messages.tailMap(id, false).clear();
      case DEVICE_EVENT_KIND_SKIPPED -> {
        messages.headMap(id, true).clear();
        skippedThrough = Math.max(skippedThrough, id);
      }
      case DEVICE_EVENT_KIND_STATE -> {
        view.clear().mergeFrom(event.getState());
        isUnconfirmed = false;
        for (SequenceRange range : view.getRemovedList()) {
          messages.subMap(range.getAfter(), false, range.getThrough(), true).clear();
        }
      }
      default -> throw new AssertionError("no event of a conversation: " + event);
    }
  }

  private void add(Entry entry, String user) {
    messages.put(entry.getSequenceId(), entry);
    if (!view.hasRow() || entry.getRecalled()) {
      return;
    }
    Conversation.Builder row = view.getRowBuilder().setLastMessage(entry);
    Value sender =
        entry.getMessage().getFieldsOrDefault(view.getSenderField(), Value.getDefaultInstance());
    if (!sender.getStringValue().equals(user)) {
      row.setUnreadCount(row.getUnreadCount() + 1);
    }
  }

  /** The messages that no TTL has ended, by id. */
  NavigableMap<Long, Content> shown(long nowMillis) {
    NavigableMap<Long, Content> shown = new TreeMap<>();
    for (Entry entry : messages.values()) {
      long age = nowMillis - entry.getAppendTimeMs();
      if (Stream.of(entry.getTtlMs(), view.getTtlMs()).allMatch(ttl -> ttl == 0 || age < ttl)) {
        shown.put(entry.getSequenceId(), Content.of(entry));
      }
    }
    return shown;
  }
}
