package io.tideline.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.Departure;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** What a conversation must be. Only {@link #join} and {@link #leave} grant or end access. */
final class ConversationModel {

  final String name;

  /** By id; also the deleted and trimmed ones, which devices may have. */
  final NavigableMap<Long, MessageModel> messages = new TreeMap<>();

  final Set<String> members = new TreeSet<>();

  /** With the title at which each has left. */
  final Map<String, String> formerMembers = new TreeMap<>();

  /** Why each former member has left. */
  final Map<String, Departure> departures = new TreeMap<>();

  /** Only within a step, so that the others need not know of bans. */
  final Set<String> banned = new TreeSet<>();

  /** Those who have ever forgotten it. The roster keeps their names. */
  final Set<String> forgetters = new TreeSet<>();

  /** The members with a shared role. */
  final Set<String> admins = new TreeSet<>();

  final Set<String> muted = new TreeSet<>();
  final Map<String, Long> cursors = new TreeMap<>();
  String title = "";
  long trimmedThrough;
  boolean isLarge;

  /** 0 for none, as the next. */
  long ttlMillis;

  long timerMillis;

  ConversationModel(String name) {
    this.name = name;
  }

  ConversationModel(ConversationModel other) {
    this.name = other.name;
    this.title = other.title;
    this.trimmedThrough = other.trimmedThrough;
    this.isLarge = other.isLarge;
    this.ttlMillis = other.ttlMillis;
    this.timerMillis = other.timerMillis;
    other.messages.forEach((id, message) -> messages.put(id, new MessageModel(message)));
    members.addAll(other.members);
    formerMembers.putAll(other.formerMembers);
    departures.putAll(other.departures);
    muted.addAll(other.muted);
    admins.addAll(other.admins);
    forgetters.addAll(other.forgetters);
    cursors.putAll(other.cursors);
  }

  /** Whether the user is or was a member. */
  boolean knows(String user) {
    return members.contains(user) || formerMembers.containsKey(user);
  }

  /** A present member may be given the history too. */
  void join(String user, boolean withHistory) {
    members.add(user);
    formerMembers.remove(user);
    departures.remove(user);
    for (MessageModel message : messages.values()) {
      message.joined(user);
      if (withHistory) {
        message.readers.add(user);
      }
    }
  }

  void leave(String user) {
    admins.remove(user);
    if (members.remove(user)) {
      formerMembers.put(user, title);
      departures.put(user, Departure.DEPARTURE_REMOVED);
      messages.values().forEach(message -> message.left(user));
    }
  }

  /** Makes a former member a stranger. Their fields and their cursor stay. */
  void forget(String user) {
    formerMembers.remove(user);
    forgetters.add(user);
    messages.values().forEach(message -> message.forget(user));
  }

  void erase(String user) {
    forget(user);
    List.of(members, admins, forgetters, muted, cursors.keySet())
        .forEach(users -> users.remove(user));
    messages.values().forEach(message -> message.formerReaders.remove(user));
    messages.values().forEach(message -> message.forgetters.remove(user));
  }

  boolean isOnRoster(String user) {
    return knows(user) || forgetters.contains(user);
  }

  /** A stranger's mute shows once they join. */
  void mute(String user, boolean isMuted) {
    if (isMuted) {
      muted.add(user);
    } else {
      muted.remove(user);
    }
  }

  void add(MessageModel message) {
    assertThat(message.id)
        .as("a new id")
        .isGreaterThan(messages.isEmpty() ? 0 : messages.lastKey());
    message.ttlMillis = shorter(message.ttlMillis, timerMillis);
    message.receivers.addAll(members);
    message.readers.addAll(members);
    if (!isLarge) {
      message.inboxes.addAll(members);
    }
    messages.put(message.id, message);
  }

  /** Of two TTLs, where 0 is none. */
  static long shorter(long one, long other) {
    return one == 0 || other == 0 ? one + other : Math.min(one, other);
  }

  /** Returns the ids that have newly expired. */
  List<Long> expire(long nowMillis, long storeTtlMillis) {
    List<Long> expired = new ArrayList<>();
    for (MessageModel message : messages.values()) {
      long ttl = shorter(message.ttlMillis, shorter(ttlMillis, storeTtlMillis));
      message.mayKeepCopies |= message.hasOutlived(storeTtlMillis, nowMillis);
      if (!message.isExpired && message.hasOutlived(ttl, nowMillis)) {
        message.isExpired = true;
        expired.add(message.id);
      }
    }
    return expired;
  }

  /** The copies of former members go too. */
  void deleteMeta() {
    title = "";
    formerMembers.replaceAll((_, _) -> "");
  }

  MessageModel message(long id) {
    assertThat(messages.keySet()).as("the messages of %s", name).contains(id);
    return Objects.requireNonNull(messages.get(id));
  }

  /** Not deleted, trimmed or expired; ascending. */
  List<MessageModel> retained() {
    return messages.tailMap(trimmedThrough, false).values().stream()
        .filter(message -> !message.isDeleted && !message.isExpired)
        .toList();
  }

  List<MessageModel> readableBy(String user) {
    return retained().stream()
        .filter(message -> message.readers.contains(user) && !message.hiders.contains(user))
        .toList();
  }

  /** The message in the user's list. */
  Optional<MessageModel> preview(String user) {
    return readableBy(user).reversed().stream()
        .filter(message -> !message.isRecalled())
        .findFirst();
  }

  String titleFor(String user) {
    return formerMembers.getOrDefault(user, title);
  }

  long unread(String user) {
    return unreadMessages(user).size();
  }

  /** History is not unread, nor is anything in a conversation that the user has left. */
  List<MessageModel> unreadMessages(String user) {
    if (!members.contains(user)) {
      return List.of();
    }
    return readableBy(user).stream()
        .filter(message -> message.receivers.contains(user) && !message.sender.equals(user))
        .filter(message -> message.id > cursors.getOrDefault(user, 0L) && !message.isRecalled())
        .toList();
  }

  @Override
  public String toString() {
    return name;
  }
}
