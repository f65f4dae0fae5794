package io.tideline.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** What a user has of a conversation, beside its messages. Immutable. */
public final class ConversationView {

  private final String name;
  private final Conversation row;
  private final boolean isMember;
  private final Departure departure;
  private final boolean isBanned;
  private final List<ConversationRange> removed;
  private final Optional<Duration> ttl;
  private final Optional<Duration> timer;
  private final String senderField;

  ConversationView(String store, String name, io.tideline.proto.v1.ConversationView wire) {
    this.name = name;
    this.row = WireConversations.fromWire(TimelineKey.of(store, name), wire.getRow());
    this.isMember = wire.getMember();
    this.departure =
        switch (wire.getDeparture()) {
          case DEPARTURE_REMOVED -> Departure.REMOVED;
          case DEPARTURE_CLOSED -> Departure.CLOSED;
          case DEPARTURE_DISSOLVED -> Departure.DISSOLVED;
          case DEPARTURE_UNSPECIFIED, UNRECOGNIZED -> Departure.UNKNOWN;
        };
    this.isBanned = wire.getBanned();
    this.removed =
        wire.getRemovedList().stream()
            .map(ids -> new ConversationRange(Math.max(0, ids.getAfter()), ids.getThrough()))
            .toList();
    this.ttl = WireEntries.ttlOf(wire.getTtlMs());
    this.timer = WireEntries.ttlOf(wire.getTimerMs());
    this.senderField = wire.getSenderField();
  }

  /** A copy with another row. */
  ConversationView(ConversationView other, Conversation row) {
    this.name = other.name;
    this.row = row;
    this.isMember = other.isMember;
    this.departure = other.departure;
    this.isBanned = other.isBanned;
    this.removed = other.removed;
    this.ttl = other.ttl;
    this.timer = other.timer;
    this.senderField = other.senderField;
  }

  public String name() {
    return name;
  }

  /** As in {@link Messenger#conversations}: last message, unread count, meta and member fields. */
  public Conversation row() {
    return row;
  }

  /** False once the user has left. */
  public boolean isMember() {
    return isMember;
  }

  /** Why the user is no member; empty while they are one. */
  public Optional<Departure> departure() {
    return isMember ? Optional.empty() : Optional.of(departure);
  }

  /** See {@link ConversationChange.Builder#ban}. */
  public boolean isBanned() {
    return isBanned;
  }

  /** Ascending ids to drop: they were trimmed or hidden, have expired, or are not the user's. */
  public List<ConversationRange> removed() {
    return removed;
  }

  /** The age at which every message goes: the shorter TTL of conversation and store. */
  public Optional<Duration> ttl() {
    return ttl;
  }

  /** See {@link Messenger#setTimer}; empty for a former member. */
  public Optional<Duration> timer() {
    return timer;
  }

  /** The field that names a message's sender. */
  public String senderField() {
    return senderField;
  }

  @Override
  public String toString() {
    return "ConversationView[row=%s, isMember=%s, removed=%s, ttl=%s, timer=%s]"
        .formatted(row, isMember, removed, ttl, timer);
  }
}
