/**
 * Accounts, their rights and their tokens, as {@link io.tideline.client.AccessClient} takes and
 * tells them. Start at {@link io.tideline.client.access.Grant}.
 */
@NullMarked
package io.tideline.client.access;

import org.jspecify.annotations.NullMarked;
