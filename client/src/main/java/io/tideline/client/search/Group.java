package io.tideline.client.search;

import io.tideline.client.Identifier;
import io.tideline.client.Value;
import java.util.List;
import java.util.Optional;

/**
 * One group of an aggregation.
 *
 * @param keys one for each {@link GroupBy}
 * @param count messages or metas in it
 * @param metrics one for each {@link Metric}
 */
public record Group(List<Key> keys, long count, List<Figure> metrics) {

  public Group {
    keys = List.copyOf(keys);
    metrics = List.copyOf(metrics);
  }

  /**
   * What the members of a group share. Both parts are empty for those without the field.
   *
   * @param value of the field; of a DATE, milliseconds since the Unix epoch
   * @param timeline instead, if grouped by timeline
   */
  public record Key(Optional<Value> value, Optional<Identifier> timeline) {}

  /**
   * The result of a metric.
   *
   * @param value empty for MIN, MAX and AVG of no values, and beyond the range of a double
   * @param isApproximate true for a DISTINCT that is an estimate
   */
  public record Figure(Optional<Value> value, boolean isApproximate) {}
}
