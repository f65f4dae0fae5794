package io.tideline.server.search.query;

import static io.tideline.server.search.query.SearchFields.DATE;
import static io.tideline.server.search.query.SearchFields.DOUBLE;
import static io.tideline.server.search.query.SearchFields.LONG;

import com.google.common.math.LongMath;
import io.tideline.proto.internal.v1.GroupsPlan;
import io.tideline.proto.v1.CalendarUnit;
import io.tideline.proto.v1.GroupBy;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.Metric;
import io.tideline.proto.v1.MetricFunction;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import java.util.function.UnaryOperator;

/**
 * The levels and metrics of an aggregation, checked.
 *
 * <p>Threading: immutable.
 */
final class Grouping {

  /**
   * @param bucket where the bucket of a number begins
   */
  record Level(IndexField field, LongUnaryOperator bucket) {}

  record Figure(MetricFunction function, IndexField field) {}

  private final List<Level> levels = new ArrayList<>();
  private final List<Figure> figures = new ArrayList<>();

  Grouping(GroupsPlan plan, SearchFields fields) {
    if (plan.getGroupByCount() > SearchLimits.GROUP_LEVELS_MAX) {
      throw InvalidSearchException.tooMany(
          "group_by", SearchLimits.GROUP_LEVELS_MAX, "levels", "group by fewer");
    }
    if (plan.getMetricsCount() > SearchLimits.METRICS_MAX) {
      throw InvalidSearchException.tooMany(
          "metrics", SearchLimits.METRICS_MAX, "elements", "ask for fewer");
    }
    for (int i = 0; i < plan.getGroupByCount(); i++) {
      levels.add(level("group_by[" + i + "]", plan.getGroupBy(i), fields));
    }
    for (int i = 0; i < plan.getMetricsCount(); i++) {
      figures.add(figure("metrics[" + i + "]", plan.getMetrics(i), fields));
    }
  }

  List<Level> levels() {
    return levels;
  }

  List<Figure> figures() {
    return figures;
  }

  private static Level level(String path, GroupBy by, SearchFields fields) {
    String field = path + ".field";
    return switch (by.getBucketCase()) {
      case BUCKET_NOT_SET ->
          new Level(fields.requireKeys(field, by.getField(), "grouping"), value -> value);
      case INTERVAL -> {
        long width = by.getInterval();
        InvalidSearchException.requireRange(
            path + ".interval", (double) width, 1, Long.MAX_VALUE, "give the width of a bucket");
        yield new Level(
            fields.require(field, by.getField(), "an interval", LONG, DATE),
            value -> LongMath.saturatedMultiply(Math.floorDiv(value, width), width));
      }
      case UNIT ->
          new Level(
              fields.require(field, by.getField(), "a calendar unit", DATE), calendar(path, by));
    };
  }

  private static LongUnaryOperator calendar(String path, GroupBy by) {
    ZoneId zone = TimeZones.of(path + ".time_zone", by.getTimeZone());
    UnaryOperator<ZonedDateTime> start =
        switch (by.getUnit()) {
          case CALENDAR_UNIT_MINUTE -> time -> time.truncatedTo(ChronoUnit.MINUTES);
          case CALENDAR_UNIT_HOUR -> time -> time.truncatedTo(ChronoUnit.HOURS);
          case CALENDAR_UNIT_DAY -> time -> time.toLocalDate().atStartOfDay(zone);
          case CALENDAR_UNIT_WEEK ->
              time -> time.toLocalDate().with(DayOfWeek.MONDAY).atStartOfDay(zone);
          case CALENDAR_UNIT_MONTH ->
              time -> time.toLocalDate().withDayOfMonth(1).atStartOfDay(zone);
          case CALENDAR_UNIT_YEAR -> time -> time.toLocalDate().withDayOfYear(1).atStartOfDay(zone);
          case CALENDAR_UNIT_UNSPECIFIED, UNRECOGNIZED ->
              throw InvalidSearchException.unknown(
                  path + ".unit", by.getUnitValue(), CalendarUnit.CALENDAR_UNIT_YEAR_VALUE);
        };
    return millis ->
        LongMath.saturatedMultiply(
            start.apply(Instant.ofEpochMilli(millis).atZone(zone)).toEpochSecond(),
            TimeUnit.SECONDS.toMillis(1));
  }

  private static Figure figure(String path, Metric metric, SearchFields fields) {
    String field = path + ".field";
    String name = metric.getField();
    return new Figure(
        metric.getFunction(),
        switch (metric.getFunction()) {
          case METRIC_FUNCTION_COUNT -> fields.requireValues(field, name, "counting");
          case METRIC_FUNCTION_DISTINCT -> fields.requireKeys(field, name, "counting");
          case METRIC_FUNCTION_MIN, METRIC_FUNCTION_MAX, METRIC_FUNCTION_AVG ->
              fields.require(field, name, "this metric", LONG, DOUBLE, DATE);
          case METRIC_FUNCTION_SUM -> fields.require(field, name, "a sum", LONG, DOUBLE);
          case METRIC_FUNCTION_UNSPECIFIED, UNRECOGNIZED ->
              throw InvalidSearchException.unknown(
                  path + ".function",
                  metric.getFunctionValue(),
                  MetricFunction.METRIC_FUNCTION_DISTINCT_VALUE);
        });
  }
}
