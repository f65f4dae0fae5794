package io.tideline.server.backup.restore;

import java.util.Arrays;
import java.util.List;

/**
 * The warnings of a restore which mean that users cannot read all that it has restored. Each is
 * told by a phrase, so that the command line also knows those of older nodes.
 */
public enum Shortfall {
  EXPIRED("has nothing to read"),
  NO_INDEX("has not built its index"),
  UNREPAIRED("are still being repaired"),
  NO_ACCESS("is not restored:");

  private final String phrase;

  Shortfall(String phrase) {
    this.phrase = phrase;
  }

  /** The words that a warning of this kind contains. */
  public String phrase() {
    return phrase;
  }

  /** Those of the warnings that tell of a shortfall. */
  public static List<String> among(List<String> warnings) {
    return warnings.stream()
        .filter(warning -> Arrays.stream(values()).anyMatch(one -> warning.contains(one.phrase)))
        .toList();
  }
}
