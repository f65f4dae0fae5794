package io.tideline.client.access;

import java.time.Instant;
import java.util.List;

/**
 * An end user's tokens were revoked.
 *
 * @param time those signed until then are refused: 30 s from now, as clocks may differ
 * @param silentNodeIds as in {@link AccountChange}
 */
public record UserRevocation(Instant time, List<String> silentNodeIds) {
  /** Keeps a copy of the list. */
  public UserRevocation {
    silentNodeIds = List.copyOf(silentNodeIds);
  }
}
