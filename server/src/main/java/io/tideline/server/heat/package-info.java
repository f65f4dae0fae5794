/**
 * The heat map: where and when the stores were busy. Each node remembers what it has served, in
 * memory and by key range. So a split, a move or a new leader changes nothing that was recorded. A
 * map is made on request, by laying the records of all nodes over today's partitions.
 *
 * <p>Start reading at {@link io.tideline.server.heat.HeatRecorder}, then {@link
 * io.tideline.server.heat.HeatMap}.
 */
@NullMarked
package io.tideline.server.heat;

import org.jspecify.annotations.NullMarked;
