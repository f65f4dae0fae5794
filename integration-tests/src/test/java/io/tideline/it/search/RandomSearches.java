package io.tideline.it.search;

import io.tideline.client.Identifier;
import io.tideline.client.search.AggregateSpec;
import io.tideline.client.search.GroupBy;
import io.tideline.client.search.IndexField;
import io.tideline.client.search.IndexKind;
import io.tideline.client.search.Metric;
import io.tideline.client.search.SearchScope;
import io.tideline.client.search.SearchSpec;
import io.tideline.client.search.SortKey;
import java.time.ZoneId;
import java.util.List;
import java.util.stream.Stream;

/** Puts scopes, orders, pages and groups around {@link RandomQueries}, for one of the indexes. */
final class RandomSearches {

  private static final List<ZoneId> ZONES =
      Stream.of("UTC", "Asia/Shanghai", "Europe/Berlin", "-03:30").map(ZoneId::of).toList();

  private final RandomQueries queries;
  private final RandomQueries metaQueries;
  private final IndexKind kind;
  private final Dice dice;

  RandomSearches(Chat chat, Export rows, IndexKind kind, Dice dice) {
    this.queries = new RandomQueries(chat, rows, kind, dice);
    this.metaQueries = new RandomQueries(chat, rows, IndexKind.META, dice);
    this.kind = kind;
    this.dice = dice;
  }

  /** From the first hit on, and not by score. */
  SearchSpec.Builder search() {
    SearchSpec.Builder search =
        SearchSpec.builder(Chat.STORE, queries.next())
            .scope(scope())
            .limit(1 + dice.below(dice.pick(List.of(5, 50, 50, 1_000))));
    if (dice.oneIn(2)) {
      search.sort(
          dice.several(1, 4, () -> new SortKey(queries.valueField(), dice.oneIn(2)))
              .toArray(SortKey[]::new));
    }
    return dice.oneIn(2) ? search.exactTotal() : search;
  }

  AggregateSpec aggregation() {
    AggregateSpec.Builder aggregation =
        AggregateSpec.builder(Chat.STORE, queries.next()).scope(scope()).index(kind);
    dice.several(0, 3, this::groupBy).forEach(aggregation::groupBy);
    dice.several(0, 4, this::metric).forEach(aggregation::metric);
    return aggregation.build();
  }

  private SearchScope scope() {
    return switch (dice.below(8)) {
      case 0 -> SearchScope.timeline(timeline());
      case 1 -> SearchScope.timelines(dice.several(0, 20, this::timeline));
      case 2 -> SearchScope.prefix(dice.pick(Chat.TENANTS));
      case 3 -> SearchScope.meta(metaQueries.next());
      default -> SearchScope.wholeStore();
    };
  }

  private Identifier timeline() {
    return dice.pick(Chat.TIMELINES).identifier();
  }

  private GroupBy groupBy() {
    return switch (dice.below(4)) {
      case 0 ->
          GroupBy.histogram(
              queries.fieldOrNumber("size", "sent"), dice.pick(List.of(1L, 7L, 1_000L, 1L << 30)));
      case 1 ->
          GroupBy.histogram(
              dice.oneIn(4) ? IndexField.TIME : "sent",
              dice.pick(List.of(GroupBy.Unit.values())),
              dice.pick(ZONES));
      default -> GroupBy.value(queries.valueField());
    };
  }

  private Metric metric() {
    Metric.Function function = dice.pick(List.of(Metric.Function.values()));
    return new Metric(
        function,
        switch (function) {
          case COUNT, DISTINCT -> queries.valueField();
          case MIN, MAX, AVG -> queries.fieldOrNumber("size", "rating", "sent");
          case SUM -> dice.pick(List.of("size", "rating"));
        });
  }
}
