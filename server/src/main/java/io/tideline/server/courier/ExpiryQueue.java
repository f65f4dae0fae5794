package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import io.tideline.server.command.delivery.ExpiryRecords;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * The conversations of a partition by their next expiry. It holds only those that are due soon. The
 * walk finds the others again when the first of them is due.
 */
final class ExpiryQueue {
  private static final long HORIZON_MILLIS = 600_000;
  private static final int CONVERSATIONS_MAX = 10_000;

  /** Reads leave out what has ended, so removals may gather for this long. */
  private static final long INTERVAL_MILLIS = 1_000;

  private record Item(long millis, ByteString conversation) {}

  private final Map<ByteString, Item> items = new HashMap<>();
  private final NavigableSet<Item> byTime =
      new TreeSet<>(
          Comparator.comparingLong(Item::millis)
              .thenComparing(Item::conversation, ByteString.unsignedLexicographicalComparator()));

  /** No conversation that it lacks is due earlier. */
  private long leftOutMillis = ExpiryRecords.NEVER;

  /** By the monotonic clock. */
  private long pauseEndMillis = Long.MIN_VALUE;

  /** The time through which the last proposal was to remove, and whether it has removed any. */
  private long proposedMillis = Long.MIN_VALUE;

  private boolean hasAdvanced;

  /** Takes a conversation's {@link ExpiryRecords#next} time. */
  void put(ByteString conversation, long millis, Step step) {
    Item before = items.remove(conversation);
    if (before != null) {
      byTime.remove(before);
      hasAdvanced |= before.millis <= proposedMillis && millis > before.millis;
    }
    if (millis > step.timeMillis + HORIZON_MILLIS) {
      leftOutMillis = Math.min(leftOutMillis, millis);
      return;
    }
    Item item = new Item(millis, conversation);
    items.put(conversation, item);
    byTime.add(item);
    if (items.size() > CONVERSATIONS_MAX) {
      Item last = byTime.removeLast();
      items.remove(last.conversation);
      leftOutMillis = Math.min(leftOutMillis, last.millis);
    }
  }

  /**
   * Proposes what is due. A conversation stays until it has a later time, so a lost proposal is
   * repeated.
   */
  void tick(Source source, Step step) {
    // One log entry removes only so much. The rest does not wait for the pause.
    boolean isBehind = hasAdvanced && !byTime.isEmpty() && byTime.first().millis <= proposedMillis;
    if (step.nowMillis < pauseEndMillis && !isBehind) {
      return;
    }
    proposedMillis = step.timeMillis;
    hasAdvanced = false;
    for (Item item : byTime) {
      if (item.millis > step.timeMillis) {
        break;
      }
      source.settlements.expire(item.conversation);
      pauseEndMillis = step.nowMillis + INTERVAL_MILLIS;
    }
    if (leftOutMillis <= step.timeMillis) {
      leftOutMillis = ExpiryRecords.NEVER;
      source.walk.hurry(step);
    }
  }
}
