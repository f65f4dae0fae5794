package io.tideline.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.ScanSpec;
import io.tideline.client.TimelineListSpec;
import io.tideline.testing.TidelineExtension;
import java.io.IOException;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.ai.session.DefaultSessionService;
import org.springframework.ai.session.EventFilter;
import org.springframework.ai.session.InMemorySessionRepository;
import org.springframework.ai.session.Session;
import org.springframework.ai.session.SessionEvent;
import org.springframework.ai.session.SessionRepository;
import org.springframework.ai.session.advisor.SessionMemoryAdvisor;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * The session repository on a real node, beside Spring AI's own. The tests are in {@link Sessions},
 * because JUnit must be able to load this class with Spring AI 2.0 in order to leave it out.
 */
@Tag("long")
@Tag("spring-ai-21")
final class SessionRepositoryIT {

  @RegisterExtension static final TidelineExtension TIDELINE = TidelineExtension.shared();

  @Test
  void seededCallsAnswerAsSpringAisRepository() {
    Sessions.compareSeededCalls();
  }

  @Test
  void thinkingModelsGetTheSameRequestsAsWithSpringAisRepository() throws IOException {
    Sessions.compareRequests();
  }

  @Test
  void concurrentRepeatsAppendOnceAndADeletionLeavesNoEntry() {
    Sessions.race();
  }

  @Test
  void eachMethodOfTheInterfaceIsImplementedOrNamed() {
    assertThat(Interfaces.inherited(SessionRepository.class, TidelineSessionRepository.class))
        .containsExactly("searchEvents(String, EventQuery)");
  }

  private static final class Sessions {
    private static final long SEED = Long.getLong("seed", 1);

    static void compareSeededCalls() {
      SessionRepository ours = new TidelineSessionRepository(TIDELINE.client(), "seeded-sessions");
      SessionRepository theirs = InMemorySessionRepository.builder().build();
      SessionScripts scripts = new SessionScripts(SEED);
      for (int step = 0; step < 800; step++) {
        var call = scripts.next();
        assertThat(outcome(() -> call.apply(ours)))
            .as("seed %d, step %d", SEED, step)
            .isEqualTo(outcome(() -> call.apply(theirs)));
      }
    }

    static void compareRequests() throws IOException {
      try (ConfigurableApplicationContext context =
          SpringApplication.run(
              ChatMemoryIT.Application.class,
              "--tideline.addresses=" + TIDELINE.endpoint(),
              "--tideline.sessions.store=thinking-sessions")) {
        for (ThinkingModels model : ThinkingModels.values()) {
          assertThat(model.converse(advisor(context.getBean(SessionRepository.class))))
              .isEqualTo(model.converse(advisor(InMemorySessionRepository.builder().build())));
        }
      }
    }

    static void race() {
      SessionRepository sessions = new TidelineSessionRepository(TIDELINE.client(), "raced");
      Session session = Session.builder().id("one").build();
      assertThat(IntStream.range(0, 8).parallel().filter(i -> sessions.saveIfAbsent(session)))
          .hasSize(1);
      IntStream.range(0, 40)
          .parallel()
          .mapToObj(
              i ->
                  SessionEvent.builder()
                      .id("e" + i % 10)
                      .sessionId("one")
                      .message(new UserMessage("a".repeat(i % 10 == 0 ? 600_000 : 1)))
                      .build())
          .forEach(sessions::appendEvent);
      assertThat(sessions.findEvents("one", EventFilter.all())).hasSize(10).doesNotHaveDuplicates();

      sessions.delete("one");
      assertThat(TIDELINE.client().timelines(TimelineListSpec.of("raced")))
          .isNotEmpty()
          .allSatisfy(
              head -> assertThat(TIDELINE.client().scan(ScanSpec.of(head.timeline()))).isEmpty());
    }

    private static SessionMemoryAdvisor advisor(SessionRepository repository) {
      return SessionMemoryAdvisor.builder(
              DefaultSessionService.builder().sessionRepository(repository).build())
          .order(ThinkingModels.INSIDE_THE_TOOL_LOOP)
          .build();
    }

    private static Object outcome(Supplier<Object> call) {
      try {
        return call.get();
      } catch (IllegalArgumentException refused) {
        return refused.getClass();
      }
    }
  }
}
