package io.tideline.server.receipt;

/**
 * What a receipt holds of one append.
 *
 * @param sequenceId id the entry got
 * @param previousSequenceId the timeline's last id before it
 * @param appendTimeMillis the time that the entry bears
 * @param expiresAtMillis from when on the key is forgotten, milliseconds since the epoch
 * @param fingerprint of the entry's content
 */
public record Outcome(
    long sequenceId,
    long previousSequenceId,
    long appendTimeMillis,
    long expiresAtMillis,
    long fingerprint) {

  /** Hides the fingerprint, or brings a hidden one back. */
  Outcome masked(long mask) {
    return new Outcome(
        sequenceId, previousSequenceId, appendTimeMillis, expiresAtMillis, fingerprint ^ mask);
  }
}
