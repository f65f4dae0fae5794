package io.tideline.tools.transfer;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.tideline.client.Message;
import io.tideline.client.MetaUpdate;
import io.tideline.tools.formats.MemberEvent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Who came and went in one conversation of the input. A user's last event decides, unless the
 * export lists them or they wrote later: exports do not show every way back in.
 *
 * <p>The conversation's meta notes the last event that was imported. Only later ones change
 * members, so a repeated import undoes nothing that the application has done since. Not
 * thread-safe.
 */
final class MemberHistory {
  private static final String EVENT_MILLIS = "imported_event_ms";
  private static final String EVENT_COUNT = "imported_event_count";
  private static final String EXIT_MILLIS = "imported_exit_ms";

  /** By user, the time of their last message; the greatest time for a listed one. */
  private final Map<String, Long> seenMillis = new HashMap<>();

  /** By user, the time of their first message. */
  private final Map<String, Long> firstMillis = new HashMap<>();

  private final Map<String, List<MemberEvent>> events = new HashMap<>();
  private final Map<String, Change> lastChanges = new HashMap<>();
  private final TreeMap<Long, Long> countsByMillis = new TreeMap<>();

  /**
   * @param number from 1, among the events of its time, which may be a whole minute
   */
  private record Change(MemberEvent event, long number) {}

  void wrote(String user, long timeMillis) {
    seenMillis.merge(user, timeMillis, Math::max);
    firstMillis.merge(user, timeMillis, Math::min);
  }

  void listed(String user) {
    seenMillis.put(user, Long.MAX_VALUE);
  }

  void add(MemberEvent event) {
    events.computeIfAbsent(event.user(), _ -> new ArrayList<>()).add(event);
    Change change = new Change(event, countsByMillis.merge(event.timeMillis(), 1L, Long::sum));
    lastChanges.merge(
        event.user(),
        change,
        (held, next) -> held.event.timeMillis() > next.event.timeMillis() ? held : next);
  }

  /**
   * The times before a user was first added, and between an exit and a return. An event's own time
   * is not among them, since it may stand for a whole minute.
   */
  RangeSet<Long> absences(String user) {
    List<MemberEvent> own =
        events.getOrDefault(user, List.of()).stream()
            .sorted(Comparator.comparingLong(MemberEvent::timeMillis))
            .toList();
    RangeSet<Long> absences = TreeRangeSet.create();
    boolean isOut =
        !own.isEmpty()
            && own.getFirst().timeMillis() <= firstMillis.getOrDefault(user, Long.MAX_VALUE);
    long outMillis = 0;
    for (MemberEvent event : own) {
      if (event.isMember() && isOut && outMillis < event.timeMillis()) {
        absences.add(Range.closed(outMillis, event.timeMillis() - 1));
      }
      isOut = !event.isMember();
      outMillis = event.timeMillis() + 1;
    }
    return absences;
  }

  boolean isRemoved(String user) {
    Change last = lastChanges.get(user);
    return last != null
        && !last.event.isMember()
        && seenMillis.getOrDefault(user, -1L) <= last.event.timeMillis();
  }

  /** The exits that are final, and that no import has applied according to this meta. */
  List<MemberEvent> newExits(Message noted) {
    return newEvents(noted).filter(event -> isRemoved(event.user())).toList();
  }

  /**
   * Those who came and stayed, and whom no import has let in.
   *
   * @param wasImported whether an import has added the conversation's senders before
   */
  List<String> newArrivals(Message noted, boolean wasImported) {
    // Release 0.5 noted no events and added all senders. One who is missing now was erased.
    boolean sendersAreDone = wasImported && noted.get(EVENT_MILLIS) == null;
    return newEvents(noted)
        .filter(MemberEvent::isMember)
        .map(MemberEvent::user)
        .filter(user -> !(sendersAreDone && seenMillis.containsKey(user)))
        .toList();
  }

  boolean hasNewEvents(Message noted) {
    return newEvents(noted).findAny().isPresent();
  }

  private Stream<MemberEvent> newEvents(Message noted) {
    long millis = noted.getLong(EVENT_MILLIS).orElse(0);
    long count = noted.getLong(EVENT_COUNT).orElse(0);
    return lastChanges.values().stream()
        .filter(
            one ->
                one.event.timeMillis() > millis
                    || (one.event.timeMillis() == millis && one.number > count))
        .map(Change::event);
  }

  /** Whether an earlier import saw an exit that this input lacks, and that may be this sender's. */
  boolean mayHaveLeft(long lastMessageMillis, Message noted) {
    long exitMillis = noted.getLong(EXIT_MILLIS).orElse(-1);
    return lastMessageMillis <= exitMillis && !countsByMillis.containsKey(exitMillis);
  }

  void noteAsImported(Message noted, MetaUpdate.Builder note) {
    if (hasNewEvents(noted)) {
      note.set(EVENT_MILLIS, countsByMillis.lastKey().longValue())
          .set(EVENT_COUNT, countsByMillis.lastEntry().getValue().longValue());
      newExits(noted).stream()
          .mapToLong(MemberEvent::timeMillis)
          .max()
          .ifPresent(millis -> note.set(EXIT_MILLIS, millis));
    }
  }
}
