package io.tideline.lsm;

/**
 * Tells whether what was learnt from a timeline's rows still holds. Two views with equal marks of a
 * timeline show the same rows, but for appends, trims and expiry. Marks may differ without a cause.
 *
 * @param engine stands for one opening of one engine
 * @param logIndex no row was put, deleted or erased after it
 */
public record EditMark(Object engine, long logIndex) {}
