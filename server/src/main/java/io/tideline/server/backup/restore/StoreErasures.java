package io.tideline.server.backup.restore;

import io.tideline.lsm.Engine;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.server.backup.replay.Replay;
import io.tideline.server.erasure.ErasedTraces;
import io.tideline.server.erasure.ErasedUsers;
import io.tideline.server.erasure.Erasures;
import java.io.IOException;
import java.util.List;

/**
 * The erasures that one restored store obeys: its own, and those in the other stores of its
 * messenger. Immutable.
 */
final class StoreErasures {

  private final List<Erasure> all;
  private final StoreDescriptor source;
  private final CatalogImage backup;
  private final long timeMillis;
  private final Erasures own;
  private final ErasedUsers users;

  /**
   * @param all of any stores and clusters
   */
  StoreErasures(List<Erasure> all, PlannedStore planned, Replay replay) {
    this.all = all;
    this.source = planned.source();
    this.backup = replay.catalog();
    this.timeMillis = replay.timeMillis();
    this.own = Erasures.of(all, source.facts(), planned.name());
    this.users = new ErasedUsers(all, source, backup);
  }

  /** Whether messages may return that the erasure of their sender had recalled. */
  boolean mayMissMessages() {
    // From 0.6 on, an erasure of memberships without a user's facts is that of a conversation.
    return !backup.activeVersion().isAtLeast(ClusterVersion.V0_6)
        && users.anyUnexplainedAfter(timeMillis);
  }

  /**
   * @param engine which no replica uses
   */
  void applyTo(Engine engine) throws IOException, InterruptedException {
    List<StoreDescriptor> deliverers =
        backup.stores().stream()
            .filter(other -> other.deliveryTargets().contains(source.name()))
            .toList();
    var _ = own.applyTo(engine, !deliverers.isEmpty());
    users.removeCursors(engine);
    new ErasedTraces(engine, users, source, timeMillis).removeFromConversations();
    for (StoreDescriptor conversations : deliverers) {
      if (conversations.lastDelivery().getInboxStore().equals(source.name())) {
        new ErasedTraces(
                engine, new ErasedUsers(all, conversations, backup), conversations, timeMillis)
            .removeFromInboxes(Erasures.of(all, conversations.facts(), conversations.name()));
      }
    }
  }
}
