package io.tideline.client;

import java.time.Duration;

/**
 * What an entry of a conversation has beside its {@link Entry}, and a copy must keep.
 *
 * @param editSequenceId the id of its last edit; 0 for none
 * @param ttl the age at which it is deleted; zero for never
 * @param targetExpired in a change entry, whether its target was deleted by its TTL
 */
public record EntryExtras(long editSequenceId, Duration ttl, boolean targetExpired) {

  public static final EntryExtras NONE = new EntryExtras(0, Duration.ZERO, false);

  public EntryExtras {
    Limits.notNegative("ttl", ttl);
  }

  /** If so, loading it needs cluster version 0.6. */
  public boolean hasExpiry() {
    return !ttl.isZero() || targetExpired;
  }
}
