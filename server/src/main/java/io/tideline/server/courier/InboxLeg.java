package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.CopyWithdrawal;
import io.tideline.proto.internal.v1.DeliveryOutcome;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.InboxAppend;
import io.tideline.proto.internal.v1.InboxBehind;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.v1.OriginKind;
import io.tideline.server.command.ChangeIndex;
import io.tideline.server.command.IdFloor;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.MemberPeriods;
import io.tideline.server.failpoint.SeededBug;
import io.tideline.server.failpoint.SmallLimit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Brings a conversation to the inboxes of one partition. A round has up to three passes over the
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
  private static final int TURN_ITEMS_MAX = 256;
  private static final int TURN_ROWS_MAX = 4_000;

  private static final long NOT_BEHIND = Long.MAX_VALUE;

  private enum Pass {
    /** Appends entries, and withdraws the copies that they change. */
    ENTRIES,
    /** Withdraws the copies of trimmed entries. */
    TRIM,
    /**
     * Checks marks, has a large group followed, and tells those who return of the changes that they
     * have missed. Or it clears the inboxes of a closed conversation.
     */
    MEMBERS
  }

  /**
   * @param missedThrough the last CHANGE entry of an absence that has ended; 0 if a later row tells
   *     of it, or there is none
   */
  private record Check(long mark, boolean follows, long missedThrough) {}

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
      done = done.withDelivered(through);
    }
  }

  @Override
  void plan(Step step) throws IOException {
    boolean isClosed = conversation.due().state().getClosed();
    if (round == null || (isClosed && !round.state().getClosed())) {
      round = isClosed ? conversation.due() : Objects.requireNonNull(nextRound());
      roundMillis = step.nowMillis;
      begin(round.state().getClosed() && rechecks(round) ? Pass.MEMBERS : Pass.ENTRIES);
    }
    switch (pass) {
      case ENTRIES -> planEntries(step, round);
      case TRIM -> planTrim(step, round);
      case MEMBERS -> planMembers(step, round);
    }
  }

  private void planEntries(Step step, Due due) throws IOException {
    turnThrough = position;
    if (position >= due.lastId()) {
      return;
    }
    boolean copies = position < due.largeAfter();
    List<NamedMember> members = copies ? members(step) : List.of();
    Stretch stretch =
        Stretch.read(
            step.view(conversation.source),
            conversation.key,
            due,
            position,
            limits(step, due, members));
    turnThrough = stretch.through();
    if (!stretch.withdrawn().isEmpty()) {
      members = copies ? members : members(step);
      NavigableSet<Long> ids = stretch.withdrawn().navigableKeySet();
      withdrawal =
          conversation.writes.withdrawal(
              mayHaveCopies(members, ids.first() - 1, ids.last()),
              CopyWithdrawal.newBuilder()
                  .addAllSequenceIds(ids)
                  .setFromTimeMs(Collections.min(stretch.withdrawn().values())),
              due);
    } else if (copies && !stretch.rows().isEmpty() && stretch.leavesCopiesAlone()) {
      conversation.sentReactions(step);
    }
    if (SeededBug.WITHDRAWAL_BEFORE_APPEND.isPlanted()) {
      outbox.addAll(withdrawal);
      withdrawal = List.of();
    }
    if (!isForerunner) {
      outbox.addAll(Turn.appends(conversation.writes, due, stretch, members));
    }
  }

  private Stretch.Limits limits(Step step, Due due, List<NamedMember> members) {
    int receivers = 1;
    for (NamedMember member : members) {
      receivers += Turn.lastId(member.getState()) > position ? 1 : 0;
    }
    long inboxTtl = conversation.source.route.inboxStore().options().getTtlMs();
    return new Stretch.Limits(
        Math.min(SmallLimit.TURN_ITEMS.or(TURN_ITEMS_MAX), Math.ceilDiv(TURN_ROWS_MAX, receivers)),
        Writes.APPEND_BYTES_MAX / receivers,
        Math.max(step.expiredBefore(inboxTtl), step.expiredBefore(due.state().getTtlMs())));
  }

  private void planTrim(Step step, Due due) throws IOException {
    long through = Math.min(due.goal().withdrawn(), due.copiesThrough());
    outbox.addAll(
        conversation.writes.withdrawal(
            mayHaveCopies(members(step), done.withdrawn(), through),
            CopyWithdrawal.newBuilder()
                .setThrough(through)
                .setFromTimeMs(due.work().getWithdrawFromTimeMs()),
            due));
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
    Writes writes = conversation.writes;
    if (due.state().getClosed()) {
      List<ByteString> all = read.members().stream().map(NamedMember::getUser).toList();
      outbox.addAll(
          writes.withdrawal(
              all, CopyWithdrawal.newBuilder().setDeleteAll(true).setThrough(due.lastId()), due));
      return;
    }
    Map<Check, List<ByteString>> checks = new LinkedHashMap<>();
    boolean checksMarks = rechecks || due.state().hasLargeAfter();
    for (NamedMember member : read.members()) {
      if (rechecks || member.getState().getVersion() > done.membersVersion()) {
        Check check = checkOf(member.getState(), step, due);
        if (check.follows || check.missedThrough > 0 || (checksMarks && check.mark > 0)) {
          checks.computeIfAbsent(check, _ -> new ArrayList<>()).add(member.getUser());
        }
      }
    }
    // An inbox skips what is older than its erasure.
    long joinedMillis =
        read.members().stream().mapToLong(it -> it.getState().getJoinTimeMs()).max().orElse(0);
    long rowMillis = Math.max(step.timeMillis, joinedMillis);
    // A device may have listed a new membership store before it was filled.
    StoreDescriptor memberships = writes.route().memberships();
    long epoch =
        Math.max(
            IdFloor.read(step.view(conversation.source)).timeMillis(),
            memberships == null ? 0 : memberships.createTimeMillis());
    checks.forEach(
        (check, some) -> {
          InboxAppend.Builder append =
              InboxAppend.newBuilder().setPrevious(check.mark).setThrough(check.mark);
          if (check.follows) {
            append
                .setFollowEpoch(epoch)
                .setFollow(
                    writes.item(
                        writes
                            .origin(due.largeAfter(), rowMillis)
                            .setKind(OriginKind.ORIGIN_KIND_FOLLOW)));
          } else if (check.missedThrough > 0) {
            // A recall may have moved the mark to this id, so the inbox would skip an item.
            append
                .setFollowEpoch(Long.MIN_VALUE + check.missedThrough)
                .setFollow(
                    writes.item(
                        writes
                            .origin(check.missedThrough, rowMillis)
                            .setKind(OriginKind.ORIGIN_KIND_CHANGES)));
          }
          outbox.addAll(writes.appends(some, append));
        });
  }

  private Check checkOf(MemberState member, Step step, Due due) throws IOException {
    long mark = MemberIds.lastOwed(member, Math.min(due.lastId(), due.largeAfter()));
    boolean follows = Turn.lastId(member) > due.largeAfter();
    long joinedAfter = member.getPeriodsList().getLast().getAfter();
    if (follows || member.getPeriodsCount() == 1 || joinedAfter > due.lastId()) {
      return new Check(mark, follows, 0);
    }
    long changed =
        ChangeIndex.read(step.view(conversation.source), conversation.key).lastThrough(joinedAfter);
    return new Check(mark, false, changed > mark ? changed : 0);
  }

  private boolean rechecks(Due due) {
    return done.recheckVersion() < due.goal().recheckVersion();
  }

  /** A later roster than the round's does as well: who got an id never changes. */
  private List<NamedMember> members(Step step) throws IOException {
    MemberPage read =
        step.rosters.page(
            step.view(conversation.source),
            this,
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
      position = turnThrough;
      if (nextPage == null) {
        done = done.withDelivered(position);
      }
      if (position >= due.lastId()) {
        endPage(due);
      }
    } else {
      endPage(due);
    }
  }

  private void endPage(Due due) {
    Progress goal = due.goal();
    if (nextPage != null) {
      beginPage(nextPage);
    } else if (pass == Pass.ENTRIES
        && done.withdrawn() < Math.min(goal.withdrawn(), due.copiesThrough())) {
      begin(Pass.TRIM);
    } else if (pass != Pass.MEMBERS
        && !isForerunner
        && (rechecks(due)
            || (due.work().getHasUnpublished() && done.membersVersion() < goal.membersVersion()))) {
      begin(Pass.MEMBERS);
    } else {
      done = done.max(goal);
      waitingSinceMillis = roundMillis;
      round = null;
    }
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
