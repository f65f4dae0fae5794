package io.tideline.client;

import io.tideline.proto.v1.DeliveryOptions;

/** Where the cluster delivers the entries of a conversation store. Immutable. */
public final class DeliverySettings {

  private final DeliveryOptions options;

  DeliverySettings(DeliveryOptions options) {
    this.options = options;
  }

  /**
   * Delivery with the server's defaults.
   *
   * @param inboxStore its identifier is the user
   * @param membershipStore its identifier is the user, followed by the conversation's fields
   */
  public static DeliverySettings of(String inboxStore, String membershipStore) {
    return new DeliverySettings(
        DeliveryOptions.newBuilder()
            .setInboxStore(inboxStore)
            .setMembershipStore(membershipStore)
            .build());
  }

  /** The message field that names the sender; empty takes "sender". */
  public DeliverySettings withSenderField(String field) {
    return new DeliverySettings(options.toBuilder().setSenderField(field).build());
  }

  /**
   * A conversation with more members becomes a large group, which devices read directly. 1 to
   * 10,000; 0 takes 1,000.
   */
  public DeliverySettings withFanOutMembersMax(int members) {
    return new DeliverySettings(options.toBuilder().setFanOutMembersMax(members).build());
  }

  /**
   * A conversation with so many undelivered entries refuses appends. 1 to 1,000,000; 0 takes
   * 10,000.
   */
  public DeliverySettings withBacklogEntriesMax(int entries) {
    return new DeliverySettings(options.toBuilder().setBacklogEntriesMax(entries).build());
  }

  public String inboxStore() {
    return options.getInboxStore();
  }

  public String membershipStore() {
    return options.getMembershipStore();
  }

  public String senderField() {
    return options.getSenderField();
  }

  public int fanOutMembersMax() {
    return options.getFanOutMembersMax();
  }

  public int backlogEntriesMax() {
    return options.getBacklogEntriesMax();
  }

  DeliveryOptions toWire() {
    return options;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DeliverySettings that && options.equals(that.options);
  }

  @Override
  public int hashCode() {
    return options.hashCode();
  }

  @Override
  public String toString() {
    return "DeliverySettings[" + inboxStore() + ", " + membershipStore() + "]";
  }
}
