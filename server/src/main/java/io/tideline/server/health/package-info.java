/**
 * The rules by which a cluster is healthy or not, as pure functions of what its nodes say. A node
 * applies them in GetHealth, and the command line to the answers of nodes that lack that call. Only
 * {@link io.tideline.server.health.FailingWork} has state: background work tells it of failures.
 *
 * <p>Start reading at {@link io.tideline.server.health.Diagnosis}.
 */
@NullMarked
package io.tideline.server.health;

import org.jspecify.annotations.NullMarked;
