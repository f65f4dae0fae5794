/**
 * The command that tells why a user does not see a message. The node finds that out; this package
 * chooses the stores and prints the report.
 *
 * <p>Start reading at {@link io.tideline.tools.delivery.DeliveryCommand}.
 */
@NullMarked
package io.tideline.tools.delivery;

import org.jspecify.annotations.NullMarked;
