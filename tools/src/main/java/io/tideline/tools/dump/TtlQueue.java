package io.tideline.tools.dump;

import io.tideline.client.ConversationExpiry;
import io.tideline.client.ConversationHistory;
import io.tideline.client.Identifier;
import io.tideline.client.Value;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A listing of conversations' TTLs and timers, to be merged with another stream. Not thread-safe.
 */
public final class TtlQueue {
  private final Iterator<ConversationExpiry> listing;

  /** Taken from the listing, and not given out yet. */
  private StoreItem.@Nullable Ttl first;

  public TtlQueue(ConversationHistory store, List<Value> prefix) {
    this.listing = store.expiries(prefix).iterator();
  }

  /** Takes the next one if there is one, and its conversation passes the test; else null. */
  public StoreItem.@Nullable Ttl pollIf(Predicate<Identifier> isDue) {
    if (first == null && listing.hasNext()) {
      first = StoreItem.Ttl.of(listing.next());
    }
    StoreItem.Ttl taken = first;
    if (taken == null || !isDue.test(taken.timeline())) {
      return null;
    }
    first = null;
    return taken;
  }

  /** Takes the next ones as long as their conversations pass the test. */
  public void drainWhile(Predicate<Identifier> isDue, Consumer<StoreItem.Ttl> action) {
    for (StoreItem.Ttl next = pollIf(isDue); next != null; next = pollIf(isDue)) {
      action.accept(next);
    }
  }
}
