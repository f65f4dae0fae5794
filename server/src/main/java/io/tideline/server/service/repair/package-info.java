/**
 * Makes conversations, inboxes and memberships agree again after a restore or a recovery, which
 * cuts each partition at another moment. The conversations are the truth.
 *
 * <p>The stores serve meanwhile. A row or record is always read before its conversation, so a new
 * write is never taken for a lost one.
 *
 * <p>Start reading at {@link io.tideline.server.service.repair.Repairer}.
 */
@NullMarked
package io.tideline.server.service.repair;

import org.jspecify.annotations.NullMarked;
