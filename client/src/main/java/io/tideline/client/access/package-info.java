/**
 * Accounts, their rights and their tokens, as {@link io.tideline.client.AccessClient} takes and
 * tells them. Start at {@link io.tideline.client.access.Grant}; for the tokens of end users, at
 * {@link io.tideline.client.access.UserTokenSigner}.
 */
@NullMarked
package io.tideline.client.access;

import org.jspecify.annotations.NullMarked;
