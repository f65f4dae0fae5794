/**
 * Serves the records that a partition keeps beside a timeline's entries: meta and cursors. This
 * package knows nothing of the policies of end users.
 *
 * <p>Start reading at {@link io.tideline.server.service.records.MetaCalls}, then {@link
 * io.tideline.server.service.records.CursorCalls}.
 *
 * <h2>Cursors</h2>
 *
 * <p><b>A cursor</b> is a record beside its timeline, so it splits with it and appears in the same
 * view as the head. It stores the timeline's epoch, and is ignored if that is outdated. So {@code
 * DeleteTimeline} deletes only the first thousand cursors, and the new epoch hides the rest.
 */
@NullMarked
package io.tideline.server.service.records;

import org.jspecify.annotations.NullMarked;
