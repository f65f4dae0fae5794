package io.tideline.server.service.delivery;

import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_JOINED_LATER;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_LEFT_BEFORE;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_MALFORMED_MEMBERSHIP;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_MEMBER;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_NEVER_MEMBER;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_REJOINED_LATER;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CheckDeliveryRequest;
import io.tideline.proto.v1.DeliveryStep;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.GetMetaRequest;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.Projection;
import io.tideline.server.command.delivery.MembershipRecords;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.read.TimelineReads;
import io.tideline.server.service.validate.DeliveryValidator;
import java.util.Optional;

/** The second step: whether the user's membership includes the message, as an end user's would. */
record MembershipCheck(
    CheckDeliveryRequest request, StoreDescriptor store, Original original, Lookups lookups) {

  DeliveryStep run() throws Exception {
    Optional<Meta> record;
    try {
      record =
          lookups.meta(
              GetMetaRequest.newBuilder()
                  .setStore(request.getMembershipStore())
                  .setTimeline(DeliveryValidator.membershipOf(request))
                  .setProjection(
                      Projection.newBuilder().addAllFieldNames(MembershipRecords.CLUSTER_FIELDS))
                  .build());
    } catch (Lookups.Unanswered why) {
      return Steps.unknown("The membership", why).build();
    }
    if (record.isEmpty() || MembershipRecords.isOfAStranger(record.get().getFields())) {
      return Steps.of(
              DELIVERY_FINDING_NEVER_MEMBER,
              "The user has no membership record for this conversation.")
          .build();
    }
    Optional<Sight> sight =
        Sight.of(record.get().getFields().getFieldsMap(), store.options().getSequenceMode());
    if (sight.isEmpty()) {
      return Steps.of(
              DELIVERY_FINDING_MALFORMED_MEMBERSHIP,
              "The record's after, through or earlier has the wrong form.")
          .build();
    }
    return withTime(place(decidingId(sight.get()), sight.get())).build();
  }

  /** A CHANGE entry is hidden if its target is. */
  private long decidingId(Sight sight) {
    Entry entry = original.entry();
    return entry != null && sight.has(original.id()) && !sight.shows(entry)
        ? entry.getTargetSequenceId()
        : original.id();
  }

  private DeliveryStep.Builder place(long id, Sight sight) {
    Sight.Range next = sight.atOrAfter(id);
    Sight.Range previous = sight.before(id);
    if (next == null) {
      return Steps.of(
              DELIVERY_FINDING_LEFT_BEFORE,
              "The user left at id " + sight.top() + ", before message " + id + ".")
          .setSequenceId(sight.top());
    }
    if (sight.has(id)) {
      return member(next, sight);
    }
    DeliveryStep.Builder step =
        previous == null
            ? Steps.of(
                DELIVERY_FINDING_JOINED_LATER,
                "The user joined at id " + next.start() + ", after message " + id + ".")
            : Steps.of(
                DELIVERY_FINDING_REJOINED_LATER,
                "The user left at id "
                    + previous.through()
                    + " and rejoined at id "
                    + next.start()
                    + ". Message "
                    + id
                    + " lies between.");
    return step.setSequenceId(next.start());
  }

  private DeliveryStep.Builder member(Sight.Range range, Sight sight) {
    boolean isFromStart =
        range.start() == TimelineReads.firstIdOf(store.options().getSequenceMode());
    String start = isFromStart ? "the beginning" : "id " + range.start();
    String summary =
        range.through() == Sight.OPEN
            ? "The user has been a member since " + start + "."
            : "The user was a member from " + start + " through id " + range.through() + ".";
    if (sight.ranges().size() > 1) {
      summary += " They have left and rejoined.";
    }
    DeliveryStep.Builder step = Steps.of(DELIVERY_FINDING_MEMBER, summary);
    return isFromStart ? step : step.setSequenceId(range.start());
  }

  private DeliveryStep.Builder withTime(DeliveryStep.Builder step) throws Exception {
    if (!step.hasSequenceId()
        || step.getSequenceId() < TimelineReads.firstIdOf(store.options().getSequenceMode())
        || step.getSequenceId() > Sight.OPEN
        || original.step().hasError()) {
      return step;
    }
    try {
      lookups
          .entry(store.name(), request.getTimeline(), step.getSequenceId())
          .getEntriesList()
          .forEach(entry -> step.setAppendTimeMs(entry.getAppendTimeMs()));
      return step;
    } catch (Lookups.Unanswered why) {
      return step.setError(ErrorMapper.toItemError(why.failure()));
    }
  }
}
