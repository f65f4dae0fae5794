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
import io.tideline.proto.v1.EntryKind;
import io.tideline.server.command.delivery.DeliveryDefaults;
import io.tideline.server.command.delivery.KeptMetas;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.MemberPeriods;
import io.tideline.server.command.delivery.PendingRecords;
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

  private final ApplyContext context;
  private final byte[] conversation;
  private final PendingRecords records;

  private long memberCount;
  private int changedCount;
  private long sequenceId;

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
    long last = context.head(conversation).lastSequenceId();
    join(change.getJoinList(), change.getWithHistory());
    Map<ByteString, MemberState> leavers = present(change.getRemoveList());
    if (changedCount == 0 && leavers.isEmpty()) {
      return outcome();
    }
    if (!change.getEntry().isEmpty()) {
      append(change.getEntry());
    }
    remove(leavers);
    finish(last);
    return outcome();
  }

  void join(List<ByteString> users, boolean withHistory) throws IOException {
    long last = context.head(conversation).lastSequenceId();
    for (ByteString user : users) {
      join(user, last, withHistory);
    }
  }

  /** Gives a present member these shared fields. */
  void share(ByteString user, ByteString fields) throws IOException {
    MemberState member = Objects.requireNonNull(current(user));
    if (!member.getShared().equals(fields)) {
      changedCount -=
          member.getVersion() == context.commandNumber() ? 1 : 0; // Counted at the join.
      put(user, member.toBuilder().setShared(fields));
    }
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
    remove(present(users));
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

  private void remove(Map<ByteString, MemberState> leavers) throws IOException {
    long keptMeta = leavers.isEmpty() ? 0 : keepMeta();
    long through = context.head(conversation).lastSequenceId();
    leavers.forEach(
        (user, member) ->
            put(user, MemberPeriods.left(member, through).setKeptMetaVersion(keptMeta)));
    memberCount -= leavers.size();
  }

  /** Ends the conversation, and removes its next members. The courier asks for further parts. */
  void end() throws IOException {
    ConversationState state = records.state();
    if (state.hasEnded() && !state.getEnded().hasNextUser()) {
      return;
    }
    int count = SmallLimit.FORMER_MEMBERS.or(ENDED_MAX);
    List<ByteString> users = records.users(state.getEnded().getNextUser(), count + 1);
    remove(users.subList(0, Math.min(count, users.size())));
    Ended.Builder ended = Ended.newBuilder();
    if (users.size() > count && memberCount > 0) {
      ended.setNextUser(users.getLast());
    }
    records.putState(records.state().toBuilder().setEnded(ended));
    context.conversations().noteDue(conversation);
  }

  /**
   * After {@link #join}, {@link #share}, {@link #remove} and {@link #end}.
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
    if (member.getForgottenVersion() != 0) {
      // Their devices may have stopped following a large group. The time tells the joins apart.
      member.setJoinTimeMs(Math.max(context.stamp, before.orElseThrow().getJoinTimeMs() + 1));
    }
    put(user, withHistory ? member.setHistoryThrough(last) : member);
    memberCount++;
  }

  void adopt(MemberList recorded) throws IOException {
    long last = context.head(conversation).lastSequenceId();
    for (NamedMember one : recorded.getMembersList()) {
      if (records.member(one.getUser()).isEmpty()) {
        put(
            one.getUser(),
            MemberPeriods.adopted(one.getState(), last).setJoinTimeMs(context.stamp));
        memberCount += MemberIds.isPresent(one.getState()) ? 1 : 0;
      }
    }
    if (changedCount > 0) {
      ConversationState.Builder state = changedState().setAdoptedThrough(last);
      if (state.hasEnded() && memberCount > 0) {
        state.getEndedBuilder().setNextUser(ByteString.EMPTY); // It was dumped while it ended.
      }
      finish(state, last);
    }
  }

  void forget(MemberList users) throws IOException {
    for (NamedMember one : users.getMembersList()) {
      MemberState member = records.member(one.getUser()).orElse(null);
      if (member != null && member.getVersion() <= one.getState().getVersion()) {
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
      if (!MemberIds.isPresent(before) && before.getKeptMetaVersion() == 0) {
        // Their version will no longer tell when they left. No meta is kept under this command's
        // number.
        MetaRecord meta = context.meta(conversation);
        member.setKeptMetaVersion(
            meta != null && KeptMetas.standsIn(meta.version(), before)
                ? keepMeta()
                : context.commandNumber());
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
      put(user, MemberPeriods.forgotten(before, context.commandNumber()));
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

  private ConversationState.Builder changedState() {
    return records.state().toBuilder()
        .setMemberCount(memberCount)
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
