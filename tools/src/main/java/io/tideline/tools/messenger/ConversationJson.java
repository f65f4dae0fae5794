package io.tideline.tools.messenger;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Conversation;
import io.tideline.client.ConversationView;
import io.tideline.client.Departure;
import io.tideline.client.Entry;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.data.EntryJson;
import io.tideline.tools.data.ValueJson;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** How the commands print a row of a user's list, and the state around it. */
final class ConversationJson {
  private ConversationJson() {}

  static ObjectNode write(Conversation row) {
    ObjectNode json =
        Json.object()
            .put("unread", row.unreadCount())
            .put("capped", row.unreadCapped())
            .put("cursor_sequence_id", row.cursorSequenceId());
    Entry last = row.lastMessage();
    if (last != null) {
      json.set("last_message", EntryJson.write(last));
    }
    json.set("meta", ValueJson.write(row.meta()));
    json.set("membership", ValueJson.write(row.membership()));
    return json;
  }

  static ObjectNode write(ConversationView view) {
    ObjectNode json = write(view.row()).put("member", view.isMember());
    putStanding(json, view);
    ArrayNode removed = json.putArray("removed");
    view.removed()
        .forEach(
            ids -> removed.addObject().put("after", ids.after()).put("through", ids.through()));
    view.ttl().ifPresent(ttl -> json.put("ttl_ms", ttl.toMillis()));
    view.timer().ifPresent(timer -> json.put("timer_ms", timer.toMillis()));
    return json;
  }

  static String unread(ObjectNode row) {
    return Humans.count(row.path("unread").asLong()) + (row.path("capped").asBoolean() ? "+" : "");
  }

  static String lastMessage(ObjectNode row) {
    return row.get("last_message") instanceof ObjectNode last ? EntryJson.content(last) : "";
  }

  /** One cell of a table. */
  static String summary(ObjectNode state) {
    List<String> parts = new ArrayList<>();
    parts.add(state.path("member").asBoolean() ? unread(state) + " unread" : departure(state));
    for (JsonNode ids : state.path("removed")) {
      long through = ids.path("through").asLong();
      parts.add(
          "without "
              + (ids.path("after").asLong() + 1)
              + ".."
              + (through == Long.MAX_VALUE ? "" : through));
    }
    for (String age : List.of("ttl", "timer")) {
      if (state.has(age + "_ms")) {
        parts.add(age + " " + Humans.duration(Duration.ofMillis(state.path(age + "_ms").asLong())));
      }
    }
    for (String fields : List.of("meta", "membership")) {
      if (!state.path(fields).isEmpty()) {
        parts.add(fields + " " + Json.write(state.path(fields)));
      }
    }
    return String.join(", ", parts);
  }

  /** Adds why the user is no member, as far as that is known. */
  static void putStanding(ObjectNode json, ConversationView view) {
    view.departure()
        .filter(why -> why != Departure.UNKNOWN)
        .ifPresent(why -> json.put("departure", why.name().toLowerCase(Locale.ROOT)));
    if (view.isBanned()) {
      json.put("banned", true);
    }
  }

  private static String departure(ObjectNode state) {
    if (state.has("banned")) {
      return "banned";
    }
    String why = state.path("departure").asText("removed");
    return why.equals("removed") ? "left" : why;
  }
}
