package io.tideline.tools.formats;

import com.fasterxml.jackson.databind.JsonNode;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.TimeFormat;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The member events of one Telegram file. Senders are ids, but those who are added or removed have
 * only display names. So events wait for the end of the file, when each chat has shown whose names
 * these are.
 */
final class TelegramMembers {
  private final ExportSink sink;
  private final Map<Name, Set<String>> ids = new HashMap<>();
  private final List<Change> changes = new ArrayList<>();

  /** A deleted account's is empty. */
  private record Name(String chat, String text) {}

  /**
   * @param id empty if the event does not tell it
   */
  private record Change(Name name, String id, long timeMillis, boolean isMember, String place) {}

  TelegramMembers(ExportSink sink) {
    this.sink = sink;
  }

  void learnNames(String chat, Item record) {
    if (!sink.readsEvents()) {
      return;
    }
    learn(chat, record.node(), "from");
    learn(chat, record.node(), "actor");
    for (JsonNode reaction : record.at("reactions")) {
      reaction.path("recent").forEach(user -> learn(chat, user, "from"));
    }
  }

  private void learn(String chat, JsonNode record, String field) {
    String id = record.path(field + "_id").asText("");
    if (!id.isEmpty()) {
      ids.computeIfAbsent(new Name(chat, record.path(field).asText("")), _ -> new TreeSet<>())
          .add(id);
    }
  }

  void add(Item chat, Item event, TimeFormat times, String place) throws MalformedLineException {
    String conversation = chat.name("id", "name");
    sink.title(conversation, chat.first("name"), 0);
    boolean isRemoval = event.is("action", "remove_members");
    if (!isRemoval
        && !event.is(
            "action",
            "create_group",
            "invite_members",
            "join_group_by_link",
            "join_group_by_request")) {
      return;
    }
    long timeMillis = TelegramReader.time(event, times);
    Name actor = new Name(conversation, event.first("actor"));
    String actorId = event.first("actor_id");
    // An anonymous admin acts under the id of the group.
    if (!actorId.startsWith("channel")) {
      changes.add(new Change(actor, actorId, timeMillis, true, place));
    }
    for (Item member : event.list("members")) {
      changes.add(
          new Change(new Name(conversation, member.first("")), "", timeMillis, !isRemoval, place));
    }
  }

  void finish() {
    for (Change change : changes) {
      for (String user : users(change)) {
        sink.memberEvent(
            new MemberEvent(change.name.chat, user, change.timeMillis, change.isMember));
      }
    }
  }

  /** In doubt, nobody is added and all are removed. */
  private Set<String> users(Change change) {
    if (!change.id.isEmpty()) {
      return Set.of(change.id);
    }
    String name = change.name.text;
    Set<String> known = ids.getOrDefault(change.name, Set.of());
    if (known.size() > 1) {
      sink.unclearEvent("events with a name that several users have", change.place);
      return change.isMember ? Set.of() : known;
    }
    // People choose their display names, so one that looks like an id must not pass for it.
    if (name.isEmpty() || name.matches("(user|channel)?\\d+")) {
      return known;
    }
    Set<String> users = new TreeSet<>(known);
    if (!change.isMember) {
      users.add(name); // An earlier export may have had no id for it.
    } else if (known.isEmpty()) {
      sink.unclearEvent("users without an id, who join under their display names", change.place);
      users.add(name);
    }
    return users;
  }
}
