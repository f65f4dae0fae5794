package io.tideline.server.controller;

import java.util.function.Supplier;

/**
 * The settings of the controller's workflows.
 *
 * @param dataId names this node's data; empty if it has no name
 */
public record ControllerSettings(String dataId, Supplier<Thresholds> thresholds) {}
