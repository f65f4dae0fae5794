package io.tideline.client.access;

import java.time.Instant;
import java.util.Optional;

/**
 * An access key without its secret.
 *
 * @param id {@code tlk} and 16 hexadecimal digits
 * @param account whose rights and limits it has
 * @param note for people: what uses it
 * @param createTime when it was made
 * @param endTime empty if it has no end
 * @param lastUseTime its last use, or up to a day before that; empty if it was never used
 * @param masterKeyFingerprint of the master key that a node needs to accept it
 */
public record AccessKeyInfo(
    String id,
    String account,
    String note,
    Instant createTime,
    Optional<Instant> endTime,
    Optional<Instant> lastUseTime,
    String masterKeyFingerprint) {}
