package io.tideline.server.receipt;

/**
 * What a leader adds to a log entry that may write receipts. It is in the log so that all replicas
 * write the same records, whatever their caches hold.
 *
 * @param k0 random bits, from which timelines get their secrets
 * @param k1 more of them
 * @param idleMillisMax a timeline whose last append is older gets no receipt: its secret is
 *     unlikely to be cached, and reading it costs more than the receipt saves
 */
public record Seed(long k0, long k1, long idleMillisMax) {

  /** Tells nothing of this seed, or of what other timelines derive from it. */
  Secret derive(byte[] timeline) {
    SipHash hash = SipHash.of(k0, k1, timeline);
    return new Secret(hash.low(), hash.high());
  }
}
