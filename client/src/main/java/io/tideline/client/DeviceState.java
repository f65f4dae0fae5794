package io.tideline.client;

import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A user's list, badge and messages, made in memory from a device's events alone.
 *
 * <pre>{@code
 * DeviceState device = new DeviceState("bob");
 * DeviceOptions options = DeviceOptions.defaults().withState().withRecent(20);
 * device.apply(chat.sync("bob", device.position(), options));
 * show(device.conversations(), device.unread());
 * }</pre>
 *
 * <p>It is not saved, so a new one must begin at its own {@link #position}. From a stored position
 * it would get only the conversations that change later.
 *
 * <p>Its answers leave out what has expired by its clock, also while no events come. Thread-safe.
 */
public final class DeviceState {

  private static final Comparator<ConversationView> NEWEST_FIRST =
      Comparator.comparing(DeviceState::lastTime)
          .reversed()
          .thenComparing(ConversationView::name, Utf8::compare);

  private final String user;
  private final InstantSource clock;

  // Guarded by this.
  private final Map<String, HeldConversation> held = new HashMap<>();
  private final Set<String> unconfirmed = new HashSet<>();
  private DevicePosition position = DevicePosition.START;

  public DeviceState(String user) {
    this(user, InstantSource.system());
  }

  public DeviceState(String user, InstantSource clock) {
    this.user = user;
    this.clock = clock;
  }

  /** Takes the next page of a sync or tail {@linkplain DeviceOptions#withState with state}. */
  public synchronized void apply(DevicePage page) {
    page.events().forEach(this::apply);
    position = page.position();
  }

  /** Takes one event, for a caller who keeps the position. It ignores DIRECT entries. */
  public synchronized void apply(DeviceEvent event) {
    String name = event.conversation();
    long id = event.sequenceId();
    switch (event.kind()) {
      case MESSAGE -> hold(name).add(event);
      case CHANGED -> find(name).ifPresent(one -> one.replace(event));
      case DELETED -> find(name).ifPresent(one -> one.drop(id - 1, id));
      case REWOUND ->
          (name.isEmpty() ? held.values().stream() : find(name).stream())
              .forEach(one -> one.drop(id, Long.MAX_VALUE));
      case SKIPPED -> find(name).ifPresent(one -> one.skip(id));
      case STATE -> {
        hold(name).set(event.state().orElseThrow());
        unconfirmed.remove(name);
      }
      case GONE -> {
        held.remove(name);
        unconfirmed.remove(name);
      }
      case LIST_STARTED -> unconfirmed.addAll(held.keySet());
      case LIST_ENDED -> {
        held.keySet().removeAll(unconfirmed);
        unconfirmed.clear();
      }
      case DIRECT, UNKNOWN -> {}
    }
  }

  /** After the last page; {@link DevicePosition#START} at first. */
  public synchronized DevicePosition position() {
    return position;
  }

  /** Newest first. A row's coverage is that of its last STATE. */
  public synchronized List<ConversationView> conversations() {
    return views().sorted(NEWEST_FIRST).toList();
  }

  /** Empty until its first STATE, and once it is gone. */
  public synchronized Optional<ConversationView> conversation(String name) {
    return find(name).flatMap(one -> one.view(clock.instant()));
  }

  /**
   * Oldest first, recalled ones included. {@link Messenger#history} has those that were skipped, or
   * sent before the user joined.
   */
  public synchronized List<Entry> messages(String conversation) {
    return find(conversation).map(one -> one.messages(clock.instant())).orElse(List.of());
  }

  /** When the next message or preview expires, so that a screen can be drawn again then. */
  public synchronized Optional<Instant> nextExpiry() {
    Instant now = clock.instant();
    return held.values().stream()
        .flatMap(one -> one.expiriesAfter(now))
        .min(Comparator.naturalOrder());
  }

  /** The number for a badge. */
  public UnreadTotal unread() {
    return unread(view -> true);
  }

  /** Counts only the conversations that match, such as those not muted. */
  public synchronized UnreadTotal unread(Predicate<ConversationView> counts) {
    return new UnreadTotal(views().filter(counts).map(ConversationView::row).toList());
  }

  private Stream<ConversationView> views() {
    Instant now = clock.instant();
    return held.values().stream().flatMap(one -> one.view(now).stream());
  }

  private HeldConversation hold(String name) {
    return held.computeIfAbsent(name, absent -> new HeldConversation(user));
  }

  private Optional<HeldConversation> find(String name) {
    return Optional.ofNullable(held.get(name));
  }

  private static Instant lastTime(ConversationView view) {
    Entry last = view.row().lastMessage();
    return last == null ? Instant.MIN : last.appendTime();
  }
}
