package io.tideline.spring;

import io.tideline.client.ErrorCode;
import io.tideline.client.Message;
import io.tideline.client.Meta;
import io.tideline.client.MetaUpdate;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.ai.session.EventFilter;
import org.springframework.ai.session.Session;
import org.springframework.ai.session.SessionEvent;
import org.springframework.ai.session.SessionRepository;
import org.springframework.util.Assert;

/**
 * The sessions of Spring AI 2.1. Events may have any size. An event's id need only be unique within
 * its session. Thread-safe.
 *
 * <p>A session is the meta of the timeline {@code (id, "session")}, which names the generation of
 * its {@link SessionLog}. A deletion first hides the session and lets it expire, so that {@link
 * #deleteExpiredSessions} completes one that was interrupted.
 */
public final class TidelineSessionRepository implements SessionRepository {

  private static final String JSON = "json";
  private static final String GENERATION = "generation";
  private static final String ATTRIBUTES = "attributes";
  private static final String EXPIRES = "expires_s";

  /** Stays in the place of a session, because only an update of a meta takes a condition. */
  private static final String DELETED = "deleted";

  private static final int APPEND_EVENTS_MAX = 1_000;
  private static final int PAGE_SESSIONS = 100;

  private final TidelineClient client;
  private final LastingStore store;

  /**
   * Makes no call.
   *
   * @param store created with its indexes at the first use; nothing else may use it
   */
  public TidelineSessionRepository(TidelineClient client, String store) {
    this.client = client;
    this.store =
        new LastingStore(
            client,
            store,
            spec ->
                spec.messageIndex(IndexSchema.builder().keyword(SessionLog.EVENT_IDS).build())
                    .metaIndex(
                        IndexSchema.builder().keyword(ATTRIBUTES).longField(EXPIRES).build()));
  }

  @Override
  public Session save(Session session) {
    while (!saveIfAbsent(session)) {
      Optional<Meta> meta = meta(session.id());
      Optional<Session> stored = meta.flatMap(TidelineSessionRepository::session);
      if (stored.isPresent()) {
        Session updated =
            Session.builder()
                .id(session.id())
                .createdAt(stored.get().createdAt())
                .expiresAt(session.expiresAt())
                .metadata(session.metadata())
                .build();
        if (update(meta.orElseThrow(), MetaUpdate.builder().setAll(fields(updated)))) {
          return updated;
        }
      }
    }
    return session;
  }

  @Override
  public boolean saveIfAbsent(Session session) {
    Assert.notNull(session, "session must not be null");
    Message fields =
        fields(session).toBuilder().put(GENERATION, UUID.randomUUID().toString()).build();
    while (true) {
      Meta meta = meta(session.id()).orElse(null);
      if (meta == null) {
        if (unless(
            ErrorCode.META_ALREADY_EXISTS, () -> client.meta().insert(key(session.id()), fields))) {
          return true;
        }
      } else if (meta.fields().get(JSON) != null) {
        return false;
      } else if (meta.fields().get(GENERATION) != null) {
        completeDeletion(meta);
      } else if (update(meta, MetaUpdate.builder().setAll(fields).remove(DELETED))) {
        return true;
      }
    }
  }

  @Override
  public @Nullable Session findById(String sessionId) {
    return meta(sessionId).flatMap(TidelineSessionRepository::session).orElse(null);
  }

  /** Answers for every key. */
  @Override
  public List<Session> findByMetadata(String name, String value) {
    Assert.hasText(name, "name must not be null or empty");
    Assert.notNull(value, "value must not be null");
    return search(Query.term(ATTRIBUTES, attribute(name, value))).stream()
        .flatMap(meta -> session(meta).stream())
        .filter(
            one ->
                one.metadata().containsKey(name)
                    && value.equals(String.valueOf(one.metadata().get(name))))
        .sorted(Comparator.comparing(Session::createdAt).thenComparing(Session::id))
        .toList();
  }

  @Override
  public void delete(String sessionId) {
    deleteIf(sessionId, any -> true);
  }

  @Override
  public int deleteExpiredSessions(Instant before) {
    Assert.notNull(before, "before must not be null");
    int deleted = 0;
    for (Meta meta : search(Query.range(EXPIRES).through(before.getEpochSecond()))) {
      if (deleteIf(
          idOf(meta), one -> one.expiresAt() != null && one.expiresAt().isBefore(before))) {
        deleted++;
      }
    }
    return deleted;
  }

  @Override
  public void appendEvent(SessionEvent event) {
    Assert.notNull(event, "event must not be null");
    SessionLog log = requireLog(event.getSessionId());
    Message prepared = null;
    for (long version = log.version();
        log.named(List.of(event.getId())).isEmpty();
        version = log.version()) {
      prepared = prepared == null ? log.prepare(List.of(event)) : prepared;
      if (log.append(prepared, version)) {
        removeIfDeleted(event.getSessionId(), log);
        return;
      }
    }
  }

  /** Takes up to 1,000 events. */
  @Override
  public boolean appendEvents(String sessionId, List<SessionEvent> events, long expectedVersion) {
    Assert.notEmpty(events, "events must not be empty");
    Assert.isTrue(
        events.size() <= APPEND_EVENTS_MAX,
        () -> "events has " + events.size() + " elements, the limit is " + APPEND_EVENTS_MAX);
    SessionLog log = requireLog(sessionId);
    List<String> ids = events.stream().map(SessionEvent::getId).distinct().toList();
    // Before the version is read, so that a concurrent append of them counts as a lost race.
    List<SessionEvent> repeated = log.named(ids);
    if (log.version() != expectedVersion) {
      return false;
    }
    for (SessionEvent event : events) {
      Assert.isTrue(
          event.getSessionId().equals(sessionId),
          () -> "event " + event.getId() + " belongs to session " + event.getSessionId());
    }
    Assert.isTrue(ids.size() == events.size(), "events has an id twice");
    Assert.isTrue(
        repeated.isEmpty(),
        () -> "event " + repeated.get(0).getId() + " is already in session " + sessionId);
    boolean isAppended = log.append(log.prepare(events), expectedVersion);
    removeIfDeleted(sessionId, log);
    return isAppended;
  }

  @Override
  public long getEventVersion(String sessionId) {
    return log(sessionId).map(SessionLog::version).orElse(0L);
  }

  @Override
  public List<SessionEvent> findEvents(String sessionId, EventFilter filter) {
    Assert.notNull(filter, "filter must not be null");
    return log(sessionId).map(log -> log.find(filter)).orElse(List.of());
  }

  private boolean deleteIf(String sessionId, Predicate<Session> isDue) {
    while (true) {
      Meta meta = meta(sessionId).orElse(null);
      if (meta == null) {
        return false;
      }
      Optional<Session> session = session(meta);
      if (session.isEmpty()) {
        completeDeletion(meta);
        return false;
      }
      if (!isDue.test(session.get())) {
        return false;
      }
      if (update(
          meta,
          MetaUpdate.builder().remove(JSON).remove(ATTRIBUTES).set(EXPIRES, Long.MIN_VALUE))) {
        meta(sessionId).filter(now -> session(now).isEmpty()).ifPresent(this::completeDeletion);
        return true;
      }
    }
  }

  /** If the update fails, another caller has completed it. */
  private void completeDeletion(Meta hidden) {
    Optional<String> generation = hidden.fields().getString(GENERATION);
    if (generation.isPresent()) {
      new SessionLog(client, store, idOf(hidden), generation.get()).delete();
      update(hidden, MetaUpdate.builder().remove(GENERATION).remove(EXPIRES).set(DELETED, true));
    }
  }

  /** An append may come after the deletion of its log, and would then stay for ever. */
  private void removeIfDeleted(String sessionId, SessionLog log) {
    if (log(sessionId).filter(now -> now.generation().equals(log.generation())).isEmpty()) {
      log.delete();
    }
  }

  private SessionLog requireLog(String sessionId) {
    return log(sessionId)
        .orElseThrow(() -> new IllegalArgumentException("Session not found: " + sessionId));
  }

  private Optional<SessionLog> log(String sessionId) {
    return meta(sessionId)
        .filter(meta -> meta.fields().get(JSON) != null)
        .flatMap(meta -> meta.fields().getString(GENERATION))
        .map(generation -> new SessionLog(client, store, sessionId, generation));
  }

  private Optional<Meta> meta(String sessionId) {
    Assert.hasText(sessionId, "sessionId must not be null or empty");
    return client.meta().get(key(sessionId));
  }

  private TimelineKey key(String sessionId) {
    return store.timeline(sessionId, "session");
  }

  private List<Meta> search(Query query) {
    List<Meta> found = new ArrayList<>();
    client
        .search()
        .allMeta(SearchSpec.builder(store.name(), query).limit(PAGE_SESSIONS).build())
        .forEach(hit -> found.add(hit.meta()));
    return found;
  }

  /** Returns false if the meta has changed since it was read. */
  private boolean update(Meta read, MetaUpdate.Builder update) {
    MetaUpdate conditional = update.expectedRevision(read.revision()).build();
    return unless(
        ErrorCode.CONDITION_FAILED, () -> client.meta().update(read.timeline(), conditional));
  }

  /** Returns false if the write is refused for that reason. */
  private static boolean unless(ErrorCode lostRace, Runnable write) {
    try {
      write.run();
      return true;
    } catch (TidelineException e) {
      if (e.code() != lostRace) {
        throw e;
      }
      return false;
    }
  }

  private static Message fields(Session session) {
    Instant expiry = session.expiresAt();
    return Message.builder()
        .put(JSON, SessionJson.write(session))
        .put(EXPIRES, expiry == null ? Long.MAX_VALUE : expiry.getEpochSecond())
        .put(
            ATTRIBUTES,
            session.metadata().entrySet().stream()
                .map(one -> attribute(one.getKey(), String.valueOf(one.getValue())))
                .toList())
        .build();
  }

  private static Optional<Session> session(Meta meta) {
    return meta.fields().getString(JSON).map(SessionJson::readSession);
  }

  private static String idOf(Meta meta) {
    return ((Value.Text) meta.timeline().identifier().values().get(0)).value();
  }

  private static String attribute(String name, String value) {
    return SessionLog.keyword(name + '\0' + value);
  }
}
