package io.tideline.server.command.delivery;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import com.google.protobuf.Parser;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads what a partition keeps beside a conversation. Each send reads these records, so they skip
 * the reflective check of {@link ProtoFormat#parse}; the version gate keeps unknown fields out.
 */
public final class ConversationRecords {
  private ConversationRecords() {}

  public static Optional<ConversationState> state(ReadView view, byte[] conversation)
      throws IOException {
    return parse(
        ConversationState.parser(),
        view.record(RecordTables.TAGGED, TaggedKeys.state(conversation)));
  }

  public static Optional<DueWork> due(ReadView view, byte[] conversation) throws IOException {
    return parse(DueWork.parser(), view.record(RecordTables.DUE, conversation));
  }

  /**
   * When the restore in place last took a step. Empty unless the conversation is frozen, and before
   * cluster version 0.7.
   */
  public static Optional<Long> restoreStepMillis(ReadView view, byte[] conversation)
      throws IOException {
    return view.record(RecordTables.DUE, TaggedKeys.restoreStep(conversation))
        .map(Longs::fromByteArray);
  }

  public static Optional<MemberState> member(ReadView view, byte[] conversation, byte[] user)
      throws IOException {
    return parse(
        MemberState.parser(),
        view.record(RecordTables.TAGGED, TaggedKeys.member(conversation, user)));
  }

  /** Present and former members, from a user on; an empty one stands for the first. */
  public static List<NamedMember> members(
      ReadView view, byte[] conversation, byte[] fromUser, int limit) throws IOException {
    return list(view, RecordTables.TAGGED, conversation, fromUser, limit);
  }

  /** As {@link #members}, of those whose last change is not settled. */
  public static List<NamedMember> unpublished(
      ReadView view, byte[] conversation, byte[] fromUser, int limit) throws IOException {
    return list(view, RecordTables.DUE, conversation, fromUser, limit);
  }

  private static List<NamedMember> list(
      ReadView view, int table, byte[] conversation, byte[] fromUser, int limit)
      throws IOException {
    List<NamedMember> members = new ArrayList<>();
    try (RecordCursor records =
        view.records(
            table,
            TaggedKeys.member(conversation, fromUser),
            TaggedKeys.membersEnd(conversation))) {
      while (members.size() < limit && records.next()) {
        members.add(
            NamedMember.newBuilder()
                .setUser(ByteString.copyFrom(TaggedKeys.user(conversation, records.key())))
                .setState(MemberState.parseFrom(records.value()))
                .build());
      }
    }
    return members;
  }

  private static <M> Optional<M> parse(Parser<M> parser, Optional<byte[]> stored)
      throws IOException {
    return stored.isPresent() ? Optional.of(parser.parseFrom(stored.get())) : Optional.empty();
  }
}
