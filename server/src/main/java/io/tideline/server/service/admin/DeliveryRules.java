package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEQUENCE_MODE;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Texts;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.DeliverySchemas;
import java.util.List;

/** The rules between a conversation store and the two that it delivers to. Holds no state. */
final class DeliveryRules {
  private final Catalog catalog;

  DeliveryRules(Catalog catalog) {
    this.catalog = catalog;
  }

  /**
   * Refuses a delivery that a store cannot have, or that the caller may not set.
   *
   * @param options all that the store is to have
   */
  void requireSettable(
      String name, List<IdentifierField> schema, StoreOptions options, CallContext context) {
    DeliveryOptions delivery = options.getDelivery();
    context.permit().requireAlso(Need.NEED_MANAGE, delivery.getInboxStore());
    context.permit().requireAlso(Need.NEED_MANAGE, delivery.getMembershipStore());
    if (options.getSequenceMode() != SequenceMode.SEQUENCE_MODE_DENSE) {
      String mode = Texts.of(options.getSequenceMode());
      throw Check.refuse(
          ERROR_REASON_SEQUENCE_MODE,
          DeliverySchemas.DELIVERY,
          mode,
          "DENSE",
          "needs a DENSE store, but " + name + " is " + mode);
    }
    StoreDescriptor inboxes = require(DeliverySchemas.INBOX_STORE, delivery.getInboxStore());
    StoreDescriptor memberships =
        require(DeliverySchemas.MEMBERSHIP_STORE, delivery.getMembershipStore());
    DeliverySchemas.requireFit(schema, inboxes, memberships);
    requireFree(DeliverySchemas.INBOX_STORE, inboxes, name);
    requireFree(DeliverySchemas.MEMBERSHIP_STORE, memberships, name);
    if (isTargetOfAnother(name, name)) {
      throw taken(DeliverySchemas.DELIVERY, name);
    }
  }

  /** Other stores would lack the members, and recalls would miss the copies in the present ones. */
  static void requireSameTargets(StoreDescriptor store, DeliveryOptions asked) {
    DeliveryOptions present = store.lastDelivery();
    requireSame(DeliverySchemas.INBOX_STORE, present.getInboxStore(), asked.getInboxStore());
    requireSame(
        DeliverySchemas.MEMBERSHIP_STORE, present.getMembershipStore(), asked.getMembershipStore());
  }

  private static void requireSame(FieldPath path, String present, String asked) {
    if (!present.isEmpty() && !present.equals(asked)) {
      throw Check.refuse(
          ERROR_REASON_CONDITION_FAILED,
          path,
          asked,
          present,
          "is %s, but the store delivers to %s; keep that. To replace it, drop and purge it, and create a store of its name"
              .formatted(asked, present));
    }
  }

  /** Refuses options by which copies would outlive their originals, of either of the two stores. */
  void requireTtlsFit(String name, StoreOptions options) {
    for (StoreDescriptor other : catalog.list(false)) {
      if (options.getDelivery().getInboxStore().equals(other.name())) {
        requireTtlsFit(options, other.options());
      } else if (other.options().getDelivery().getInboxStore().equals(name)) {
        requireTtlsFit(other.options(), options);
      }
    }
  }

  private static void requireTtlsFit(StoreOptions conversations, StoreOptions inboxes) {
    long ttlMax = conversations.getTtlMs();
    long ttl = inboxes.getTtlMs();
    if (ttlMax != 0 && (ttl == 0 || ttl > ttlMax)) {
      throw Check.refuse(
          ERROR_REASON_CONDITION_FAILED,
          FieldPath.of("options").field("ttl_ms"),
          ttl,
          "1.." + ttlMax,
          "would let the copies in %s (%s) outlive their conversations (%d ms); give the inboxes a TTL that is no longer"
              .formatted(
                  conversations.getDelivery().getInboxStore(),
                  ttl == 0 ? "no TTL" : ttl + " ms",
                  ttlMax));
    }
  }

  private StoreDescriptor require(FieldPath path, String name) {
    return catalog
        .find(name)
        .orElseThrow(() -> Stores.notFound(name).withField(path.toString()).toException());
  }

  private void requireFree(FieldPath path, StoreDescriptor target, String conversations) {
    if (target.name().equals(conversations)
        || target.options().hasDelivery()
        || isTargetOfAnother(target.name(), conversations)) {
      throw taken(path, target.name());
    }
  }

  private boolean isTargetOfAnother(String name, String conversations) {
    return catalog.list(false).stream()
        .filter(store -> !store.name().equals(conversations))
        .map(store -> store.options().getDelivery())
        .anyMatch(
            other -> other.getInboxStore().equals(name) || other.getMembershipStore().equals(name));
  }

  private static FailureException taken(FieldPath path, String name) {
    return Check.refuse(
        ERROR_REASON_CONDITION_FAILED,
        path,
        name,
        "one role for each store",
        "cannot use store "
            + name
            + ", which has another role in a delivery; create a store for this one");
  }
}
