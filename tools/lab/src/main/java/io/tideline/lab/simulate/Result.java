package io.tideline.lab.simulate;

import java.util.List;

/**
 * What a run gave.
 *
 * @param violations promises that did not hold; {@code toldViolations} are the first ones
 * @param imbalanceP99 busiest node beside the mean, while load was constant and all had settled
 * @param sizeRatio bytes moved because of size, beside the fewest that would have done
 * @param excessRatio the same, if it would do that no node has too many
 * @param loadRatio as {@code sizeRatio}, because of load, in the worst time; 0 if none had to be
 * @param needlessBytes moved because of load in times in which none had to be
 * @param rackLossSeconds from the loss of a rack until all partitions had all copies again
 * @param reportBytes size of what a node tells at a time, on average
 * @param reportMicros what that costs the manager
 * @param thrashingMax as {@link Figures#endOfLoads} says, of the worst node
 */
record Result(
    int violations,
    List<String> toldViolations,
    double imbalanceP99,
    double sizeRatio,
    double excessRatio,
    double loadRatio,
    long needlessBytes,
    double bothRatio,
    long rackLossSeconds,
    double thrashingMax,
    double cpuMicrosPerDecision,
    long decisions,
    long virtualSeconds,
    ImageBuild image,
    double reportBytes,
    double reportMicros,
    List<Phase> phases) {}
