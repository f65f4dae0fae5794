/**
 * Decides where copies and leaders should be, from the load that nodes report. It does no I/O and
 * reads no clock. Start reading at {@link io.tideline.manager.balance.Balancer}.
 */
@NullMarked
package io.tideline.manager.balance;

import org.jspecify.annotations.NullMarked;
