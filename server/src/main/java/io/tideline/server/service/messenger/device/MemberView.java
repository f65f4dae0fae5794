package io.tideline.server.service.messenger.device;

import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_CHANGED;
import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_DELETED;
import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_MESSAGE;
import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_REWOUND;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.prefetch.Prefetch;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.Dropped;
import io.tideline.proto.internal.v1.MemberEvent;
import io.tideline.proto.internal.v1.MemberPage;
import io.tideline.proto.internal.v1.MemberRead;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.StateRead;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.ConversationView;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.DeviceEventKind;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.ChangeIndex;
import io.tideline.server.command.IdFloor;
import io.tideline.server.command.MessageRows;
import io.tideline.server.command.SkippedIds;
import io.tideline.server.command.delivery.ExpiryRecords;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.MemberNotices;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.failpoint.SeededBug;
import io.tideline.server.failpoint.SmallLimit;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.MemberReader;
import io.tideline.server.service.read.RowDecoder;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.read.TimelineFacts;
import io.tideline.server.service.validate.Identifiers;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Turns one conversation's rows into a user's events. {@link MemberReader} says what the user may
 * see; this class finds what their device lacks.
 *
 * <p><b>The simple case.</b> The device stands at 5. Row 6 is a message, and row 7 announces an
 * edit of 3. The page has MESSAGE 6 and CHANGED 3, each in its present state, and covers 7.
 *
 * <p><b>A rejoin.</b> The user left at 5, and row 7 recalls 3. A read ends with the user's last
 * period, and looks beyond it only for what may take away, which has a position of its own. If the
 * user returns at 9, the read passes the ids between their periods. It then tells what became of 3,
 * and nothing of a message 8.
 *
 * <p><b>A swept edit.</b> Row 4 announced an edit of 2, and the user left at 5. A reaction to 2 at
 * 7 has the same target, so row 4 is swept. A device at 3 would miss the edit. So before a former
 * member's read passes a missing id, it looks beyond their period for updates too.
 *
 * <p><b>A restore.</b> The device stands at 12, but a restore has lost the ids after 10, or has
 * begun another {@link Generation}. Any earlier message may have changed back. The page begins with
 * REWOUND, and brings the messages again.
 *
 * <p><b>A trim.</b> No row announces it. A device with state gets it in its view. For any other,
 * the page begins with a DELETED for each of its {@link Removals}.
 */
final class MemberView {
  /** What the reads of one partition share. Confined to its thread. */
  static final class Budget {
    /** Rows without events end a page too, after some milliseconds. */
    private static final int ROWS_MAX = 20_000;

    private final Room room;
    private final Pace pace;
    private final CallContext context;
    private int rowsLeft = SmallLimit.DEVICE_ROWS.or(ROWS_MAX);

    Budget(Room room, Pace pace, CallContext context) {
      this.room = room;
      this.pace = pace;
      this.context = context;
    }

    private boolean isSpent() {
      return rowsLeft <= 0 || room.isFull();
    }
  }

  private interface Visitor {
    /**
     * Returns whether the page is then complete through the id.
     *
     * @param row null at the end of a scan
     */
    boolean pass(long sequenceId, @Nullable RowCursor row) throws IOException, InterruptedException;
  }

  private final TimelineFacts facts;
  private final TimelineId conversation;
  private final MemberReader reader;
  private final MemberState member;
  private final Sight sight;

  private final ConversationState state;
  private final long storeTtlMillis;
  private final Budget budget;
  private final MemberPage.Builder page = MemberPage.newBuilder().setKnown(true);

  /** The end of the user's last period. */
  private final long top;

  /** The messages whose present state is in the page. */
  private final Set<Long> told = new HashSet<>();

  private MemberView(TimelineFacts facts, MemberReader reader, long storeTtlMillis, Budget budget)
      throws IOException {
    this.storeTtlMillis = storeTtlMillis;
    this.facts = facts;
    this.reader = reader;
    this.conversation = Identifiers.decode(facts.timeline());
    this.member = reader.member();
    this.state = reader.state();
    this.sight = reader.sight();
    this.top = sight.top();
    this.budget = budget;
  }

  static MemberPage read(
      TimelineFacts facts, byte[] user, MemberRead read, ConversationViews views, Budget budget)
      throws IOException, InterruptedException {
    MemberReader reader = MemberReader.open(facts.view(), facts.timeline(), user);
    if (!reader.isStranger()) {
      MemberView view = new MemberView(facts, reader, views.store().getTtlMs(), budget);
      if (!view.state.getClosed()) {
        return read.hasState() ? view.readWithState(read, user, views) : view.read(read).build();
      }
    }
    // What the device has is from a membership that was lost, forgotten or erased.
    return read.getAfter() > 0
        ? MemberPage.newBuilder()
            .addEvents(rewound(Identifiers.decode(facts.timeline()), 0))
            .build()
        : MemberPage.getDefaultInstance();
  }

  /** A {@link Prefetch.Hint} for the above. Any thread, while the budget's owner waits. */
  static void prefetch(TimelineFacts facts, byte[] user, MemberRead read, @Nullable Budget budget)
      throws IOException {
    ReadView view = facts.view();
    MemberReader reader = MemberReader.open(view, facts.timeline(), user);
    if (reader.isStranger() || reader.isRestoring()) {
      return;
    }
    long after = Math.max(read.getAfter(), reader.member().getPeriods(0).getAfter());
    long through = Math.min(read.getThrough(), facts.lastSequenceId());
    if (after < through && budget != null && !budget.isSpent()) {
      Prefetch.rows(
          view.scan(facts.timeline(), after + 1, through + 1, Direction.FORWARD),
          budget.room.events());
    }
  }

  private MemberPage readWithState(MemberRead read, byte[] user, ConversationViews views)
      throws IOException, InterruptedException {
    if (read(read).getFollowed()) {
      var head = facts.head();
      page.setStateHash(
          MemberNotices.stateHash(
              member,
              state,
              MemberNotices.cursor(
                  facts.view(), facts.timeline(), user, head == null ? 0 : head.epoch())));
    }
    if (read.getState().getWithView() && !page.getHasMore()) {
      ConversationView view =
          budget.room.isFull() ? null : views.of(facts, reader, read.getState(), budget.pace);
      if (view != null && budget.room.take(view.getSerializedSize())) {
        page.setView(view);
      } else {
        page.setHasMore(true);
      }
    }
    return page.build();
  }

  private MemberPage.Builder read(MemberRead read) throws IOException, InterruptedException {
    if (reader.isRestoring()) {
      // It has no news until it is whole again. Then every device reads it.
      return page.setGeneration(read.getGeneration())
          .setCoveredThrough(read.getAfter())
          .setLastSequenceId(Long.MAX_VALUE - 1)
          .setFollowed(state.hasLargeAfter());
    }
    page.setGeneration(
        generation(read, generationOf(read).missesRemoved() || missesRemoved(read)).number());
    boolean isComplete =
        read.getTargetSequenceIdsCount() > 0
            ? readWithdrawn(read.getTargetSequenceIdsList())
            : readRange(read);
    if (top < facts.lastSequenceId()) {
      if (read.getAfter() == 0) {
        // The device has nothing yet, and gets each message in this state or a later one.
        page.setRemovalsThrough(facts.lastSequenceId());
      } else if (isComplete && read.hasRemovalsAfter() && read.getThrough() == Long.MAX_VALUE) {
        isComplete = readBeyond(read, false);
      }
    }
    return page.setHasMore(!isComplete)
        .setFollowed(state.hasLargeAfter() && top >= state.getLargeAfter())
        .setLastSequenceId(floor(Long.MAX_VALUE))
        .setHasLeft(!sight.isMember())
        .setFirstRetainedSequenceId(facts.firstRetained());
  }

  /** The highest id up to this one at which the user's devices can stand. */
  private long floor(long sequenceId) throws IOException {
    return existing(Math.min(sequenceId, top));
  }

  /** The highest id up to this one that is neither lost nor still to come. */
  private long existing(long sequenceId) throws IOException {
    long last = facts.lastSequenceId();
    long id = Math.max(0, Math.min(sequenceId, last));
    for (SkippedIds.Gap gap :
        SkippedIds.from(id, last, facts.view(), facts.timeline()).gaps().reversed()) {
      if (gap.after() < id && id <= gap.through()) {
        id = gap.after();
      }
    }
    return id;
  }

  private boolean readRange(MemberRead read) throws IOException, InterruptedException {
    long start = read.getAfter();
    Removals removals = read.hasDropped() ? new Removals(facts, member, sight, read) : null;
    boolean rewinds =
        start > 0 && (isOfAnotherHistory(read) || (removals != null && removals.needRewind()));
    if (rewinds) {
      // What is lost may have changed any earlier message, and a later restore may bring it back.
      start =
          read.getSinceMs() == 0
              ? 0
              : floor(
                  ExpiryRecords.lastRowUntil(facts.view(), facts.timeline(), 1, read.getSinceMs()));
      page.addEvents(rewound(conversation, start))
          .setGeneration(
              generation(read, missesRemoved(read.toBuilder().setAfter(0).build())).number());
    }
    page.setCoveredThrough(start);
    if (removals != null && !addRemovals(removals, read, rewinds)) {
      return false;
    }
    long end = Math.max(start, floor(read.getThrough()));
    long skipped = read.hasState() ? skippedThrough(start, end, read.getState()) : start;
    if (skipped > start) {
      if (!add(event(DeviceEventKind.DEVICE_EVENT_KIND_SKIPPED, skipped), skipped, 0)) {
        return false;
      }
      page.setCoveredThrough(skipped);
    }
    long from =
        Math.max(
            skipped, read.hasState() || start == 0 ? firstAfter() : MemberIds.mayHaveAfter(member));
    // A device that has nothing yet gets each message as it is now, and needs no change.
    boolean needsChanges = start > 0;
    return scan(
        from,
        end,
        needsChanges,
        (id, row) -> {
          long expected =
              Math.max(Math.max(from, page.getCoveredThrough()) + 1, facts.firstRetained());
          boolean passesGap = row == null ? id >= expected : id > expected;
          if ((passesGap && !readSwept(read)) || !addRow(row, true)) {
            return false;
          }
          page.setCoveredThrough(id);
          return true;
        });
  }

  /** Whether all had room. */
  private boolean addRemovals(Removals removals, MemberRead read, boolean rewinds)
      throws IOException, InterruptedException {
    long last = floor(Long.MAX_VALUE);
    if ((rewinds || !removals.present().equals(read.getDropped()))
        && last > page.getCoveredThrough()) {
      page.setSeenThrough(last); // The inbox may still have copies of what is removed.
    }
    if (!rewinds && !removals.tell((id, after) -> addRemoval(id, after, read.getAfter()))) {
      return false;
    }
    page.setDropped(removals.present());
    if (storeTtlMillis > 0 && removals.present().getThrough() < last) {
      try (RowCursor rows =
          facts
              .view()
              .scan(
                  facts.timeline(),
                  removals.present().getThrough() + 1,
                  last + 1,
                  Direction.FORWARD)) {
        page.setOldestTimeMs(rows.next() ? rows.timestampMillis() : 0);
      }
      budget.pace.work(Pace.TIMELINE_BYTES);
    }
    return true;
  }

  private boolean addRemoval(long sequenceId, Dropped after, long deviceId) {
    if (!add(event(DEVICE_EVENT_KIND_DELETED, sequenceId), deviceId, 0)) {
      return false;
    }
    page.getEventsBuilder(page.getEventsCount() - 1).setDropped(after);
    return true;
  }

  /** Whether a restore or a recovery has undone anything that the device has got. */
  private boolean isOfAnotherHistory(MemberRead read) throws IOException {
    return floor(read.getAfter()) < read.getAfter()
        || !generationOf(read).equals(generation(read, generationOf(read).missesRemoved()))
        || isLost(read.getRemovalsAfter())
        || isLost(read.getSeenThrough());
  }

  private static Generation generationOf(MemberRead read) {
    return new Generation(read.getGeneration());
  }

  /** The present generation, for a device that misses removed messages or does not. */
  private Generation generation(MemberRead read, boolean missesRemoved) {
    // A former member is not sent a purge, so it rewinds their devices.
    long purged = dropsRemoved(read) && top < state.getPurgeId() ? state.getPurgeId() : 0;
    return Generation.of(
        state.getGeneration() + purged + read.getRewinds(),
        IdFloor.of(facts.view()).timeMillis(),
        missesRemoved);
  }

  /** False only for a device without state before cluster version 0.8. */
  private static boolean dropsRemoved(MemberRead read) {
    return read.hasState() || read.hasDropped();
  }

  /** A device that keeps what it has got misses only what goes before it reads. */
  private boolean missesRemoved(MemberRead read) throws IOException {
    long kept = dropsRemoved(read) ? 0 : read.getAfter();
    long owedAfter = Math.max(kept, member.getPeriods(0).getAfter());
    var head = facts.head();
    return (head != null && head.trimmedThrough() > owedAfter)
        || (facts.expireBeforeMillis() > 0 && facts.hasGone(owedAfter + 1, Long.MAX_VALUE))
        || member.getHiddenList().stream().anyMatch(range -> range.getThrough() > kept)
        || state.getTtlMs() != 0;
  }

  private boolean isLost(long id) throws IOException {
    return id > 0 && id != facts.lastSequenceId() && existing(id) < id;
  }

  /** The user receives no id through this one. */
  private long firstAfter() {
    return Math.max(member.getPeriods(0).getAfter(), sight.ranges().getFirst().after());
  }

  /** The id through which a read of {@code (start, end]} leaves everything out. */
  private long skippedThrough(long start, long end, StateRead asked)
      throws IOException, InterruptedException {
    long from = Math.max(start, firstAfter());
    if (asked.hasRecent()
        && end - from > Math.max(asked.getRecent(), asked.getSkipAbove())
        && !budget.isSpent()) {
      AtomicInteger wanted = new AtomicInteger(asked.getRecent());
      long newestSkipped =
          reader.walk(
              from + 1,
              end + 1,
              Direction.BACKWARD,
              0,
              budget.pace,
              _ -> wanted.getAndDecrement() > 0);
      if (newestSkipped != 0) {
        return newestSkipped;
      }
    }
    // What the device has from a period that is given up gets no more changes.
    return start == 0 ? 0 : Math.clamp(member.getPeriods(0).getAfter(), start, end);
  }

  /** A device that has nothing yet gets each message in its present state. */
  private boolean readSwept(MemberRead read) throws IOException, InterruptedException {
    return read.getAfter() == 0
        || !read.hasRemovalsAfter()
        || top >= facts.lastSequenceId()
        || SeededBug.SWEPT_CHANGE_MISSED.isPlanted()
        || readBeyond(read, true);
  }

  /** Reads the changes that follow the user's last period. */
  private boolean readBeyond(MemberRead read, boolean withUpdates)
      throws IOException, InterruptedException {
    long after = Math.max(top, Math.max(read.getRemovalsAfter(), page.getRemovalsThrough()));
    Visitor visitor =
        (id, row) -> {
          if (!addRow(row, withUpdates)) {
            return false;
          }
          page.setRemovalsThrough(id);
          return true;
        };
    ChangeIndex index = ChangeIndex.read(facts.view(), facts.timeline());
    do {
      Sight.Range changes = index.changesAfter(after);
      after = Math.min(changes.through(), facts.lastSequenceId());
      if (!scan(changes.after(), after, true, visitor)) {
        return false;
      }
    } while (after < facts.lastSequenceId());
    return true;
  }

  /** Whether it has come to the end. */
  private boolean scan(long after, long through, boolean withChanges, Visitor visitor)
      throws IOException, InterruptedException {
    if (after < through) {
      if (budget.isSpent()) {
        return false;
      }
      try (RowCursor rows =
          withChanges
              ? facts.view().scan(facts.timeline(), after + 1, through + 1, Direction.FORWARD)
              : MessageRows.scan(
                      facts.view(), facts.timeline(), after + 1, through + 1, Direction.FORWARD)
                  .pacedBy(budget.pace::passRow)) {
        while (rows.next()) {
          if (budget.isSpent() || !visitor.pass(rows.sequenceId(), rows)) {
            return false;
          }
          budget.rowsLeft--;
          budget.pace.passRow();
        }
      }
    }
    return visitor.pass(through, null);
  }

  private boolean addRow(@Nullable RowCursor row, boolean withUpdates)
      throws IOException, InterruptedException {
    return row == null || add(eventOf(row, withUpdates), row.sequenceId(), row.timestampMillis());
  }

  private @Nullable DeviceEvent eventOf(RowCursor row, boolean withUpdates)
      throws IOException, InterruptedException {
    if (row.kind() != StoredEntry.KIND_CHANGE) {
      return MemberIds.receives(member, row.sequenceId()) && sight.has(row.sequenceId())
          ? withEntry(DEVICE_EVENT_KIND_MESSAGE, row)
          : null;
    }
    Entry change = StoredEntry.decode(row.value(), row.sequenceId());
    long target = change.getTargetSequenceId();
    boolean isUpdate = change.getChangeType() == ChangeType.CHANGE_TYPE_UPDATED;
    if (told.contains(target)
        || !MemberIds.mayHave(member, target)
        || (row.sequenceId() > top && target > page.getCoveredThrough())) {
      return null;
    }
    boolean isOwed = !isUpdate || withUpdates;
    if (!sight.has(target)) {
      return isOwed ? event(DEVICE_EVENT_KIND_DELETED, target) : null;
    }
    try (RowCursor original = rowOf(target)) {
      if (original.next()) {
        return isOwed || mayHaveShrunk(original)
            ? withEntry(DEVICE_EVENT_KIND_CHANGED, original)
            : null;
      }
    }
    // A recall must reach the device even if the recalled entry has been trimmed since.
    return isUpdate ? null : event(DEVICE_EVENT_KIND_DELETED, target);
  }

  /** Whether anything may have been taken out of a message since the user has left. */
  private boolean mayHaveShrunk(RowCursor message) throws IOException {
    return Math.max(state.getReducedId(), state.getReactionRemovalId()) > top
        || WireEntry.of(message.value()).editId() > top;
  }

  private boolean readWithdrawn(List<Long> targets) throws IOException, InterruptedException {
    for (long target : targets) {
      boolean isTheirs = MemberIds.mayHave(member, target) && floor(target) == target;
      if (isTheirs && !add(withdrawalOf(target), target, 0)) {
        return false;
      }
    }
    return true;
  }

  private @Nullable DeviceEvent withdrawalOf(long target) throws IOException, InterruptedException {
    try (RowCursor row = rowOf(target)) {
      if (!sight.has(target) || !row.next()) {
        return event(DEVICE_EVENT_KIND_DELETED, target);
      }
      return StoredEntry.isRecalled(row) ? withEntry(DEVICE_EVENT_KIND_CHANGED, row) : null;
    }
  }

  private RowCursor rowOf(long sequenceId) throws IOException, InterruptedException {
    budget.pace.work(Pace.TIMELINE_BYTES);
    return facts.view().scan(facts.timeline(), sequenceId, sequenceId + 1, Direction.FORWARD);
  }

  /** Null if the conversation's TTL has ended the row. */
  private @Nullable DeviceEvent withEntry(DeviceEventKind kind, RowCursor row)
      throws IOException, InterruptedException {
    if (reader.hasEnded(row)) {
      return null;
    }
    long id = row.sequenceId();
    budget.pace.work(row.valueSize());
    byte[] value = reader.shown(id, row.value(), budget.pace);
    // The room does not see withheld content, so a megabyte of it ends the page here.
    budget.rowsLeft -=
        Math.max(0, row.valueSize() - value.length) / (Limits.PAGE_BYTES_DEFAULT / Budget.ROWS_MAX);
    budget.context.reserve(RowDecoder.ENTRY.measure(value, value.length));
    Entry stored = StoredEntry.decode(value, id);
    long ttlMillis =
        ConversationViews.shorter(
            stored.getTtlMs(), ConversationViews.shorter(state.getTtlMs(), storeTtlMillis));
    return DeviceEvent.newBuilder()
        .setKind(kind)
        .setConversation(conversation)
        .setSequenceId(id)
        .setEntry(stored.toBuilder().setSequenceId(id).setAppendTimeMs(row.timestampMillis()))
        .setExpireTimeMs(ttlMillis == 0 ? 0 : row.timestampMillis() + ttlMillis)
        .build();
  }

  private DeviceEvent event(DeviceEventKind kind, long sequenceId) {
    return DeviceEvent.newBuilder()
        .setKind(kind)
        .setConversation(conversation)
        .setSequenceId(sequenceId)
        .build();
  }

  /** The device drops all messages, and goes on after an id. */
  private static MemberEvent rewound(TimelineId conversation, long after) {
    return MemberEvent.newBuilder()
        .setSequenceId(after)
        .setEvent(
            DeviceEvent.newBuilder()
                .setKind(DEVICE_EVENT_KIND_REWOUND)
                .setConversation(conversation))
        .build();
  }

  /** False if there is an event, and no room for it. */
  private boolean add(@Nullable DeviceEvent event, long causeId, long timeMillis) {
    if (event == null) {
      return true;
    }
    if (!budget.room.take(event)) {
      return false;
    }
    told.add(event.getSequenceId());
    if (event.getEntry().getRevision() > 0 && sight.isMember()) {
      page.setSeenThrough(facts.lastSequenceId());
    }
    page.addEvents(
        MemberEvent.newBuilder().setEvent(event).setSequenceId(causeId).setTimeMs(timeMillis));
    return true;
  }
}
