package io.tideline.server.command;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.CopyWithdrawal;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.InboxAppend;
import io.tideline.proto.internal.v1.InboxSearch;
import io.tideline.proto.internal.v1.MemberList;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.internal.v1.Notice;
import io.tideline.proto.internal.v1.Notices;
import io.tideline.server.command.delivery.MembershipRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * What a command does to one timeline, as a command of its own. The parts of a command together
 * read what it reads, and each can do so without the others.
 */
public record CommandPart(byte[] timeline, Command command) {

  /** Commands that concern the whole partition have none. */
  public static List<CommandPart> of(List<Command> commands) {
    List<CommandPart> parts = new ArrayList<>(commands.size());
    for (Command command : commands) {
      divide(command, (timeline, part) -> parts.add(new CommandPart(timeline, part)));
    }
    return parts;
  }

  private static void divide(Command command, BiConsumer<byte[], Command> parts) {
    switch (command) {
      case Command.OfTimeline<?> c -> parts.accept(c.timeline(), c);
      case Command.FanOut c -> c.timelines().forEach(one -> parts.accept(one, only(one, c)));
      case Command.CommitCursors(var moves, long age) ->
          moves.forEach(
              one -> parts.accept(one.timeline(), new Command.CommitCursors(List.of(one), age)));
      case Command.SetCursors(var moves, byte[] id) ->
          moves.forEach(
              one -> parts.accept(one.timeline(), new Command.SetCursors(List.of(one), id)));
      case Command.RemoveCursors(byte[] reader, boolean devices, var timelines) ->
          timelines.forEach(
              one -> parts.accept(one, new Command.RemoveCursors(reader, devices, List.of(one))));
      case Command.Load(var pieces) ->
          pieces.forEach(one -> parts.accept(one.timeline(), new Command.Load(List.of(one))));
      case Command.Deliver(DeliveryWrite write) ->
          divideDelivery(
              write, (timeline, part) -> parts.accept(timeline, new Command.Deliver(part.build())));
      case Command.WriteConsumer _,
          Command.AdvanceTime _,
          Command.Flush _,
          Command.Split _,
          Command.RaiseIdFloor _,
          Command.Erase _,
          Command.Seal _,
          Command.Unseal _,
          Command.SetOptions _,
          Command.ChangeCatalog _ -> {}
    }
  }

  private static Command only(byte[] timeline, Command.FanOut all) {
    return new Command.FanOut(
        all.messageKey(),
        all.firstAttemptTimeMillis(),
        all.kind(),
        all.value(),
        List.of(timeline),
        all.appendTimeMillis());
  }

  private static void divideDelivery(
      DeliveryWrite write, BiConsumer<byte[], DeliveryWrite.Builder> parts) {
    switch (write.getKindCase()) {
      case APPEND -> {
        InboxAppend shared = write.getAppend().toBuilder().clearUsers().build();
        for (ByteString user : write.getAppend().getUsersList()) {
          parts.accept(
              user.toByteArray(), write.toBuilder().setAppend(shared.toBuilder().addUsers(user)));
        }
      }
      case WITHDRAW -> {
        CopyWithdrawal shared = write.getWithdraw().toBuilder().clearInboxes().build();
        for (InboxSearch search : write.getWithdraw().getInboxesList()) {
          parts.accept(
              search.getUser().toByteArray(),
              write.toBuilder().setWithdraw(shared.toBuilder().addInboxes(search)));
        }
      }
      case PUBLISH -> {
        for (NamedMember member : write.getPublish().getMembersList()) {
          parts.accept(
              MembershipRecords.key(member.getUser(), write.getConversation()),
              write.toBuilder().setPublish(MemberList.newBuilder().addMembers(member)));
        }
      }
      case NOTIFY -> {
        Notices shared = write.getNotify().toBuilder().clearNotices().build();
        for (Notice notice : write.getNotify().getNoticesList()) {
          parts.accept(
              notice.getUser().toByteArray(),
              write.toBuilder().setNotify(shared.toBuilder().addNotices(notice)));
        }
      }
      case FIELDS_CHANGED ->
          parts.accept(write.getFieldsChanged().getUser().toByteArray(), write.toBuilder());
      case FIELDS_SETTLED ->
          parts.accept(
              MembershipRecords.key(write.getFieldsSettled().getUser(), write.getConversation()),
              write.toBuilder());
      case REPAIR_ROW ->
          parts.accept(write.getRepairRow().getUser().toByteArray(), write.toBuilder());
      case REPAIR_MEMBERSHIP ->
          parts.accept(
              MembershipRecords.key(write.getRepairMembership().getUser(), write.getConversation()),
              write.toBuilder());
      case ERASE_FROM_INDEXES, REPAIRED_STAMP, KIND_NOT_SET -> {}
    }
  }
}
