package io.tideline.tools.transfer;

import io.tideline.tools.cli.Humans;

/** Counts the cases of one kind, and remembers the first as an example. Not thread-safe. */
public final class Tally {
  private long count;
  private String first = "";

  public void add(String example) {
    if (count++ == 0) {
      first = example;
    }
  }

  public long count() {
    return count;
  }

  /** For example "3 (first: line 7)". */
  @Override
  public String toString() {
    return Humans.count(count) + (count == 1 ? " (" : " (first: ") + first + ")";
  }
}
