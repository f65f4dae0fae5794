package io.tideline.client;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Which timelines to list: those of one store, by identifier, optionally only a prefix or a range.
 * Immutable; the {@code with} methods return changed copies.
 */
public final class TimelineListSpec {

  private final String store;
  private final List<Value> prefix;
  private final @Nullable Identifier start;
  private final @Nullable Identifier end;
  private final int pageSize;

  private TimelineListSpec(
      String store,
      List<Value> prefix,
      @Nullable Identifier start,
      @Nullable Identifier end,
      int pageSize) {
    this.store = store;
    this.prefix = prefix;
    this.start = start;
    this.end = end;
    this.pageSize = pageSize;
  }

  /** All timelines of a store. */
  public static TimelineListSpec of(String store) {
    return new TimelineListSpec(store, List.of(), null, null, Limits.PAGE_SIZE_DEFAULT);
  }

  /** Only identifiers whose leading fields equal these; kinds as for {@link Identifier#of}. */
  public TimelineListSpec withPrefix(Object... leadingFields) {
    return new TimelineListSpec(store, Identifier.of(leadingFields).values(), start, end, pageSize);
  }

  /** From this identifier on, inclusive. */
  public TimelineListSpec withStart(Identifier start) {
    return new TimelineListSpec(store, prefix, start, end, pageSize);
  }

  /** Up to this identifier, exclusive. */
  public TimelineListSpec withEnd(Identifier end) {
    return new TimelineListSpec(store, prefix, start, end, pageSize);
  }

  /** How many to fetch per call, 1 to 1,000; 100 by default. */
  public TimelineListSpec withPageSize(int pageSize) {
    return new TimelineListSpec(store, prefix, start, end, Limits.pageSize(pageSize));
  }

  public String store() {
    return store;
  }

  public List<Value> prefix() {
    return prefix;
  }

  public Optional<Identifier> start() {
    return Optional.ofNullable(start);
  }

  public Optional<Identifier> end() {
    return Optional.ofNullable(end);
  }

  public int pageSize() {
    return pageSize;
  }
}
