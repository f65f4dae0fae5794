/**
 * Erase and EraseUser. With delivery, a conversation or a user has traces in three stores. A job
 * removes them in steps that may be repeated, and keeps its progress only in memory. The catalog
 * knows that it is open, so a restart or another node begins it again. Its last step records the
 * erasure of what leads to those traces, so a repetition finds all that is left.
 *
 * <p>Start at {@code EraseCalls}.
 */
@NullMarked
package io.tideline.server.service.messenger.erase;

import org.jspecify.annotations.NullMarked;
