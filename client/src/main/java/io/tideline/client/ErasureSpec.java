package io.tideline.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * What {@link StoreClient#erase} removes from one store: up to 1,000 timelines and prefixes.
 * Immutable.
 *
 * @param timelines whole identifiers
 * @param prefixes leading fields; all timelines that begin with them are erased
 */
public record ErasureSpec(String store, List<Identifier> timelines, List<Identifier> prefixes) {

  public ErasureSpec {
    Objects.requireNonNull(store, "store");
    timelines = List.copyOf(timelines);
    prefixes = List.copyOf(prefixes);
  }

  /** Nothing of a store, so far. */
  public static ErasureSpec of(String store) {
    return new ErasureSpec(store, List.of(), List.of());
  }

  /** Also the timeline with these fields, given as to {@link Identifier#of}. */
  public ErasureSpec withTimeline(Object... fields) {
    return new ErasureSpec(store, plus(timelines, fields), prefixes);
  }

  /** Also all timelines whose leading fields equal these. */
  public ErasureSpec withPrefix(Object... leadingFields) {
    return new ErasureSpec(store, timelines, plus(prefixes, leadingFields));
  }

  private static List<Identifier> plus(List<Identifier> identifiers, Object[] fields) {
    List<Identifier> all = new ArrayList<>(identifiers);
    all.add(Identifier.of(fields));
    return all;
  }
}
