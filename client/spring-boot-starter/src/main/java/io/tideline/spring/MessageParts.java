package io.tideline.spring;

import java.util.List;
import java.util.Map;
import org.springframework.ai.chat.messages.AbstractMessage;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.Message;
import org.springframework.ai.chat.messages.ToolResponseMessage;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.ai.chat.messages.part.MessagePart;
import tools.jackson.databind.JsonNode;

/** The parts of a message, in Spring AI's own JSON. This class loads only with Spring AI 2.1. */
final class MessageParts {

  private MessageParts() {}

  static JsonNode of(Message message) {
    List<MessagePart> parts = message instanceof AbstractMessage own ? own.getParts() : List.of();
    return ChatJson.MAPPER.valueToTree(parts.toArray(MessagePart[]::new));
  }

  /** The same message with other parts. */
  static Message with(Message message, JsonNode json) {
    List<MessagePart> parts = List.of(ChatJson.MAPPER.treeToValue(json, MessagePart[].class));
    if (parts.isEmpty()) {
      return message;
    }
    Map<String, Object> metadata = message.getMetadata();
    return switch (message.getMessageType()) {
      case SYSTEM -> message;
      case USER -> UserMessage.builder().parts(parts).metadata(metadata).build();
      case ASSISTANT -> AssistantMessage.builder().parts(parts).properties(metadata).build();
      case TOOL -> ToolResponseMessage.builder().parts(parts).metadata(metadata).build();
    };
  }
}
