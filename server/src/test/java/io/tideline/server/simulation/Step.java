package io.tideline.server.simulation;

import java.util.List;
import java.util.function.Consumer;

/** What a run does, and how often. The seed shuffles the steps, and draws their arguments. */
enum Step {
  SEND(60, MessageSteps::send),
  SEND_EXPIRING(10, MessageSteps::sendExpiring),
  EDIT(16, MessageSteps.onAny(MessageSteps::edit)),
  REACT(20, MessageSteps.onAny(MessageSteps::react)),
  STAR(10, MessageSteps.onAny(ReactionSteps::star)),
  GUARDED_STEP(18, GuardedSteps::take),
  PURGE(2, MessageSteps.onAny(GuardedSteps::purge)),
  BAN_FOR_A_WHILE(2, GuardedSteps::banForAWhile),
  RECALL(8, MessageSteps.onAny(MessageSteps::recall)),
  DELETE(5, MessageSteps.onAny(MessageSteps::delete)),
  TRIM(2, MessageSteps::trim),
  DELETE_TIMELINE(1, MessageSteps::deleteTimeline),

  MARK_READ(8, MessageSteps.onAny(CursorSteps::markRead)),
  MARK_READ_BY_ALL(3, MessageSteps.onAny(CursorSteps::markReadByAll)),
  LOWER_CURSOR(4, CursorSteps::lower),
  REMOVE_CURSORS(2, CursorSteps::remove),

  HIDE(6, MessageSteps.onAny(HidingSteps::hide)),
  CLEAR(2, MessageSteps.onAny(HidingSteps::clear)),
  FORGET(3, HidingSteps::forget),

  SWITCH_TIMER(3, TimeSteps::switchTimer),
  SWITCH_TTL(2, TimeSteps::switchConversationTtl),
  STORE_TTL(1, TimeSteps::expireByStoreTtl),
  PASS_TIME(3, TimeSteps::passTime),

  JOIN(16, MemberSteps::join),
  GRANT_HISTORY(3, MemberSteps::grantHistory),
  LEAVE(10, MemberSteps::leave),
  UPDATE_MEMBER(6, MemberFields::toggleMute),
  RENAME(6, MemberSteps::rename),
  DELETE_META(2, MemberSteps::deleteMeta),

  MUTE_BY_META(5, DirectWrites::mute),
  PUT_MEMBERSHIP(3, DirectWrites::putMembership),
  DELETE_MEMBERSHIP(3, DirectWrites::deleteMembership),
  FORGE_RANGES(4, DirectWrites::forgeRanges),
  APPEND_TO_INBOX(3, DirectWrites::appendToInbox),
  FORGE_COPY(3, DirectWrites::forgeCopy),
  DELETE_COPY(2, DirectWrites::deleteCopy),
  CUT_INBOX(3, DirectWrites::cutInbox),

  CHANGE_LEADER(5, ClusterSteps::changeLeader),
  FILL_DISK(2, ClusterSteps::fillDisk),
  REST(3, ClusterSteps::rest),
  EXPIRE_INBOXES(1, ClusterSteps::expireInboxes),
  SPLIT(4, ClusterSteps::split),
  BACK_UP_OR_RESTORE(2, Restores::backUpOrRestore),
  ERASE_USER(1, Erasures::eraseUser),
  ERASE_CONVERSATION(1, Erasures::eraseConversation),
  END_CONVERSATION(1, GuardedSteps::end),
  DUMP_AND_LOAD(1, Dumps::dumpAndLoad),

  RECALL_ACROSS_LEADERS(8, Races::recallAcrossLeaders),
  REMOVE_BEHIND_A_HINT(5, Races::removeBehindAHint),
  SEND_DURING_MEMBER_CHANGES(3, Races::sendDuringMemberChanges),
  EDIT_AROUND_AN_ABSENCE(3, Races::editAroundAnAbsence),
  CHANGE_WHILE_ONLINE(2, Races::changeWhileOnline),
  FEED_DURING_CHANGES(3, FeedChecks::pageDuringChanges),

  PULL(30, run -> run.any(run.devices).pullPage(run)),
  READ_CHANGES(10, run -> run.changes.readPage(run)),
  CHECK_CHANGES(3, run -> run.changes.check(run)),
  CHECK_ROSTER(4, MemberFields::checkRoster),
  CHECK_STARS(4, ReactionSteps::checkListing),
  CHECK_USER(3, run -> run.check(run.anyUser())),
  CHECK_DELIVERED(5, run -> run.checkDelivered(List.of(run.anyUser()))),
  /** Only at the end, as the next three. */
  CAP(0, MessageSteps::cap),
  ACT_BEHIND_A_BROKEN_LEASE(0, run -> run.leaseFaults.actBehindABrokenLease()),
  RESTORE_IN_PLACE(0, InPlaceRestores::restore),
  CHECK_ALL(0, run -> run.checkDelivered(Simulation.USERS));

  final int count;

  @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
  private final Consumer<Simulation> action;

  Step(int count, Consumer<Simulation> action) {
    this.count = count;
    this.action = action;
  }

  void take(Simulation run) {
    action.accept(run);
  }
}
