/**
 * Finds out why a user does not see a message. It knows the names of no application's stores or
 * fields.
 *
 * <p>Start reading at {@link io.tideline.server.service.delivery.DeliveryCalls}.
 *
 * <p>A check reads the cursors of up to 100 devices.
 */
@NullMarked
package io.tideline.server.service.delivery;

import org.jspecify.annotations.NullMarked;
