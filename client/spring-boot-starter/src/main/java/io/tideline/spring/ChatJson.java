package io.tideline.spring;

import java.util.Collections;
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
import org.springframework.util.ClassUtils;
import org.springframework.util.MimeType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Spring AI's messages as a JSON array, and back. The names in the records are stored. */
final class ChatJson {

  static final JsonMapper MAPPER = new JsonMapper();

  private static final boolean HAS_PARTS =
      ClassUtils.isPresent(
          "org.springframework.ai.chat.messages.part.MessagePart", Message.class.getClassLoader());

  /** Gemini's list of bytes in the metadata. Entries of 0.6 have no types. */
  private static final String SIGNATURES = "thoughtSignatures";

  private ChatJson() {}

  static byte[] write(List<Message> messages) {
    return MAPPER.writeValueAsBytes(messages.stream().map(StoredMessage::of).toList());
  }

  static List<Message> read(byte[] json) {
    return Stream.of(MAPPER.readValue(json, StoredMessage[].class))
        .map(StoredMessage::message)
        .toList();
  }

  /**
   * @param types of the metadata, as {@link JsonTypes} has them
   * @param parts only if they say more than the other components, which Spring AI 2.0 reads
   */
  record StoredMessage(
      String role,
      @Nullable String text,
      Map<String, Object> metadata,
      List<StoredMedia> media,
      List<StoredCall> calls,
      List<StoredResult> results,
      @Nullable Object types,
      @Nullable JsonNode parts) {

    static StoredMessage of(Message message) {
      StoredMessage plain = of(message, null);
      if (!HAS_PARTS) {
        return plain;
      }
      JsonNode parts = MessageParts.of(message);
      return parts.equals(MessageParts.of(plain.withoutParts(Map.of())))
          ? plain
          : of(message, parts);
    }

    private static StoredMessage of(Message message, @Nullable JsonNode parts) {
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
              : List.of(),
          JsonTypes.of(metadata),
          parts);
    }

    Message message() {
      Object known = types;
      if (known == null && metadata.get(SIGNATURES) instanceof List<?> signatures) {
        known = Map.of(SIGNATURES, Collections.nCopies(signatures.size(), byte[].class.getName()));
      }
      Message plain = withoutParts(JsonTypes.restore(metadata, known));
      return HAS_PARTS && parts != null && parts.isArray()
          ? MessageParts.with(plain, parts)
          : plain;
    }

    private Message withoutParts(Map<String, Object> typed) {
      List<Media> attached = media.stream().map(StoredMedia::media).toList();
      return switch (MessageType.valueOf(role.toUpperCase(Locale.ROOT))) {
        case SYSTEM ->
            SystemMessage.builder().text(Objects.requireNonNull(text)).metadata(typed).build();
        case USER ->
            UserMessage.builder()
                .text(Objects.requireNonNull(text))
                .metadata(typed)
                .media(attached)
                .build();
        case ASSISTANT ->
            AssistantMessage.builder()
                .content(text)
                .properties(typed)
                .media(attached)
                .toolCalls(calls.stream().map(StoredCall::call).toList())
                .build();
        case TOOL ->
            ToolResponseMessage.builder()
                .responses(results.stream().map(StoredResult::result).toList())
                .metadata(typed)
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
