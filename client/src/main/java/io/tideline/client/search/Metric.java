package io.tideline.client.search;

/** A figure of each group, over those of its messages or metas that have the field. */
public record Metric(Function function, String field) {

  /** What is computed. */
  public enum Function {
    COUNT,
    MIN,
    MAX,
    SUM,
    AVG,
    DISTINCT
  }

  /** How many have the field; an integer. */
  public static Metric count(String field) {
    return new Metric(Function.COUNT, field);
  }

  /** Of a LONG or DATE field an integer, of a DOUBLE field a double. */
  public static Metric min(String field) {
    return new Metric(Function.MIN, field);
  }

  /** As {@link #min}. */
  public static Metric max(String field) {
    return new Metric(Function.MAX, field);
  }

  /** Of a DOUBLE field a double; of a LONG field an integer, or a double if no long holds it. */
  public static Metric sum(String field) {
    return new Metric(Function.SUM, field);
  }

  /** Of a LONG, DATE or DOUBLE field; a double. */
  public static Metric avg(String field) {
    return new Metric(Function.AVG, field);
  }

  /**
   * How many different values there are. Exact up to 10,000, or up to 1,024 where there are many
   * groups; above that an estimate with a standard error of 1 % or 3 %.
   */
  public static Metric distinct(String field) {
    return new Metric(Function.DISTINCT, field);
  }
}
