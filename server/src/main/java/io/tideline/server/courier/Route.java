package io.tideline.server.courier;

import io.tideline.manager.ClusterVersion;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.delivery.InboxRows;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Where a conversation store delivers to. Immutable.
 *
 * @param inboxes null if the store is missing or does not fit; likewise {@code memberships}
 */
record Route(
    StoreDescriptor store,
    @Nullable StoreDescriptor inboxes,
    @Nullable StoreDescriptor memberships,
    InboxRows rows) {

  /** A copy is written a moment after its original, and so may outlive it by this much. */
  private static final long OUTLIVED_MILLIS_MAX = 5_000;

  /** So many messages fill a conversation's turn, so waiting for more would save nothing. */
  private static final int WAITING_WRITES_MAX = InboxLeg.TURN_ITEMS_MAX;

  /** Writes that wait for the window may take a 16th of a conversation's backlog. */
  private static final int BACKLOG_PER_WAITING_WRITE = 16;

  static Route of(StoreDescriptor store, Map<String, StoreDescriptor> byName) {
    DeliveryOptions options = store.options().getDelivery();
    StoreDescriptor inboxes = byName.get(options.getInboxStore());
    StoreDescriptor memberships = byName.get(options.getMembershipStore());
    if (memberships != null && !types(memberships, 1).equals(types(store, 0))) {
      memberships = null;
    }
    if (inboxes != null && !fits(inboxes, memberships)) {
      inboxes = null;
    }
    return new Route(
        store,
        inboxes,
        memberships,
        new InboxRows(store.schema().stream().map(IdentifierField::getName).toList()));
  }

  private static boolean fits(StoreDescriptor inboxes, @Nullable StoreDescriptor memberships) {
    return inboxes.options().getSequenceMode() != SequenceMode.SEQUENCE_MODE_MANUAL
        && (memberships == null || types(inboxes, 0).equals(types(memberships, 0).subList(0, 1)));
  }

  private static List<Integer> types(StoreDescriptor store, int from) {
    return store.schema().stream().skip(from).map(IdentifierField::getTypeValue).toList();
  }

  boolean isOpen() {
    return inboxes != null && memberships != null;
  }

  /** Whether hints show messages before their copies, as from version 0.8. */
  boolean hasHints() {
    return store.facts().getClusterVersion() >= ClusterVersion.V0_8.number();
  }

  /**
   * How many writes to one conversation may wait for the window. Under a cap none may: a send has
   * copies withdrawn there, and the cap spares what is not delivered.
   */
  int waitingWritesMax() {
    StoreOptions options = store.options();
    if (!hasHints() || options.getRetentionMaxEntries() > 0 || options.getRetentionMaxBytes() > 0) {
      return 0;
    }
    return Math.min(
        WAITING_WRITES_MAX,
        options.getDelivery().getBacklogEntriesMax() / BACKLOG_PER_WAITING_WRITE);
  }

  /**
   * Older messages get no copy: the inbox's TTL has passed them, or would keep their text after the
   * conversation store's TTL has ended them. A copy's TTL counts from its delivery.
   */
  long copiedFromMillis(long nowMillis) {
    long inboxTtl = inboxStore().options().getTtlMs();
    long storeTtl = store.options().getTtlMs();
    if (inboxTtl == 0) {
      return storeTtl == 0 ? Long.MIN_VALUE : Long.MAX_VALUE;
    }
    long ageMax = storeTtl == 0 ? inboxTtl : storeTtl - inboxTtl + OUTLIVED_MILLIS_MAX;
    return nowMillis - Math.min(inboxTtl, ageMax);
  }

  String senderField() {
    return store.options().getDelivery().getSenderField();
  }

  /** Why it is not open. */
  String problem() {
    DeliveryOptions options = store.options().getDelivery();
    return "the %s is missing or does not fit; recover it, or create it again"
        .formatted(
            inboxes == null
                ? "inbox store " + options.getInboxStore()
                : "membership store " + options.getMembershipStore());
  }

  StoreDescriptor inboxStore() {
    return Objects.requireNonNull(inboxes, "the route is not open");
  }

  StoreDescriptor membershipStore() {
    return Objects.requireNonNull(memberships, "the route is not open");
  }

  /** Whether a conversation with so many unsettled entries would soon refuse appends. */
  boolean isUrgent(long entries) {
    return 2 * entries >= store.options().getDelivery().getBacklogEntriesMax();
  }

  /** Whether work that was planned for this route holds for the other. */
  boolean isLike(Route other) {
    return store.options().equals(other.store.options())
        && hasHints() == other.hasHints()
        && isLike(inboxes, other.inboxes)
        && isLike(memberships, other.memberships);
  }

  private static boolean isLike(@Nullable StoreDescriptor one, @Nullable StoreDescriptor other) {
    if (one == null || other == null) {
      return one == null && other == null;
    }
    return one.options().equals(other.options())
        && one.partitions().stream().allMatch(it -> other.partition(it.partitionId()).isPresent());
  }
}
