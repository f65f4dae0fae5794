package io.tideline.lab.bench.fanout;

/**
 * One row of {@code bench fanout --sends}.
 *
 * @param key names it in JSON
 * @param baseline another measurement, or the goal
 */
record Figure(String key, String what, double baseline, double measured) {}
