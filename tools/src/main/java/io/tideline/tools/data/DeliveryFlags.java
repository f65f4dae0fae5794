package io.tideline.tools.data;

import io.tideline.client.DeliverySettings;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code store create} and {@code store alter} that make up a store's delivery. */
final class DeliveryFlags {
  @Option(
      names = "--inboxes",
      paramLabel = "STORE",
      description = "Deliver entries to the members' inboxes in this store; needs --memberships.")
  private @Nullable String inboxes;

  @Option(
      names = "--memberships",
      paramLabel = "STORE",
      description = "Where the cluster records the conversations of each user.")
  private @Nullable String memberships;

  @Option(
      names = "--sender-field",
      paramLabel = "FIELD",
      description = "The message field that names the sender (default: sender).")
  private @Nullable String senderField;

  @Option(
      names = "--fan-out-members",
      paramLabel = "N",
      description =
          "A group that gets more members is no longer copied to inboxes (default: 1000).")
  private @Nullable Integer fanOutMembers;

  @Option(
      names = "--backlog-entries",
      paramLabel = "N",
      description =
          "A conversation with so many undelivered entries refuses sends (default: 10000).")
  private @Nullable Integer backlogEntries;

  boolean areGiven() {
    return inboxes != null
        || memberships != null
        || senderField != null
        || fanOutMembers != null
        || backlogEntries != null;
  }

  /**
   * The delivery that they ask for.
   *
   * @param present the store's, of which all stays that is not given
   */
  DeliverySettings over(Optional<DeliverySettings> present) {
    DeliverySettings base = present.orElseGet(this::ofNewDelivery);
    return DeliverySettings.of(
            Objects.requireNonNullElse(inboxes, base.inboxStore()),
            Objects.requireNonNullElse(memberships, base.membershipStore()))
        .withSenderField(Objects.requireNonNullElse(senderField, base.senderField()))
        .withFanOutMembersMax(Objects.requireNonNullElse(fanOutMembers, base.fanOutMembersMax()))
        .withBacklogEntriesMax(
            Objects.requireNonNullElse(backlogEntries, base.backlogEntriesMax()));
  }

  private DeliverySettings ofNewDelivery() {
    if (inboxes == null || memberships == null) {
      throw new IllegalArgumentException("delivery needs both --inboxes and --memberships");
    }
    return DeliverySettings.of(inboxes, memberships);
  }
}
