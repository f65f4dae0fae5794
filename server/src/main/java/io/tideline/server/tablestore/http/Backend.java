package io.tideline.server.tablestore.http;

import io.tideline.server.access.AccessKeys;
import io.tideline.server.service.local.LocalDoor;

/**
 * The node behind the port.
 *
 * @param requireActive throws a FailureException unless the cluster's version allows the gateway
 */
public record Backend(LocalDoor door, AccessKeys keys, Runnable requireActive) {}
