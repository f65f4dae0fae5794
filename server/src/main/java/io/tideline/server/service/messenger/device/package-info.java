/**
 * Tells a device what is new for its user: from the inbox, from large groups, and from the
 * conversations where the inbox does not suffice. It writes nothing, and keeps nothing between
 * calls.
 *
 * <p>Start reading at {@link io.tideline.server.service.messenger.device.Pull}. {@link
 * io.tideline.server.service.messenger.device.MemberView} finds what a device lacks of a
 * conversation.
 */
@NullMarked
package io.tideline.server.service.messenger.device;

import org.jspecify.annotations.NullMarked;
