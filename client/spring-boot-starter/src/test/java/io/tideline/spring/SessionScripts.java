package io.tideline.spring;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.Message;
import org.springframework.ai.chat.messages.MessageType;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.ai.chat.messages.part.OpaquePayload;
import org.springframework.ai.chat.messages.part.ReasoningPart;
import org.springframework.ai.chat.messages.part.TextPart;
import org.springframework.ai.session.EventFilter;
import org.springframework.ai.session.EventType;
import org.springframework.ai.session.Session;
import org.springframework.ai.session.SessionEvent;
import org.springframework.ai.session.SessionRepository;
import org.springframework.ai.session.compaction.CompactionBoundary;

/** Draws calls of a session repository, whose results can be compared. */
final class SessionScripts {

  private final Random random;
  private int step;

  SessionScripts(long seed) {
    this.random = new Random(seed);
  }

  Function<SessionRepository, Object> next() {
    step++;
    String id = "s😀" + random.nextInt(2);
    Instant time = Instant.ofEpochSecond(100, random.nextInt(4));
    Session session =
        Session.builder()
            .id(id)
            .createdAt(time)
            .expiresAt(random.nextInt(3) == 0 ? time : null)
            .metadata(
                Map.of("principalName", "u" + random.nextInt(2), "n", (long) random.nextInt(2)))
            .build();
    SessionEvent event = event(id, "");
    List<SessionEvent> batch =
        random.nextBoolean() ? compaction(id) : List.of(event, event(id, "b"));
    int staleness = random.nextInt(5) / 4;
    EventFilter filter = filter();
    int choice = random.nextInt(60);
    return repository -> {
      if (choice == 0) {
        repository.delete(id);
      } else if (choice == 1) {
        return repository.deleteExpiredSessions(time);
      } else if (choice < 5) {
        return view(repository.save(session));
      } else if (choice < 9) {
        return repository.saveIfAbsent(session);
      } else if (choice < 12) {
        return repository.findByMetadata("n", "1").stream().map(SessionScripts::view).toList();
      } else if (choice < 34) {
        repository.appendEvent(event);
      } else if (choice < 40) {
        return repository.appendEvents(id, batch, repository.getEventVersion(id) - staleness);
      } else {
        return repository.findEvents(id, filter).stream().map(SessionScripts::view).toList();
      }
      return List.of(repository.getEventVersion(id), repository.findById(id) != null);
    };
  }

  private SessionEvent event(String session, String suffix) {
    int limit = random.nextInt(30) == 0 ? Pieces.PIECE_BYTES_MAX << random.nextInt(2) : 400;
    String text = "a".repeat(random.nextInt(4)) + "😀".repeat(limit / 4 - random.nextInt(100));
    OpaquePayload signature = new OpaquePayload("maker", "signature", "c2lnbmVk");
    Message message =
        random.nextInt(3) == 0
            ? new UserMessage(text)
            : AssistantMessage.builder()
                .part(new ReasoningPart("hm", null, signature, Map.of()))
                .part(TextPart.of(text))
                .build();
    return SessionEvent.builder()
        .id(random.nextInt(8) == 0 ? "repeated" + random.nextInt(4) : "e" + step + suffix)
        .sessionId(session)
        .message(message)
        .metadata(SessionEvent.METADATA_SYNTHETIC, random.nextInt(6) == 0)
        .build();
  }

  private String earlierId() {
    return "e" + Math.max(0, step - 1 - random.nextInt(20));
  }

  private List<SessionEvent> compaction(String session) {
    SessionEvent summary = event(session, "");
    CompactionBoundary boundary =
        new CompactionBoundary(
            "c" + step,
            List.of(earlierId()),
            List.of(summary.getId()),
            List.of(earlierId(), earlierId()),
            1,
            1,
            "any");
    return List.of(
        SessionEvent.builder()
            .id(boundary.id())
            .sessionId(session)
            .type(EventType.COMPACTION)
            .payload(boundary.toPayload())
            .build(),
        summary);
  }

  private EventFilter filter() {
    return EventFilter.builder()
        .activeView(random.nextBoolean())
        .excludeSynthetic(random.nextInt(3) == 0)
        .lastN(random.nextBoolean() ? 1 + random.nextInt(4) : null)
        .messageTypes(random.nextInt(5) == 0 ? Set.of(MessageType.ASSISTANT) : null)
        .eventTypes(random.nextInt(5) == 0 ? Set.of(EventType.COMPACTION) : null)
        .build();
  }

  private static List<Object> view(Session session) {
    return List.of(
        session.id(), session.createdAt(), String.valueOf(session.expiresAt()), session.metadata());
  }

  private static List<Object> view(SessionEvent event) {
    List<Object> view =
        new ArrayList<>(
            List.of(
                event.getId(),
                event.getTimestamp(),
                event.getType(),
                event.getPayload(),
                event.getMetadata()));
    if (event.hasMessage()) {
      view.add(event.getMessage());
    }
    return view;
  }
}
