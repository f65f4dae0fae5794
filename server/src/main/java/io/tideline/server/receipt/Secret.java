package io.tideline.server.receipt;

/** The key of SipHash that hides one timeline in receipts. */
record Secret(long k0, long k1) {

  /** The low half is the tag of an append, and the high half masks its fingerprint. */
  SipHash hash(byte[] dedupKey) {
    return SipHash.of(k0, k1, dedupKey);
  }
}
