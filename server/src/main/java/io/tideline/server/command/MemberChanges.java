package io.tideline.server.command;

import com.google.protobuf.ByteString;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.proto.internal.v1.Ended;
import io.tideline.proto.internal.v1.Hiding;
import io.tideline.proto.internal.v1.MemberList;
import io.tideline.proto.internal.v1.MemberPeriod;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.MembersChange;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.internal.v1.StepOutcome;
import io.tideline.proto.v1.Departure;
import io.tideline.proto.v1.EntryKind;
import io.tideline.server.command.delivery.Bans;
import io.tideline.server.command.delivery.DeliveryDefaults;
import io.tideline.server.command.delivery.KeptMetas;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.MemberPeriods;
import io.tideline.server.command.delivery.MemberRules;
import io.tideline.server.command.delivery.PendingRecords;
import io.tideline.server.command.delivery.SharedFields;
import io.tideline.server.command.format.DedupRecord;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.failpoint.SmallLimit;
import io.tideline.server.messenger.Sight;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Changes the members of a conversation. Lifetime: one command. */
final class MemberChanges {

  /** A remembered answer has both counts in one number; the changed users are in these low bits. */
  private static final int CHANGED_BITS = 20;

  /** Members that one command of an ending looks at. Part of the format. */
  static final int ENDED_MAX = 1_000;

  /** No meta has this version, not even one that the same command writes. */
  private static final long NO_KEPT_META = Long.MAX_VALUE;

  private final ApplyContext context;
  private final byte[] conversation;
  private final PendingRecords records;

  private long memberCount;
  private int changedCount;
  private long sequenceId;
  private boolean hasBanned;
  private boolean hasJoined;

  MemberChanges(ApplyContext context, byte[] conversation, PendingRecords records) {
    this.context = context;
    this.conversation = conversation;
    this.records = records;
    this.memberCount = records.state().getMemberCount();
  }

  ConversationOutcome.Builder outcome() {
    return ConversationOutcome.newBuilder()
        .setSequenceId(sequenceId)
        .setChangedCount(changedCount)
        .setMemberCount(memberCount)
        .setMembersVersion(records.state().getMembersVersion());
  }

  ConversationOutcome.Builder changeOnce(MembersChange change) throws IOException {
    if (change.getRequestId().isEmpty()) {
      return change(change);
    }
    byte[] key =
        DedupRecord.editKey(
            conversation, DedupRecord.MEMBERS_CHANGED, 0, change.getRequestId().toByteArray());
    long fingerprint = DedupRecord.fingerprint(0, change.toByteArray());
    DedupRecord first = context.dedup(key);
    if (first == null) {
      ConversationOutcome.Builder outcome = change(change);
      if (outcome.getStatus() == ConversationOutcome.Status.DONE) {
        Edits.remember(
            context, key, sequenceId, (memberCount << CHANGED_BITS) | changedCount, fingerprint);
      }
      return outcome;
    }
    if (first.fingerprint() != fingerprint) {
      return outcome().setStatus(ConversationOutcome.Status.REQUEST_ID_REUSED);
    }
    long counts = first.previousSequenceId();
    return outcome()
        .setSequenceId(first.sequenceId())
        .setMemberCount(counts >>> CHANGED_BITS)
        .setChangedCount((int) (counts & ((1 << CHANGED_BITS) - 1)));
  }

  private ConversationOutcome.Builder change(MembersChange change) throws IOException {
    if (records.state().hasEnded() && (change.getJoinCount() > 0 || !change.getEntry().isEmpty())) {
      return outcome().setStatus(ConversationOutcome.Status.ENDED);
    }
    ConversationOutcome.Builder barred = refusalOfJoins(change.getJoinList());
    if (barred != null) {
      return barred;
    }
    StepOutcome ofSender =
        context.conversations().rules().checkSender(conversation, change.getEntry(), false);
    if (ofSender != null) {
      return outcome().setStatus(ConversationOutcome.Status.BANNED).setStep(ofSender);
    }
    long last = context.head(conversation).lastSequenceId();
    join(change.getJoinList(), change.getWithHistory());
    Map<ByteString, MemberState> leavers = present(change.getRemoveList());
    if (changedCount == 0 && leavers.isEmpty()) {
      return outcome();
    }
    if (!change.getEntry().isEmpty()) {
      append(change.getEntry());
    }
    remove(leavers, Departure.DEPARTURE_REMOVED);
    finish(last);
    return outcome();
  }

  /** The answer if one of these users is banned; null if all may join. */
  ConversationOutcome.@Nullable Builder refusalOfJoins(Iterable<ByteString> users)
      throws IOException {
    for (ByteString user : users) {
      StepOutcome banned = context.conversations().rules().check(conversation, user, false);
      if (banned != null) {
        return outcome().setStatus(ConversationOutcome.Status.BANNED).setStep(banned);
      }
    }
    return null;
  }

  /** A join lifts a ban, so ask {@link #refusalOfJoins} first. */
  void join(List<ByteString> users, boolean withHistory) throws IOException {
    long last = context.head(conversation).lastSequenceId();
    for (ByteString user : users) {
      join(user, last, withHistory);
    }
  }

  /** The encoded shared fields that a user who is no member gets back by joining. */
  ByteString sharedOnJoining(ByteString user) throws IOException {
    if (!context.isActive(ClusterVersion.V0_8)) {
      return ByteString.EMPTY;
    }
    ByteString kept = records.member(user).map(MemberState::getShared).orElse(ByteString.EMPTY);
    return kept.isEmpty() ? records.erasedRestraints(user) : kept;
  }

  /** Gives a present member these shared fields. */
  void share(ByteString user, ByteString fields) throws IOException {
    MemberState member = Objects.requireNonNull(current(user));
    if (!member.getShared().equals(fields)) {
      putAgain(user, member, member.toBuilder().setShared(fields));
    }
  }

  /** Removes those who are members, and keeps all of them out. */
  void ban(List<ByteString> users) throws IOException {
    remove(users);
    for (ByteString user : users) {
      MemberState member = current(user);
      if (member == null) {
        put(user, MemberPeriods.bannedStranger(context.commandNumber(), context.stamp));
      } else if (!member.getBanned()) {
        putAgain(user, member, ofFormer(member, NO_KEPT_META).setBanned(true));
      }
      hasBanned = true;
    }
  }

  void unban(List<ByteString> users) throws IOException {
    if (!users.isEmpty() && context.isActive(ClusterVersion.V0_8)) {
      records.putErasedBans(Bans.without(records.erasedBans(), users));
    }
    for (ByteString user : users) {
      MemberState member = current(user);
      if (member != null && member.getBanned()) {
        put(user, ofFormer(member, NO_KEPT_META).clearBanned());
      }
    }
  }

  /**
   * A former member's record for a new version, in which they keep what they had.
   *
   * @param none a version under which no meta is kept
   */
  private MemberState.Builder ofFormer(MemberState before, long none) throws IOException {
    MemberState.Builder member = before.toBuilder();
    if (Sight.isForgotten(before)) {
      return member.setForgottenVersion(context.commandNumber());
    }
    if (before.getKeptMetaVersion() == 0) {
      // Their version will no longer tell when they left.
      MetaRecord meta = context.meta(conversation);
      member.setKeptMetaVersion(
          meta != null && KeptMetas.standsIn(meta.version(), before) ? keepMeta() : none);
    }
    return member;
  }

  /** Appends a message, by the value of its row. */
  void append(ByteString value) throws IOException {
    sequenceId =
        context.append(
            context.timeline(conversation),
            EntryKind.ENTRY_KIND_MESSAGE_VALUE,
            context.conversations().timed(conversation, value.toByteArray()));
  }

  void remove(List<ByteString> users) throws IOException {
    remove(present(users), Departure.DEPARTURE_REMOVED);
  }

  private Map<ByteString, MemberState> present(List<ByteString> users) throws IOException {
    Map<ByteString, MemberState> present = new LinkedHashMap<>();
    for (ByteString user : users) {
      Optional.ofNullable(current(user))
          .filter(MemberIds::isPresent)
          .ifPresent(member -> present.put(user, member));
    }
    return present;
  }

  private void remove(Map<ByteString, MemberState> leavers, Departure why) throws IOException {
    Departure departure =
        context.isActive(ClusterVersion.V0_7) ? why : Departure.DEPARTURE_UNSPECIFIED;
    long keptMeta = leavers.isEmpty() ? 0 : keepMeta();
    long through = context.head(conversation).lastSequenceId();
    leavers.forEach(
        (user, member) -> {
          MemberState.Builder former = MemberPeriods.left(member, through, departure);
          if (why == Departure.DEPARTURE_REMOVED) {
            former.setShared(restraintsOf(member));
          }
          put(user, former.setKeptMetaVersion(keptMeta));
        });
    memberCount -= leavers.size();
  }

  /** The encoded shared fields that a user cannot shed by leaving. */
  private ByteString restraintsOf(MemberState member) {
    return member.getShared().isEmpty() || !context.isActive(ClusterVersion.V0_8)
        ? ByteString.EMPTY
        : SharedFields.encode(
            MemberRules.restraints(
                context.state().options().store().getRules(), SharedFields.of(member)));
  }

  /** Ends the conversation, and removes its next members. The courier asks for further parts. */
  void end(boolean dissolves) throws IOException {
    boolean hasEnded = records.state().hasEnded() && !records.state().getEnded().hasNextUser();
    Ended.Builder ended = records.state().getEnded().toBuilder();
    if (dissolves && !ended.getDissolved() && context.isActive(ClusterVersion.V0_7)) {
      records.putState(records.state().toBuilder().setEnded(ended.setDissolved(true)));
      OwedNotices.toMembers(context, conversation, OwedNotices.ALL);
    }
    if (hasEnded) {
      return;
    }
    int count = SmallLimit.FORMER_MEMBERS.or(ENDED_MAX);
    List<ByteString> users = records.users(ended.getNextUser(), count + 1);
    remove(
        present(users.subList(0, Math.min(count, users.size()))),
        ended.getDissolved() ? Departure.DEPARTURE_DISSOLVED : Departure.DEPARTURE_CLOSED);
    ended.clearNextUser();
    if (users.size() > count && memberCount > 0) {
      ended.setNextUser(users.getLast());
    }
    records.putState(records.state().toBuilder().setEnded(ended));
    context.conversations().noteDue(conversation);
  }

  /**
   * After the joins, removals, bans and endings of a step.
   *
   * @param last the conversation's last id before the command
   */
  void finish(long last) throws IOException {
    if (changedCount > 0) {
      finish(changedState(), last);
    }
  }

  /** Returns the version of the meta that leavers keep; 0 for none. */
  private long keepMeta() throws IOException {
    MetaRecord meta = context.isActive(ClusterVersion.V0_6) ? context.meta(conversation) : null;
    if (meta == null) {
      return 0;
    }
    KeptMetas.put(context.out, conversation, meta.version(), meta.value());

    return meta.version();
  }

  private void join(ByteString user, long last, boolean withHistory) throws IOException {
    Optional<MemberState> before = Optional.ofNullable(current(user));
    if (before.filter(MemberIds::isPresent).isPresent()) {
      if (withHistory
          && context.isActive(ClusterVersion.V0_6)
          && !Sight.granted(before.get()).isWhole()) {
        put(user, before.get().toBuilder().setHistoryThrough(last));
      }
      return;
    }
    long delivered = context.conversations().due(conversation).getDeliveredThrough();
    MemberState.Builder member =
        MemberPeriods.joined(before.orElse(MemberState.getDefaultInstance()), last, delivered)
            .setJoinTimeMs(context.stamp);
    if (context.isActive(ClusterVersion.V0_8) && !records.erasedRestraints(user).isEmpty()) {
      member.setShared(sharedOnJoining(user));
      records.putErasedBans(Bans.withRestraints(records.erasedBans(), user, ByteString.EMPTY));
    }
    if (member.getForgottenVersion() != 0) {
      // Their devices may have stopped following a large group. The time tells the joins apart.
      member.setJoinTimeMs(Math.max(context.stamp, before.orElseThrow().getJoinTimeMs() + 1));
    }
    put(user, withHistory ? member.setHistoryThrough(last) : member);
    memberCount++;
    hasJoined = true;
  }

  void adopt(MemberList recorded) throws IOException {
    long last = context.head(conversation).lastSequenceId();
    long purgeId = records.state().getPurgeId();
    for (NamedMember one : recorded.getMembersList()) {
      if (records.member(one.getUser()).isEmpty()) {
        put(one.getUser(), adopted(one, last));
        hasBanned |= one.getState().getBanned();
        hasJoined |= one.getState().getPeriodsCount() > 0;
        purgeId = Math.max(purgeId, Math.min(one.getPurgeId(), last));
        memberCount += records.isPresent(one.getUser()) ? 1 : 0;
      }
    }
    if (changedCount > 0) {
      ConversationState.Builder state = changedState().setAdoptedThrough(last).setPurgeId(purgeId);
      if (state.hasEnded() && memberCount > 0) {
        state.getEndedBuilder().setNextUser(ByteString.EMPTY); // It was dumped while it ended.
      }
      finish(state, last);
    }
  }

  private MemberState.Builder adopted(NamedMember recorded, long last) throws IOException {
    if (recorded.getState().getPeriodsCount() == 0) {
      MemberState.Builder stranger =
          MemberPeriods.bannedStranger(context.commandNumber(), context.stamp);
      return context.isActive(ClusterVersion.V0_8)
          ? stranger
              .setBanned(recorded.getState().getBanned())
              .setShared(recorded.getState().getShared())
          : stranger;
    }
    MemberState.Builder member =
        MemberPeriods.adopted(recorded.getState(), last).setJoinTimeMs(context.stamp);
    return recorded.getKeptMeta().isEmpty()
        ? member
        : member.setKeptMetaVersion(
            KeptMetas.putAdopted(context.out, conversation, recorded.getKeptMeta().toByteArray()));
  }

  void forget(MemberList users) throws IOException {
    for (NamedMember one : users.getMembersList()) {
      MemberState member = records.member(one.getUser()).orElse(null);
      if (member != null && member.getVersion() <= one.getState().getVersion()) {
        if (context.isActive(ClusterVersion.V0_8)) {
          records.keepSanctions(one.getUser(), member, context.state().options().store());
        }
        records.deleteMember(one.getUser());
        memberCount -= MemberIds.isPresent(member) ? 1 : 0;
        changedCount++;
      }
    }
    if (changedCount > 0) {
      records.putState(changedState());
    }
  }

  ConversationOutcome.Builder hide(Hiding hiding) throws IOException {
    MemberState before = current(hiding.getUser());
    if (before == null || Sight.isForgotten(before)) {
      return outcome().setStatus(ConversationOutcome.Status.NOT_A_MEMBER);
    }
    long last = context.head(conversation).lastSequenceId();
    long top = Math.min(last, MemberIds.lastId(before));
    if (hiding.getRangesList().stream().anyMatch(range -> range.getThrough() > top)) {
      return outcome().setStatus(ConversationOutcome.Status.BEYOND_LAST).setSequenceId(top);
    }
    MemberState.Builder member = MemberPeriods.hidden(before, hiding.getRangesList());
    if (member.getHiddenCount() > MemberPeriods.HIDDEN_MAX) {
      return outcome()
          .setStatus(ConversationOutcome.Status.TOO_MANY_RANGES)
          .setChangedCount(member.getHiddenCount());
    }
    if (!member.getHiddenList().equals(before.getHiddenList())) {
      for (MemberPeriod range : hiding.getRangesList()) {
        MemberPeriod known = member.hasNewlyHidden() ? member.getNewlyHidden() : range;
        member
            .getNewlyHiddenBuilder()
            .setAfter(Math.min(known.getAfter(), range.getAfter()))
            .setThrough(Math.max(known.getThrough(), range.getThrough()));
      }
      if (!MemberIds.isPresent(before)) {
        member.setKeptMetaVersion(ofFormer(before, context.commandNumber()).getKeptMetaVersion());
      }
      put(hiding.getUser(), member);
      finish(changedState(), last);
    }
    return outcome();
  }

  ConversationOutcome.Builder forgetFor(ByteString user) throws IOException {
    MemberState before = current(user);
    if (before != null && MemberIds.isPresent(before)) {
      return outcome().setStatus(ConversationOutcome.Status.STILL_A_MEMBER);
    }
    if (before != null && !Sight.isForgotten(before)) {
      put(
          user,
          MemberPeriods.forgotten(before, context.commandNumber()).setShared(restraintsOf(before)));
      finish(changedState(), context.head(conversation).lastSequenceId());
    }
    return outcome();
  }

  /** A member's record, without the hidden ids whose copies are withdrawn already. */
  private @Nullable MemberState current(ByteString user) throws IOException {
    MemberState member = records.member(user).orElse(null);
    return member != null && member.hasNewlyHidden() && !records.isUnpublished(user)
        ? member.toBuilder().clearNewlyHidden().build()
        : member;
  }

  private void put(ByteString user, MemberState.Builder member) {
    records.putMember(user, member.setVersion(context.commandNumber()).build());
    changedCount++;
  }

  /** As {@link #put}, of a member whom this command may have counted already. */
  private void putAgain(ByteString user, MemberState before, MemberState.Builder member) {
    changedCount -= before.getVersion() == context.commandNumber() ? 1 : 0;
    put(user, member);
  }

  private ConversationState.Builder changedState() {
    ConversationState before = records.state();
    boolean beginsWithBans = hasBanned && before.getMembersVersion() == 0;
    return before.toBuilder()
        .setMemberCount(memberCount)
        .setHasBans(hasBanned || before.getHasBans())
        .setHasOnlyBans((beginsWithBans || before.getHasOnlyBans()) && !hasJoined)
        .setMembersVersion(context.commandNumber());
  }

  /**
   * @param last the conversation's last id before the command
   */
  private void finish(ConversationState.Builder state, long last) throws IOException {
    Conversations conversations = context.conversations();
    DueWork.Builder due = conversations.due(conversation).setHasUnpublished(true);
    if (!state.hasLargeAfter()
        && memberCount > DeliveryDefaults.fanOutMembersMax(conversations.options())) {
      state.setLargeAfter(last);
      due.setRecheckVersion(context.commandNumber());
    }
    records.putState(OwedNotices.enabled(context, state));
    records.putDue(due);
  }
}
