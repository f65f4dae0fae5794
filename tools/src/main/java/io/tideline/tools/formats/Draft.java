package io.tideline.tools.formats;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.cli.Json;
import java.util.List;

/** A message while a reader collects its further {@link Fields}. Empty values are not kept. */
final class Draft {
  private final ObjectNode fields = Json.object();

  Draft(String conversation, String sender, long timeMillis, String text) {
    fields
        .put(ChatFormat.CONVERSATION, conversation)
        .put(ChatFormat.SENDER, sender)
        .put(ChatFormat.TIME_MILLIS, timeMillis)
        .put(ChatFormat.TEXT, text);
  }

  Draft with(String field, String value) {
    if (!value.isEmpty()) {
      fields.put(field, value);
    }
    return this;
  }

  /** Adds to a list. */
  Draft with(String field, List<String> values) {
    if (!values.isEmpty()) {
      ArrayNode list = fields.withArrayProperty(field);
      values.forEach(list::add);
    }
    return this;
  }

  /** Keeps a value unless the field is taken; an object or a list as JSON text. */
  Draft keep(String field, JsonNode value) {
    if (fields.has(field)) {
      return this;
    }
    if (value.isContainerNode()) {
      return with(field, value.isEmpty() ? "" : Json.write(value));
    }
    if (value.isIntegralNumber() && value.canConvertToLong()) {
      fields.put(field, value.longValue());
    } else if (value.isFloatingPointNumber() && Double.isFinite(value.doubleValue())) {
      fields.put(field, value.doubleValue());
    } else if (value.isBoolean()) {
      fields.put(field, value.booleanValue());
    } else if (!value.isNull()) {
      with(field, value.asText());
    }
    return this;
  }

  /** Keeps the time of the last edit. Programs write 0 or nothing for none. */
  Draft edited(Item item, String path, TimeFormat times) throws MalformedLineException {
    if (item.has(path) && !item.at(path).equals(fields.textNode(""))) {
      long millis = item.time(path, times);
      if (millis > 0) {
        fields.put(Fields.EDITED_MILLIS, millis);
      }
    }
    return this;
  }

  /**
   * @param count 0 if the export has none
   * @param users those that the export names, who may be fewer
   */
  Draft reaction(String emoji, long count, List<String> users) {
    String counted = emoji + " " + Math.max(count, users.size());
    return with(
        Fields.REACTIONS,
        List.of(users.isEmpty() ? counted : counted + " " + String.join(" ", users)));
  }

  /** Ends the draft. */
  ChatMessage message() throws MalformedLineException {
    return ChatFormat.of(fields, TimeFormat.MILLIS);
  }
}
