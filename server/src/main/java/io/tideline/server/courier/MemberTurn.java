package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.proto.internal.v1.CopyWithdrawal;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.InboxAppend;
import io.tideline.proto.internal.v1.MemberPeriod;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.v1.OriginKind;
import io.tideline.server.command.ChangeIndex;
import io.tideline.server.command.IdFloor;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.MemberNotices;
import io.tideline.server.messenger.Sight;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * What the inboxes of changed members get, or of all members in a recheck. It checks marks, has a
 * large group followed, tells those who return of the changes that they have missed, and withdraws
 * hidden copies. Or it clears the inboxes of a closed conversation.
 */
record MemberTurn(Conversation conversation, Due due, boolean rechecks, Step step) {

  /**
   * @param missedThrough the last CHANGE entry of an absence that has ended; 0 if a later row tells
   *     of it, or there is none
   * @param rejoinMillis when someone has joined whose devices may have stopped following; else 0
   * @param forgottenThrough as in {@code Origin}
   */
  private record Check(
      long mark, boolean follows, long missedThrough, long rejoinMillis, long forgottenThrough) {}

  List<DeliveryWrite> commands(List<NamedMember> members) throws IOException {
    List<DeliveryWrite> commands = new ArrayList<>();
    if (due.state().getClosed()) {
      commands.addAll(
          conversation.writes.withdrawal(
              members.stream().map(NamedMember::getUser).toList(),
              CopyWithdrawal.newBuilder().setDeleteAll(true).setThrough(due.lastId()),
              due));
    } else {
      addChecks(members, commands);
      for (NamedMember member : members) {
        addHidden(member, commands);
      }
    }
    commands.addAll(conversation.notices(members, false, step));
    return commands;
  }

  private void addChecks(List<NamedMember> members, List<DeliveryWrite> commands)
      throws IOException {
    Map<Check, List<ByteString>> checks = new LinkedHashMap<>();
    boolean checksMarks = rechecks || due.state().hasLargeAfter();
    // An inbox skips what is older than its erasure.
    long rowMillis = step.timeMillis;
    for (NamedMember member : members) {
      rowMillis = Math.max(rowMillis, member.getState().getJoinTimeMs());
      Check check = checkOf(member.getState());
      if (check.follows || check.missedThrough > 0 || (checksMarks && check.mark > 0)) {
        checks.computeIfAbsent(check, _ -> new ArrayList<>()).add(member.getUser());
      }
    }
    for (Map.Entry<Check, List<ByteString>> some : checks.entrySet()) {
      commands.addAll(
          conversation.writes.appends(some.getValue(), appendOf(some.getKey(), rowMillis)));
    }
  }

  private Check checkOf(MemberState member) throws IOException {
    long mark = MemberIds.lastOwed(member, Math.min(due.lastId(), due.largeAfter()));
    if (MemberNotices.readsDirectly(member, due.state())) {
      return new Check(
          mark,
          !Sight.isForgotten(member),
          0,
          member.getForgottenVersion() == 0 ? 0 : member.getJoinTimeMs(),
          0);
    }
    if (Sight.isForgotten(member)) {
      // At an id that it lacks, a device without state reads the conversation, and is rewound.
      long read = member.getForgottenThrough();
      return new Check(0, false, read == 0 ? 0 : MemberIds.lastId(member) + 1, 0, read);
    }
    long joinedAfter = member.getPeriodsList().getLast().getAfter();
    long changed =
        member.getPeriodsCount() == 1 || joinedAfter > due.lastId()
            ? 0
            : ChangeIndex.read(view(), conversation.key).lastThrough(joinedAfter);
    return new Check(mark, false, changed > mark ? changed : 0, 0, 0);
  }

  private InboxAppend.Builder appendOf(Check check, long rowMillis) throws IOException {
    Writes writes = conversation.writes;
    InboxAppend.Builder append =
        InboxAppend.newBuilder().setPrevious(check.mark).setThrough(check.mark);
    if (check.follows) {
      // A device may have listed a new membership store before it was filled.
      long epoch =
          Math.max(
              IdFloor.read(view()).timeMillis(),
              writes.route().membershipStore().createTimeMillis());
      append
          .setFollowEpoch(Math.max(epoch, check.rejoinMillis))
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
                      .setForgottenThrough(check.forgottenThrough)
                      .setKind(OriginKind.ORIGIN_KIND_CHANGES)));
    }
    return append;
  }

  /** Copies between the hidden ones become references too, which only costs a read. */
  private void addHidden(NamedMember named, List<DeliveryWrite> commands) throws IOException {
    MemberState member = named.getState();
    long forgotten = member.getForgottenVersion() == 0 ? 0 : member.getAdoptedThrough();
    MemberPeriod ids =
        rechecks
            ? MemberPeriod.newBuilder()
                .setThrough(
                    Math.max(
                        forgotten,
                        member.getHiddenCount() == 0
                            ? 0
                            : member.getHiddenList().getLast().getThrough()))
                .build()
            : member.getNewlyHidden();
    long through = Math.min(ids.getThrough(), due.copiesThrough());
    if (through <= ids.getAfter()) {
      return;
    }
    List<ByteString> user = List.of(named.getUser());
    if (forgotten != 0) {
      // These ids are no longer owed, so nothing else would keep a former leader's copies out.
      commands.addAll(
          conversation.writes.appends(user, InboxAppend.newBuilder().setThrough(forgotten)));
    }
    commands.addAll(
        conversation.writes.withdrawal(
            user,
            CopyWithdrawal.newBuilder()
                .setThrough(through)
                .setFromTimeMs(Due.timeThrough(view(), conversation.key, ids.getAfter() + 1)),
            due));
  }

  private ReadView view() throws IOException {
    return step.view(conversation.source);
  }
}
