package io.tideline.client;

import java.util.List;

/** One page of a scan, as {@link Page} but with {@link FullEntry full entries}. Immutable. */
public final class FullPage {
  private final List<FullEntry> entries;
  private final Coverage coverage;

  FullPage(List<FullEntry> entries, Coverage coverage) {
    this.entries = List.copyOf(entries);
    this.coverage = coverage;
  }

  /** In the direction of the scan. */
  public List<FullEntry> entries() {
    return entries;
  }

  /** What the page covers, and where the next one starts. */
  public Coverage coverage() {
    return coverage;
  }

  @Override
  public String toString() {
    return "FullPage[entries=" + entries + ", coverage=" + coverage + "]";
  }
}
