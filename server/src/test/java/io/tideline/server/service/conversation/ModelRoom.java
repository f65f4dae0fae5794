package io.tideline.server.service.conversation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.conversation.Chat.number;
import static io.tideline.server.service.conversation.Chat.text;

import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One conversation as plain collections. Each action changes it and the store alike. */
final class ModelRoom {

  static final int UNREAD_LIMIT = 3;

  /** The ids {@code (after, through]}. */
  private record Period(long after, long through) {}

  private final String name;

  /** Entries with content: neither CHANGE entries, nor recalled, deleted or expired ones. */
  private final TreeMap<Long, Entry> entries = new TreeMap<>();

  private final List<Period> periods = new ArrayList<>();
  private long lastId;
  private long cursor;
  private @Nullable String title;

  ModelRoom(String name) {
    this.name = name;
  }

  String name() {
    return name;
  }

  void act(Chat chat, SplittableRandom random) {
    int dice = random.nextInt(100);
    if (dice < 45 || entries.isEmpty()) {
      send(chat, random, 0);
    } else if (dice < 58) {
      Entry.Builder entry = any(random).toBuilder();
      Value edited = text("edit " + random.nextInt(100));
      lastId = chat.update(name, entry.getSequenceId(), "text", edited);
      entry.setRevision(entry.getRevision() + 1).getMessageBuilder().putFields("text", edited);
      entries.put(entry.getSequenceId(), entry.build());
    } else if (dice < 70) {
      long id = any(random).getSequenceId();
      lastId = dice < 66 ? chat.recall(name, id) : chat.delete(name, id);
      entries.remove(id);
    } else if (dice < 80) {
      long id = random.nextBoolean() ? lastId : any(random).getSequenceId();
      chat.markRead(name, id);
      cursor = Math.max(cursor, id);
    } else if (dice < 88) {
      title = "title " + random.nextInt(100);
      chat.putMeta(name, titled(title).putFields("secret", number(1)).build());
    } else {
      joinOrLeave(chat);
    }
  }

  private Entry any(SplittableRandom random) {
    List<Entry> all = List.copyOf(entries.values());
    return random.nextBoolean() ? all.getLast() : all.get(random.nextInt(all.size()));
  }

  /**
   * Sends a message, or a reaction that is an entry of its own.
   *
   * @param timeMillis 0 for now
   */
  void send(Chat chat, SplittableRandom random, long timeMillis) {
    Message.Builder message =
        Chat.said(random.nextInt(4) == 0 ? Chat.READER : "bob", "hello " + lastId).toBuilder();
    if (random.nextInt(6) == 0) {
      message.removeFields("text").putFields("reaction", text("+1"));
    }
    AppendResponse sent = chat.send(timeline(name), message.build(), timeMillis);
    lastId = sent.getSequenceId();
    entries.put(
        lastId,
        Entry.newBuilder()
            .setSequenceId(lastId)
            .setAppendTimeMs(sent.getAppendTimeMs())
            .setKind(EntryKind.ENTRY_KIND_MESSAGE)
            .setMessage(message)
            .build());
  }

  void joinOrLeave(Chat chat) {
    periods.add(
        isMember()
            ? new Period(periods.removeLast().after(), lastId)
            : new Period(lastId, Long.MAX_VALUE));
    StringList.Builder earlier = StringList.newBuilder();
    for (Period period : periods.subList(0, periods.size() - 1)) {
      earlier.addValues(period.after() + "-" + period.through());
    }
    Message.Builder record =
        membership().toBuilder()
            .putFields("earlier", Value.newBuilder().setStringListValue(earlier).build());
    if (!isMember()) {
      record.putFields("through", number(periods.getLast().through()));
    }
    chat.putMembership(Chat.READER, name, record.build());
  }

  private boolean isMember() {
    return !periods.isEmpty() && periods.getLast().through() == Long.MAX_VALUE;
  }

  private Message membership() {
    return Message.newBuilder().putFields("after", number(periods.getLast().after())).build();
  }

  private static Message.Builder titled(String title) {
    return Message.newBuilder().putFields("title", text(title));
  }

  void expireBefore(long timeMillis) {
    entries.values().removeIf(entry -> entry.getAppendTimeMs() < timeMillis);
  }

  /** What the list has of it, but for the coverage. */
  Conversation expected(boolean asMember) {
    List<Entry> messages =
        entries.values().stream()
            .filter(entry -> entry.getMessage().containsFields("text"))
            .filter(entry -> !asMember || mayRead(entry.getSequenceId()))
            .toList();
    long unread =
        messages.stream()
            .filter(entry -> entry.getSequenceId() > cursor)
            .map(entry -> entry.getMessage().getFieldsOrThrow("sender").getStringValue())
            .filter(sender -> !sender.equals(Chat.READER))
            .count();
    Conversation.Builder expected =
        Conversation.newBuilder()
            .setTimeline(timeline(name))
            .setUnreadCount((int) Math.min(unread, UNREAD_LIMIT))
            .setUnreadCapped(unread > UNREAD_LIMIT)
            .setCursorSequenceId(cursor);
    if (!messages.isEmpty()) {
      expected.setLastMessage(messages.getLast());
    }
    if (title != null && (!asMember || isMember())) {
      expected.setMeta(titled(title));
    }
    return asMember ? expected.setMembership(membership()).build() : expected.build();
  }

  private boolean mayRead(long id) {
    return periods.stream().anyMatch(period -> period.after() < id && id <= period.through());
  }
}
