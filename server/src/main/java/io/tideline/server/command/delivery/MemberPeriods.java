package io.tideline.server.command.delivery;

import com.google.common.collect.Lists;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.MemberPeriod;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.v1.Departure;
import io.tideline.server.messenger.Sight;
import java.util.ArrayList;
import java.util.List;

/** What joining, leaving and adoption make of a member's periods. */
public final class MemberPeriods {

  /** As many as the readers of a membership record look at. */
  public static final int PERIODS_MAX = 100;

  /** Each send of a member parses their hidden ranges. */
  public static final int HIDDEN_MAX = 1_000;

  private MemberPeriods() {}

  /**
   * A stranger or a former member, who gets all that follows an id.
   *
   * @param deliveredThrough no period that ends later is forgotten
   */
  public static MemberState.Builder joined(MemberState before, long after, long deliveredThrough) {
    MemberState.Builder member =
        before.toBuilder().clearKeptMetaVersion().clearBanned().clearDeparture();
    if (Sight.isForgotten(before)) {
      member.clearPeriods();
    }
    add(member, MemberPeriod.newBuilder().setAfter(after));
    while (member.getPeriodsCount() > PERIODS_MAX
        && member.getPeriods(0).getThrough() <= deliveredThrough) {
      member.removePeriods(0);
    }
    return member;
  }

  /** A present member, who gets nothing after an id. After a closing, guards need their role. */
  public static MemberState.Builder left(MemberState before, long through, Departure why) {
    MemberState.Builder member = before.toBuilder().setDeparture(why);
    if (why != Departure.DEPARTURE_CLOSED) {
      member.clearShared();
    }
    member.getPeriodsBuilder(member.getPeriodsCount() - 1).setThrough(through);
    return member;
  }

  /** In a conversation that has ended: whether the user was a member until then. */
  public static boolean stayedToTheEnd(MemberState member) {
    return MemberIds.isPresent(member)
        || member.getDeparture() == Departure.DEPARTURE_CLOSED
        || member.getDeparture() == Departure.DEPARTURE_DISSOLVED;
  }

  /** Why the user is no member, as they are told. */
  public static Departure departure(MemberState member, ConversationState conversation) {
    return member.getDeparture() == Departure.DEPARTURE_CLOSED
            && conversation.getEnded().getDissolved()
        ? Departure.DEPARTURE_DISSOLVED
        : member.getDeparture();
  }

  /** A banned user who has never been a member. They count as one who has forgotten it. */
  public static MemberState.Builder bannedStranger(long version, long timeMillis) {
    return MembershipRecords.STRANGER.toBuilder()
        .setForgottenVersion(version)
        .setJoinTimeMs(timeMillis)
        .setBanned(true);
  }

  /** A member who has hidden these ranges too. */
  public static MemberState.Builder hidden(MemberState before, List<MemberPeriod> ranges) {
    List<Sight.Range> all = new ArrayList<>(Sight.rangesOf(before.getHiddenList()));
    all.addAll(Sight.rangesOf(ranges));
    return before.toBuilder()
        .clearHidden()
        .addAllHidden(Lists.transform(Sight.merged(all), Sight.Range::toPeriod));
  }

  /** A former member without any id. As an adopted one, they may have copies that are not owed. */
  public static MemberState.Builder forgotten(MemberState before, long version) {
    long last = MemberIds.lastId(before);
    long lastRead =
        Sight.granted(before).ranges().stream()
            .filter(range -> range.after() < range.through())
            .mapToLong(Sight.Range::through)
            .max()
            .orElse(0);

    return MemberState.newBuilder()
        .addPeriods(new Sight.Range(last, last).toPeriod())
        .setAdoptedThrough(Math.max(last, before.getAdoptedThrough()))
        .setNewlyHidden(new Sight.Range(0, last).toPeriod())
        .setJoinTimeMs(before.getJoinTimeMs())
        .setBanned(before.getBanned())
        .setForgottenVersion(version)
        .setForgottenThrough(Math.max(lastRead, before.getForgottenThrough()));
  }

  /** A member as an application has recorded them, without bounds above the last id. */
  public static MemberState.Builder adopted(MemberState recorded, long last) {
    MemberState.Builder member =
        MemberState.newBuilder()
            .setAdoptedThrough(last)
            .setShared(recorded.getShared())
            .setHistoryThrough(Math.min(recorded.getHistoryThrough(), last))
            .setBanned(recorded.getBanned())
            .setDeparture(recorded.getDeparture());
    for (MemberPeriod range : recorded.getHiddenList()) {
      if (range.getAfter() < last) {
        member.addHidden(range.toBuilder().setThrough(Math.min(range.getThrough(), last)));
      }
    }
    for (MemberPeriod period : recorded.getPeriodsList()) {
      MemberPeriod.Builder cut = period.toBuilder().setAfter(Math.min(period.getAfter(), last));
      add(member, period.hasThrough() ? cut.setThrough(Math.min(period.getThrough(), last)) : cut);
    }
    return member;
  }

  /** Whether there are periods, they ascend, and only the last may be open. */
  public static boolean areInOrder(MemberState member) {
    long end = 0;
    for (MemberPeriod period : member.getPeriodsList()) {
      long through = period.hasThrough() ? period.getThrough() : Long.MAX_VALUE;
      if (period.getAfter() < end || through < period.getAfter()) {
        return false;
      }
      end = through;
    }
    return member.getPeriodsCount() > 0;
  }

  private static void add(MemberState.Builder member, MemberPeriod.Builder period) {
    int last = member.getPeriodsCount() - 1;
    if (last >= 0 && member.getPeriods(last).getThrough() >= period.getAfter()) {
      member.setPeriods(last, period.setAfter(member.getPeriods(last).getAfter()));
    } else {
      member.addPeriods(period);
    }
  }
}
