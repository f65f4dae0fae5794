package io.tideline.spring;

import static io.tideline.spring.ChatJson.MAPPER;

import io.tideline.spring.ChatJson.StoredMessage;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.ai.session.EventType;
import org.springframework.ai.session.Session;
import org.springframework.ai.session.SessionEvent;

/** Spring AI's sessions and events as JSON, and back. The names in the records are stored. */
final class SessionJson {

  private SessionJson() {}

  static String write(Session session) {
    return MAPPER.writeValueAsString(
        new StoredSession(
            session.id(), session.createdAt(), session.expiresAt(), Typed.of(session.metadata())));
  }

  static Session readSession(String json) {
    StoredSession stored = MAPPER.readValue(json, StoredSession.class);
    return Session.builder()
        .id(stored.id())
        .createdAt(stored.created())
        .expiresAt(stored.expires())
        .metadata(stored.metadata().map())
        .build();
  }

  static byte[] write(List<SessionEvent> events) {
    return MAPPER.writeValueAsBytes(events.stream().map(StoredEvent::of).toList());
  }

  static List<SessionEvent> readEvents(String sessionId, byte[] json) {
    return Stream.of(MAPPER.readValue(json, StoredEvent[].class))
        .map(stored -> stored.event(sessionId))
        .toList();
  }

  record Typed(Map<String, Object> values, @Nullable Object types) {
    static Typed of(Map<String, Object> map) {
      return new Typed(map, JsonTypes.of(map));
    }

    Map<String, Object> map() {
      return JsonTypes.restore(values, types);
    }
  }

  record StoredSession(String id, Instant created, @Nullable Instant expires, Typed metadata) {}

  record StoredEvent(
      String id,
      Instant time,
      String type,
      @Nullable StoredMessage message,
      Typed payload,
      Typed metadata) {

    static StoredEvent of(SessionEvent event) {
      return new StoredEvent(
          event.getId(),
          event.getTimestamp(),
          event.getType().name(),
          event.hasMessage() ? StoredMessage.of(event.getMessage()) : null,
          Typed.of(event.getPayload()),
          Typed.of(event.getMetadata()));
    }

    SessionEvent event(String sessionId) {
      SessionEvent.Builder event =
          SessionEvent.builder()
              .id(id)
              .sessionId(sessionId)
              .timestamp(time)
              .type(EventType.of(type))
              .payload(payload.map())
              .metadata(metadata.map());
      return (message == null ? event : event.message(message.message())).build();
    }
  }
}
