package io.tideline.client.search;

import java.time.Duration;
import java.time.ZoneId;

/**
 * One level of grouping, by a field that is not TEXT or GEO_POINT, or by "_time", "_id" or
 * "_timeline". What has a list is in the group of each of its values. The key of a histogram's
 * bucket is where it begins; empty buckets are left out.
 */
public sealed interface GroupBy {

  String field();

  /** One group for each value. */
  static GroupBy value(String field) {
    return new EachValue(field);
  }

  /** One group for each timeline. */
  static GroupBy timeline() {
    return value(IndexField.TIMELINE);
  }

  /** Buckets of a LONG field, at least 1 wide; they begin at the multiples of their width. */
  static GroupBy histogram(String field, long width) {
    return new Interval(field, width);
  }

  /** Buckets of a DATE field, at least a millisecond wide, counted from the Unix epoch. */
  static GroupBy histogram(String field, Duration width) {
    return new Interval(field, width.toMillis());
  }

  /** Buckets of a DATE field by the calendar of a time zone. */
  static GroupBy histogram(String field, Unit unit, ZoneId zone) {
    return new Calendar(field, unit, zone);
  }

  /** Of the calendar. */
  enum Unit {
    MINUTE,
    HOUR,
    DAY,
    /** Begins on Monday. */
    WEEK,
    MONTH,
    YEAR
  }

  /** See {@link GroupBy#value}. */
  record EachValue(String field) implements GroupBy {}

  /** See {@link GroupBy#histogram(String, long)}. */
  record Interval(String field, long width) implements GroupBy {}

  /** See {@link GroupBy#histogram(String, Unit, ZoneId)}. */
  record Calendar(String field, Unit unit, ZoneId zone) implements GroupBy {}
}
