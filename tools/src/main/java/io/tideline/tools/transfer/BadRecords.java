package io.tideline.tools.transfer;

import java.util.ArrayList;
import java.util.List;

/** Counts malformed records that were skipped, and remembers the first. Not thread-safe. */
final class BadRecords {
  private static final int SHOWN_MAX = 20;

  private final List<String> shown = new ArrayList<>();
  private long count;

  void add(String place, String cause) {
    if (count++ < SHOWN_MAX) {
      shown.add(place + ": " + cause);
    }
  }

  long count() {
    return count;
  }

  /** The first ones, each with its place and cause. */
  List<String> shown() {
    return List.copyOf(shown);
  }
}
