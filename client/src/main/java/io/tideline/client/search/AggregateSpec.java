package io.tideline.client.search;

import java.util.ArrayList;
import java.util.List;

/**
 * What to count and sum up, in which groups.
 *
 * <pre>{@code
 * AggregateSpec.builder("conversations", Query.all())
 *     .groupBy(GroupBy.histogram("_time", GroupBy.Unit.DAY, zone))
 *     .metric(Metric.distinct("sender")).build()
 * }</pre>
 *
 * <p>Immutable. The methods of {@link Builder} say what each part means.
 */
public record AggregateSpec(
    String store,
    Query query,
    SearchScope scope,
    IndexKind index,
    List<GroupBy> groupBy,
    List<Metric> metrics,
    boolean allowPartial) {

  public AggregateSpec {
    groupBy = List.copyOf(groupBy);
    metrics = List.copyOf(metrics);
  }

  public static Builder builder(String store, Query query) {
    return new Builder(store, query);
  }

  /** Collects the parts. Not thread-safe. */
  public static final class Builder {
    private final String store;
    private final Query query;
    private final List<GroupBy> groupBy = new ArrayList<>();
    private final List<Metric> metrics = new ArrayList<>();
    private SearchScope scope = SearchScope.wholeStore();
    private IndexKind index = IndexKind.MESSAGES;
    private boolean allowPartial;

    private Builder(String store, Query query) {
      this.store = store;
      this.query = query;
    }

    /** In which timelines; by default in all. */
    public Builder scope(SearchScope scope) {
      this.scope = scope;
      return this;
    }

    /** Which index is asked; by default that of the messages. */
    public Builder index(IndexKind index) {
      this.index = index;
      return this;
    }

    /** Adds a level, up to 3. Without any there is one group, also if nothing is found. */
    public Builder groupBy(GroupBy level) {
      groupBy.add(level);
      return this;
    }

    /** Adds a figure of each group, up to 16. Groups tell their size without one. */
    public Builder metric(Metric metric) {
      metrics.add(metric);
      return this;
    }

    /** As {@link SearchSpec.Builder#allowPartial}. */
    public Builder allowPartial() {
      this.allowPartial = true;
      return this;
    }

    public AggregateSpec build() {
      return new AggregateSpec(store, query, scope, index, groupBy, metrics, allowPartial);
    }
  }
}
