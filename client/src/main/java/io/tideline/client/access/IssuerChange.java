package io.tideline.client.access;

import java.util.List;

/**
 * A change of an issuer. All nodes but the silent ones obey it already.
 *
 * @param issuer as it is now, or as it was when it was dropped
 * @param silentNodeIds as in {@link AccountChange}
 */
public record IssuerChange(Issuer issuer, List<String> silentNodeIds) {
  /** Keeps a copy of the list. */
  public IssuerChange {
    silentNodeIds = List.copyOf(silentNodeIds);
  }
}
