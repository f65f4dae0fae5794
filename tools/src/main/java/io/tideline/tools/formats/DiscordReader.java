package io.tideline.tools.formats;

import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.TimeFormat;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/** The JSON files of DiscordChatExporter, one for each channel or thread. */
final class DiscordReader implements JsonReader {
  /** The exporter writes Discord's number for a type that it has no name for. */
  private static final Set<String> MESSAGE_TYPES =
      Set.of("Default", "0", "Reply", "19", "ChatInputCommand", "20", "ContextMenuCommand", "23");

  @Override
  public boolean recognizes(JsonShape shape) {
    return shape.has("guild.id", "channel.id")
        || shape.has("messages.timestampEdited", "messages.author");
  }

  @Override
  public void read(JsonInput input, ReadOptions options) throws IOException {
    input.chats(
        Set.of("channel"),
        Set.of(),
        (chat, message, place) -> {
          String channel = chat.name("channel.id");
          if (MESSAGE_TYPES.contains(message.name("type"))) {
            input.sink().message(draft(channel, chat, message, options.times()).message(), place);
            for (Item reaction : message.list("reactions")) {
              reaction.each("users", "name").forEach(input.sink()::reactingUser);
            }
          } else {
            input.event(
                message,
                place,
                (event, _) -> readEvent(channel, event, options.times(), input.sink()));
          }
        });
  }

  private static void readEvent(String channel, Item event, TimeFormat times, ExportSink sink)
      throws MalformedLineException {
    boolean isArrival = event.is("type", "GuildMemberJoin", "7");
    boolean isRemoval = event.is("type", "RecipientRemove", "2");
    if (!isArrival && !isRemoval && !event.is("type", "RecipientAdd", "1")) {
      return;
    }
    List<String> users =
        isArrival
            ? List.of(event.name("author.name", "author.id"))
            : event.each("mentions", "name", "id");
    if (users.isEmpty()) {
      throw event.wrong("mentions", "a list of users");
    }
    for (String user : users) {
      sink.memberEvent(new MemberEvent(channel, user, event.time("timestamp", times), !isRemoval));
    }
  }

  private static Draft draft(String channel, Item chat, Item message, TimeFormat times)
      throws MalformedLineException {
    String id = message.first("id");
    String text = message.text("content");
    Draft draft =
        new Draft(
                channel,
                message.name("author.name", "author.id"),
                message.time("timestamp", times),
                text.isEmpty() ? message.first("forwardedMessage.content") : text)
            .with(Fields.SOURCE_ID, id)
            .with(Fields.SENDER_ID, message.first("author.id"))
            .with(Fields.CONVERSATION_NAME, chat.first("channel.name"))
            .edited(message, "timestampEdited", times)
            .with(Fields.ATTACHMENTS, message.each("attachments", "url", "fileName"))
            .with(Fields.ATTACHMENTS, message.each("stickers", "sourceUrl", "name"))
            .card("embeds", message.item("embeds"))
            .card("components", message.item("components"))
            .card("poll", message.item("poll"))
            .card("forwarded", message.item("forwardedMessage"));
    // A thread is a channel with the id of the message that began it.
    if (chat.peek("channel.type").endsWith("Thread") && !id.equals(channel)) {
      draft.with(Fields.THREAD, channel);
    }
    // Forwarded and cross-posted messages have references too.
    if (Set.of("Reply", "19").contains(message.first("type"))) {
      draft.with(Fields.REPLY_TO, message.first("reference.messageId"));
    }
    for (Item reaction : message.list("reactions")) {
      draft.reaction(
          reaction.name("emoji.name", "emoji.id"),
          reaction.number("count", 0),
          reaction.each("users", "name"));
    }
    return draft;
  }
}
