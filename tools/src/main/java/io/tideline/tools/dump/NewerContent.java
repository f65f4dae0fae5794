package io.tideline.tools.dump;

import io.tideline.client.ConversationHistory;
import io.tideline.client.EntryExtras;
import io.tideline.client.Meta;
import java.util.Map;

/**
 * Recognizes what a program before 0.6 would load without obeying it, so that disappearing or
 * hidden messages would stay visible, and roles, closings, reactions or edit history be lost.
 * Likewise for one before 0.7, which would lose rules and bans, and show former members later
 * reactions.
 */
final class NewerContent {

  /** The type of a line that stands before such content, so that older programs refuse the dump. */
  static final String LINE_TYPE = "needs_0.6";

  static final String LINE_TYPE_0_7 = "needs_0.7";

  static final String LINE_TYPE_0_8 = "needs_0.8";

  private NewerContent() {}

  /** An older program would lift the bans of erased users. */
  static boolean needs08(StoreItem item) {
    return item instanceof StoreItem.Ttl given && !given.erasedBans().isEmpty();
  }

  static boolean isIn(StoreItem item) {
    return switch (item) {
      case StoreItem.Entries page -> isIn(page.extras());
      case StoreItem.Metadata(Meta meta) -> isIn(meta);
      case StoreItem.Ttl given -> !given.timer().isZero() || given.isClosed();
      case StoreItem.Reactions _ -> true;
      case StoreItem.Head _, StoreItem.Cursors _ -> false;
    };
  }

  private static boolean isIn(Map<Long, EntryExtras> extras) {
    return extras.values().stream().anyMatch(one -> one.hasExpiry() || !one.earlier().isEmpty());
  }

  /** Of a membership record that the cluster has written. */
  private static boolean isIn(Meta meta) {
    return isMembership(meta)
        && (meta.fields().get("member_hidden") != null
            || meta.fields().get("member_shared") != null);
  }

  static boolean isMembership(Meta meta) {
    return meta.fields().get("member_version") != null;
  }

  static boolean needs07(StoreItem item) {
    return (item instanceof StoreItem.Entries page && needs07(page.extras()))
        || (item instanceof StoreItem.Metadata(Meta meta) && needs07(meta));
  }

  private static boolean needs07(Map<Long, EntryExtras> extras) {
    return extras.values().stream().anyMatch(EntryExtras::hasAdditions);
  }

  private static boolean needs07(Meta meta) {
    return isMembership(meta) && meta.fields().get(ConversationHistory.MEMBER_EXTRAS) != null;
  }
}
