package io.tideline.client.access;

import java.time.Instant;
import java.util.Optional;

/**
 * A token without its secret.
 *
 * @param id the 12 characters after {@code tl_}
 * @param note for people: what uses it
 * @param createTime when it was made
 * @param endTime empty if it has no end
 * @param lastUseTime its last use, or up to a day before that; empty if it was never used
 */
public record TokenInfo(
    String id,
    String note,
    Instant createTime,
    Optional<Instant> endTime,
    Optional<Instant> lastUseTime) {}
