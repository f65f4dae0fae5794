package io.tideline.server.controller;

import java.time.Duration;

/**
 * The settings of the controller's workflows.
 *
 * @param dataId names this node's data; empty if it has no name
 * @param dropGrace how long a dropped store keeps its data
 * @param splitBytes size of files above which a partition is split; 0 for never
 * @param splitLoad load above which one is; 0 for never
 * @param replaceAfter how long a node is silent before its copies are made elsewhere; 0 for ever
 * @param mergeAfter how long neighbours are small and quiet before they are merged; 0 for never
 */
public record ControllerSettings(
    String dataId,
    Duration dropGrace,
    long splitBytes,
    long splitLoad,
    Duration replaceAfter,
    Duration mergeAfter) {}
