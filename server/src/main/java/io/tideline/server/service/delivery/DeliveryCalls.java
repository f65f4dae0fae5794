package io.tideline.server.service.delivery;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CheckDeliveryRequest;
import io.tideline.proto.v1.CheckDeliveryResponse;
import io.tideline.proto.v1.DeliveryStep;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.read.ManyTimelineReads;
import io.tideline.server.service.read.TimelineReads;
import io.tideline.server.service.records.CursorCalls;
import io.tideline.server.service.records.MetaCalls;
import io.tideline.server.service.repair.Inspections;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.DeliveryValidator;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/**
 * TimelineService.CheckDelivery: four steps, and a verdict.
 *
 * <p>Threading: safe for many threads; blocks the caller's.
 */
public final class DeliveryCalls {

  private final Stores stores;
  private final Lookups.Handlers handlers;
  private final InstantSource clock;

  public DeliveryCalls(
      Stores stores,
      TimelineReads reads,
      ManyTimelineReads heads,
      MetaCalls metas,
      CursorCalls cursors,
      Inspections inspections,
      InstantSource clock) {
    this.stores = stores;
    this.handlers = new Lookups.Handlers(reads, heads, metas, cursors, inspections);
    this.clock = clock;
  }

  public Reply check(CheckDeliveryRequest request, CallContext context) throws Exception {
    DeliveryValidator.validate(request);
    StoreDescriptor store = stores.require(request.getStore(), context);
    StoreDescriptor memberships = storeIfNamed(request.getMembershipStore(), context);
    StoreDescriptor inboxes = storeIfNamed(request.getInboxStore(), context);
    DeliveryValidator.validate(request, store, memberships, inboxes);

    Lookups lookups = new Lookups(handlers, context);
    Original original = new MessageCheck(request, store, lookups).run();
    CheckDeliveryResponse.Builder report =
        CheckDeliveryResponse.newBuilder().setMessage(original.step());
    if (original.step().hasSequenceId()) {
      CourierCheck courier = null;
      DeliveryStep unknown = null;
      if (inboxes != null && inboxes.name().equals(store.options().getDelivery().getInboxStore())) {
        try {
          courier = CourierCheck.read(request, store, original, lookups);
        } catch (Lookups.Unanswered why) {
          unknown = Steps.unknown("The state of the delivery", why).build();
        }
      }
      report.setMembership(
          memberships == null
              ? Steps.skipped("No store of memberships was named.")
              : new MembershipCheck(request, store, original, lookups).run());
      report.setInbox(
          inboxes == null
              ? Steps.skipped("No store of inboxes was named.")
              : new InboxCheck(request, inboxes, original, lookups, clock.millis()).run());
      if (courier != null) {
        report.setMembership(courier.membership(report.getMembership()));
        report.setInbox(courier.inbox(report.getInbox()));
      } else if (unknown != null && !report.getInbox().hasSequenceId()) {
        report.setInbox(unknown);
      }
      new CursorCheck(request, lookups).addTo(report);
    } else {
      DeliveryStep skipped = Steps.skipped("There is no message to look for.");
      report.setMembership(skipped).setInbox(skipped).setReading(skipped);
    }
    Verdicts.addTo(report, store.options().hasDelivery());
    return Reply.of(report.build(), context);
  }

  private @Nullable StoreDescriptor storeIfNamed(String name, CallContext context) {
    return name.isEmpty() ? null : stores.require(name, context);
  }
}
