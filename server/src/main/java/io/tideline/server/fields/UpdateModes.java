package io.tideline.server.fields;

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
