package io.tideline.client;

import java.time.Duration;
import java.util.List;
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

  /** Each argument is as the method of its name. */
  public EntryExtras(long editSequenceId, Duration ttl, boolean targetExpired) {
    this(editSequenceId, ttl, targetExpired, List.of());
  }

  private EntryExtras(
      long editSequenceId, Duration ttl, boolean targetExpired, List<EarlierVersion> earlier) {
    this.editSequenceId = editSequenceId;
    this.ttl = Limits.notNegative("ttl", ttl);
    this.targetExpired = targetExpired;
    this.earlier = List.copyOf(earlier);
  }

  public EntryExtras withEarlier(List<EarlierVersion> versions) {
    return new EntryExtras(editSequenceId, ttl, targetExpired, versions);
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

  /** As {@link FullEntry#earlier}. If there are any, loading it needs cluster version 0.6. */
  public List<EarlierVersion> earlier() {
    return earlier;
  }

  /** If so, loading it needs cluster version 0.6. */
  public boolean hasExpiry() {
    return !ttl.isZero() || targetExpired;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof EntryExtras extras
        && editSequenceId == extras.editSequenceId
        && ttl.equals(extras.ttl)
        && targetExpired == extras.targetExpired
        && earlier.equals(extras.earlier);
  }

  @Override
  public int hashCode() {
    return Objects.hash(editSequenceId, ttl, targetExpired, earlier);
  }

  @Override
  public String toString() {
    return "EntryExtras[editSequenceId=%s, ttl=%s, targetExpired=%s, earlier=%s]"
        .formatted(editSequenceId, ttl, targetExpired, earlier);
  }
}
