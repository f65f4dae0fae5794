package io.tideline.server.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/** A message with all its versions, and who may see which. */
final class MessageModel {

  final long id;
  final String sender;
  final long timeMillis;

  /** The members when it was sent. */
  final Set<String> receivers = new TreeSet<>();

  /** The receivers, and those who were given the history. */
  final Set<String> readers = new TreeSet<>();

  /** The receivers whose inbox must have a row for it. */
  final Set<String> inboxes = new TreeSet<>();

  /** Who has deleted it for themselves. */
  final Set<String> hiders = new TreeSet<>();

  /** Readers who have forgotten the conversation. Their inboxes may still have rows for it. */
  final Set<String> formerReaders = new TreeSet<>();

  /** Who has forgotten the conversation since. Nothing records whether they could read it. */
  final Set<String> forgetters = new TreeSet<>();

  /** Who has a reaction that is a record. */
  final Set<String> stars = new TreeSet<>();

  /** Its own, or the timer's at the send; 0 for none. */
  long ttlMillis;

  /** By any TTL, and for good. */
  boolean isExpired;

  /** The store's TTL has ended it, which leaves its copies to the TTL of the inboxes. */
  boolean mayKeepCopies;

  boolean isDeleted;

  private final List<Content> versions = new ArrayList<>();

  /** For each former member, the index of the version at which they left. */
  private final Map<String, Integer> leftAt = new HashMap<>();

  /** The index of the last version that has taken anything away. */
  private int reducedAt;

  MessageModel(long id, String sender, long timeMillis, String text) {
    this(id, sender, timeMillis, new Content(text));
  }

  MessageModel(long id, String sender, long timeMillis, Content sent) {
    this.id = id;
    this.sender = sender;
    this.timeMillis = timeMillis;
    versions.add(sent);
  }

  MessageModel(MessageModel other) {
    this.id = other.id;
    this.sender = other.sender;
    this.timeMillis = other.timeMillis;
    this.isDeleted = other.isDeleted;
    this.ttlMillis = other.ttlMillis;
    this.isExpired = other.isExpired;
    this.mayKeepCopies = other.mayKeepCopies;
    this.reducedAt = other.reducedAt;
    hiders.addAll(other.hiders);
    stars.addAll(other.stars);
    formerReaders.addAll(other.formerReaders);
    forgetters.addAll(other.forgetters);
    receivers.addAll(other.receivers);
    readers.addAll(other.readers);
    inboxes.addAll(other.inboxes);
    versions.addAll(other.versions);
    leftAt.putAll(other.leftAt);
  }

  Content content() {
    return versions.getLast();
  }

  boolean isRecalled() {
    return content().equals(Content.RECALLED);
  }

  /** No two edits have the same text. */
  void edit(String text) {
    edit(text, 0);
  }

  /**
   * @param keptMax how many earlier texts it then has at most; 0 leaves them alone
   */
  void edit(String text, int keptMax) {
    List<String> earlier = new ArrayList<>(content().earlier());
    if (keptMax > 0) {
      earlier.add(content().text());
      earlier = earlier.subList(Math.max(0, earlier.size() - keptMax), earlier.size());
    }
    versions.add(new Content(text, content().likes(), stars.size(), earlier));
    noteReduced();
  }

  void purgeEarlier() {
    if (!content().earlier().isEmpty()) {
      versions.add(new Content(content().text(), content().likes(), stars.size(), List.of()));
      noteReduced();
    }
  }

  /** No device may keep an earlier version. */
  private void noteReduced() {
    reducedAt = versions.size() - 1;
  }

  void toggleStar(String user) {
    if (!stars.remove(user)) {
      stars.add(user);
    }
    versions.add(
        new Content(content().text(), content().likes(), stars.size(), content().earlier()));
    if (!stars.contains(user)) {
      noteReduced();
    }
  }

  void toggleLike(String user) {
    List<String> likes = new ArrayList<>(content().likes());
    if (!likes.remove(user)) {
      likes.add(user);
    }
    versions.add(new Content(content().text(), likes, stars.size(), content().earlier()));
    if (!likes.contains(user)) {
      noteReduced();
    }
  }

  void recall() {
    versions.add(Content.RECALLED);
    noteReduced();
    stars.clear();
  }

  void left(String user) {
    leftAt.put(user, versions.size() - 1);
  }

  void joined(String user) {
    leftAt.remove(user);
  }

  void forget(String user) {
    forgetters.add(user);
    if (readers.remove(user)) {
      formerReaders.add(user);
    }
    List.of(receivers, inboxes, hiders).forEach(users -> users.remove(user));
  }

  /** A TTL of 0 never ends. */
  boolean hasOutlived(long ttl, long nowMillis) {
    return ttl > 0 && timeMillis + ttl <= nowMillis;
  }

  /** What a reader is shown now. */
  Content shownTo(String user) {
    return shown(versions.size() - 1, user);
  }

  /** What a reader's device may get while delivery is behind. */
  List<Content> everShownTo(String user) {
    return shownSince(0, user);
  }

  /** What it may have in the end. After its user has left, it is owed only what takes away. */
  List<Content> finallyShownTo(String user) {
    return shownSince(Math.max(reducedAt, leftAt.getOrDefault(user, versions.size() - 1)), user);
  }

  private List<Content> shownSince(int first, String user) {
    return IntStream.range(first, versions.size()).mapToObj(index -> shown(index, user)).toList();
  }

  /** A text that was written after the user left is withheld, and so are reactions that grew. */
  private Content shown(int index, String user) {
    Content version = versions.get(index);
    int left = leftAt.getOrDefault(user, index);
    if (version.equals(Content.RECALLED)) {
      return version;
    }
    if (versions.stream().limit(left + 1L).noneMatch(own -> own.text().equals(version.text()))) {
      return Content.WITHHELD;
    }
    return new Content(
        version.text(),
        hasGrown(left, index, one -> one.likes().size()) ? List.of() : version.likes(),
        hasGrown(left, index, Content::stars) ? 0 : version.stars(),
        version.earlier());
  }

  private boolean hasGrown(int after, int through, ToLongFunction<Content> size) {
    return IntStream.range(after, through)
        .anyMatch(i -> size.applyAsLong(versions.get(i + 1)) > size.applyAsLong(versions.get(i)));
  }
}
