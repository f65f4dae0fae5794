/**
 * Passes work from one thread to another in batches.
 *
 * <p>It must not know any other package of the server.
 */
@NullMarked
package io.tideline.server.handoff;

import org.jspecify.annotations.NullMarked;
