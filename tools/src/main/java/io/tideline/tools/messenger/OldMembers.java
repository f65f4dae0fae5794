package io.tideline.tools.messenger;

import io.tideline.client.DeliverySettings;
import io.tideline.client.ErasureSpec;
import io.tideline.client.Identifier;
import io.tideline.client.Meta;
import io.tideline.client.MetaListSpec;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.Value;
import io.tideline.tools.cli.Output;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The store PREFIX_members that a take-over leaves behind, of which the cluster knows nothing. */
final class OldMembers {
  /** What one erasure takes. */
  private static final int TIMELINES_MAX = 1_000;

  private OldMembers() {}

  /** Erases a user from that of {@code tideline im}. Another application's may hold anything. */
  static void eraseOrWarn(TidelineClient client, String prefix, String user, Output output) {
    String store = prefix + "_members";
    Optional<DeliverySettings> delivery =
        client.stores().definition(client.messenger(prefix).store()).delivery();
    if (delivery.isEmpty()) {
      return; // Nothing was taken over.
    }
    if (prefix.equals("im") && has(client.stores().list(), store)) {
      List<Identifier> records = recordsOf(client, store, delivery.get().membershipStore(), user);
      for (int i = 0; i < records.size(); i += TIMELINES_MAX) {
        List<Identifier> some = records.subList(i, Math.min(records.size(), i + TIMELINES_MAX));
        var _ = client.stores().erase(new ErasureSpec(store, some, List.of()));
      }
    } else if (has(client.stores().listWithDropped(), store)) {
      output.warn(
          "store "
              + store
              + " may keep the user's name from before a take-over; drop and purge it");
    }
  }

  private static boolean has(List<StoreInfo> stores, String name) {
    return stores.stream().anyMatch(store -> store.name().equals(name));
  }

  /** Memberships also name the records that were deleted when the user left. */
  private static List<Identifier> recordsOf(
      TidelineClient client, String members, String memberships, String user) {
    Set<Identifier> records = new TreeSet<>();
    for (Meta membership : client.meta().list(MetaListSpec.of(memberships).withPrefix(user))) {
      records.add(Identifier.ofValues(membership.timeline().identifier().values().reversed()));
    }
    for (Meta member : client.meta().list(MetaListSpec.of(members))) {
      Identifier record = member.timeline().identifier();
      if (record.values().getLast().equals(new Value.Text(user))) {
        records.add(record);
      }
    }
    return List.copyOf(records);
  }
}
