package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.ListMetaRequest;
import io.tideline.proto.v1.ListTimelinesRequest;
import io.tideline.proto.v1.Meta;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.TimelineListing;
import io.tideline.server.service.records.MetaListing;
import io.tideline.server.service.routing.Listing;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.DeliverySchemas;

/**
 * Keeps a new conversation store from the inboxes and memberships of an earlier one. Its members
 * could read new conversations of the same names, and its copies would pass for new messages.
 */
public final class Leftovers {

  private final Stores stores;
  private final TimelineListing timelines;
  private final MetaListing metas;

  public Leftovers(Stores stores, TimelineListing timelines, MetaListing metas) {
    this.stores = stores;
    this.timelines = timelines;
    this.metas = metas;
  }

  /**
   * Before a store's first delivery. One with entries takes over what its application has fanned
   * out. What the cluster has published is only for a store that was restored or loaded.
   */
  void requireOnlyOwn(StoreDescriptor store, DeliveryOptions delivery, CallContext context)
      throws Exception {
    if (store.options().getDeliveryId() != 0) {
      return;
    }
    boolean isEmpty = !hasEntries(store.name(), context);
    boolean isHeir =
        store.options().getAnnotations().containsValues(DeliverySchemas.HAD_DELIVERY)
            || (store.facts().hasRestore() && !isEmpty);
    if (!isHeir) {
      requireNoMembers(delivery, context);
    }
    if (isEmpty) {
      requireNoCopies(delivery, context);
    }
  }

  void requireNone(DeliveryOptions delivery, CallContext context) throws Exception {
    requireNoMembers(delivery, context);
    requireNoCopies(delivery, context);
  }

  private void requireNoMembers(DeliveryOptions delivery, CallContext context) throws Exception {
    if (hasPublishedRecords(delivery.getMembershipStore(), context)) {
      throw used(
          DeliverySchemas.MEMBERSHIP_STORE,
          delivery.getMembershipStore(),
          "the members of an earlier conversation store");
    }
  }

  private void requireNoCopies(DeliveryOptions delivery, CallContext context) throws Exception {
    if (hasEntries(delivery.getInboxStore(), context)) {
      throw used(
          DeliverySchemas.INBOX_STORE,
          delivery.getInboxStore(),
          "entries, though the conversations have none");
    }
  }

  /** The first records tell: delivery writes to those of all members. */
  private boolean hasPublishedRecords(String store, CallContext context) throws Exception {
    ListMetaRequest.Builder request =
        ListMetaRequest.newBuilder().setStore(store).setLimit(Limits.PAGE_ENTRIES_MAX);
    Listing.Page<Meta> page;
    do {
      page = metas.page(request.build(), stores.require(store, context), context);
      request.setPageToken(page.nextPageToken());
    } while (page.items().isEmpty() && !page.nextPageToken().isEmpty());
    return page.items().stream()
        .anyMatch(meta -> meta.getFields().containsFields(MemberIds.DELIVERY_ID_FIELD));
  }

  private boolean hasEntries(String store, CallContext context) throws Exception {
    ListTimelinesRequest.Builder request =
        ListTimelinesRequest.newBuilder().setStore(store).setLimit(1);
    Listing.Page<?> page;
    do {
      page = timelines.page(request.build(), stores.require(store, context), context);
      request.setPageToken(page.nextPageToken());
    } while (page.items().isEmpty() && !page.nextPageToken().isEmpty());
    return !page.items().isEmpty();
  }

  private static FailureException used(FieldPath path, String store, String content) {
    return Check.refuse(
        ERROR_REASON_CONDITION_FAILED,
        path,
        store,
        "an unused store",
        "is %s, which has %s. To begin anew, drop and purge both inboxes and memberships; to keep them, restore or load their conversations first. A loaded store needs the annotation %s, which load and copy give to the stores that they create"
            .formatted(store, content, DeliverySchemas.HAD_DELIVERY));
  }
}
