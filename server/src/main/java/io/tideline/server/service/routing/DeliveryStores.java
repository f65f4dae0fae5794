package io.tideline.server.service.routing;

import io.tideline.manager.ClusterVersion;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.replica.Freshness;
import io.tideline.server.service.call.DefaultFreshness;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.validate.DeliverySchemas;
import io.tideline.server.service.validate.Identifiers;
import java.util.ArrayList;
import java.util.List;

/** A conversation store with the two stores that its delivery names. They fit each other. */
public record DeliveryStores(
    StoreDescriptor conversations, StoreDescriptor inboxes, StoreDescriptor memberships) {

  public DeliveryStores {
    DeliverySchemas.requireFit(conversations.schema(), inboxes, memberships);
  }

  /** The encoded form of a user, which is the identifier of their inbox. */
  public byte[] user(FieldPath path, IdentifierValue user) {
    return Identifiers.encodeField(path, user, inboxes.schema().getFirst());
  }

  /**
   * For a call that shows what was delivered to a user's inbox and membership records. It still
   * reads conversations linearizably, whose rosters decide what the user may see.
   */
  public DefaultFreshness asDelivered() {
    return new DeliveredReads(List.of(inboxes, memberships), delivered());
  }

  /** For a call that reads only the inbox less than linearizably. */
  public DefaultFreshness inboxAs(Freshness freshness) {
    return new DeliveredReads(List.of(inboxes), freshness);
  }

  /** What suffices for delivered data. Nodes of 0.7 keep no promise of a short lease. */
  public Freshness delivered() {
    return conversations.facts().getClusterVersion() >= ClusterVersion.V0_8.number()
        ? Freshness.SHORT_LEASE
        : Freshness.LINEARIZABLE;
  }

  public InboxRows rows() {
    List<String> names = new ArrayList<>();
    for (IdentifierField field : conversations.schema()) {
      names.add(field.getName());
    }
    return new InboxRows(names);
  }
}
