/**
 * A node's data directory, wiring, start, stop and exit.
 *
 * <p>This package connects the parts of a node. Before the start it checks the node's identity,
 * disks and members. Start reading at {@link io.tideline.server.node.TidelineServer}.
 *
 * <h2>Start-up</h2>
 *
 * <p>A node opens its gRPC port to other members first, because they may need it for a majority of
 * the catalog. Until it serves, clients get PARTITION_UNAVAILABLE, and its health is NOT_SERVING.
 */
@NullMarked
package io.tideline.server.node;

import org.jspecify.annotations.NullMarked;
