/**
 * The heat map: where and when the stores were busy. Each node remembers what it has served, in
 * memory and by key range. So a split, a move or a new leader changes nothing that was recorded. A
 * map is made on request, by laying the records of all nodes over today's partitions.
 *
 * <p>Start reading at {@link io.tideline.server.heat.HeatRecorder}, then {@link
 * io.tideline.server.heat.HeatMap}.
 *
 * <h2>Samples and thresholds</h2>
 *
 * <p>Each node samples what it serves, also as a follower. It keeps a day of minutes and 14 days of
 * hours in under 4 MB, until it stops. In each step, its 96 busiest partitions are kept apart, and
 * the others in groups. A group's traffic, or that from before a split, is divided evenly among
 * today's partitions.
 *
 * <p>A range is <b>hot</b> if its load of the last ten seconds exceeds {@code partition.split_load}
 * (20,000 if that is 0), or a timeline is refused. A tenth of that load suffices if one timeline
 * has half of it, or if it is four times the mean of the store's other partitions.
 */
@NullMarked
package io.tideline.server.heat;

import org.jspecify.annotations.NullMarked;
