package io.tideline.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One conversation of a {@link DeviceState}. Not thread-safe.
 *
 * <p>Time only hides messages, and events drop them: the TTL may have been raised while the device
 * was offline.
 */
final class HeldConversation {

  /** Where the server stops counting. */
  private static final int UNREAD_MAX = 1_000;

  /**
   * @param isListed whether it can be the last message, or unread
   */
  private record Held(Entry entry, boolean isListed) {
    Held(DeviceEvent event) {
      this(
          event.entry().orElseThrow(),
          !event.entry().orElseThrow().recalled() && !event.isFilteredOut());
    }

    boolean hasReached(Optional<Duration> age, Instant now) {
      return age.isPresent() && !entry.appendTime().plus(age.get()).isAfter(now);
    }
  }

  private final String user;
  private final NavigableMap<Long, Held> messages = new TreeMap<>();

  /** The last STATE. The fields below also cover the events since. */
  private @Nullable ConversationView state;

  private @Nullable Held last;
  private int unreadCount;

  HeldConversation(String user) {
    this.user = user;
  }

  void set(ConversationView next) {
    Entry lastMessage = next.row().lastMessage();
    state = next;
    last = lastMessage == null ? null : new Held(lastMessage, true);
    unreadCount = next.row().unreadCount();
    next.removed().forEach(ids -> drop(ids.after(), ids.through()));
  }

  void add(DeviceEvent event) {
    Held message = new Held(event);
    messages.put(event.sequenceId(), message);
    if (message.isListed()) {
      last = message;
    }
    if (counts(message)) {
      unreadCount++;
    }
  }

  void replace(DeviceEvent event) {
    Held message = new Held(event);
    messages.replace(event.sequenceId(), message);
    if (last != null && last.entry().sequenceId() == event.sequenceId()) {
      last = message;
    }
  }

  void drop(long after, long through) {
    messages.subMap(after, false, through, true).clear();
    if (last != null && after < last.entry().sequenceId() && last.entry().sequenceId() <= through) {
      last = previews().findFirst().orElse(null);
    }
  }

  /** These messages still exist, so the preview stays. */
  void skip(long through) {
    messages.headMap(through, true).clear();
  }

  List<Entry> messages(Instant now) {
    return messages.values().stream()
        .filter(one -> !hasExpired(one, now))
        .map(Held::entry)
        .toList();
  }

  Optional<ConversationView> view(Instant now) {
    if (state == null) {
      return Optional.empty();
    }
    Conversation row = state.row();
    Optional<Held> shown = lastAt(now);
    boolean isRecounted = hasOldestAgedOut(state, now);
    long unread =
        isRecounted
            ? Math.min(unreadCount, unread(row).filter(one -> !hasExpired(one, now)).count())
            : Math.max(0, unreadCount - unread(row).filter(one -> hasExpired(one, now)).count());
    Conversation present =
        new Conversation(
            row.timeline(),
            shown.map(Held::entry).orElse(null),
            (int) Math.min(unread, UNREAD_MAX),
            unread > UNREAD_MAX || (row.unreadCapped() && (!isRecounted || unread == unreadCount)),
            row.cursorSequenceId(),
            row.meta(),
            row.membership(),
            row.coverage(),
            row.error());
    return Optional.of(new ConversationView(state, present));
  }

  Stream<Instant> expiriesAfter(Instant now) {
    Optional<Duration> ofAll = state == null ? Optional.empty() : state.ttl();
    return Stream.concat(messages.values().stream(), Stream.ofNullable(last))
        .filter(one -> !hasExpired(one, now))
        .flatMap(
            one ->
                Stream.concat(one.entry().ttl().stream(), ofAll.stream())
                    .map(one.entry().appendTime()::plus));
  }

  private Optional<Held> lastAt(Instant now) {
    if (last == null || !hasExpired(last, now)) {
      return Optional.ofNullable(last);
    }
    return previews().filter(one -> !hasExpired(one, now)).findFirst();
  }

  /** Newest first. */
  private Stream<Held> previews() {
    return messages.descendingMap().values().stream().filter(Held::isListed);
  }

  /** If so, those that the device never got are gone too, because they were older. */
  private boolean hasOldestAgedOut(ConversationView view, Instant now) {
    Held oldest = messages.isEmpty() ? last : messages.firstEntry().getValue();
    return oldest != null && oldest.hasReached(view.ttl(), now);
  }

  private Stream<Held> unread(Conversation row) {
    return messages.tailMap(row.cursorSequenceId(), false).values().stream().filter(this::counts);
  }

  private boolean counts(Held message) {
    return state != null
        && message.isListed()
        && !Value.of(user).equals(message.entry().message().get(state.senderField()));
  }

  private boolean hasExpired(Held message, Instant now) {
    return message.hasReached(message.entry().ttl(), now)
        || (state != null && message.hasReached(state.ttl(), now));
  }
}
