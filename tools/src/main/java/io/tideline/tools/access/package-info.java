/**
 * The commands {@code account}, {@code token}, {@code issuer}, {@code access}, {@code login} and
 * {@code logout}. They use the Java client alone. Start reading at {@link
 * io.tideline.tools.access.AccountCommands}.
 */
@NullMarked
package io.tideline.tools.access;

import org.jspecify.annotations.NullMarked;
