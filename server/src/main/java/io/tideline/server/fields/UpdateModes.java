package io.tideline.server.fields;

import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.v1.UpdateMode;

/** Reads a validated {@link UpdateMode}, whose parts have defaults. */
public final class UpdateModes {

  private UpdateModes() {}

  public static boolean replaces(UpdateMode mode) {
    return mode.getEffect() == UpdateMode.Effect.EFFECT_REPLACE;
  }

  public static boolean deletes(UpdateMode mode) {
    return mode.getEffect() == UpdateMode.Effect.EFFECT_DELETE;
  }

  /** Whether an update changes only counters and sets. That is no edit of the content. */
  public static boolean onlyReacts(FieldUpdate update) {
    return !replaces(update.getMode())
        && update.getOperationsMap().values().stream()
            .allMatch(one -> one.hasIncrement() || one.hasAddToSet() || one.hasRemoveFromSet());
  }

  public static boolean allowsAbsent(UpdateMode mode) {
    return mode.getExistence() == UpdateMode.Existence.EXISTENCE_OPTIONAL || needsAbsent(mode);
  }

  public static boolean creates(UpdateMode mode) {
    return allowsAbsent(mode) && !deletes(mode);
  }

  public static boolean needsAbsent(UpdateMode mode) {
    return mode.getExistence() == UpdateMode.Existence.EXISTENCE_FORBIDDEN;
  }
}
