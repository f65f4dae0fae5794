package io.tideline.server.service.messenger.member;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.internal.v1.ConversationFacts;
import io.tideline.proto.internal.v1.MemberPeriod;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.v1.Departure;
import io.tideline.proto.v1.MemberExtras;
import io.tideline.proto.v1.Message;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.MemberPeriods;
import io.tideline.server.command.delivery.SharedFields;
import io.tideline.server.messenger.Sight;

/** Both directions between a member's record in their conversation and {@link MemberExtras}. */
final class MemberExtrasFormat {
  private MemberExtrasFormat() {}

  /** Empty where the membership record tells all. One who has forgotten has no periods. */
  static MemberExtras of(ConversationFacts facts) throws InvalidProtocolBufferException {
    MemberState member = facts.getMember();
    MemberExtras.Builder extras = MemberExtras.newBuilder().setBanned(member.getBanned());
    if (!member.getShared().isEmpty() && !MemberIds.isPresent(member)) {
      extras.setShared(SharedFields.of(member));
    }
    if (!facts.hasMember() || Sight.isForgotten(member)) {
      return extras.build();
    }
    extras
        .setHistoryThrough(member.getHistoryThrough())
        .setDeparture(MemberPeriods.departure(member, facts.getState()));
    if (MemberIds.lastId(member) < facts.getState().getPurgeId()) {
      extras.setPurgeId(facts.getState().getPurgeId());
    }
    if (!facts.getKeptMeta().isEmpty()) {
      extras.setKeptMeta(Message.parseFrom(facts.getKeptMeta()));
    }
    if (extras.build().getSerializedSize() > 0) {
      for (MemberPeriod period : member.getPeriodsList()) {
        extras.addPeriodBounds(period.getAfter());
        if (period.hasThrough()) {
          extras.addPeriodBounds(period.getThrough());
        }
      }
    }
    return extras.build();
  }

  /** Corrects a member who was made of their membership record. False if the extras are wrong. */
  static boolean applyTo(NamedMember.Builder adopted, MemberExtras extras) {
    MemberState.Builder member =
        adopted
            .setPurgeId(extras.getPurgeId())
            .getStateBuilder()
            .clearPeriods()
            .setHistoryThrough(extras.getHistoryThrough())
            .setDepartureValue(extras.getDepartureValue())
            .setBanned(extras.getBanned());
    for (int i = 0; i < extras.getPeriodBoundsCount(); i += 2) {
      MemberPeriod.Builder period = member.addPeriodsBuilder().setAfter(extras.getPeriodBounds(i));
      if (i + 1 < extras.getPeriodBoundsCount()) {
        period.setThrough(extras.getPeriodBounds(i + 1));
      }
    }
    boolean isPresent = extras.getPeriodBoundsCount() % 2 == 1;
    if (!isPresent) {
      member.setShared(SharedFields.encode(extras.getShared()));
    }
    if (member.getShared().size() > SharedFields.BYTES_MAX) {
      return false;
    }
    if (extras.getPeriodBoundsCount() == 0) {
      return (extras.getBanned() || !member.getShared().isEmpty())
          && extras.getDeparture() == Departure.DEPARTURE_UNSPECIFIED;
    }
    if (!isPresent) {
      adopted.setKeptMeta(SharedFields.encode(extras.getKeptMeta()));
    }
    return MemberPeriods.areInOrder(member.build())
        && extras.getHistoryThrough() >= 0
        && extras.getDeparture() != Departure.UNRECOGNIZED
        && !(isPresent && (extras.getBanned() || extras.getDepartureValue() != 0));
  }
}
