package io.tideline.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tideline.client.AppendItem;
import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.Message;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchScope;
import io.tideline.client.search.SearchSpec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.ai.session.EventFilter;
import org.springframework.ai.session.SessionEvent;
import org.springframework.ai.session.compaction.CompactionBoundary;

/**
 * The events of one session. Each append is one entry, so it is atomic, and the last id is the
 * log's version. The index of the field {@link #EVENT_IDS} finds an event without reading the log.
 */
final class SessionLog {

  static final String EVENT_IDS = "event_ids";

  private static final int PAGE_ENTRIES = 100;

  /** Half of the clauses that a query may have. */
  private static final int IDS_PER_SEARCH = 500;

  private final TidelineClient client;
  private final LastingStore store;
  private final String sessionId;
  private final String generation;
  private final TimelineKey timeline;
  private final Pieces pieces;

  /**
   * @param generation differs for each session that has had this id
   */
  SessionLog(TidelineClient client, LastingStore store, String sessionId, String generation) {
    this.client = client;
    this.store = store;
    this.sessionId = sessionId;
    this.generation = generation;
    this.timeline = store.timeline(sessionId, "events-" + generation);
    this.pieces = new Pieces(client, store.timeline(sessionId, "pieces-" + generation));
  }

  /** A keyword for a text of any length. */
  static String keyword(String text) {
    return UUID.nameUUIDFromBytes(text.getBytes(UTF_8)).toString();
  }

  String generation() {
    return generation;
  }

  long version() {
    return client.head(timeline).lastSequenceId();
  }

  /** The fields of an entry. Its pieces are written when this returns. */
  Message prepare(List<SessionEvent> events) {
    return pieces.write(SessionJson.write(events), Pieces.PIECE_BYTES_MAX).toBuilder()
        .put(EVENT_IDS, events.stream().map(event -> keyword(event.getId())).toList())
        .build();
  }

  /** Returns false if the log has another version. */
  boolean append(Message prepared, long version) {
    try {
      client.append(AppendItem.of(timeline, prepared).withExpectedLastSequenceId(version));
      return true;
    } catch (TidelineException e) {
      if (e.code() != ErrorCode.CONDITION_FAILED) {
        throw e;
      }
      return false;
    }
  }

  /** The events that have these ids, in any order. */
  List<SessionEvent> named(List<String> ids) {
    List<SessionEvent> found = new ArrayList<>();
    for (int start = 0; start < ids.size(); start += IDS_PER_SEARCH) {
      List<String> some = ids.subList(start, Math.min(ids.size(), start + IDS_PER_SEARCH));
      Query query = Query.terms(EVENT_IDS, some.stream().map(SessionLog::keyword).toList());
      SearchSpec search =
          SearchSpec.builder(store.name(), query)
              .scope(SearchScope.timeline(timeline.identifier()))
              .limit(PAGE_ENTRIES)
              .build();
      for (var hit : client.search().allMessages(search)) {
        events(hit.entry()).stream().filter(one -> some.contains(one.getId())).forEach(found::add);
      }
    }
    return found;
  }

  /** Reads back only as far as the filter's view or window reaches. */
  List<SessionEvent> find(EventFilter filter) {
    Deque<SessionEvent> tail = new ArrayDeque<>();
    Window window = new Window(filter);
    ScanSpec scan =
        ScanSpec.builder(timeline).backward().messagesOnly().pageSize(PAGE_ENTRIES).build();
    for (Entry entry : client.scan(scan)) {
      List<SessionEvent> events = events(entry);
      for (int i = events.size() - 1; i >= 0; i--) {
        tail.addFirst(events.get(i));
        window.add(events.get(i));
      }
      CompactionBoundary boundary = filter.activeView() ? CompactionBoundary.newest(events) : null;
      if (boundary != null) {
        List<String> kept =
            Stream.of(
                    boundary.pinnedEventIds(),
                    boundary.summaryEventIds(),
                    boundary.preservedEventIds())
                .flatMap(List::stream)
                .toList();
        named(kept).stream().filter(event -> !tail.contains(event)).forEach(tail::addFirst);
        break;
      }
      if (window.isFull) {
        break;
      }
    }
    return filter.apply(List.copyOf(tail));
  }

  void delete() {
    store.delete(sessionId, "events-" + generation, "pieces-" + generation);
  }

  private List<SessionEvent> events(Entry entry) {
    return entry.recalled()
        ? List.of()
        : SessionJson.readEvents(sessionId, pieces.read(entry.message()));
  }

  /** Counts events from the newest on. A window reaches back to the start of its oldest turn. */
  private static final class Window {
    private final EventFilter filter;
    private final boolean hasTurns;
    private long lacking;
    private boolean isFull;

    Window(EventFilter filter) {
      this.filter = filter;
      this.lacking =
          filter.window() instanceof EventFilter.Window.Last last ? last.n() : Long.MAX_VALUE;
      this.hasTurns =
          filter.matches(
              SessionEvent.builder().sessionId("any").message(new UserMessage("")).build());
    }

    void add(SessionEvent event) {
      if (filter.matches(event)) {
        lacking--;
        isFull |= lacking <= 0 && (event.isTurnStart() || !hasTurns);
      }
    }
  }
}
