package io.tideline.server.service.messenger.device;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.Hint;
import io.tideline.proto.internal.v1.MemberPage;
import io.tideline.proto.internal.v1.MemberRead;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.server.failpoint.SmallLimit;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.tail.InboxFeed;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One reply to a device: from the inbox and the large groups or, in a fall-back, from all the
 * user's conversations.
 *
 * <p>A fall-back first fixes its place in the inbox, and then reads each conversation to its end.
 * What is sent meanwhile reaches the inbox after that place, and the position's ids drop what both
 * ways bring.
 *
 * <p>Threading: confined to one thread.
 */
final class Pull {
  /** Bounds a call that finds few events. A new device needs three steps. */
  static final int STEPS_MAX = 6;

  /** Conversations in one step of a fall-back. Those after a full page are looked up in vain. */
  private static final int CONVERSATIONS_PER_STEP = 100;

  private final Device device;
  private final Sources sources;
  private final ByteString given;
  private final Position position;

  /** The large groups that it has read to their end, and whether the user has left each. */
  private final Map<ByteString, Boolean> finishedGroups = new HashMap<>();

  private final InboxFeed.GroupChoice withNews;

  /** Null for a device with state, and before cluster version 0.8. */
  private @Nullable RemovalPull removals;

  private boolean skipsInbox;

  /** Null unless it is a tail's. */
  private @Nullable Set<Hint> toldCursors;

  /**
   * @param given the device's position; empty for a new one
   */
  Pull(Device device, Sources sources, ByteString given) {
    this(
        device,
        sources,
        given,
        Position.decode(given, device.stores().conversations(), device.user()),
        List::copyOf);
  }

  /** For a tail, which holds the position and watches its large groups. */
  static Pull resume(
      Device device,
      Sources sources,
      ByteString held,
      Position.@Nullable Parsed known,
      InboxFeed.GroupChoice withNews) {
    return new Pull(
        device,
        sources,
        held,
        Position.resume(held, known, device.stores().conversations(), device.user()),
        withNews);
  }

  private Pull(
      Device device,
      Sources sources,
      ByteString given,
      Position position,
      InboxFeed.GroupChoice withNews) {
    this.device = device;
    this.sources = sources;
    this.given = given;
    this.position = position;
    this.withNews = withNews;
  }

  /**
   * Its first step reads only the large groups and new hints. For a tail that has everything else:
   * to it, this is a pull that has read the inbox and the log of changes earlier.
   */
  void skipInboxOnce() {
    skipsInbox = true;
  }

  /**
   * Has a device without state told of all removals. Before any read.
   *
   * @param isActive whether this node knows of cluster version 0.8; another may know it sooner
   */
  void tellRemovals(boolean isActive) {
    if (isActive || position.hasRemovals()) {
      removals = new RemovalPull(device, sources, position);
    }
  }

  /**
   * Has a tail with state told of its user's read marks before their delivery. A sync is not: its
   * position does not say which hints it has had.
   *
   * @param told the hints that the tail has had; the pull updates them
   */
  void tellCursors(Set<Hint> told) {
    toldCursors = told;
  }

  boolean skipsInbox() {
    return skipsInbox;
  }

  Position position() {
    return position;
  }

  Map<ByteString, Boolean> finishedGroups() {
    return finishedGroups;
  }

  /** Moves a new device past all that has been sent. */
  void skipToNow() throws Exception {
    position.beginAt(device.nowMillis());
    position.passInbox(restart().getLastSequenceId());
    if (removals != null) {
      removals.look();
    }
    while (position.isFallingBack()) {
      List<ByteString> conversations = nextConversations();
      List<MemberPage> heads = read(conversations, 0, new Room(1, 1));
      for (int i = 0; i < heads.size(); i++) {
        MemberPage head = heads.get(i);
        if (head.hasError()) {
          throw Sources.failure("a conversation", head.getError()).toException();
        }
        if (!head.getKnown()) {
          continue;
        }
        position.takeFrom(conversations.get(i), head);
        if (head.hasDropped()) {
          position.dropAllOf(conversations.get(i), head);
        }
        position.move(conversations.get(i), head.getLastSequenceId());
        position.passRemovals(conversations.get(i), head.getRemovalsThrough());
        if (head.getFollowed()) {
          position.follow(conversations.get(i));
        }
      }
    }
  }

  /** Fails only if it cannot get on at all. What cannot be read leaves {@code has_more} set. */
  PullReply next(Room room) throws Exception {
    position.dropState();
    if (!position.isOf(device)) {
      restart();
    }
    EventPage page = new EventPage(room, true);
    boolean isComplete = false;
    for (int step = 0;
        step < STEPS_MAX && !isComplete && !room.isFull() && page.failure() == null;
        step++) {
      RemovalPull asked = skipsInbox ? null : removals;
      if (asked != null) {
        asked.look();
      }
      if (position.isFallingBack()) {
        fallBack(page);
      } else {
        isComplete = readNews(page);
        if (asked != null && !position.isFallingBack()) {
          isComplete = isComplete && takeHints(asked.hints(), page);
          isComplete &= asked.read(page);
        }
      }
    }
    return reply(page, isComplete && (removals == null || removals.finish(page)));
  }

  PullReply reply(EventPage page, boolean isComplete) {
    ByteString after = position.encode();
    Failure failure = page.failure();
    if (failure != null && after.equals(given) && page.isEmpty()) {
      throw failure.toException();
    }
    return new PullReply(
        page.events(),
        SyncInboxResponse.newBuilder()
            .setPosition(after)
            .setHasMore(!isComplete)
            .setWithState(position.state() != null)
            .build());
  }

  Coverage restart() throws Exception {
    skipsInbox = false;
    var _ = sources.endLag();
    Coverage inbox = sources.inbox(0, 1, 1).coverage();
    position.restart(device, inbox);
    return inbox;
  }

  private void fallBack(EventPage page) throws Exception {
    List<ByteString> conversations = nextConversations();
    List<MemberPage> pages = read(conversations, Long.MAX_VALUE, page.room());
    for (int i = 0; i < pages.size(); i++) {
      ByteString conversation = conversations.get(i);
      if (pages.get(i).getFollowed()) {
        position.follow(conversation);
      } else if (!new Excerpt(conversation, pages.get(i), position, page)
          .takeThrough(Long.MAX_VALUE)) {
        position.fallBackFrom(conversation);
        return;
      }
    }
  }

  /** Moves the fall-back past them. */
  List<ByteString> nextConversations() throws Exception {
    int count = SmallLimit.FALL_BACK_CONVERSATIONS.or(CONVERSATIONS_PER_STEP);
    ByteString from = position.fallBackFrom();
    Comparator<ByteString> order = ByteString.unsignedLexicographicalComparator();
    // The device may have conversations whose membership records are gone, or yet to be written.
    Stream<ByteString> held =
        removals != null
            ? removals.named(from, count + 1)
            : position.followed().stream().filter(group -> order.compare(group, from) >= 0);
    List<ByteString> listed =
        Stream.concat(sources.memberships(from, count + 1).stream(), held)
            .distinct()
            .sorted(order)
            .limit(count + 1L)
            .toList();
    if (listed.size() <= count) {
      position.endFallBack();
      return listed;
    }
    position.fallBackFrom(listed.getLast());
    return listed.subList(0, count);
  }

  /** Whether the device then has everything. */
  boolean readNews(EventPage page) throws Exception {
    Room room = page.room();
    if (skipsInbox) {
      skipsInbox = false;
      return (position.followed().isEmpty()
              || readGroups(new Room(room.events(), room.bytes()), page))
          && takeNewHints(page);
    }
    long after = position.inboxAfter();
    // Nearly all doubted rows are dropped.
    int rowsMax = position.doubts(after + 1) ? Limits.PAGE_ENTRIES_MAX : room.events();
    InboxPage inbox = sources.inbox(after, rowsMax, room.bytes());
    if (!position.isContinuedBy(inbox.coverage())) {
      if (sources.endLag()) {
        return readNews(page);
      }
      position.restart(device, inbox.coverage());
      return false;
    }
    if (inbox.coverage().getStatus() == CoverageStatus.COVERAGE_STATUS_TRIMMED) {
      position.passInbox(Math.max(after, inbox.coverage().getFirstRetainedSequenceId() - 1));
    }
    DeviceState state = position.state();
    if (state != null
        && state.recent.isPresent()
        && !state.hasBacklog()
        && page.isEmpty()
        && inbox.coverage().getHasMore()) {
      position.postpone(state, inbox.coverage().getLastSequenceId());
      return false;
    }
    boolean hasAllGroups =
        position.followed().isEmpty() || readGroups(shareOfGroups(room, inbox), page);
    int groups = position.followed().size();
    if (!inbox.rows().isEmpty()
        && (room.isFull() || !new InboxWalk(device, sources, position, page).take(inbox.rows()))) {
      return false;
    }
    position.passInbox(inbox.coverage().getNextSequenceId() - 1);
    return !inbox.coverage().getHasMore() && hasAllGroups && position.followed().size() == groups;
  }

  private boolean takeNewHints(EventPage page) throws Exception {
    List<Hint> hints =
        removals == null && position.state() == null ? List.of() : sources.newHints();
    return hints.isEmpty() || takeHints(hints, page);
  }

  /**
   * After the inbox is read to its end. Whether the device then has all that is hinted.
   *
   * @param hints were found no later than that read, so none is missed while its copy arrives
   */
  boolean takeHints(List<Hint> hints, EventPage page) throws Exception {
    DeviceState state = position.state();
    Set<Hint> cursors = new HashSet<>();
    List<Hint> lacking = new ArrayList<>();
    for (Hint hint : hints) {
      if (hint.hasMessage()) {
        if (hint.getMessage().getSequenceId() > position.idOf(hint.getConversation())) {
          lacking.add(hint);
        }
      } else if (state != null && toldCursors != null) {
        cursors.add(hint);
        if (toldCursors.add(hint)) {
          state.outdate(hint.getConversation());
        }
      }
    }
    if (toldCursors != null) {
      toldCursors.retainAll(cursors);
    }
    boolean hasAll =
        lacking.isEmpty()
            || (!page.room().isFull()
                && new InboxWalk(device, sources, position, page).takeHinted(lacking));
    if (hasAll) {
      sources.passHints();
    }
    return hasAll;
  }

  /** Half of the room, and what the inbox does not need. */
  private static Room shareOfGroups(Room room, InboxPage inbox) {
    return new Room(
        Math.max(room.events() / 2, room.events() - inbox.rows().size()),
        Math.max(room.bytes() / 2, room.bytes() - inbox.size()));
  }

  private boolean readGroups(Room share, EventPage page) throws Exception {
    if (share.isFull()) {
      return false;
    }
    // Only a read names a group, so a quiet one would otherwise count as gone.
    List<ByteString> groups =
        removals != null && removals.doubtsUnnamed()
            ? List.copyOf(position.followed())
            : withNews.of(position.followed());
    List<ByteString> served = new ArrayList<>();
    DeviceState state = position.state();
    List<MemberPage> pages = read(groups, Long.MAX_VALUE, share);
    boolean hasAll = true;
    for (int i = 0; i < pages.size(); i++) {
      ByteString group = groups.get(i);
      long before = position.idOf(group);
      boolean isComplete = new Excerpt(group, pages.get(i), position, page).takeAll(share);
      if (isComplete && !pages.get(i).getKnown()) {
        position.unfollow(group);
      } else if (position.idOf(group) != before) {
        served.add(group);
      }
      if (isComplete) {
        finishedGroups.put(group, pages.get(i).getHasLeft());
      } else {
        finishedGroups.remove(group);
      }
      if (isComplete && state != null && !position.hasStateOf(group, pages.get(i))) {
        state.outdate(group);
      }
      hasAll &= isComplete;
    }
    if (!hasAll) {
      served.forEach(position::followLast); // They have had their turn.
    }
    return hasAll;
  }

  private List<MemberPage> read(List<ByteString> conversations, long through, Room room)
      throws Exception {
    List<MemberRead> reads = new ArrayList<>(conversations.size());
    for (ByteString conversation : conversations) {
      reads.add(position.read(conversation, through).build());
    }
    return sources.conversations(reads, room);
  }
}
