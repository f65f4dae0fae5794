package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.proto.internal.v1.CopyWithdrawal;
import io.tideline.proto.internal.v1.DeliveryOutcome;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.InboxBehind;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.MovedCursor;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.server.command.delivery.ConversationRecords;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.MemberNotices;
import io.tideline.server.command.delivery.MemberPeriods;
import io.tideline.server.failpoint.SeededBug;
import io.tideline.server.failpoint.SmallLimit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Brings a conversation to the inboxes of one partition. A round has up to four passes over the
 * members, each page by page.
 *
 * <p>Invariant: a withdrawal counts only after the inbox's mark has passed the copy. In the other
 * order, a former leader's late append would bring the copy back.
 *
 * <p>While a leg cannot append, a <i>forerunner</i> makes its withdrawals early, so that recalled
 * text is no longer served. The leg repeats them in their place.
 */
final class InboxLeg extends Leg {
  // Bounds of a turn, so that conversations share a lane.
  static final int TURN_ITEMS_MAX = 256;
  private static final int TURN_ROWS_MAX = 4_000;

  /** Former members in a page that are worth an index of the others. */
  private static final int FORMER_MEMBERS_MIN = 32;

  private static final long NOT_BEHIND = Long.MAX_VALUE;

  private enum Pass {
    /** Appends entries, and withdraws the copies that they change. */
    ENTRIES,
    /** Withdraws the copies of trimmed entries. */
    TRIM,
    /** See {@link MemberTurn}. */
    MEMBERS,

    /** Tells of cursors, meta, trims and TTLs. */
    NOTICES
  }

  private final boolean isForerunner;
  private @Nullable InboxLeg forerunner;

  private @Nullable Due round;
  private long roundMillis;
  private Pass pass = Pass.ENTRIES;
  private UserRange page;

  /** The page's members have all entries through this id. */
  private long position;

  /** Null if the page is the last, or no turn has needed its members. */
  private @Nullable UserRange nextPage;

  /** The cursors that have moved through this version went out with entries. */
  private long movedVersion;

  /**
   * No copy that is still to be withdrawn is older. Under a cap, each send trims before the last
   * trim is settled, so the recorded time would fall ever further behind.
   */
  private long withdrawnUntilMillis;

  // Of the present turn.
  private long turnThrough;
  private List<DeliveryWrite> withdrawal = List.of();
  private long lowestMark = NOT_BEHIND;

  InboxLeg(Conversation conversation, Lane lane, UserRange users, long delivered) {
    this(conversation, lane, users, Progress.NONE.withDelivered(delivered), false);
  }

  private InboxLeg(
      Conversation conversation, Lane lane, UserRange users, Progress done, boolean isForerunner) {
    super(conversation, lane, users, done);
    this.page = users;
    this.isForerunner = isForerunner;
  }

  /** Adds a forerunner to the end of the conversation's legs while one is needed. */
  void arrangeForerunner(boolean isMembershipDown, Step step) {
    boolean isPending = !done.covers(conversation.due().goal());
    if (forerunner != null && !isPending && !forerunner.isBusy) {
      conversation.legs.remove(forerunner);
      step.rosters.remove(forerunner);
      forerunner = null;
    } else if (forerunner == null
        && !isForerunner
        && isPending
        && (lane.isDiskFull() || (isMembershipDown && !isReady()))) {
      forerunner = new InboxLeg(conversation, lane.bypass(), users, done, true);
      forerunner.waitingSinceMillis = waitingSinceMillis;
      conversation.legs.add(forerunner);
    }
  }

  private @Nullable Due nextRound() {
    return isForerunner ? conversation.due() : conversation.publishedFor(users);
  }

  @Override
  boolean isReady() {
    if (round != null) {
      return true;
    }
    Due next = nextRound();
    return next != null && !done.covers(next.goal());
  }

  /** Passes ids that hold nothing for any inbox, unless it has other work. */
  void skip(long after, long through) {
    if (round == null && done.delivered() == after) {
      advance(done.withDelivered(through));
    }
  }

  @Override
  void plan(Step step) throws IOException {
    boolean isClosed = conversation.due().state().getClosed();
    if (round == null || (isClosed && !round.state().getClosed())) {
      round = isClosed ? conversation.due() : Objects.requireNonNull(nextRound());
      roundMillis = step.nowMillis;
      begin(round.state().getClosed() && rechecks(round) ? Pass.MEMBERS : Pass.ENTRIES);
      if (pass == Pass.ENTRIES && position >= round.lastId()) {
        passAfter(round).ifPresent(this::begin); // An empty turn would miss the lane's batch.
      }
    }
    switch (pass) {
      case ENTRIES -> planEntries(step, round);
      case TRIM -> planTrim(step, round);
      case MEMBERS -> planMembers(step, round);
      case NOTICES -> planNotices(step, round);
    }
  }

  private void planEntries(Step step, Due due) throws IOException {
    turnThrough = position;
    if (position >= due.lastId()) {
      return;
    }
    boolean copies = position < due.largeAfter();
    List<NamedMember> members = copies ? members(position, step) : List.of();
    Stretch stretch =
        Stretch.read(
            step.view(conversation.source),
            conversation.key,
            due,
            position,
            limits(step, due, members));
    turnThrough = stretch.through();
    if (!stretch.withdrawn().isEmpty()) {
      members = members(Math.min(position, stretch.withdrawn().firstKey() - 1), step);
      withdrawal = new ArrayList<>();
      for (CopyWithdrawal.Builder search : stretch.searches()) {
        List<Long> ids = search.getSequenceIdsList();
        withdrawal.addAll(
            conversation.writes.withdrawal(
                mayHaveCopies(members, ids.getFirst() - 1, ids.getLast()), search, due));
      }
    }
    if (copies && !stretch.rows().isEmpty() && stretch.leavesCopiesAlone()) {
      conversation.sentReactions(step);
    }
    if (SeededBug.WITHDRAWAL_BEFORE_APPEND.isPlanted()) {
      outbox.addAll(withdrawal);
      withdrawal = List.of();
    }
    if (!isForerunner) {
      outbox.addAll(Turn.appends(conversation.writes, due, stretch, members));
      if (turnThrough >= due.lastId()) {
        // A read often follows a message at once. A turn of its own would cost another log entry.
        outbox.addAll(conversation.notices(movedMembers(step, due), true, step));
      }
    }
  }

  private Stretch.Limits limits(Step step, Due due, List<NamedMember> members) {
    int receivers = 1;
    for (NamedMember member : members) {
      receivers += MemberIds.lastId(member.getState()) > position ? 1 : 0;
    }
    if (members.size() - receivers + 1 >= SmallLimit.FORMER_MEMBERS.or(FORMER_MEMBERS_MIN)
        && !due.state().hasActive()) {
      conversation.source.settlements.indexMembers(conversation.name);
    }
    return new Stretch.Limits(
        Math.min(SmallLimit.TURN_ITEMS.or(TURN_ITEMS_MAX), Math.ceilDiv(TURN_ROWS_MAX, receivers)),
        Writes.APPEND_BYTES_MAX / receivers,
        Math.max(
            conversation.source.route.copiedFromMillis(step.timeMillis),
            step.expiredBefore(due.state().getTtlMs())));
  }

  private void planTrim(Step step, Due due) throws IOException {
    long through = Math.min(due.goal().withdrawn(), due.copiesThrough());
    long after = withdrawn(due);
    long fromMillis = Math.max(due.work().getWithdrawFromTimeMs(), withdrawnUntilMillis);
    outbox.addAll(
        conversation.writes.withdrawal(
            mayHaveCopies(members(after, step), after, through),
            CopyWithdrawal.newBuilder().setThrough(through).setFromTimeMs(fromMillis),
            due));
  }

  /** No copy through this id has content. */
  private long withdrawn(Due due) {
    return Math.max(done.withdrawn(), due.withdrawnBefore());
  }

  private static List<ByteString> mayHaveCopies(
      List<NamedMember> members, long after, long through) {
    List<ByteString> users = new ArrayList<>();
    for (NamedMember member : members) {
      MemberState state = member.getState();
      // Dropped periods and adopted ones may have left copies that were never owed.
      boolean isExact =
          state.getPeriodsCount() < MemberPeriods.PERIODS_MAX && state.getAdoptedThrough() <= after;
      if (!isExact || MemberIds.lastOwed(state, through) > after) {
        users.add(member.getUser());
      }
    }
    return users;
  }

  private void planMembers(Step step, Due due) throws IOException {
    boolean rechecks = rechecks(due);
    MemberPage read =
        MemberPage.read(
            step.view(conversation.source),
            rechecks ? MemberPage.Of.ALL : MemberPage.Of.UNPUBLISHED,
            conversation.key,
            page,
            MemberPage.MEMBERS_MAX);
    nextPage = read.rest();
    List<NamedMember> members =
        read.members().stream()
            .filter(
                it ->
                    rechecks
                        || due.state().getClosed()
                        || it.getState().getVersion() > done.membersVersion())
            .toList();
    outbox.addAll(new MemberTurn(conversation, due, rechecks, step).commands(members));
  }

  private void planNotices(Step step, Due due) throws IOException {
    ReadView view = step.view(conversation.source);
    List<NamedMember> members = new ArrayList<>();
    if (done.noticeVersion() < due.work().getNoticeVersion()) {
      long after = due.work().getNoticeAfter();
      MemberPage read =
          MemberPage.read(
              view,
              conversation.membersAfter(after, step),
              conversation.key,
              page,
              MemberPage.MEMBERS_MAX);
      nextPage = read.rest();
      read.members().stream()
          .filter(
              it ->
                  MemberIds.lastId(it.getState()) > after
                      && !MemberNotices.readsDirectly(it.getState(), due.state()))
          .forEach(members::add);
    }
    boolean areForCursors = members.isEmpty();
    if (nextPage == null) {
      members.addAll(movedMembers(step, due));
    }
    outbox.addAll(conversation.notices(members, areForCursors, step));
  }

  private List<NamedMember> movedMembers(Step step, Due due) throws IOException {
    List<NamedMember> members = new ArrayList<>();
    for (MovedCursor moved : due.work().getMovedList()) {
      if (isOwed(moved)) {
        ConversationRecords.member(
                step.view(conversation.source), conversation.key, moved.getUser().toByteArray())
            .ifPresent(
                state ->
                    members.add(
                        NamedMember.newBuilder().setUser(moved.getUser()).setState(state).build()));
      }
    }
    return members;
  }

  private boolean isOwed(MovedCursor moved) {
    return moved.getVersion() > Math.max(movedVersion, done.noticeVersion())
        && users.contains(moved.getUser().toByteArray());
  }

  private boolean rechecks(Due due) {
    return done.recheckVersion() < due.goal().recheckVersion();
  }

  /**
   * At least those with an id above this one. A later roster than the round's does as well: who got
   * an id never changes.
   */
  private List<NamedMember> members(long after, Step step) throws IOException {
    MemberPage read =
        step.rosters.page(
            step.view(conversation.source),
            this,
            conversation.membersAfter(after, step),
            page,
            conversation.due().state().getMembersVersion());
    if (read.rest() != null) {
      // Joins may shorten a page between its turns, but it must never take in users of the next.
      nextPage = users.from(read.rest().start());
      page = new UserRange(page.start(), nextPage.start());
    }
    return read.members();
  }

  @Override
  void answered(DeliveryWrite write, DeliveryOutcome outcome) {
    for (InboxBehind behind : outcome.getBehindList()) {
      lowestMark = Math.min(lowestMark, behind.getThrough());
    }
    if (outcome.getUnfinishedCount() > 0 && !SeededBug.UNFINISHED_SEARCH_DROPPED.isPlanted()) {
      outbox.add(
          write.toBuilder()
              .setWithdraw(
                  write.getWithdraw().toBuilder()
                      .clearInboxes()
                      .addAllInboxes(outcome.getUnfinishedList()))
              .build());
    }
  }

  @Override
  void drained() {
    Due due = Objects.requireNonNull(round);
    if (lowestMark != NOT_BEHIND) {
      done = done.withDelivered(Math.min(done.delivered(), lowestMark));
      abandonTurn();
      begin(Pass.ENTRIES);
    } else if (!withdrawal.isEmpty()) {
      outbox.addAll(withdrawal);
      withdrawal = List.of();
    } else if (pass == Pass.ENTRIES) {
      if (position < due.lastId() && turnThrough >= due.lastId()) {
        movedVersion = due.goal().noticeVersion();
      }
      position = turnThrough;
      if (nextPage == null) {
        advance(done.withDelivered(position));
      }
      if (position >= due.lastId()) {
        endPage(due);
      }
    } else {
      endPage(due);
    }
  }

  private void advance(Progress further) {
    assert withdrawal.isEmpty() && outbox.isEmpty() : "progress before a withdrawal has ended";
    done = further;
  }

  private void endPage(Due due) {
    if (nextPage != null) {
      beginPage(nextPage);
      return;
    }
    Optional<Pass> next = passAfter(due);
    if (next.isPresent()) {
      begin(next.get());
    } else {
      advance(done.max(due.goal()));
      withdrawnUntilMillis = Math.max(withdrawnUntilMillis, due.trimmedUntilMillis());
      waitingSinceMillis = roundMillis;
      round = null;
    }
  }

  /** The next pass that has work. */
  private Optional<Pass> passAfter(Due due) {
    Progress goal = due.goal();
    if (pass == Pass.ENTRIES && withdrawn(due) < Math.min(goal.withdrawn(), due.copiesThrough())) {
      return Optional.of(Pass.TRIM);
    }
    if (isForerunner || pass == Pass.NOTICES) {
      return Optional.empty();
    }
    if (pass != Pass.MEMBERS
        && (rechecks(due)
            || (due.work().getHasUnpublished() && done.membersVersion() < goal.membersVersion()))) {
      return Optional.of(Pass.MEMBERS);
    }
    // A recheck has told all members.
    boolean owesNotices =
        done.noticeVersion() < goal.noticeVersion()
            && !rechecks(due)
            && !due.state().getClosed()
            && (done.noticeVersion() < due.work().getNoticeVersion()
                || due.work().getMovedList().stream().anyMatch(this::isOwed));
    return owesNotices ? Optional.of(Pass.NOTICES) : Optional.empty();
  }

  private void begin(Pass next) {
    pass = next;
    beginPage(users);
  }

  private void beginPage(UserRange from) {
    page = from;
    nextPage = null;
    position = done.delivered();
  }

  @Override
  void abandonTurn() {
    super.abandonTurn();
    withdrawal = List.of();
    lowestMark = NOT_BEHIND;
  }
}
