package io.tideline.server.service.messenger.device;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.MemberPage;
import io.tideline.proto.internal.v1.ReadUserIndexRequest;
import io.tideline.proto.internal.v1.StatePosition;
import io.tideline.proto.internal.v1.StateRead;
import io.tideline.proto.internal.v1.UserIndexPage;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.ConversationView;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.DeviceEventKind;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.Meta;
import io.tideline.server.command.delivery.MembershipRecords;
import io.tideline.server.service.conversation.UserRows;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.validate.Identifiers;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * One reply to a device with state. Live messages come as in any {@link Pull}. All else goes
 * through the queue of {@link DeviceState}: changed conversations, the first screen, a listing of
 * all, and the rows of the inbox that were put off.
 *
 * <p>Invariant: a STATE is sent when the device has all entries of the view that it was made of. So
 * no later copy is one that the STATE has removed or counted.
 *
 * <p>Threading: confined to one thread.
 */
final class StatePull {
  /** What a screen shows at least, however many messages each conversation brings. */
  private static final int SCREEN_CONVERSATIONS_MIN = 20;

  /** SKIPPED and STATE. */
  private static final int EVENTS_BESIDE_MESSAGES = 2;

  private final Device device;
  private final Sources sources;
  private final Pull pull;
  private final Position position;
  private final DeviceState state;
  private final EventPage page;

  /** How many conversations of the queue are read at once. */
  private final int batch;

  StatePull(
      Device device,
      Sources sources,
      Pull pull,
      OptionalInt recent,
      @Nullable Filter messageFilter,
      Room room) {
    this.device = device;
    this.sources = sources;
    this.pull = pull;
    this.position = pull.position();
    this.state = position.keepState(recent, messageFilter);
    this.page = new EventPage(room, false);
    this.batch =
        Math.clamp(
            room.events() / (recent.orElse(0) + EVENTS_BESIDE_MESSAGES),
            SCREEN_CONVERSATIONS_MIN,
            DeviceState.QUEUE_MAX);
  }

  /** As {@link Pull#next}. */
  PullReply next() throws Exception {
    if (!position.isOf(device)) {
      pull.restart();
    }
    boolean hasNews = true;
    boolean isComplete = false;
    for (int step = 0;
        step < Pull.STEPS_MAX && !isComplete && !page.room().isFull() && page.failure() == null;
        step++) {
      hasNews = (hasNews || state.stored.getStamp() == 0) && !readNews();
      try {
        refill();
        readQueue();
      } catch (FailureException e) {
        if (!ManyTimelines.passes(e.failure())) {
          throw e;
        }
        page.fail(e.failure()); // Live messages need no membership record.
      }
      isComplete = finish() && !hasNews;
    }
    return pull.reply(page, isComplete);
  }

  /** Whether nothing is left in the user's log of changes, the inbox and the large groups. */
  private boolean readNews() throws Exception {
    if (pull.skipsInbox()) {
      return pull.readNews(page);
    }
    UserIndexPage changes =
        sources.index(
            ReadUserIndexRequest.newBuilder()
                .setChangesAfter(state.stored.getChangesAfter())
                .setLimit(batch));
    long stamp =
        ListStamp.of(
            device,
            sources,
            changes,
            state.messageFilter == null ? new byte[0] : state.messageFilter.toByteArray());
    boolean listsAnew =
        stamp != state.stored.getStamp()
            || (state.stored.getListing() == StatePosition.Listing.PROVISIONAL
                && sources.isRepaired());
    if ((listsAnew || changes.getLastNumber() < state.stored.getChangesAfter())
        && sources.endLag()) {
      return readNews();
    }
    if (listsAnew) {
      startListing(stamp, changes.getLastNumber());
      return false;
    }
    // Steady news must leave room for the queue, which it fills.
    if (state.queue.size() >= 2 * DeviceState.QUEUE_MAX) {
      return false;
    }
    own(changes).reversed().forEach(state.queue::addFirst);
    state.stored.setChangesAfter(
        changes.getHasMore() ? changes.getNumbersList().getLast() : changes.getLastNumber());
    boolean hadBacklog = state.hasBacklog();
    boolean isComplete = pull.readNews(page);
    if (!hadBacklog && state.hasBacklog()) {
      queueFirstScreen();
    }
    // A device that catches up reads each conversation to its end, and skips what it does not want.
    boolean isLive = !state.hasBacklog() && !position.isFallingBack();
    return isComplete
        && (!isLive || pull.takeHints(changes.getHintsList(), page))
        && !changes.getHasMore();
  }

  private void startListing(long stamp, long lastChange) throws Exception {
    if (add(DeviceEvent.newBuilder().setKind(DeviceEventKind.DEVICE_EVENT_KIND_LIST_STARTED))) {
      state
          .stored
          .setStamp(stamp)
          .setChangesAfter(lastChange)
          .setListing(
              sources.isRepaired()
                  ? StatePosition.Listing.STARTED
                  : StatePosition.Listing.PROVISIONAL);
      position.fallBackFor(0);
      queueFirstScreen();
    }
  }

  private void queueFirstScreen() throws Exception {
    if (state.recent.isPresent()) {
      new FirstScreen(device, sources).newest(batch).reversed().forEach(state.queue::addFirst);
    }
  }

  private List<ByteString> own(UserIndexPage index) {
    return index.getConversationsList().stream()
        .filter(name -> Position.isConversation(name, device.stores().conversations().schema()))
        .toList();
  }

  /** Only a short queue gets more, so the first screen and live changes wait for little. */
  private void refill() throws Exception {
    if (state.queue.size() >= SCREEN_CONVERSATIONS_MIN
        || page.room().isFull()
        || state.stored.getStamp() == 0) {
      return;
    }
    if (position.isFallingBack()) {
      state.queue.addAll(pull.nextConversations());
    } else if (hasBacklogRows()) {
      readBacklog();
    }
  }

  private boolean hasBacklogRows() {
    return state.stored.getBacklogAfter() < state.stored.getBacklogThrough();
  }

  private void readBacklog() throws Exception {
    long through = state.stored.getBacklogThrough();
    if (position.doubts(through) && !device.getsDirect()) {
      state.stored.setBacklogAfter(through); // The fall-back has brought all else.
      return;
    }
    var _ = sources.endLag(); // Rows that a lagging replica lacks would count as read.
    InboxPage inbox =
        sources.inbox(
            state.stored.getBacklogAfter(), Limits.PAGE_ENTRIES_MAX, Limits.PAGE_BYTES_DEFAULT);
    if (inbox.coverage().getStatus() == CoverageStatus.COVERAGE_STATUS_TRIMMED
        && !position.doubts(through)) {
      position.fallBackFor(through);
    }
    List<InboxRow> rows = inbox.rows().stream().filter(row -> row.sequenceId() <= through).toList();
    if (new InboxWalk(device, sources, position, page).queue(rows, state)) {
      state.stored.setBacklogAfter(
          inbox.coverage().getHasMore()
              ? Math.min(through, inbox.coverage().getNextSequenceId() - 1)
              : through);
    }
  }

  private void readQueue() throws Exception {
    if (state.queue.isEmpty() || page.room().isFull() || state.stored.getStamp() == 0) {
      return;
    }
    List<ByteString> names = state.queue.stream().limit(batch).toList();
    List<Meta> records = sources.records(names);
    boolean catchesUp =
        state.hasBacklog()
            || position.isFallingBack()
            || state.stored.getListing() == StatePosition.Listing.STARTED;
    StateRead asked =
        state.read(true, catchesUp).toBuilder()
            .setStoreTtlMs(device.stores().conversations().options().getTtlMs())
            .build();
    List<MemberPage> pages =
        sources.conversations(
            names.stream()
                .limit(records.size())
                .map(name -> position.read(name, Long.MAX_VALUE).setState(asked).build())
                .toList(),
            page.room());
    for (int i = 0; i < pages.size(); i++) {
      if (take(names.get(i), pages.get(i), records.get(i))) {
        state.queue.remove(names.get(i));
      }
    }
  }

  /** Whether the device then has the conversation as it was read. */
  private boolean take(ByteString name, MemberPage read, Meta record) {
    DeviceEvent.Builder event =
        DeviceEvent.newBuilder().setConversation(Identifiers.decode(name.toByteArray()));
    if (!read.hasError() && !read.getKnown()) {
      if (position.knows(name) && !add(event.setKind(DeviceEventKind.DEVICE_EVENT_KIND_GONE))) {
        return false;
      }
      position.forget(name);
      return true;
    }
    if (!new Excerpt(name, read, position, page).takeThrough(Long.MAX_VALUE)) {
      return false;
    }
    ConversationView view = read.getView();
    Conversation row =
        UserRows.withMembership(
            view.getRow(), MembershipRecords.applicationFields(record.getFields()).getFieldsMap());
    if (!add(
        event
            .setKind(DeviceEventKind.DEVICE_EVENT_KIND_STATE)
            .setState(view.toBuilder().setRow(row)))) {
      return false;
    }
    position.gotState(name, read);
    return true;
  }

  /** Ends the listing and the backlog if they are through. Whether both are. */
  private boolean finish() {
    if (!state.queue.isEmpty() || position.isFallingBack() || state.stored.getStamp() == 0) {
      return false;
    }
    if (state.stored.getListing() == StatePosition.Listing.STARTED) {
      if (!add(DeviceEvent.newBuilder().setKind(DeviceEventKind.DEVICE_EVENT_KIND_LIST_ENDED))) {
        return false;
      }
      state.stored.clearListing();
    }
    if (hasBacklogRows()) {
      return false;
    }
    state.stored.clearBacklogAfter().clearBacklogThrough();
    return true;
  }

  private boolean add(DeviceEvent.Builder event) {
    return page.add(ByteString.EMPTY, event.build(), 0);
  }
}
