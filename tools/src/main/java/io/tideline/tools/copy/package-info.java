/**
 * {@code tideline store copy}: a store from one cluster into another, repeatable to catch up. It
 * joins the reader and the writer of {@link io.tideline.tools.dump}. Start at {@link
 * io.tideline.tools.copy.CopyCommand}. {@code OldCluster} supplies what a source of version 0.1
 * does not answer as later ones do.
 */
@NullMarked
package io.tideline.tools.copy;

import org.jspecify.annotations.NullMarked;
