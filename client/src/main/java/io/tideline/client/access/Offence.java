package io.tideline.client.access;

import java.time.Instant;

/**
 * Calls of one kind that a node has served only because it observes.
 *
 * @param nodeId the node
 * @param caller as {@link CallerInfo#name}; "(others)" for all kinds that had no room in the list
 * @param address the caller's IP address
 * @param lacks the name of a right, "credentials" or "TLS"
 * @param store empty unless that is a right on a store
 * @param count calls since the node's start
 * @param lastTime of the last of them
 */
public record Offence(
    String nodeId,
    String caller,
    String address,
    String lacks,
    String store,
    long count,
    Instant lastTime) {}
