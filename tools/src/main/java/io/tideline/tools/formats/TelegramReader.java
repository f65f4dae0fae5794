package io.tideline.tools.formats;

import com.fasterxml.jackson.databind.JsonNode;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.TimeFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Telegram Desktop's {@code result.json}, of one chat or of a whole account. */
final class TelegramReader implements JsonReader {
  private static final TimeFormat SECONDS =
      new TimeFormat(Optional.of(TimeFormat.Unit.S), Optional.empty());

  private static final Pattern LOCAL_TIME = Pattern.compile("[-\\d]+T[:\\d]+");

  private static final List<String> KEPT =
      List.of(
          "forwarded_from", "media_type", "sticker_emoji", "location_information", "rich_message");

  /** What a message may say in place of a text, or beside it. */
  private static final List<String> CARDS =
      List.of(
          "poll",
          "todo_list",
          "place_name",
          "address",
          "contact_information",
          "inline_bot_buttons",
          "invoice_information",
          "game_title",
          "game_description",
          "title",
          "performer");

  @Override
  public boolean recognizes(JsonShape shape) {
    return shape.has("messages.id", "messages.type", "messages.date")
        || (shape.has("id", "type", "messages") && !shape.has("messages.role"))
        || shape.has("chats.list")
        || shape.has("left_chats.list")
        // An account's contacts come first, and may be longer than the head.
        || shape.has("about", "personal_information")
        || shape.has("about", "contacts.list");
  }

  @Override
  public void read(JsonInput input, ReadOptions options) throws IOException {
    TimeFormat times = options.times().or(SECONDS);
    ExportSink sink = input.sink();
    TelegramMembers members = new TelegramMembers(sink);
    input.chats(
        Set.of("id", "name"),
        Set.of("chats", "left_chats", "list"),
        (chat, message, place) -> {
          if (!message.is("type", "message") && message.peek("type").isEmpty()) {
            throw message.wrong("type", "a string that is not empty");
          }
          members.learnNames(chat.first("id", "name"), message);
          switch (message.peek("type")) {
            case "service" ->
                input.event(message, place, (event, _) -> members.add(chat, event, times, place));
            case "unsupported" ->
                input.leaveOut(message, "messages that Telegram could not export");
            default -> sink.message(draft(chat, message, times).message(), place);
          }
        });
    members.finish();
  }

  static long time(Item record, TimeFormat times) throws MalformedLineException {
    return record.time(record.has("date_unixtime") ? "date_unixtime" : "date", times);
  }

  private static Draft draft(Item chat, Item message, TimeFormat times)
      throws MalformedLineException {
    if (chat.first("id", "name").isEmpty()) {
      throw new MalformedLineException("its chat has neither 'id' nor 'name'");
    }
    Draft draft =
        new Draft(
                chat.first("id", "name"),
                message.name("from_id", "from"),
                time(message, times),
                text(message))
            .with(Fields.SOURCE_ID, message.first("id"))
            .with(Fields.SENDER_NAME, message.first("from"))
            .with(Fields.CONVERSATION_NAME, chat.first("name"))
            .with(Fields.ATTACHMENTS, attachments(message));
    // These only repeat the times that are stored.
    for (String field : List.of("date", "edited")) {
      if (LOCAL_TIME.matcher(message.peek(field)).matches()) {
        message.take(field);
      }
    }
    // With a peer, the id is one of another chat.
    if (!message.has("reply_to_peer_id")) {
      draft.with(Fields.REPLY_TO, message.first("reply_to_message_id"));
    }
    // Old versions write the local time of second 0 for a message that was never edited.
    String edited = message.peek("edited");
    if (!edited.startsWith("1970-") && !edited.startsWith("1969-")) {
      draft.edited(message, message.has("edited_unixtime") ? "edited_unixtime" : "edited", times);
    }
    for (Item reaction : message.list("reactions")) {
      draft.reaction(
          reaction.name("emoji", "document_id", "type"),
          reaction.number("count", 0),
          reaction.each("recent", "from_id"));
    }
    if (message.at("text").isArray()) {
      draft.with("links", message.each("text", "href"));
    }
    KEPT.forEach(field -> draft.keep(field, message.item(field)));
    CARDS.forEach(field -> draft.card(field, message.item(field)));
    return draft.searchable(draft.beyondText(Draft.prose(message.item("text_entities"))));
  }

  private static String text(Item message) throws MalformedLineException {
    if (message.has("rich_message")) {
      List<String> texts = new ArrayList<>();
      collectTexts(message.at("rich_message"), texts);
      return String.join(" ", texts);
    }
    if (!message.at("text").isArray()) {
      return message.text("text");
    }
    StringBuilder text = new StringBuilder();
    for (Item part : message.list("text")) {
      text.append(part.text(part.node().isObject() ? "text" : ""));
    }
    return text.toString();
  }

  private static void collectTexts(JsonNode node, List<String> texts) {
    if (node.path("text").isTextual()) {
      texts.add(node.path("text").asText().strip());
    }
    node.forEach(inner -> collectTexts(inner, texts));
  }

  /** In place of the path of a file that was not downloaded stands a sentence in brackets. */
  private static List<String> attachments(Item message) {
    String field = message.peek("photo").isEmpty() ? "file" : "photo";
    if (!message.peek(field).startsWith("(")) {
      String path = message.first(field);
      return path.isEmpty() ? List.of() : List.of(path);
    }
    String name = message.first("file_name", "media_type");
    return List.of(!name.isEmpty() ? name : message.has("photo") ? "photo" : "file");
  }
}
