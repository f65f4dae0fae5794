package io.tideline.server.command.delivery;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.proto.internal.v1.ActiveMembers;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.internal.v1.ReactionRange;
import io.tideline.proto.v1.ErasedBans;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Reaction;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.failpoint.SmallLimit;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ConversationRecords} of one conversation, with what the commands of a log entry have
 * written so far.
 *
 * <p>Threading: confined to the apply thread. Lifetime: one entry of the log.
 */
public final class PendingRecords {
  /** Members that one command indexes, in some milliseconds. Part of the format. */
  private static final int INDEXED_MAX = 1_000;

  private final ReadView view;
  private final WriteBatch out;
  private final byte[] conversation;

  /** Those that this log entry has written; empty if it has deleted them. */
  private final Map<ByteString, Optional<MemberState>> members = new HashMap<>();

  /** Null until it is asked for. */
  private @Nullable PendingReactions reactions;

  private @Nullable ConversationState state;
  private @Nullable DueWork due;

  /** Null until it is asked for. */
  private @Nullable Long nextExpiry;

  /** Null until they are asked for. */
  private @Nullable ErasedBans erasedBans;

  /** Whether this log entry has written the time of a restore's step. */
  private boolean hasPutRestoreStep;

  public PendingRecords(ReadView view, WriteBatch out, byte[] conversation) throws IOException {
    this.view = view;
    this.out = out;
    this.conversation = conversation;
    this.state = ConversationRecords.state(view, conversation).orElse(null);
    this.due = state == null ? null : ConversationRecords.due(view, conversation).orElse(null);
  }

  public boolean hasState() {
    return state != null;
  }

  /** An empty one if there is none. */
  public ConversationState state() {
    return state == null ? ConversationState.getDefaultInstance() : state;
  }

  public void putState(ConversationState.Builder newState) {
    state = newState.build();
    put(RecordTables.TAGGED, TaggedKeys.state(conversation), state);
  }

  public @Nullable DueWork due() {
    return due;
  }

  public void putDue(DueWork.Builder newDue) {
    DueWork built = newDue.build();
    if (!built.equals(due)) {
      due = built;
      put(RecordTables.DUE, conversation, built);
    }
  }

  public void deleteDue() {
    due = null;
    out.deleteRecord(RecordTables.DUE, conversation);
  }

  /** As {@link ExpiryRecords#next}. */
  public long nextExpiry() throws IOException {
    if (nextExpiry == null) {
      nextExpiry = ExpiryRecords.next(view, conversation);
    }
    return nextExpiry;
  }

  public void putNextExpiry(long millis) throws IOException {
    if (millis != nextExpiry()) {
      nextExpiry = millis;
      ExpiryRecords.putNext(view, out, conversation, millis);
    }
  }

  /** Writes {@link ConversationRecords#restoreStepMillis}, once in a log entry. */
  public void putRestoreStep(long millis) {
    if (!hasPutRestoreStep) {
      hasPutRestoreStep = true;
      byte[] key = TaggedKeys.restoreStep(conversation);
      out.putRecord(RecordTables.DUE, key, Longs.toByteArray(millis), WriteBatch.NEVER);
    }
  }

  public void deleteRestoreStep() {
    out.deleteRecord(RecordTables.DUE, TaggedKeys.restoreStep(conversation));
  }

  /** Whether the last change of a member has yet to be settled. */
  public boolean isUnpublished(ByteString user) throws IOException {
    return members.containsKey(user)
        || view.record(RecordTables.DUE, TaggedKeys.member(conversation, user.toByteArray()))
            .isPresent();
  }

  /** Copies the next members that are active. Returns whether that was the end. */
  public boolean indexMembers() throws IOException {
    ActiveMembers.Builder active = state().getActive().toBuilder();
    if (state().hasActive() && !active.hasNextUser()) {
      return true;
    }
    if (!state().hasActive() && !members.isEmpty()) {
      return false; // The view lacks those of this log entry. The courier asks again.
    }
    int count = SmallLimit.FORMER_MEMBERS.or(INDEXED_MAX);
    List<NamedMember> page =
        ConversationRecords.members(
            view, conversation, active.getNextUser().toByteArray(), count + 1);
    active.clearNextUser();
    if (page.size() > count) {
      active.setNextUser(page.removeLast().getUser());
    }
    for (NamedMember member : page) {
      if (!MemberIds.isPresent(member.getState()) && !isUnpublished(member.getUser())) {
        active.setLeftThrough(Math.max(active.getLeftThrough(), highestId(member.getState())));
      } else if (!members.containsKey(member.getUser())) {
        put(RecordTables.TAGGED, activeKey(member.getUser()), member.getState());
      }
    }
    putState(state().toBuilder().setActive(active));
    return !active.hasNextUser();
  }

  /** No copy of a former member has a higher id. */
  private static long highestId(MemberState former) {
    return Math.max(MemberIds.lastId(former), former.getAdoptedThrough());
  }

  private byte[] activeKey(ByteString user) {
    return TaggedKeys.activeMember(conversation, user.toByteArray());
  }

  public Optional<MemberState> member(ByteString user) throws IOException {
    Optional<MemberState> written = members.get(user);
    return written != null
        ? written
        : ConversationRecords.member(view, conversation, user.toByteArray());
  }

  /** The first so many users from this one on who may have a record, in order. */
  public List<ByteString> users(ByteString from, int count) throws IOException {
    TreeSet<ByteString> users = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
    users.addAll(members.keySet());
    ConversationRecords.members(view, conversation, from.toByteArray(), count)
        .forEach(member -> users.add(member.getUser()));
    return users.tailSet(from).stream().limit(count).toList();
  }

  public boolean isPresent(ByteString user) throws IOException {
    return member(user).filter(MemberIds::isPresent).isPresent();
  }

  /** Writes a member's record, and notes it as unpublished. */
  public void putMember(ByteString user, MemberState member) {
    assert MemberPeriods.areInOrder(member) : "periods out of order: " + member.getPeriodsList();
    members.put(user, Optional.of(member));
    byte[] key = TaggedKeys.member(conversation, user.toByteArray());
    put(RecordTables.TAGGED, key, member);
    put(RecordTables.DUE, key, member);
    if (state().hasActive()) {
      put(RecordTables.TAGGED, activeKey(user), member);
    }
  }

  public void deleteMember(ByteString user) {
    members.put(user, Optional.empty());
    byte[] key = TaggedKeys.member(conversation, user.toByteArray());
    out.deleteRecord(RecordTables.TAGGED, key);
    if (state().hasActive()) {
      out.deleteRecord(RecordTables.TAGGED, activeKey(user));
    }
    out.deleteRecord(RecordTables.DUE, key);
  }

  public PendingReactions reactions() {
    if (reactions == null) {
      reactions = new PendingReactions(view, out, conversation);
    }
    return reactions;
  }

  /** As {@link Bans#erased}. */
  public ErasedBans erasedBans() throws IOException {
    if (erasedBans == null) {
      erasedBans = Bans.erased(view, conversation);
    }
    return erasedBans;
  }

  /** Keeps the ban and the silencing of a user whose record is erased. */
  public void keepSanctions(ByteString user, MemberState member, StoreOptions store)
      throws IOException {
    Message restraints = MemberRules.restraints(store.getRules(), SharedFields.of(member));
    if (!member.getBanned() && restraints.getFieldsCount() == 0) {
      return;
    }
    ErasedBans bans = Bans.keyed(erasedBans(), store.getDeliveryId(), conversation);
    if (restraints.getFieldsCount() > 0) {
      bans = Bans.withRestraints(bans, user, SharedFields.encode(restraints));
    }
    putErasedBans(member.getBanned() ? Bans.with(bans, user) : bans);
    if (!state().getHasBans()) {
      putState(state().toBuilder().setHasBans(true));
    }
  }

  /** As {@link Bans#restraints}. */
  public ByteString erasedRestraints(ByteString user) throws IOException {
    return state().getHasBans() ? Bans.restraints(erasedBans(), user) : ByteString.EMPTY;
  }

  public void putErasedBans(ErasedBans bans) throws IOException {
    if (bans.equals(erasedBans())) {
      return;
    }
    erasedBans = bans;
    if (Bans.isEmpty(bans)) {
      out.deleteRecord(RecordTables.TAGGED, TaggedKeys.erasedBans(conversation));
    } else {
      put(RecordTables.TAGGED, TaggedKeys.erasedBans(conversation), bans);
    }
  }

  /** Whether its user has reacted so. Only for a message that is retained and not recalled. */
  public boolean hasReaction(Reaction reaction) throws IOException {
    return reactions().has(reaction);
  }

  /** The caller counts it in the message's row. */
  public void putReaction(Reaction reaction) {
    reactions().put(reaction);

    long id = reaction.getSequenceId();
    ReactionRange range = state().getReactions();
    long first = state().hasReactions() ? Math.min(id, range.getFirstId()) : id;
    if (first != range.getFirstId() || id > range.getLastId()) {
      putState(
          state().toBuilder()
              .setReactions(
                  range.toBuilder().setFirstId(first).setLastId(Math.max(id, range.getLastId()))));
    }
  }

  public void deleteReaction(Reaction reaction) throws IOException {
    reactions().delete(reaction);
  }

  /** Takes the changes of members through a version as published; true if others are left. */
  public boolean settleMembers(long version) throws IOException {
    boolean hasMore = members.values().stream().anyMatch(Optional::isPresent);
    long leftThrough = 0;
    byte[] first = TaggedKeys.member(conversation, new byte[0]);
    try (RecordCursor records =
        view.records(RecordTables.DUE, first, TaggedKeys.membersEnd(conversation))) {
      while (records.next()) {
        byte[] key = records.key();
        ByteString user = ByteString.copyFrom(TaggedKeys.user(conversation, key));
        if (members.containsKey(user)) {
          continue;
        }
        MemberState member = MemberState.parseFrom(records.value());
        if (member.getVersion() > version) {
          hasMore = true;
          continue;
        }
        out.deleteRecord(RecordTables.DUE, key);
        if (state().hasActive() && !MemberIds.isPresent(member)) {
          out.deleteRecord(RecordTables.TAGGED, activeKey(user));
          leftThrough = Math.max(leftThrough, highestId(member));
        }
      }
    }
    if (leftThrough > state().getActive().getLeftThrough()) {
      putState(
          state().toBuilder()
              .setActive(state().getActive().toBuilder().setLeftThrough(leftThrough)));
    }
    return hasMore;
  }

  private void put(int table, byte[] key, MessageLite value) {
    out.putRecord(table, key, value.toByteArray(), WriteBatch.NEVER);
  }

  /** Takes a user who is erased out of the notices that no courier will send. */
  public void dropMovedCursor(ByteString user) {
    DueWork work = due;
    if (work != null) {
      putDue(
          work.toBuilder()
              .clearMoved()
              .addAllMoved(
                  work.getMovedList().stream()
                      .filter(one -> !one.getUser().equals(user))
                      .toList()));
    }
  }
}
