package io.tideline.spring;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.ai.chat.messages.AbstractMessage;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.AssistantMessage.ToolCall;
import org.springframework.ai.chat.messages.Message;
import org.springframework.ai.chat.messages.MessageType;
import org.springframework.ai.chat.messages.SystemMessage;
import org.springframework.ai.chat.messages.ToolResponseMessage;
import org.springframework.ai.chat.messages.ToolResponseMessage.ToolResponse;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.ai.content.Media;
import org.springframework.ai.content.MediaContent;
import org.springframework.util.MimeType;
import tools.jackson.databind.json.JsonMapper;

/** Spring AI's messages as a JSON array, and back. The names in the records are stored. */
final class ChatJson {

  private static final JsonMapper MAPPER = new JsonMapper();

  private ChatJson() {}

  static byte[] write(List<Message> messages) {
    return MAPPER.writeValueAsBytes(messages.stream().map(StoredMessage::of).toList());
  }

  static List<Message> read(byte[] json) {
    return Stream.of(MAPPER.readValue(json, StoredMessage[].class))
        .map(StoredMessage::message)
        .toList();
  }

  record StoredMessage(
      String role,
      @Nullable String text,
      Map<String, Object> metadata,
      List<StoredMedia> media,
      List<StoredCall> calls,
      List<StoredResult> results) {

    static StoredMessage of(Message message) {
      Map<String, Object> metadata = new HashMap<>(message.getMetadata());
      metadata.remove(AbstractMessage.MESSAGE_TYPE);
      return new StoredMessage(
          message.getMessageType().getValue(),
          message.getText(),
          metadata,
          message instanceof MediaContent content
              ? content.getMedia().stream().map(StoredMedia::of).toList()
              : List.of(),
          message instanceof AssistantMessage answer
              ? answer.getToolCalls().stream().map(StoredCall::of).toList()
              : List.of(),
          message instanceof ToolResponseMessage tool
              ? tool.getResponses().stream().map(StoredResult::of).toList()
              : List.of());
    }

    Message message() {
      List<Media> attached = media.stream().map(StoredMedia::media).toList();
      return switch (MessageType.valueOf(role.toUpperCase(Locale.ROOT))) {
        case SYSTEM ->
            SystemMessage.builder().text(Objects.requireNonNull(text)).metadata(metadata).build();
        case USER ->
            UserMessage.builder()
                .text(Objects.requireNonNull(text))
                .metadata(metadata)
                .media(attached)
                .build();
        case ASSISTANT ->
            AssistantMessage.builder()
                .content(text)
                .properties(metadata)
                .media(attached)
                .toolCalls(calls.stream().map(StoredCall::call).toList())
                .build();
        case TOOL ->
            ToolResponseMessage.builder()
                .responses(results.stream().map(StoredResult::result).toList())
                .metadata(metadata)
                .build();
      };
    }
  }

  /** It has either a text, such as a URL, or bytes. */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  record StoredMedia(
      String type,
      @Nullable String id,
      String name,
      @Nullable String text,
      byte @Nullable [] bytes) {

    static StoredMedia of(Media media) {
      byte[] bytes = media.getData() instanceof byte[] data ? data : null;
      String text = bytes == null ? media.getData().toString() : null;
      return new StoredMedia(
          media.getMimeType().toString(), media.getId(), media.getName(), text, bytes);
    }

    Media media() {
      Media.Builder media = Media.builder().mimeType(MimeType.valueOf(type)).name(name);
      if (id != null) {
        media.id(id);
      }
      return (text != null ? media.data(text) : media.data(Objects.requireNonNull(bytes))).build();
    }
  }

  record StoredCall(String id, String type, String name, String arguments) {
    static StoredCall of(ToolCall call) {
      return new StoredCall(call.id(), call.type(), call.name(), call.arguments());
    }

    ToolCall call() {
      return new ToolCall(id, type, name, arguments);
    }
  }

  record StoredResult(String id, String name, String data) {
    static StoredResult of(ToolResponse result) {
      return new StoredResult(result.id(), result.name(), result.responseData());
    }

    ToolResponse result() {
      return new ToolResponse(id, name, data);
    }
  }
}
