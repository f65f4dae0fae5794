/**
 * Time spans on one machine: the clock, timeouts, pauses and periodic tasks.
 *
 * <p>It must not know any other package of the server, nor the wall clock, which is {@code
 * io.tideline.server.cluster.ClusterClock}. Start reading at {@link
 * io.tideline.server.clock.Scheduler}.
 */
@NullMarked
package io.tideline.server.clock;

import org.jspecify.annotations.NullMarked;
