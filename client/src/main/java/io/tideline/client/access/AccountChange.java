package io.tideline.client.access;

import java.util.List;

/**
 * A change of an account. All nodes but the silent ones obey it already.
 *
 * @param account as it is now, or as it was when it was dropped
 * @param silentNodeIds nodes that did not answer within a second; they obey as soon as they hear of
 *     it
 */
public record AccountChange(Account account, List<String> silentNodeIds) {
  /** Keeps a copy of the list. */
  public AccountChange {
    silentNodeIds = List.copyOf(silentNodeIds);
  }
}
