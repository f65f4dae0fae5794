package io.tideline.tools.formats;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.server.text.ImportedReaction;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.cli.Json;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** A message while a reader collects its further {@link Fields}. Empty values are not kept. */
final class Draft {
  /** The keys under which cards hold what people read. The empty one is that of a lone string. */
  private static final Set<String> PROSE =
      Set.of(
          "",
          "text",
          "title",
          "subtitle",
          "pretext",
          "fallback",
          "description",
          "name",
          "value",
          "footer",
          "author_name",
          "alt_text",
          "altText",
          "label",
          "content",
          "caption",
          "comment",
          "preview",
          "plain_text",
          "question",
          "first_name",
          "last_name");

  private static final Pattern HALF_PAIR = Pattern.compile("\\p{Cs}");

  private final ObjectNode fields = Json.object();
  private final Set<String> cardText = new LinkedHashSet<>();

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

  Draft flag(String field) {
    fields.put(field, true);
    return this;
  }

  /** Takes what people read of a card. */
  static List<String> prose(Item card) {
    return card.strings(PROSE::contains);
  }

  /** Keeps a card whole, and makes its prose searchable. */
  Draft card(String field, Item card) {
    return searchable(prose(card)).keep(field, card);
  }

  /** Adds to {@link Fields#CARD_TEXT}. */
  Draft searchable(List<String> texts) {
    texts.stream().filter(text -> !text.isBlank() && !text.equals(text())).forEach(cardText::add);
    return this;
  }

  /** Of pieces that should only repeat the text, those that do not. */
  List<String> beyondText(List<String> pieces) {
    return pieces.stream()
        .filter(piece -> !piece.lines().map(String::strip).allMatch(text()::contains))
        .toList();
  }

  private String text() {
    return fields.path(ChatFormat.TEXT).asText();
  }

  /** Previews are cut anywhere, also within a character. That must not cost the message. */
  private static String wellFormed(String text) {
    return HALF_PAIR.matcher(text).replaceAll("\uFFFD");
  }

  /** Takes and keeps a value, unless the field is in use; an object or a list as JSON text. */
  Draft keep(String field, Item item) {
    if (fields.has(field)) {
      return this;
    }
    JsonNode value = item.node();
    item.take("");
    if (value.isContainerNode()) {
      return with(field, value.isEmpty() ? "" : wellFormed(Json.write(value)));
    }
    if (value.isIntegralNumber() && value.canConvertToLong()) {
      fields.put(field, value.longValue());
    } else if (value.isFloatingPointNumber() && Double.isFinite(value.doubleValue())) {
      fields.put(field, value.doubleValue());
    } else if (value.isBoolean()) {
      fields.put(field, value.booleanValue());
    } else if (!value.isNull()) {
      with(field, wellFormed(value.asText()));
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
    ImportedReaction reaction =
        new ImportedReaction(emoji, Math.max(count, users.size()), String.join(" ", users));
    return with(Fields.REACTIONS, List.of(reaction.text()));
  }

  /** Ends the draft. */
  ChatMessage message() throws MalformedLineException {
    if (!cardText.isEmpty()) {
      String own =
          fields.has(Fields.CARD_TEXT) ? fields.path(Fields.CARD_TEXT).asText() + "\n" : "";
      fields.put(Fields.CARD_TEXT, own + wellFormed(String.join("\n", cardText)));
    }
    return ChatFormat.of(fields, TimeFormat.MILLIS);
  }
}
