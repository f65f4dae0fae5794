package io.tideline.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What an entry of a conversation has beside its {@link Entry}, and a copy must keep. Immutable.
 */
public final class EntryExtras {
  public static final EntryExtras NONE = new EntryExtras(0, Duration.ZERO, false);

  private final long editSequenceId;
  private final Duration ttl;
  private final boolean targetExpired;
  private final List<EarlierVersion> earlier;
  private final Map<String, Long> additionSequenceIds;
  private final long reactionSequenceId;

  /** Each argument is as the method of its name. */
  public EntryExtras(long editSequenceId, Duration ttl, boolean targetExpired) {
    this(editSequenceId, ttl, targetExpired, List.of(), Map.of(), 0);
  }

  private EntryExtras(
      long editSequenceId,
      Duration ttl,
      boolean targetExpired,
      List<EarlierVersion> earlier,
      Map<String, Long> additionSequenceIds,
      long reactionSequenceId) {
    this.additionSequenceIds = Map.copyOf(additionSequenceIds);
    this.reactionSequenceId = reactionSequenceId;
    this.editSequenceId = editSequenceId;
    this.ttl = Limits.notNegative("ttl", ttl);
    this.targetExpired = targetExpired;
    this.earlier = List.copyOf(earlier);
  }

  public EntryExtras withEarlier(List<EarlierVersion> versions) {
    return new EntryExtras(
        editSequenceId, ttl, targetExpired, versions, additionSequenceIds, reactionSequenceId);
  }

  /** With {@link #additionSequenceIds} and {@link #reactionSequenceId}. */
  public EntryExtras withAdditions(Map<String, Long> ofFields, long ofReactions) {
    return new EntryExtras(editSequenceId, ttl, targetExpired, earlier, ofFields, ofReactions);
  }

  /** By field name, the id of the last change that has counted in it or added to its set. */
  public Map<String, Long> additionSequenceIds() {
    return additionSequenceIds;
  }

  /** The id of the last change that has added a reaction; 0 for none. */
  public long reactionSequenceId() {
    return reactionSequenceId;
  }

  /** Whether it has the id of an addition or of a reaction. */
  public boolean hasAdditions() {
    return !additionSequenceIds.isEmpty() || reactionSequenceId != 0;
  }

  /** The id of its last edit; 0 for none. */
  public long editSequenceId() {
    return editSequenceId;
  }

  /** The age at which it is deleted; zero for never. */
  public Duration ttl() {
    return ttl;
  }

  /** In a change entry, whether its target was deleted by its TTL. */
  public boolean targetExpired() {
    return targetExpired;
  }

  /** As {@link Entry#earlier}. */
  public List<EarlierVersion> earlier() {
    return earlier;
  }

  /** Whether the entry has a TTL, or tells of a message that has expired. */
  public boolean hasExpiry() {
    return !ttl.isZero() || targetExpired;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof EntryExtras extras
        && editSequenceId == extras.editSequenceId
        && ttl.equals(extras.ttl)
        && targetExpired == extras.targetExpired
        && earlier.equals(extras.earlier)
        && additionSequenceIds.equals(extras.additionSequenceIds)
        && reactionSequenceId == extras.reactionSequenceId;
  }

  @Override
  public int hashCode() {
    return Objects.hash(
        editSequenceId, ttl, targetExpired, earlier, additionSequenceIds, reactionSequenceId);
  }

  @Override
  public String toString() {
    return "EntryExtras[editSequenceId=%s, ttl=%s, targetExpired=%s, earlier=%s, additionSequenceIds=%s, reactionSequenceId=%s]"
        .formatted(
            editSequenceId, ttl, targetExpired, earlier, additionSequenceIds, reactionSequenceId);
  }
}
