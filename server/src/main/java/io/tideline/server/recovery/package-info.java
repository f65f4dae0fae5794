/**
 * Unsafe recovery: a cluster goes on from the replicas that are left after groups have lost their
 * majority for good.
 *
 * <p>Start at {@link io.tideline.server.recovery.RecoveryCoordinator}. One entry in the catalog's
 * log decides a recovery. Each node then does its part by itself, also after a crash: {@link
 * io.tideline.server.recovery.ForcedGroups} for its partitions, and {@link
 * io.tideline.server.recovery.GenerationWatch} for its place in the catalog's group.
 *
 * <p>This package knows nothing of clients or of the data directory.
 */
@NullMarked
package io.tideline.server.recovery;

import org.jspecify.annotations.NullMarked;
