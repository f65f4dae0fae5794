/**
 * A node's data directory, wiring, start, stop and exit.
 *
 * <p>This package connects the parts of a node. Before the start it checks the node's identity,
 * disks and members. Start reading at {@link io.tideline.server.node.TidelineServer}.
 */
@NullMarked
package io.tideline.server.node;

import org.jspecify.annotations.NullMarked;
