package io.tideline.server.command.delivery;

import io.tideline.proto.internal.v1.MemberPeriod;
import io.tideline.proto.internal.v1.MemberState;

/** What joining, leaving and adoption make of a member's periods. */
public final class MemberPeriods {

  /** As many as the readers of a membership record look at. */
  public static final int PERIODS_MAX = 100;

  private MemberPeriods() {}

  /**
   * A stranger or a former member, who gets all that follows an id.
   *
   * @param deliveredThrough no period that ends later is forgotten
   */
  public static MemberState.Builder joined(MemberState before, long after, long deliveredThrough) {
    MemberState.Builder member = before.toBuilder().clearKeptMetaVersion();
    add(member, MemberPeriod.newBuilder().setAfter(after));
    while (member.getPeriodsCount() > PERIODS_MAX
        && member.getPeriods(0).getThrough() <= deliveredThrough) {
      member.removePeriods(0);
    }
    return member;
  }

  /** A present member, who gets nothing after an id. */
  public static MemberState.Builder left(MemberState before, long through) {
    MemberState.Builder member = before.toBuilder();
    member.getPeriodsBuilder(member.getPeriodsCount() - 1).setThrough(through);
    return member;
  }

  /** A member as an application has recorded them, without bounds above the last id. */
  public static MemberState.Builder adopted(MemberState recorded, long last) {
    MemberState.Builder member = MemberState.newBuilder().setAdoptedThrough(last);
    for (MemberPeriod period : recorded.getPeriodsList()) {
      MemberPeriod.Builder cut = period.toBuilder().setAfter(Math.min(period.getAfter(), last));
      add(member, period.hasThrough() ? cut.setThrough(Math.min(period.getThrough(), last)) : cut);
    }
    return member;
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
