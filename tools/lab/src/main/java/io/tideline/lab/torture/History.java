package io.tideline.lab.torture;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * What the clients of one run did and saw.
 *
 * <p>Threading: safe for many threads.
 */
final class History {

  /** How an append ended, as far as its writer knows. */
  enum Outcome {
    ACKNOWLEDGED,
    REFUSED,
    UNKNOWN
  }

  /**
   * A message as it is stored: which writer wrote it, and the how-manieth of its appends it is.
   * Unique in a run.
   */
  record Value(int writer, long number) {}

  /**
   * One append.
   *
   * @param sequenceId the id it was told, 0 unless acknowledged
   */
  record Append(int timeline, Value value, Outcome outcome, long sequenceId) {}

  /**
   * What a timeline holds in the end: the value at index i has sequence id {@code firstRetained +
   * i}.
   */
  record Content(long firstRetained, List<Value> values) {

    Content {
      values = List.copyOf(values);
    }

    /** One past the last id. */
    long end() {
      return firstRetained + values.size();
    }
  }

  /** An entry a reader was given. */
  record Seen(long sequenceId, Value value) {}

  /**
   * One page that a reader was given, of the ids {@code [from, to)}.
   *
   * @param due the largest id that was acknowledged to anybody before the read began, 0 if the read
   *     need not show it
   * @param trimmed the largest id of which was acknowledged before the read began that it and all
   *     before it are gone; 0 if the read need not know
   * @param firstRetained the smallest id that is still there, as the reply says
   * @param last the last id of the timeline, as the reply says
   * @param limit the most entries that were asked for
   * @param more whether the reply says that there may be more in the range
   * @param entries what it was given, in the order of the reply
   */
  record Page(
      int timeline,
      long from,
      long to,
      long due,
      long trimmed,
      long firstRetained,
      long last,
      int limit,
      boolean more,
      List<Seen> entries) {

    Page {
      entries = List.copyOf(entries);
    }
  }

  /** What one session did, which it does one after the other. */
  sealed interface SessionStep {

    /** Counted from 0. */
    int session();

    int timeline();
  }

  /** The session's append was acknowledged at this id. */
  record SessionWrote(int session, int timeline, long sequenceId) implements SessionStep {}

  /** The session was told that this is the last id of the timeline. */
  record SessionRead(int session, int timeline, long last) implements SessionStep {}

  /** A message that a search found. */
  record Hit(int timeline, long sequenceId, Value value) {}

  /**
   * What a search asks for: a writer's messages with the numbers {@code [from, to)}.
   *
   * @param timeline in which, or {@link #ANYWHERE}
   */
  record Wanted(int timeline, int writer, long from, long to) {

    static final int ANYWHERE = -1;

    boolean includes(int inTimeline, Value value) {
      return (timeline == ANYWHERE || timeline == inTimeline)
          && value.writer() == writer
          && value.number() >= from
          && value.number() < to;
    }
  }

  /**
   * Which ids of a timeline were trimmed or too old.
   *
   * @param surelyThrough before a search began
   * @param perhapsThrough at most, when it had ended
   */
  record Gone(long surelyThrough, long perhapsThrough) {}

  /**
   * One search that was answered.
   *
   * @param due the writer's appends up to this number had ended before it began
   * @param goneByTimeline for the timelines of those of them that are wanted
   */
  record Search(Wanted wanted, long due, Map<Integer, Gone> goneByTimeline, List<Hit> hits) {

    Search {
      goneByTimeline = Map.copyOf(goneByTimeline);
      hits = List.copyOf(hits);
    }

    Gone gone(int timeline) {
      return goneByTimeline.getOrDefault(timeline, new Gone(0, 0));
    }
  }

  private final List<Append> appends = new ArrayList<>();
  private final List<Page> pages = new ArrayList<>();
  private final List<SessionStep> sessionSteps = new ArrayList<>();
  private final List<Search> searches = new ArrayList<>();
  private final Map<Integer, NavigableMap<Long, Append>> byWriter = new ConcurrentHashMap<>();
  private final long keepEntries;

  /** By timeline: appends that were begun and not refused. It has no larger id. */
  private final AtomicLongArray lastIdMax;

  private final AtomicLongArray acknowledgedThrough;
  private final AtomicLongArray trimAskedThrough;
  private final AtomicLongArray trimmedThrough;
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicLong worstGapNanos = new AtomicLong();

  /**
   * @param keepEntries how many of the newest each timeline keeps besides, {@code Long.MAX_VALUE}
   *     for all
   */
  History(int timelines, long keepEntries) {
    this.keepEntries = keepEntries;
    lastIdMax = new AtomicLongArray(timelines);
    acknowledgedThrough = new AtomicLongArray(timelines);
    trimAskedThrough = new AtomicLongArray(timelines);
    trimmedThrough = new AtomicLongArray(timelines);
  }

  int timelines() {
    return acknowledgedThrough.length();
  }

  /** An append is about to begin: from now on it may push an old entry out. */
  void appending(int timeline) {
    lastIdMax.incrementAndGet(timeline);
  }

  /**
   * @param nanos from the call to the end of the last retry
   */
  void append(Append append, long nanos) {
    if (append.outcome() == Outcome.ACKNOWLEDGED) {
      acknowledgedThrough.accumulateAndGet(append.timeline(), append.sequenceId(), Math::max);
      acknowledged.incrementAndGet();
      worstGapNanos.accumulateAndGet(nanos, Math::max);
    } else if (append.outcome() == Outcome.REFUSED) {
      lastIdMax.decrementAndGet(append.timeline());
    }
    synchronized (appends) {
      appends.add(append);
    }
    of(append.value().writer()).put(append.value().number(), append);
  }

  private NavigableMap<Long, Append> of(int writer) {
    return byWriter.computeIfAbsent(writer, _ -> new ConcurrentSkipListMap<>());
  }

  /** Those of a writer's appends with the numbers {@code [from, to)} that have ended. */
  List<Append> appendsOf(int writer, long from, long to) {
    return List.copyOf(of(writer).subMap(from, to).values());
  }

  /** A writer appends one after the other: all up to this number have ended. 0 for none. */
  long endedThrough(int writer) {
    Map.Entry<Long, Append> last = of(writer).lastEntry();
    return last == null ? 0 : last.getKey();
  }

  /** Every linearizable read that begins now must show the timeline at least up to this id. */
  long acknowledgedThrough(int timeline) {
    return acknowledgedThrough.get(timeline);
  }

  /** Ids up to this one are about to be trimmed: from now on they may be gone. */
  void trimming(int timeline, long through) {
    trimAskedThrough.accumulateAndGet(timeline, through, Math::max);
  }

  /** Ids up to this one were acknowledged to be gone. */
  void trimmed(int timeline, long through) {
    trimmedThrough.accumulateAndGet(timeline, through, Math::max);
  }

  /** The largest id of the timeline that anybody asked to trim. */
  long trimAskedThrough(int timeline) {
    return trimAskedThrough.get(timeline);
  }

  /** No linearizable read that begins now may show an id up to this one. */
  long trimmedThrough(int timeline) {
    return trimmedThrough.get(timeline);
  }

  /** The largest id that is too old to be kept, in a timeline that ends at {@code last}. */
  long tooOldThrough(long last) {
    return last - keepEntries;
  }

  /** The largest id that may be gone of a timeline that ends at {@code last}. */
  long mayBeGoneThrough(int timeline, long last) {
    return Math.max(trimAskedThrough(timeline), tooOldThrough(last));
  }

  /** No search that begins now may find an id up to this one. */
  long surelyGoneThrough(int timeline) {
    return Math.max(trimmedThrough(timeline), tooOldThrough(acknowledgedThrough(timeline)));
  }

  /** No id above this one has gone so far. */
  long perhapsGoneThrough(int timeline) {
    return mayBeGoneThrough(timeline, lastIdMax.get(timeline));
  }

  void search(Search search) {
    synchronized (searches) {
      searches.add(search);
    }
  }

  void page(Page page) {
    synchronized (pages) {
      pages.add(page);
    }
  }

  /** Told by each session in the order of its steps. */
  void session(SessionStep step) {
    synchronized (sessionSteps) {
      sessionSteps.add(step);
    }
  }

  long acknowledged() {
    return acknowledged.get();
  }

  /** The longest any writer waited for an acknowledgement, retries included. */
  long worstGapNanos() {
    return worstGapNanos.get();
  }

  List<Append> appends() {
    synchronized (appends) {
      return List.copyOf(appends);
    }
  }

  List<Page> pages() {
    synchronized (pages) {
      return List.copyOf(pages);
    }
  }

  List<Search> searches() {
    synchronized (searches) {
      return List.copyOf(searches);
    }
  }

  /** All sessions' steps; those of one session in their order. */
  List<SessionStep> sessionSteps() {
    synchronized (sessionSteps) {
      return List.copyOf(sessionSteps);
    }
  }
}
