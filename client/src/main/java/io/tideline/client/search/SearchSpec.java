package io.tideline.client.search;

import io.tideline.client.Projection;
import java.util.Base64;
import java.util.List;

/**
 * What to search for, where, and what to return of the hits.
 *
 * <pre>{@code
 * SearchSpec.builder("conversations", match("text", "lunch"))
 *     .scope(SearchScope.timelines(conversationsOfAna)).highlight().limit(50).build()
 * }</pre>
 *
 * <p>Immutable. The methods of {@link Builder} say what each part means.
 */
public record SearchSpec(
    String store,
    Query query,
    SearchScope scope,
    List<SortKey> sort,
    int limit,
    String pageToken,
    int offset,
    boolean exactTotal,
    Projection projection,
    boolean highlight,
    int entriesBefore,
    int entriesAfter,
    boolean allowPartial) {

  /** Hits of a page unless told: what a screen shows. */
  public static final int LIMIT_DEFAULT = 20;

  public SearchSpec {
    sort = List.copyOf(sort);
    try {
      byte[] unused = Base64.getUrlDecoder().decode(pageToken);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "'" + pageToken + "' is not a page token; give that of the previous page", e);
    }
  }

  /** The first 20 hits in the whole store. */
  public static SearchSpec of(String store, Query query) {
    return builder(store, query).build();
  }

  public static Builder builder(String store, Query query) {
    return new Builder(store, query);
  }

  /** The same search for another page; see {@link Builder#pageToken}. */
  public SearchSpec withPageToken(String token) {
    return new Builder(this).pageToken(token).build();
  }

  /** Collects the parts of a search. Not thread-safe. */
  public static final class Builder {
    private final String store;
    private final Query query;
    private SearchScope scope = SearchScope.wholeStore();
    private List<SortKey> sort = List.of();
    private int limit = LIMIT_DEFAULT;
    private String pageToken = "";
    private int offset;
    private boolean exactTotal;
    private Projection projection = Projection.all();
    private boolean highlight;
    private int entriesBefore;
    private int entriesAfter;
    private boolean allowPartial;

    private Builder(String store, Query query) {
      this.store = store;
      this.query = query;
    }

    private Builder(SearchSpec spec) {
      this(spec.store, spec.query);
      scope = spec.scope;
      sort = spec.sort;
      limit = spec.limit;
      pageToken = spec.pageToken;
      offset = spec.offset;
      exactTotal = spec.exactTotal;
      projection = spec.projection;
      highlight = spec.highlight;
      entriesBefore = spec.entriesBefore;
      entriesAfter = spec.entriesAfter;
      allowPartial = spec.allowPartial;
    }

    /** In which timelines; by default in all. */
    public Builder scope(SearchScope scope) {
      this.scope = scope;
      return this;
    }

    /**
     * The order, by at most 4 keys. By default, and where keys are equal, the newest messages come
     * first, and meta comes by identifier. That is much the fastest: others look at every hit.
     */
    public Builder sort(SortKey... keys) {
      this.sort = List.of(keys);
      return this;
    }

    /** Hits of a page, up to 1,000; 20 by default, 0 for a total alone. A page ends at 1 MiB. */
    public Builder limit(int hits) {
      this.limit = hits;
      return this;
    }

    /**
     * Goes on after the page that had this {@link SearchResult#nextPageToken}; empty for the first.
     * Store, scope, query and sort must be the same (INVALID_TOKEN). A token is good until the
     * fields of the index change.
     */
    public Builder pageToken(String token) {
      this.pageToken = token;
      return this;
    }

    /**
     * Skips so many hits; at most 10,000 together with the limit. Ignored with a page token, which
     * is cheaper.
     */
    public Builder offset(int hits) {
      this.offset = hits;
      return this;
    }

    /** Counts all hits, for {@link SearchResult#total}. That looks at each of them. */
    public Builder exactTotal() {
      this.exactTotal = true;
      return this;
    }

    /** Which fields hits have; by default all. */
    public Builder projection(Projection projection) {
      this.projection = projection;
      return this;
    }

    /** Hits tell where their TEXT fields have matched. */
    public Builder highlight() {
      this.highlight = true;
      return this;
    }

    /** Returns so many entries before and after each message with it, 0 to 20 each. */
    public Builder neighbours(int before, int after) {
      this.entriesBefore = before;
      this.entriesAfter = after;
      return this;
    }

    /**
     * Answers with what there is if partitions cannot answer, instead of failing. Then look at
     * {@link SearchResult#coverage}.
     */
    public Builder allowPartial() {
      this.allowPartial = true;
      return this;
    }

    /**
     * The search.
     *
     * @throws IllegalArgumentException if the page token has not the form of one
     */
    public SearchSpec build() {
      return new SearchSpec(
          store,
          query,
          scope,
          sort,
          limit,
          pageToken,
          offset,
          exactTotal,
          projection,
          highlight,
          entriesBefore,
          entriesAfter,
          allowPartial);
    }
  }
}
