package io.tideline.client;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One page of a scan. Immutable; later versions add methods. */
public final class Page {

  private final List<Entry> entries;
  private final Coverage coverage;

  public Page(List<Entry> entries, Coverage coverage) {
    this.entries = List.copyOf(entries);
    this.coverage = coverage;
  }

  /** The entries, in the direction of the scan. */
  public List<Entry> entries() {
    return entries;
  }

  /** What the page covers, and where the next one starts. */
  public Coverage coverage() {
    return coverage;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Page page
        && entries.equals(page.entries)
        && coverage.equals(page.coverage);
  }

  @Override
  public int hashCode() {
    return Objects.hash(entries, coverage);
  }

  @Override
  public String toString() {
    return "Page[entries=" + entries + ", coverage=" + coverage + "]";
  }
}
