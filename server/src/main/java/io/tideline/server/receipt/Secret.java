package io.tideline.server.receipt;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import java.security.SecureRandom;

/** A key of SipHash: the random bits of a log entry, or what a timeline has derived from them. */
public record Secret(long k0, long k1) {

  private static final SecureRandom RANDOM = new SecureRandom();

  public static Secret random() {
    return new Secret(RANDOM.nextLong(), RANDOM.nextLong());
  }

  /** Tells nothing of this secret, or of what other timelines derive from it. */
  Secret derive(byte[] timeline) {
    return new Secret(half(0, timeline), half(1, timeline));
  }

  private long half(int which, byte[] timeline) {
    return hash().newHasher().putByte((byte) which).putBytes(timeline).hash().asLong();
  }

  long tag(byte[] dedupKey) {
    return hash().hashBytes(dedupKey).asLong();
  }

  /** Hides the fingerprint of an outcome, or brings a hidden one back. */
  Outcome mask(long tag, Outcome outcome) {
    return new Outcome(
        outcome.sequenceId(),
        outcome.previousSequenceId(),
        outcome.appendTimeMillis(),
        outcome.expiresAtMillis(),
        outcome.fingerprint() ^ hash().hashLong(tag).asLong(),
        outcome.epoch());
  }

  private HashFunction hash() {
    return Hashing.sipHash24(k0, k1);
  }
}
