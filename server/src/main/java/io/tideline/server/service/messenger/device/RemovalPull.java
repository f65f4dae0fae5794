package io.tideline.server.service.messenger.device;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.Hint;
import io.tideline.proto.internal.v1.MemberPage;
import io.tideline.proto.internal.v1.ReadUserIndexRequest;
import io.tideline.proto.internal.v1.RemovalPosition;
import io.tideline.proto.internal.v1.UserIndexPage;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.DeviceEventKind;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link Pull} without state that finds the conversations which may have lost
 * messages without a row in the inbox. Their reads then tell the {@link Removals}.
 *
 * <ul>
 *   <li>The user's log of changes names those that were trimmed, hidden or forgotten.
 *   <li>The position tells when the store's TTL ends the oldest message of each.
 *   <li>After an erasure or a restore, a fall-back also reads those that only the position names.
 * </ul>
 *
 * <p>Most changes in the log are read marks. The device passes them unread while the log's head
 * says that none since its position may have removed anything. That holds only for a position that
 * was the log's end. Say a conversation is trimmed at 5, and a read mark moves it to 20. A device
 * that has stopped at 10 must still go on to it.
 *
 * <p>Threading: confined to one thread.
 */
final class RemovalPull {
  /** Conversations that one step reads. */
  private static final int BATCH = 100;

  private final Device device;
  private final Sources sources;
  private final Position position;
  private final RemovalState state;
  private final RemovalPosition.Builder stored;

  /** What follows the position in the log; null if that is yet to be read. */
  private @Nullable UserIndexPage changes;

  /** False before the first look, and while an adopted position may lack membership records. */
  private boolean isRepaired;

  RemovalPull(Device device, Sources sources, Position position) {
    this.device = device;
    this.sources = sources;
    this.position = position;
    this.state = position.keepRemovals(device);
    this.stored = state.stored;
  }

  /** Before each step. Begins a fall-back if conversations may have changed without a notice. */
  void look() throws Exception {
    if (changes != null && stored.getStamp() != 0) {
      return;
    }
    if (!stored.getIsAtEnd()) {
      var _ = sources.endLag(); // In an older view, that conversation may still lie at 5.
    }
    UserIndexPage read =
        sources.index(
            ReadUserIndexRequest.newBuilder()
                .setChangesAfter(stored.getChangesAfter())
                .setOnlyAfterRemoval(stored.getIsAtEnd())
                .setLimit(BATCH));
    isRepaired = !stored.getIsAdopted() || sources.isRepaired();
    long stamp = ListStamp.of(device, sources, read, new byte[isRepaired ? 0 : 1]);
    if (stamp != stored.getStamp() && sources.endLag()) {
      look();
      return;
    }
    changes = read;
    if (stamp != stored.getStamp()) {
      long erasures =
          Hashing.murmur3_128()
              .newHasher()
              .putLong(read.getErasedNumber())
              .putLong(read.getInboxErasure())
              .putLong(device.storesHash())
              .putLong(sources.repairStamp())
              .hash()
              .asLong();
      if (stored.getLacksNames() && erasures != stored.getErasures()) {
        stored.setDoubtsUnnamed(true);
      }
      stored
          .setStamp(stamp)
          .setErasures(erasures)
          .setChangesAfter(read.getLastNumber())
          .setIsAtEnd(true);
      changes = UserIndexPage.newBuilder().setLastNumber(read.getLastNumber()).build();
      position.fallBackFor(0);
    }
  }

  /** Those of the last look. */
  List<Hint> hints() {
    return changes == null ? List.of() : changes.getHintsList();
  }

  /** Whether {@link #finish} will take the conversations without a name for gone. */
  boolean doubtsUnnamed() {
    return stored.getDoubtsUnnamed();
  }

  /** The first conversations from one on that the position names. */
  Stream<ByteString> named(ByteString from, int limit) {
    return state.names().tailSet(from).stream().limit(limit);
  }

  /** After {@link #look}. Whether the device then has all removals that were found. */
  boolean read(EventPage page) throws Exception {
    return changes != null && readChanged(changes, page) && readExpired(page);
  }

  private boolean readChanged(UserIndexPage log, EventPage page) throws Exception {
    changes = null;
    // The log may name conversations of a store that once had these inboxes.
    List<ByteString> unfinished =
        readToEnd(
            log.getConversationsList().stream()
                .filter(it -> Position.isConversation(it, device.stores().conversations().schema()))
                .toList(),
            page);
    if (unfinished.isEmpty() && !log.getHasMore()) {
      stored
          .setChangesAfter(Math.max(stored.getChangesAfter(), log.getLastNumber()))
          .setIsAtEnd(true);
      return true;
    }
    int done =
        unfinished.isEmpty()
            ? log.getConversationsCount()
            : log.getConversationsList().indexOf(unfinished.getFirst());
    if (done > 0) {
      stored.setChangesAfter(log.getNumbers(done - 1)).clearIsAtEnd();
    }
    return false;
  }

  private boolean readExpired(EventPage page) throws Exception {
    if (!state.hasExpired(stored.getOldestTimeMs())) {
      return true;
    }
    var _ =
        readToEnd(
            state.names().stream()
                .filter(name -> state.hasExpired(position.oldestMillis(name)))
                .limit(BATCH)
                .toList(),
            page);
    stored.clearOldestTimeMs();
    state.names().forEach(name -> state.lowerOldest(position.oldestMillis(name)));
    return !state.hasExpired(stored.getOldestTimeMs());
  }

  /** Returns those of which the device still lacks anything. */
  private List<ByteString> readToEnd(List<ByteString> conversations, EventPage page)
      throws Exception {
    if (page.room().isFull()) {
      return conversations;
    }
    List<MemberPage> pages = sources.conversations(position.readsToEnd(conversations), page.room());
    List<ByteString> unfinished = new ArrayList<>();
    for (int i = 0; i < pages.size(); i++) {
      ByteString name = conversations.get(i);
      if (!new Excerpt(name, pages.get(i), position, page).takeThrough(Long.MAX_VALUE)) {
        unfinished.add(name);
      }
    }
    return unfinished;
  }

  /**
   * Once the device has all else: rewinds all conversations if one without a name may be gone.
   * Returns whether it did not have to. No event may follow in this reply.
   */
  boolean finish(EventPage page) {
    if (!isRepaired) {
      return true;
    }
    boolean rewinds = stored.getDoubtsUnnamed() && position.hasOthersThan(state.names());
    if (rewinds) {
      DeviceEvent all =
          DeviceEvent.newBuilder().setKind(DeviceEventKind.DEVICE_EVENT_KIND_REWOUND).build();
      if (!page.add(ByteString.EMPTY, all, Long.MAX_VALUE)) {
        return false;
      }
      position.rewindAll();
      if (!stored.getLacksNames()) {
        position.forgetOthersThan(state.names());
      }
    }
    stored.clearIsAdopted().clearDoubtsUnnamed();
    return !rewinds;
  }
}
