package io.tideline.client.search;

import io.tideline.client.Identifier;
import java.util.Collection;
import java.util.List;

/** In which timelines to search. Only the partitions that have them are asked. Immutable. */
public sealed interface SearchScope {

  /** All timelines of the store; the default. */
  static SearchScope wholeStore() {
    return new WholeStore();
  }

  /** One timeline. */
  static SearchScope timeline(Identifier timeline) {
    return new Timelines(List.of(timeline));
  }

  /** These timelines, for example all of a user's: at most 10,000. None finds nothing. */
  static SearchScope timelines(Collection<Identifier> timelines) {
    return new Timelines(List.copyOf(timelines));
  }

  /** Those whose identifier begins with these whole fields; kinds as for {@link Identifier#of}. */
  static SearchScope prefix(Object... leadingFields) {
    return new Prefix(Identifier.of(leadingFields));
  }

  /** Those whose meta matches, by the store's meta index; more than 10,000 are TOO_MANY. */
  static SearchScope meta(Query query) {
    return new ByMeta("", query);
  }

  /** As {@link #meta(Query)}, by the meta of another store with identifiers of the same types. */
  static SearchScope meta(String store, Query query) {
    return new ByMeta(store, query);
  }

  /** See {@link SearchScope#wholeStore}. */
  record WholeStore() implements SearchScope {}

  /** See {@link SearchScope#timelines}. */
  record Timelines(List<Identifier> timelines) implements SearchScope {
    public Timelines {
      timelines = List.copyOf(timelines);
    }
  }

  /** See {@link SearchScope#prefix}. */
  record Prefix(Identifier leadingFields) implements SearchScope {}

  /**
   * See {@link SearchScope#meta(Query)}.
   *
   * @param store whose meta index is asked; empty for the one that is searched
   */
  record ByMeta(String store, Query query) implements SearchScope {}
}
