package io.tideline.tools.formats;

import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.TimeFormat;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** A {@code mongoexport} of Rocket.Chat's collection {@code rocketchat_message}. */
final class RocketChatReader implements JsonReader {
  @Override
  public boolean recognizes(JsonShape shape) {
    // Subscriptions have the other three.
    return shape.has("rid", "ts", "u", "msg");
  }

  @Override
  public void read(JsonInput input, ReadOptions options) throws IOException {
    ExportSink sink = input.sink();
    input.records(
        (message, place) -> {
          String room = message.name("rid");
          if (message.at("_hidden").asBoolean() || message.has("_deletedAt")) {
            // With the history switched on, the server keeps hidden ones in the same collection.
            // The others are of its trash, which a folder with all collections includes.
            input.leaveOut(message, message.has("parent") ? EARLIER_VERSIONS : ExportSink.DELETED);
            return;
          }
          switch (message.first("t")) {
            case "" -> sink.message(draft(room, message, options.times()).message(), place);
            case "rm" -> input.leaveOut(message, ExportSink.DELETED);
            case "e2e", "otr" -> input.leaveOut(message, "encrypted messages");
            default ->
                input.event(
                    message, place, (event, _) -> readEvent(room, event, options.times(), sink));
          }
        });
  }

  private static void readEvent(String room, Item event, TimeFormat times, ExportSink sink)
      throws MalformedLineException {
    long time = event.time("ts", times);
    switch (event.peek("t")) {
      case "uj", "ujt", "ut" ->
          sink.memberEvent(new MemberEvent(room, event.name("u.username", "u._id"), time, true));
      case "ul", "ult" ->
          sink.memberEvent(new MemberEvent(room, event.name("u.username", "u._id"), time, false));
      case "au", "added-user-to-team" ->
          sink.memberEvent(new MemberEvent(room, event.name("msg"), time, true));
      case "ru", "removed-user-from-team" ->
          sink.memberEvent(new MemberEvent(room, event.name("msg"), time, false));
      case "r" -> sink.title(room, event.name("msg"), time);
      default -> {}
    }
  }

  private static Draft draft(String room, Item message, TimeFormat times)
      throws MalformedLineException {
    boolean hasOtherContent = message.has("attachments") || message.has("blocks");
    String text = hasOtherContent ? message.optionalText("msg") : message.text("msg");
    if (text.isEmpty()) {
      // The caption of an upload, or the card of an integration.
      text = String.join("\n", message.each("attachments", "description", "text"));
    }
    List<String> files = message.each("files", "name");
    String onlyFile = files.isEmpty() ? message.first("file.name") : "";
    Draft draft =
        new Draft(room, message.name("u.username", "u._id"), message.time("ts", times), text)
            .with(Fields.SOURCE_ID, message.first("_id"))
            .with(Fields.SENDER_ID, message.first("u._id"))
            .with(Fields.THREAD, message.first("tmid"))
            .edited(message, "editedAt", times)
            .with(Fields.ATTACHMENTS, onlyFile.isEmpty() ? files : List.of(onlyFile))
            .with(Fields.SENDER_NAME, message.first("alias", "u.name"))
            .card("cards", message.item("attachments"))
            .card("blocks", message.item("blocks"));
    draft.searchable(draft.beyondText(Draft.prose(message.item("md"))));
    for (Map.Entry<String, Item> reaction : message.item("reactions").fields().entrySet()) {
      draft.reaction(
          reaction.getKey().replace(":", ""), 0, reaction.getValue().each("usernames", ""));
    }
    return draft;
  }
}
