package io.tideline.client.access;

import java.time.Instant;
import java.util.List;

/**
 * An end user's tokens were revoked.
 *
 * @param time those that were signed until then are refused; one of the next second counts
 * @param silentNodeIds as in {@link AccountChange}
 */
public record UserRevocation(Instant time, List<String> silentNodeIds) {
  /** Keeps a copy of the list. */
  public UserRevocation {
    silentNodeIds = List.copyOf(silentNodeIds);
  }
}
