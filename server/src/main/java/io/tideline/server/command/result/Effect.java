package io.tideline.server.command.result;

import java.util.function.Consumer;

/** Whether a successful request did its work itself, or found it done by another. */
public enum Effect {
  /** It was applied before cluster version 0.5, whose results do not say. */
  UNKNOWN,
  CHANGED,
  UNCHANGED;

  public static Effect of(boolean hasChanged) {
    return hasChanged ? CHANGED : UNCHANGED;
  }

  /** Passes on whether the request changed something, if that is known. */
  public void ifKnown(Consumer<Boolean> changed) {
    if (this != UNKNOWN) {
      changed.accept(this == CHANGED);
    }
  }
}
