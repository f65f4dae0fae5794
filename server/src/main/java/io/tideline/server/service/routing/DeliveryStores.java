package io.tideline.server.service.routing;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.server.command.delivery.InboxRows;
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

  public InboxRows rows() {
    List<String> names = new ArrayList<>();
    for (IdentifierField field : conversations.schema()) {
      names.add(field.getName());
    }
    return new InboxRows(names);
  }
}
