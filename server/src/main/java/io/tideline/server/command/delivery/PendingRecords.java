package io.tideline.server.command.delivery;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.server.command.format.RecordTables;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ConversationRecords} of one conversation, with what the commands of a log entry have
 * written so far.
 *
 * <p>Threading: confined to the apply thread. Lifetime: one entry of the log.
 */
public final class PendingRecords {
  private final ReadView view;
  private final WriteBatch out;
  private final byte[] conversation;

  /** Those that this log entry has written; empty if it has deleted them. */
  private final Map<ByteString, Optional<MemberState>> members = new HashMap<>();

  private @Nullable ConversationState state;
  private @Nullable DueWork due;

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

  public Optional<MemberState> member(ByteString user) throws IOException {
    Optional<MemberState> written = members.get(user);
    return written != null
        ? written
        : ConversationRecords.member(view, conversation, user.toByteArray());
  }

  public boolean isPresent(ByteString user) throws IOException {
    return member(user).filter(MemberIds::isPresent).isPresent();
  }

  /** Writes a member's record, and notes it as unpublished. */
  public void putMember(ByteString user, MemberState member) {
    members.put(user, Optional.of(member));
    byte[] key = TaggedKeys.member(conversation, user.toByteArray());
    put(RecordTables.TAGGED, key, member);
    put(RecordTables.DUE, key, member);
  }

  public void deleteMember(ByteString user) {
    members.put(user, Optional.empty());
    byte[] key = TaggedKeys.member(conversation, user.toByteArray());
    out.deleteRecord(RecordTables.TAGGED, key);
    out.deleteRecord(RecordTables.DUE, key);
  }

  /** Takes the changes of members through a version as published; true if others are left. */
  public boolean settleMembers(long version) throws IOException {
    boolean hasMore = members.values().stream().anyMatch(Optional::isPresent);
    byte[] first = TaggedKeys.member(conversation, new byte[0]);
    try (RecordCursor records =
        view.records(RecordTables.DUE, first, TaggedKeys.membersEnd(conversation))) {
      while (records.next()) {
        byte[] key = records.key();
        if (members.containsKey(ByteString.copyFrom(TaggedKeys.user(conversation, key)))) {
          continue;
        }
        if (MemberState.parseFrom(records.value()).getVersion() <= version) {
          out.deleteRecord(RecordTables.DUE, key);
        } else {
          hasMore = true;
        }
      }
    }
    return hasMore;
  }

  private void put(int table, byte[] key, MessageLite value) {
    out.putRecord(table, key, value.toByteArray(), WriteBatch.NEVER);
  }
}
