/**
 * The commands of {@code messenger}, each a call of the client's {@code Messenger}. Start at {@code
 * MessengerCommand}.
 */
@NullMarked
package io.tideline.tools.messenger;

import org.jspecify.annotations.NullMarked;
