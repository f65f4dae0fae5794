/**
 * Finds the store and the partition of a request, and forwards a call to another node if this one
 * cannot serve it. This package knows no handler.
 *
 * <p>Start reading at {@link io.tideline.server.service.routing.Stores}, then {@link
 * io.tideline.server.service.routing.PartitionReads} and {@link
 * io.tideline.server.service.routing.Forwarding}. Writes to several partitions go through {@link
 * io.tideline.server.service.routing.WriteScatter}.
 */
@NullMarked
package io.tideline.server.service.routing;

import org.jspecify.annotations.NullMarked;
