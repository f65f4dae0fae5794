package io.tideline.server.service.tail;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.tideline.server.replica.TimelineWatchers;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Knows which of a device's large groups may have news, so that its tail reads only those. A group
 * that the user has left is watched only for removals and joins.
 *
 * <p>Threading: confined to the tail's one read at a time, but for {@link #doubtAll}.
 */
final class WatchedGroups {
  private record Watch(boolean hasLeft, Runnable end) {}

  private final Feed.Extras extras;
  private final byte[] user;

  /** The user's, if the device has state; else null. */
  private final byte @Nullable [] reader;

  private final Map<ByteString, Watch> watches = new ConcurrentHashMap<>();

  /** Since the last read began. Any thread adds to it. */
  private final Set<ByteString> news = ConcurrentHashMap.newKeySet();

  /** Until a read that has finished them is sent. */
  private final Set<ByteString> unread = new HashSet<>();

  /** The very set that the watches are of. While reads return it, no step costs by its size. */
  private Set<ByteString> watched = Set.of();

  WatchedGroups(Feed.Extras extras, byte[] user, byte @Nullable [] reader) {
    this.extras = extras;
    this.user = user;
    this.reader = reader;
  }

  void doubtAll() {
    news.addAll(watches.keySet());
  }

  /** Before a read: tells which groups it has to look at. */
  InboxFeed.GroupChoice beginRead() {
    for (ByteString group : news) {
      news.remove(group);
      unread.add(group);
    }
    return followed ->
        isWatched(followed) && unread.size() <= 1
            ? unread.stream().filter(followed::contains).toList()
            : followed.stream()
                .filter(group -> unread.contains(group) || !watches.containsKey(group))
                .toList();
  }

  @SuppressWarnings("ReferenceEquality") // To compare the contents would cost what this spares.
  private boolean isWatched(Set<ByteString> groups) {
    return groups == watched;
  }

  /**
   * Follows the groups of a read. Whether a watch is new: its group may have got an entry before
   * that.
   */
  boolean follow(InboxFeed.Pulled pulled) {
    boolean hasNew = false;
    Set<ByteString> looked =
        isWatched(pulled.groups())
            ? Sets.intersection(pulled.finished().keySet(), watched)
            : pulled.groups();
    watched = Set.of(); // A watch may be refused.
    for (ByteString group : looked) {
      Watch known = watches.get(group);
      boolean hasLeft = pulled.finished().getOrDefault(group, known != null && known.hasLeft);
      if (known == null || known.hasLeft != hasLeft) {
        end(group);
        byte[] key = group.toByteArray();
        watches.put(
            group,
            new Watch(
                hasLeft,
                extras.watch(
                    pulled.conversations(), key, keysOf(key, hasLeft), _ -> news.add(group))));
        news.add(group);
        hasNew = true;
      }
    }
    if (watches.size() > pulled.groups().size()) {
      List.copyOf(Sets.difference(watches.keySet(), pulled.groups())).forEach(this::end);
    }
    watched = pulled.groups();
    return hasNew;
  }

  private List<byte[]> keysOf(byte[] group, boolean hasLeft) {
    List<byte[]> keys = new ArrayList<>();
    keys.add(hasLeft ? TimelineWatchers.memberOf(group, user) : group);
    keys.add(TimelineWatchers.stateOf(group));
    if (reader != null) {
      keys.add(TimelineWatchers.cursorOf(group, reader));
    }
    return keys;
  }

  private void end(ByteString group) {
    Watch watch = watches.remove(group);
    if (watch != null) {
      watch.end.run();
    }
  }

  void sent(InboxFeed.Pulled pulled) {
    unread.removeAll(pulled.finished().keySet());
  }
}
