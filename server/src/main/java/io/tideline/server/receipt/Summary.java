package io.tideline.server.receipt;

import java.util.BitSet;

/**
 * Which message keys the receipts of a group may hold. A key whose slot is clear is in none.
 *
 * @param slots must not change
 * @param expiresAtMillis all those receipts have expired by then
 */
record Summary(BitSet slots, long expiresAtMillis) {

  static final Summary NONE = new Summary(new BitSet(), 0);

  Summary union(Summary other) {
    BitSet both = BitSet.valueOf(slots.toLongArray());
    both.or(other.slots);
    return new Summary(both, Math.max(expiresAtMillis, other.expiresAtMillis));
  }
}
