/**
 * The change stream and its named consumers. Start reading at {@code RangeReader}.
 *
 * <p><b>Notes.</b> For each timeline that a log entry changes, apply writes a record under
 * (timeline, log index). It names what has changed, and has no content. So notes are split, merged,
 * moved and erased with their timeline, and events carry the present content.
 *
 * <p><b>Positions.</b> The log index of a key rises through splits and merges. So a position is a
 * list of key ranges with an index each, and names no partition. A <i>pass</i> fixes a later index,
 * and sends the notes up to it in key order, over as many pages as it needs.
 *
 * <p><b>Snapshots</b> hold no view between pages. Each page first brings the notes up to date, and
 * then goes on with the content. So a snapshot may take longer than the retention.
 *
 * <p><b>Expiry</b> by the store's TTL leaves no notes. {@code Expiry} tells it by time.
 *
 * <p><b>Consumers</b> have no coordinator. A worker's call reads the consumer's record, computes
 * the next one ({@code Leases}), and writes it by compare-and-set.
 */
@NullMarked
package io.tideline.server.service.changes;

import org.jspecify.annotations.NullMarked;
