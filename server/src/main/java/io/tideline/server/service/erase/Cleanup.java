package io.tideline.server.service.erase;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.routing.DeliveryStores;
import java.util.List;

/**
 * What a job works on.
 *
 * @param last the erasure in {@code lastStore} that ends the job. Its request id names the job
 */
record Cleanup(
    Handlers handlers, DeliveryStores stores, StoreDescriptor lastStore, EraseRequest last) {

  /** Whether a job has done the work, on whichever node. The names may be in use again. */
  boolean isDone() {
    return handlers.erasures().isRecorded(lastStore, last.getRequestId());
  }

  /** The stores with their present partitions. Refuses namesakes that have replaced them. */
  DeliveryStores present(CallContext context) {
    DeliveryStores now = handlers.stores().requireDelivery(stores.conversations().name(), context);
    if (!ids(now).equals(ids(stores))) {
      throw Failure.of(
              ERROR_REASON_CONDITION_FAILED,
              "one of the three stores was replaced during the erasure; erase again")
          .toException();
    }
    return now;
  }

  private static List<Long> ids(DeliveryStores all) {
    return List.of(
        all.conversations().storeId(), all.inboxes().storeId(), all.memberships().storeId());
  }
}
