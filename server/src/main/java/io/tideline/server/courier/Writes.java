package io.tideline.server.courier;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.lsm.ReadView;
import io.tideline.proto.internal.v1.CopyWithdrawal;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.InboxAppend;
import io.tideline.proto.internal.v1.InboxAppendOrBuilder;
import io.tideline.proto.internal.v1.InboxItem;
import io.tideline.proto.internal.v1.InboxSearch;
import io.tideline.proto.internal.v1.MemberList;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.OriginKind;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.command.IdFloor;
import io.tideline.server.command.MessageRows;
import io.tideline.server.command.delivery.DeliveryWrites;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.command.delivery.MemberNotices;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Makes the commands of one conversation. */
record Writes(Route route, ByteString conversation) {
  /** What one append may write. A log entry has room for a few. */
  static final int APPEND_BYTES_MAX = 1 << 20;

  /** What a row or a record takes beside its key and value. */
  private static final int ROW_BYTES = 64;

  /** Of one record for each user of a command. A notice writes several. */
  private static final int NOTICE_BYTES_MAX = 64 << 10;

  /** Of a command. Each may also write a copy of the meta. */
  private static final int NOTICES_MAX = 400;

  Origin.Builder origin(long sequenceId, long timeMillis) {
    return Origin.newBuilder()
        .setConversation(conversation)
        .setSequenceId(sequenceId)
        .setAppendTimeMs(timeMillis);
  }

  /** An item without content. */
  InboxItem item(Origin.Builder origin) {
    return item(origin, route.rows().withoutContent(origin.build()))
        .setOnlyChanges(origin.getKind() == OriginKind.ORIGIN_KIND_CHANGES)
        .build();
  }

  /** The item for a message with this row value. */
  InboxItem copy(Origin.Builder origin, byte[] stored) throws IOException {
    return item(
            origin,
            route.rows().ofMessage(stored, origin.setKind(OriginKind.ORIGIN_KIND_COPY).build()))
        .setSender(InboxRows.senderOf(stored, route.senderField()))
        .build();
  }

  private static InboxItem.Builder item(Origin.Builder origin, byte[] row) {
    return InboxItem.newBuilder()
        .setSequenceId(origin.getSequenceId())
        .setTimeMs(origin.getAppendTimeMs())
        .setEntry(UnsafeByteOperations.unsafeWrap(row));
  }

  /** A MONOTONIC inbox takes one row from each command, so there the items form a chain. */
  List<DeliveryWrite> appends(
      List<ByteString> users, long previous, long through, List<InboxItem> items) {
    if (items.size() <= 1
        || route.inboxStore().options().getSequenceMode() == SequenceMode.SEQUENCE_MODE_DENSE) {
      return appends(
          users,
          InboxAppend.newBuilder().setPrevious(previous).setThrough(through).addAllItems(items));
    }
    List<DeliveryWrite> chain = new ArrayList<>();
    for (int i = 0; i < items.size(); i++) {
      chain.addAll(
          appends(
              users,
              i == 0 ? previous : items.get(i - 1).getSequenceId(),
              i == items.size() - 1 ? through : items.get(i).getSequenceId(),
              items.subList(i, i + 1)));
    }
    return chain;
  }

  /** Divides the users among as many commands as the size of the append needs. */
  List<DeliveryWrite> appends(List<ByteString> users, InboxAppend.Builder append) {
    int usersMax = (int) Math.max(1, APPEND_BYTES_MAX / bytesPerUser(append, users));
    if (users.size() <= usersMax) {
      return List.of(write().setAppend(append.addAllUsers(users)).build());
    }
    List<DeliveryWrite> commands = new ArrayList<>();
    for (List<ByteString> some : Lists.partition(users, usersMax)) {
      commands.add(write().setAppend(append.clearUsers().addAllUsers(some)).build());
    }
    return commands;
  }

  /** No command if there is no user. */
  List<DeliveryWrite> withdrawal(List<ByteString> users, CopyWithdrawal.Builder what, Due due) {
    users.forEach(user -> what.addInboxes(InboxSearch.newBuilder().setUser(user)));
    what.addAllIdentifierFields(route.rows().identifierFields())
        .setAdoptedThrough(due.state().getAdoptedThrough());
    return users.isEmpty() ? List.of() : List.of(write().setWithdraw(what).build());
  }

  List<DeliveryWrite> notices(
      ReadView view, List<NamedMember> members, boolean areForCursors, long nowMillis)
      throws IOException {
    if (members.isEmpty()) {
      return List.of();
    }
    MemberNotices notices =
        new MemberNotices(
            view,
            MessageRows::scan,
            conversation.toByteArray(),
            route.senderField(),
            OptionalLong.of(IdFloor.read(view).epoch(0)),
            route.hasHints());
    List<DeliveryWrite> commands = new ArrayList<>();
    for (List<NamedMember> some :
        Lists.partition(
            members, Math.min(NOTICES_MAX, NOTICE_BYTES_MAX / (ROW_BYTES + conversation.size())))) {
      commands.add(
          write()
              .setNotify(
                  notices
                      .of(some, nowMillis)
                      .setVersion(IdFloor.versionOf(view))
                      .setForCursors(areForCursors && route.hasHints()))
              .build());
    }
    return commands;
  }

  DeliveryWrite publication(List<NamedMember> members) {
    return write().setPublish(MemberList.newBuilder().addAllMembers(members)).build();
  }

  DeliveryWrite.Builder write() {
    return DeliveryWrite.newBuilder()
        .setDeliveryId(route.store().options().getDeliveryId())
        .setConversation(conversation);
  }

  /** The most inbox entries that a command appends. */
  static int rows(DeliveryWrite write) {
    InboxAppend append = write.getAppend();
    return append.getUsersCount() * (append.getItemsCount() + (append.hasFollow() ? 1 : 0));
  }

  /** About how many bytes a command writes. */
  static long writtenBytes(DeliveryWrite write) {
    if (write.hasNotify()) {
      return DeliveryWrites.writtenBytes(write);
    }
    InboxAppend append = write.getAppend();
    return write.hasAppend()
        ? append.getUsersCount() * bytesPerUser(append, append.getUsersList())
        : write.getSerializedSize()
            + (write.getPublish().getMembersCount() + write.getWithdraw().getInboxesCount())
                * (4L * ROW_BYTES + write.getConversation().size());
  }

  private static long bytesPerUser(InboxAppendOrBuilder append, List<ByteString> users) {
    int longest = 0;
    for (ByteString user : users) {
      longest = Math.max(longest, user.size());
    }
    long bytes =
        (append.getItemsCount() + 1L) * (ROW_BYTES + longest)
            + append.getFollow().getEntry().size();
    for (int i = 0; i < append.getItemsCount(); i++) {
      bytes += append.getItems(i).getEntry().size();
    }
    return bytes;
  }
}
