package io.tideline.client;

import io.tideline.proto.v1.CheckDeliveryRequest;
import java.util.List;

/** Which message {@link TidelineClient#checkDelivery} follows, and to whom. Immutable. */
public final class DeliverySpec {
  private final CheckDeliveryRequest request;

  private DeliverySpec(CheckDeliveryRequest.Builder request) {
    this.request = request.build();
  }

  /**
   * The conversation's newest message, without membership or inbox.
   *
   * @param user the identifier of their inbox, and the leading fields of their membership records
   */
  public static DeliverySpec of(TimelineKey conversation, Identifier user) {
    return new DeliverySpec(
        CheckDeliveryRequest.newBuilder()
            .setStore(conversation.store())
            .setTimeline(WireValues.toWire(conversation.identifier()))
            .setUser(WireValues.toWire(user)));
  }

  /** The message of this id instead of the newest. */
  public DeliverySpec withSequenceId(long sequenceId) {
    return new DeliverySpec(request.toBuilder().setSequenceId(sequenceId));
  }

  /** The name of the user's cursors; by default the user's fields, joined by commas. */
  public DeliverySpec withReader(String reader) {
    return new DeliverySpec(request.toBuilder().setReader(reader));
  }

  /**
   * Checks the user's record in this store, as {@link ConversationListSpec#memberships} reads it.
   */
  public DeliverySpec withMemberships(String store) {
    return new DeliverySpec(request.toBuilder().setMembershipStore(store));
  }

  /**
   * Looks for the message in the user's inbox.
   *
   * @param conversationFields by which an entry names its conversation, one for each field of the
   *     identifier
   * @param sequenceIdField has the original's id
   */
  public DeliverySpec withInbox(
      String store, List<String> conversationFields, String sequenceIdField) {
    return new DeliverySpec(
        request.toBuilder()
            .setInboxStore(store)
            .clearConversationFields()
            .addAllConversationFields(conversationFields)
            .setSequenceIdField(sequenceIdField));
  }

  CheckDeliveryRequest request() {
    return request;
  }
}
