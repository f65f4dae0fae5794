package io.tideline.tools.transfer;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Message;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.cli.Json;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.TreeMap;

/** Chat messages as messages of a store and back. */
public final class ChatMapping {
  private ChatMapping() {}

  /** The message for its conversation's timeline. */
  public static Message forConversation(ChatMessage chat) {
    return forConversation(chat, true);
  }

  /**
   * @param isDated false if the message's time is unknown, and so is not stored
   */
  static Message forConversation(ChatMessage chat, boolean isDated) {
    Message.Builder fields = Message.builder().put(ChatFormat.SENDER, chat.sender());
    if (isDated) {
      fields.put(ChatFormat.TIME_MILLIS, chat.timeMillis());
    }
    fields.put(ChatFormat.TEXT, chat.text());
    chat.extra().properties().forEach(extra -> fields.put(extra.getKey(), value(extra.getValue())));
    return fields.build();
  }

  private static Value value(JsonNode node) {
    return switch (node.getNodeType()) {
      case BOOLEAN -> Value.of(node.booleanValue());
      case NUMBER ->
          node.isIntegralNumber() ? Value.of(node.longValue()) : Value.of(node.doubleValue());
      case ARRAY -> {
        List<String> texts = new ArrayList<>();
        node.forEach(element -> texts.add(element.textValue()));
        yield Value.of(texts);
      }
      case STRING -> Value.of(node.textValue());
      case BINARY, MISSING, NULL, OBJECT, POJO ->
          throw new IllegalArgumentException("not a field of a chat log: " + node);
    };
  }

  /** The name of a timeline whose identifier is one string. */
  public static String name(TimelineKey timeline) {
    return ((Value.Text) timeline.identifier().values().getFirst()).value();
  }

  /**
   * The chat message that an entry holds, with further fields sorted by name. One without a text
   * gets an empty one. JSON has no bytes and no geo points, so they become base64 and "LAT,LON". A
   * JSON value becomes its text, which is how an import keeps nested fields.
   *
   * @param appendTime stands in for the time of a message that has none
   * @throws MalformedLineException if a log cannot have the entry; the reason names the field
   */
  public static ChatMessage toChat(String conversation, Message message, Instant appendTime)
      throws MalformedLineException {
    ObjectNode fields =
        Json.object()
            .put(ChatFormat.CONVERSATION, conversation)
            .put(ChatFormat.TIME_MILLIS, appendTime.toEpochMilli())
            .put(ChatFormat.TEXT, "");
    new TreeMap<>(message.fields()).forEach((name, value) -> put(fields, name, value));
    ChatMessage chat = ChatFormat.of(fields, TimeFormat.MILLIS);
    if (!chat.conversation().equals(conversation)) {
      throw new MalformedLineException(
          "field '"
              + ChatFormat.CONVERSATION
              + "' is "
              + message.get(ChatFormat.CONVERSATION)
              + ", but in a chat log it is the name of the timeline");
    }
    return chat;
  }

  /** Whether {@link #toChat} turns some of its values into strings. */
  public static boolean losesTypes(Message message) {
    return message.fields().entrySet().stream()
        .anyMatch(
            field ->
                field.getValue() instanceof Value.Bytes
                    || field.getValue() instanceof Value.Geo
                    || message.isJson(field.getKey()));
  }

  private static void put(ObjectNode fields, String name, Value value) {
    switch (value) {
      case Value.Text text -> fields.put(name, text.value());
      case Value.Int64 number -> fields.put(name, number.value());
      case Value.Float64 number -> fields.put(name, number.value());
      case Value.Bool bool -> fields.put(name, bool.value());
      case Value.TextList list -> {
        ArrayNode array = fields.putArray(name);
        list.values().forEach(array::add);
      }
      case Value.Bytes bytes -> fields.put(name, Base64.getEncoder().encodeToString(bytes.value()));
      case Value.Geo geo ->
          fields.put(name, geo.value().latitude() + "," + geo.value().longitude());
    }
  }
}
