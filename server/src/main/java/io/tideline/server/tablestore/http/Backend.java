package io.tideline.server.tablestore.http;

import io.tideline.server.access.AccessKeys;
import io.tideline.server.service.local.LocalDoor;

/** The node behind the port. */
public record Backend(LocalDoor door, AccessKeys keys) {}
