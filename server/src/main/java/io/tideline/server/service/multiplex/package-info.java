/**
 * TimelineService.Multiplex: many unary calls on one stream. This package runs the handlers of the
 * plain methods, and decides nothing about stores or timelines itself.
 *
 * <p>Start reading at {@link io.tideline.server.service.multiplex.MultiplexStream}.
 */
@NullMarked
package io.tideline.server.service.multiplex;

import org.jspecify.annotations.NullMarked;
