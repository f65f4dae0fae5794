package io.tideline.client.access;

import java.util.Optional;

/**
 * Which timelines of one store an end user may read: their entries, heads and meta, and his own
 * cursors in them. An issuer's policy is a list of these, one for a store; what none allows is
 * refused.
 *
 * @param store a name, no prefix; it need not exist yet
 * @param membershipStore empty for his {@linkplain #own own} timelines, else see {@link #member}
 * @param commitsCursors whether he may also move the cursors of the readers USER and USER/ANYTHING
 */
public record PolicyRule(String store, Optional<String> membershipStore, boolean commitsCursors) {

  /** The timelines whose first identifier field is the user. */
  public static PolicyRule own(String store) {
    return new PolicyRule(store, Optional.empty(), false);
  }

  /**
   * The timelines (a, …) for which the timeline (USER, a, …) of another store has meta. Its fields
   * {@code after}, {@code through} and {@code earlier} narrow the ids that are his; {@code
   * issuer.proto} says how.
   */
  public static PolicyRule member(String store, String membershipStore) {
    return new PolicyRule(store, Optional.of(membershipStore), false);
  }

  /** The same, and he may move his cursors there. */
  public PolicyRule withCursors() {
    return new PolicyRule(store, membershipStore, true);
  }
}
